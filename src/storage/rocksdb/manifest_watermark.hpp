// SPDX-License-Identifier: Apache-2.0
// Distinguishes a torn append to RocksDB's MANIFEST from corruption, which RocksDB cannot. A file
// beside the MANIFEST records its synced length. That file is synced before RocksDB learns that its
// own sync has succeeded, so RocksDB has never acted on a record beyond that length, for example by
// deleting a WAL. docs/formats/shard-store.md specifies the file.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/file_system.h>
#include <rocksdb/options.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::storage {

inline constexpr const char* kManifestWatermarkFile = "manifest-mark";

/// Returns a file system that maintains the watermark of every store that is opened with it.
std::shared_ptr<rocksdb::FileSystem> with_manifest_watermark(
    const std::shared_ptr<rocksdb::FileSystem>& wrapped);

/// Drops a torn tail from the current MANIFEST, and returns kChecksum if its synced part has
/// changed. Without a watermark for that MANIFEST, it leaves the verdict to RocksDB.
/// REQUIRES: the caller holds the store's LOCK file.
Status recover_manifest(const rocksdb::DBOptions& options, const std::string& directory);

}  // namespace qdrantd::storage
