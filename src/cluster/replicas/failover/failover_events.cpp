// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_events.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

/// Why the replica on `peer` is unfit, or an empty string if the leader knows of no problem.
std::string replica_problem(PeerId peer, const replication::PeerViews& views,
                            const replication::FailoverLimits& limits) {
    const auto found = views.find(peer);
    if (found == views.end()) return "the shard has no primary";
    const auto& view = found->second;
    const auto about = [peer](std::string_view problem) {
        return fmt::format("peer {} {}", peer.value, problem);
    };
    if (view.connection_refused) return about("is down");
    if (view.unresponsive_ms >= limits.primary_timeout_ms)
        return about(fmt::format("has sent no heartbeat for {} ms", view.unresponsive_ms));
    if (view.shutting_down) return about("is shutting down");
    if (!view.reported) return about("has not opened its replica");
    if (view.report.fenced) return about("may have lost unsynced log entries");
    if (view.report.resigning) return about("cannot write its log");
    if (view.report.full) return about("is out of disk space or over a quota");
    return view.report.is_listener ? about("is a listener") : "";
}

FailoverEvent promotion_event(const replication::ReplicaSet& set,
                              const replication::SetChange& change, std::string problem,
                              const replication::PeerViews& views) {
    if (change.peer == set.primary)
        return {"primary_appointed", fmt::format("primary={}", change.peer.value)};
    if (problem.empty() && views.at(set.primary).report.start != set.primary_start &&
        set.primary_start != replication::ProcessStart())
        problem = fmt::format("peer {} has restarted", set.primary.value);
    auto fields =
        fmt::format("old_primary={} new_primary={}", set.primary.value, change.peer.value);
    if (problem.empty()) return {"leadership_transfer", std::move(fields)};
    return {
        "failover",
        fmt::format("{} reason={:?} old_primary_in_sync={} lease_wait_ms={}", fields, problem,
                    set.in_sync(set.primary) && change.removed != set.primary, change.lease_ms)};
}

FailoverEvent state_event(const replication::ReplicaSet& set,
                          const replication::SetChange& change) {
    using replication::ReplicaState;
    const auto* name = change.state == ReplicaState::kActive       ? "replica_activated"
                       : change.state == ReplicaState::kCatchingUp ? "replica_recovery_started"
                       : change.state == ReplicaState::kListener   ? "replica_became_listener"
                                                                   : "replica_recovery_aborted";
    return {name, fmt::format("peer={} primary={}", change.peer.value, set.primary.value)};
}

}  // namespace

FailoverEvent describe_failover_event(const replication::ReplicaSet& set,
                                      const replication::SetChange& change,
                                      const replication::PeerViews& views,
                                      const replication::FailoverLimits& limits) {
    const auto peer = change.peer.value;
    const auto primary = set.primary.value;
    switch (change.kind) {
        case replication::ChangeKind::kPromote:
            return promotion_event(set, change, replica_problem(set.primary, views, limits), views);
        case replication::ChangeKind::kForcePromote:
            if (change.epoch_floor != Epoch(0))
                return {"degraded_primary_adopted",
                        fmt::format("old_primary={} new_primary={}", primary, peer)};
            return {"failover",
                    fmt::format("old_primary={} new_primary={} reason=\"every in-sync replica may "
                                "have lost unsynced log entries, so the longest log is used\"",
                                primary, peer)};
        case replication::ChangeKind::kRemove: {
            const auto problem = replica_problem(change.peer, views, limits);
            return {"replica_out_of_sync",
                    fmt::format("peer={} primary={} reason={:?} lease_wait_ms={}", peer, primary,
                                problem.empty() ? "the replica lags or has failed" : problem,
                                change.lease_ms)};
        }
        case replication::ChangeKind::kAdmit:
            return {"replica_in_sync", fmt::format("peer={} primary={}", peer, primary)};
        case replication::ChangeKind::kSetState:
            break;
    }
    return state_event(set, change);
}

}  // namespace qdrantd::cluster
