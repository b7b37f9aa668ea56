// SPDX-License-Identifier: Apache-2.0
// Facts that several findings need, derived once from the inputs: which peers are reachable,
// whether they form a quorum, and which replicas serve.
// Thread safety: immutable.
// Ownership: borrows the inputs.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <qdrantd/cluster/health/findings.hpp>

namespace qdrantd::cluster {

class Availability {
  public:
    explicit Availability(const HealthInputs& inputs);

    [[nodiscard]] const HealthInputs& inputs() const { return inputs_; }
    [[nodiscard]] std::size_t voters() const { return voters_; }
    [[nodiscard]] std::size_t reachable_voters() const { return reachable_voters_; }
    [[nodiscard]] std::size_t majority() const { return voters_ / 2 + 1; }
    [[nodiscard]] bool has_majority() const { return reachable_voters_ >= majority(); }
    [[nodiscard]] bool is_reachable(PeerId peer) const;
    /// Whether the replica of the shard on `peer` would serve a request.
    [[nodiscard]] bool serves(PeerId peer, std::uint64_t uid, ShardId shard) const;
    /// The problems of the collection's replicas, ordered by shard and peer.
    [[nodiscard]] std::vector<std::pair<PeerId, const ReplicaProblem*>> problems_of(
        const meta::CollectionRecord& record) const;

    /// The reachable, healthy replica outside the in-sync set whose promotion loses the fewest
    /// writes. Replicas that have never received any data do not qualify.
    [[nodiscard]] std::optional<PeerId> best_stale_replica(
        const meta::CollectionRecord& record, const meta::ShardPlacement& placement) const;

    /// The replica that is the degraded primary of the shard, if there is one.
    [[nodiscard]] std::optional<std::pair<PeerId, const ReplicaProblem*>> degraded_primary_of(
        std::uint64_t uid, ShardId shard) const;
    /// Explains why the shard cannot have a degraded primary. Returns an empty string if it has
    /// one, or will have one when a write arrives.
    [[nodiscard]] std::string why_no_degraded_primary(const meta::CollectionRecord& record,
                                                      const meta::ShardPlacement& placement) const;

  private:
    using ReplicaId = std::tuple<std::uint64_t, ShardId, PeerId>;

    const HealthInputs& inputs_;
    std::size_t voters_ = 0;
    std::size_t reachable_voters_ = 0;
    std::multimap<ReplicaId, const ReplicaProblem*> problems_;
    std::map<ReplicaId, replication::LogPosition> log_ends_;  // of replicas outside the in-sync set
};

/// Formats `peer 5`, `peers 5 and 7` or `peers 5, 7 and 3 others`. `peers` must not be empty.
std::string format_peer_list(const std::vector<PeerId>& peers);

/// Appends the findings about the shards of a collection and their replicas.
void evaluate_shard_health(const Availability& availability, const std::string& name,
                           const meta::CollectionRecord& record, std::vector<Finding>& findings);

}  // namespace qdrantd::cluster
