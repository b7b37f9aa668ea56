// SPDX-License-Identifier: Apache-2.0
// What is the matter with a cluster, or with a process alone, by what one peer knows: the metadata,
// and what the members said when they were asked. How to use: fill HealthInputs, then evaluate_cluster_health(), or
// evaluate_collection_health() for one of them; FindingTracker tells since when. Thread safety: pure
// functions. Ownership: values. Errors: none. Source of the rules: docs/cluster.md, health.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>
#include <qdrantd/cluster/health/peer_diagnostics.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

namespace qdrantd::cluster {

/// A member, as the asking peer sees it.
struct PeerView {
    std::string uri;
    bool responsive = false;
    bool connection_refused = false;                         // its port does: the process is gone
    consensus::PeerReport report = {};            // meaningless unless it answers
    std::optional<PeerDiagnostics> diagnostics = {};  // versions before it was told have none
};

struct HealthInputs {
    PeerId self;
    bool clustered = false;
    bool removed = false;                                  // this peer, from the cluster
    std::shared_ptr<const consensus::MetaSnapshot> metadata;  // never null
    bool has_leader = false;                                      // a leader of the consensus is known
    Duration leaderless_for{};                                 // for so long none is
    std::map<PeerId, PeerView> peers;                      // every member; this peer in any case
    /// Whether a copy may take writes alone; the factor is that of each collection.
    DegradedWritePolicy degraded_primaries = {};
    /// The autopilot makes copies of a lost peer anew after this time, and others at once. None: it
    /// is off, or pauses.
    std::optional<Duration> repair_delay = {};
    std::vector<Finding> backup_findings = {};
};

/// The worst first.
std::vector<Finding> evaluate_cluster_health(const HealthInputs& inputs);
/// Those that name the collection.
std::vector<Finding> evaluate_collection_health(const HealthInputs& inputs, const std::string& name,
                                        const meta::CollectionRecord& record);

/// Remembers since when something is found. Thread safety: none.
class FindingTracker {
  public:
    /// Fills in Finding::since; forgets what is not found any more.
    void stamp(std::vector<Finding>& found, std::int64_t now);

  private:
    using Name =
        std::tuple<FindingKind, std::uint64_t, std::optional<ShardId>, std::optional<PeerId>>;
    std::map<Name, std::int64_t> since_;
};

}  // namespace qdrantd::cluster
