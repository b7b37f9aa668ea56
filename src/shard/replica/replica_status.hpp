// SPDX-License-Identifier: Apache-2.0
// The state of a replica as of the writer's last step, for other threads to read.
// Thread safety: all methods are thread-safe. Only the writer's strand calls update() and clear().
#pragma once

#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/catch_up_progress.hpp>
#include <qdrantd/shard/degraded_writes.hpp>

namespace qdrantd::shard {

/// All members are empty while the replica is closed.
struct ReplicaStatus {
    std::optional<replication::ReplicaReport> report;
    std::optional<DegradedStatus> degraded;
    std::optional<replication::DivergentRange> divergence;
    std::vector<CatchUpProgress> catching_up;
};

class PublishedReplicaStatus {
  public:
    void update(const replication::Replica& replica, bool disk_low,
                std::optional<DegradedStatus> degraded);
    void clear();
    /// A primary whose strand is stalled, for example on a hung disk, reports that it is resigning.
    [[nodiscard]] ReplicaStatus get() const;

  private:
    mutable std::mutex mutex_;
    ReplicaStatus status_;
    std::vector<OpSeq> catch_up_starts_;  // for each of ReplicaStatus::catching_up
    bool is_primary_ = false;
    TimePoint updated_at_{};
};

}  // namespace qdrantd::shard
