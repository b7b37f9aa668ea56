// SPDX-License-Identifier: Apache-2.0
// Reads and validates the settings of an S3 bucket. Thread safety: that of the reader.
// Errors: collected by the reader; they never quote a credential.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/cluster/transfer/s3_target.hpp>

#include "server/config/settings_reader.hpp"

namespace qdrantd {

// Both leave `trust` empty.

/// Reads `backups.s3`. Returns nothing if no bucket is set.
std::optional<cluster::S3Target> read_backup_bucket(SettingsReader& in);
/// Reads `storage.snapshots_config`. Returns nothing for local storage. As in Qdrant, the keys
/// begin with `snapshots_path`, and unset values come from the `AWS_*` variables.
std::optional<cluster::S3Target> read_snapshot_bucket(SettingsReader& in,
                                                      const std::string& snapshots_path,
                                                      const Environment& environment);

}  // namespace qdrantd
