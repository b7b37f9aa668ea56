// SPDX-License-Identifier: Apache-2.0
// The contents of the archive of a collection snapshot or shard snapshot
// (docs/formats/snapshot.md).
// Errors: kBadInput for an archive that qdrantd did not write; kIo.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/meta/state.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/storage/archive.hpp>

namespace qdrantd::cluster {

struct ArchiveHeader {
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    model::ShardKeys keys;  // for all shards, including those that the archive lacks
    /// The shard ids of a collection without shard keys, if resharding has left gaps. Empty means
    /// that they are consecutive from 0.
    std::vector<ShardId> numbers = {};
    /// All shards of the collection, including those that the archive lacks.
    [[nodiscard]] std::set<ShardId> all_shards() const;
};

ArchiveHeader archive_header_of(const meta::CollectionRecord& record);
/// Encodes the header as one JSON object.
std::string encode_archive_header(const ArchiveHeader& head);
Result<ArchiveHeader> decode_archive_header(const std::string& json);

/// `shards` lists the shards that will follow, so that a truncated archive can be detected.
Status add_archive_header(storage::ArchiveWriter& archive, const ArchiveHeader& head,
                          const std::set<ShardId>& shards);

/// An unpacked archive of a collection or of a shard.
struct UnpackedArchive {
    ArchiveHeader head;
    std::map<ShardId, std::string> shards;  // the directory of each shard
    /// The generations of the vectors in the collection that the shards come from, if known.
    std::optional<model::VectorGenerations> source_generations = {};

    [[nodiscard]] std::set<ShardId> shard_ids() const;
    /// The shards of the collection that the archive lacks.
    [[nodiscard]] std::set<ShardId> absent_shards() const;
};

/// If `shard` is set, the archive must hold exactly that shard, or the call fails with kBadRequest.
/// Removes the header's files from the directory.
Result<UnpackedArchive> read_unpacked_archive(const std::string& directory,
                                              std::optional<ShardId> shard);

/// The table of contents of a full snapshot.
struct StorageSnapshotContents {
    std::map<std::string, std::string> collections;  // name -> file
    std::map<std::string, std::string> aliases;      // alias -> collection
};
std::string encode_storage_contents(const StorageSnapshotContents& contents);
Result<StorageSnapshotContents> decode_storage_contents(const std::string& json);

/// Returns a request that creates a collection with the archive's configuration.
model::CreateCollection create_request_of(const ArchiveHeader& head);
/// Fails with kBadInput if the snapshot's points do not fit the existing collection.
Status check_compatible(const model::CollectionConfig& snapshot,
                        const model::CollectionConfig& existing);
/// Fails with kUnavailable if a vector of `recorded` has been removed by `now`, even if its name
/// was added again. Shard files that were linked in between may lack the values of that vector.
Status check_no_vector_removed(const std::string& collection,
                               const model::CollectionParams& recorded,
                               const model::CollectionParams& now);
/// Fails with kBadInput unless each shard key in the archive has the same shards in `existing`.
Status check_keys(const UnpackedArchive& archive, const model::ShardKeys& existing);

}  // namespace qdrantd::cluster
