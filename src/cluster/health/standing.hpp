// SPDX-License-Identifier: Apache-2.0
// What several findings rest on, made once from the facts: who is there, whether they are a
// majority, and which copies serve. Thread safety: immutable. Ownership: borrows the facts.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <qdrantd/cluster/health/findings.hpp>

namespace qdrantd::cluster {

class Standing {
  public:
    explicit Standing(const HealthFacts& facts);

    [[nodiscard]] const HealthFacts& facts() const { return facts_; }
    [[nodiscard]] std::size_t voters() const { return voters_; }
    [[nodiscard]] std::size_t voters_there() const { return voters_there_; }
    [[nodiscard]] std::size_t majority() const { return voters_ / 2 + 1; }
    [[nodiscard]] bool has_majority() const { return voters_there_ >= majority(); }
    [[nodiscard]] bool is_there(PeerId peer) const;
    /// Whether the copy of the shard on `peer` would answer.
    [[nodiscard]] bool serves(PeerId peer, std::uint64_t uid, ShardId shard) const;
    /// Of the collection's copies, by shard and peer.
    [[nodiscard]] std::vector<std::pair<PeerId, const CopyTrouble*>> troubles_of(
        const meta::CollectionRecord& record) const;

    /// The reachable, healthy replica outside the in-sync set whose promotion loses the fewest
    /// writes. Replicas that have never received any data do not qualify.
    [[nodiscard]] std::optional<PeerId> best_stale_replica(
        const meta::CollectionRecord& record, const meta::ShardPlacement& placement) const;

    /// The copy that takes the shard's writes alone.
    [[nodiscard]] std::optional<std::pair<PeerId, const CopyTrouble*>> stand_in_of(
        std::uint64_t uid, ShardId shard) const;
    /// Why none may; empty: one does, or will when a write comes.
    [[nodiscard]] std::string why_no_stand_in(const meta::CollectionRecord& record,
                                              const meta::ShardPlacement& placement) const;

  private:
    using Copy = std::tuple<std::uint64_t, ShardId, PeerId>;

    const HealthFacts& facts_;
    std::size_t voters_ = 0;
    std::size_t voters_there_ = 0;
    std::multimap<Copy, const CopyTrouble*> troubles_;
    std::map<Copy, replication::LogPosition> log_ends_;  // of replicas outside the in-sync set
};

/// `peer 5`, `peers 5 and 7`, `peers 5, 7 and 3 others`. REQUIRES: there is one.
std::string peers_text(const std::vector<PeerId>& peers);

/// What is the matter with the shards of a collection, and with their copies.
void find_in_shards(const Standing& standing, const std::string& name,
                    const meta::CollectionRecord& record, std::vector<Finding>& found);

}  // namespace qdrantd::cluster
