// SPDX-License-Identifier: Apache-2.0
// Derives the health findings of a cluster or a standalone node from what one peer knows: the
// metadata and the peers' responses to the last check. The findings are documented in
// docs/operations/monitoring.md.
// How to use: fill HealthInputs and call evaluate_cluster_health() or evaluate_collection_health().
// FindingTracker adds the time at which each finding first appeared.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/health/peer_diagnostics.hpp>
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

namespace qdrantd::cluster {

/// A member, as the peer that runs the check sees it.
struct PeerView {
    std::string uri;
    bool responsive = false;
    bool connection_refused = false;                  // its process is down
    consensus::PeerReport report = {};                // valid only if the peer is responsive
    std::optional<PeerDiagnostics> diagnostics = {};  // older versions send none
};

struct HealthInputs {
    PeerId self;
    bool clustered = false;
    bool removed = false;  // this peer was removed from the cluster
    std::shared_ptr<const consensus::MetaSnapshot> metadata;  // never null
    bool has_leader = false;                                  // a Raft leader is known
    Duration leaderless_for{};                                // how long no leader has been known
    std::map<PeerId, PeerView> peers;                         // every member, and always this peer
    /// Whether a degraded primary is allowed. Each collection supplies its own replication factor.
    DegradedWritePolicy degraded_primaries = {};
    /// The autopilot replaces the replicas of an unresponsive peer after this delay, and other
    /// missing replicas at once. It is nullopt if the autopilot is disabled or paused.
    std::optional<Duration> repair_delay = {};
    std::vector<Finding> backup_findings = {};
};

/// Returns all findings, the most severe first.
std::vector<Finding> evaluate_cluster_health(const HealthInputs& inputs);
/// Returns the findings about one collection.
std::vector<Finding> evaluate_collection_health(const HealthInputs& inputs, const std::string& name,
                                                const meta::CollectionRecord& record);

/// Remembers when each finding first appeared. Thread safety: none.
class FindingTracker {
  public:
    /// Fills in Finding::since, and forgets the findings that have disappeared.
    void stamp(std::vector<Finding>& findings, std::int64_t now);

  private:
    using Name =
        std::tuple<FindingKind, std::uint64_t, std::optional<ShardId>, std::optional<PeerId>>;
    std::map<Name, std::int64_t> since_;
};

}  // namespace qdrantd::cluster
