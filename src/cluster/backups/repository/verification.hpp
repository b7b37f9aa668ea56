// SPDX-License-Identifier: Apache-2.0
// Checks that the target has every part of a backup.
// Thread safety: the function blocks.
// Errors: those of the target. A part that is absent, archived or corrupt is counted instead. A
// corrupt part is also marked, so that the next backup with the same bytes uploads it again.
#pragma once

#include <qdrantd/cluster/transfer/object_store.hpp>

#include "cluster/backups/repository/manifest.hpp"
#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

enum class VerifyDepth : std::uint8_t {
    kListing,  // every part is listed with the right size
    kContent,  // every part is also read and has the right checksum
};

Result<std::uint64_t> count_corrupt_parts(ObjectStore& target, const BackupManifest& manifest,
                                          const TransferContext& transfer,
                                          VerifyDepth depth = VerifyDepth::kContent);

}  // namespace qdrantd::cluster
