// SPDX-License-Identifier: Apache-2.0
// What is in the archive of a collection's snapshot or of a shard's (docs/formats/snapshot.md).
// Thread safety: free functions. Errors: kBadInput for an archive that is none of ours, kIo.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/storage/archive.hpp>

namespace qdrantd::cluster {

struct ArchiveHeader {
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    model::ShardKeys keys;  // of all shards, here or not
    /// Of all shards of a collection without keys; none: 0 and up. Resharding leaves gaps.
    std::vector<ShardId> numbers = {};
    /// Of the whole collection.
    [[nodiscard]] std::set<ShardId> all_shards() const;
};

/// The head alone, as one object of JSON.
std::string encode_archive_header(const ArchiveHeader& head);
Result<ArchiveHeader> decode_archive_header(const std::string& json);

/// `shards`: what add_shard() adds; an archive that lacks one of them was cut.
Status add_archive_header(storage::ArchiveWriter& archive, const ArchiveHeader& head,
                const std::set<ShardId>& shards);
/// `prefix` is empty, or ends with a slash. `have`: files that are left out; null: none.
Status add_shard(storage::ArchiveWriter& archive, const std::string& prefix,
                 const std::string& directory, const shard::SnapshotFileList& list,
                 const SnapshotManifest* have = nullptr);

/// An archive of a collection or of a shard, unpacked.
struct UnpackedArchive {
    ArchiveHeader head;
    std::map<ShardId, std::string> shards;  // folder of each
};

/// `shard`: the archive must be of this shard alone, else kBadRequest. Takes the head's files out
/// of the folder.
Result<UnpackedArchive> read_unpacked_archive(const std::string& directory, std::optional<ShardId> shard);

/// The table of contents of a full snapshot.
struct StorageSnapshotContents {
    std::map<std::string, std::string> collections;  // name -> file
    std::map<std::string, std::string> aliases;      // alias -> collection
};
std::string encode_storage_contents(const StorageSnapshotContents& contents);
Result<StorageSnapshotContents> decode_storage_contents(const std::string& json);

/// A request that makes a collection like that.
model::CreateCollection create_request_of(const ArchiveHeader& head);
/// kBadInput where points of one do not fit into the other.
Status check_compatible(const model::CollectionConfig& snapshot,
                        const model::CollectionConfig& existing);
/// The same: the keys of the archive's shards must have the same shards there.
Status check_keys(const UnpackedArchive& archive, const model::ShardKeys& existing);

}  // namespace qdrantd::cluster
