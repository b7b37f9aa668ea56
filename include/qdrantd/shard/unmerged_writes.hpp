// SPDX-License-Identifier: Apache-2.0
// Protects the files of a replica that acknowledged writes without quorum. A marker file in the
// shard's directory says that such writes may exist nowhere else. It is readable while the shard is
// closed or corrupt, so code that removes or replaces a shard directory can quarantine it instead.
// Thread safety: the free functions block on the disk. A DetachedReplica is not thread-safe.
// Errors: those of the file system, and kChecksum for corrupt files.
// Format: docs/formats/shard-store.md, docs/formats/collection-directories.md.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/replication/ready.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::shard {

class ShardData;

struct UnmergedMarker {
    replication::DivergenceMarker divergence;
    /// The shards on the hash ring that routed the writes. Empty if unknown.
    std::vector<ShardId> ring;
    bool operator==(const UnmergedMarker&) const = default;
};

[[nodiscard]] bool has_unmerged_marker(const std::string& shard_directory);
/// Returns kNotFound if there is no marker.
Result<UnmergedMarker> read_unmerged_marker(const std::string& shard_directory);
Status write_unmerged_marker(const std::string& shard_directory, const UnmergedMarker& marker);
Status remove_unmerged_marker(const std::string& shard_directory);

/// The directory that holds quarantined replicas, below the directory of all collections.
std::string quarantine_directory(const std::string& collections_directory);
/// Moves a closed shard that has a marker to `<collection>-<shard>-<random number>` in the
/// quarantine directory, where `<collection>` and `<shard>` are the names of the two arguments.
Status quarantine_shard(const std::string& collection_directory,
                        const std::string& shard_directory);

/// A quarantined replica, opened only to read its unmerged writes.
class DetachedReplica {
  public:
    static Result<std::unique_ptr<DetachedReplica>> open(const std::string& directory,
                                                         const model::CollectionConfig& config,
                                                         storage::SharedResources& shared);

    /// Absent if the writes were merged, adopted or superseded before the replica was closed.
    [[nodiscard]] const std::optional<replication::DivergenceMarker>& divergence() const {
        return divergence_;
    }
    /// The end of the log.
    [[nodiscard]] OpSeq last() const;
    /// Works like Shard::read_divergent_log().
    [[nodiscard]] Result<DivergentLogPage> read(DivergentLogCursor from,
                                                std::size_t bytes_max) const;

  private:
    DetachedReplica() = default;

    std::shared_ptr<ShardData> data_;
    std::optional<replication::DivergenceMarker> divergence_;
};

/// Returns the shard that receives a point, or nothing to leave the point out.
using PointRouter = std::function<std::optional<ShardId>(const model::PointId&)>;

/// Distributes the entries of a DivergentLogPage of shard `source` by point, keeping their order.
/// Entries for other shards lose their log position, which means something only in the source's
/// log.
Result<std::map<ShardId, std::vector<replication::Entry>>> route_entries(
    const std::vector<replication::Entry>& entries, ShardId source, const PointRouter& router);

}  // namespace qdrantd::shard
