// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::cluster {

namespace {

/// Returns the reason if no replica may become degraded primary, whichever peers are reachable.
std::string policy_rejection(const replication::ReplicaSet& set, const DegradedWritePolicy& policy,
                             const Reachability& reachability) {
    if (!policy.allowed) return "`cluster.replication.without_majority` is `refuse`";
    if (!policy.supported_by_all) return "not all peers have been upgraded yet";
    if (set.write_consistency_factor > 1)
        return fmt::format(
            "the collection's write_consistency_factor is {}, and only one replica would have "
            "the write",
            set.write_consistency_factor);
    const auto unreachable =
        reachability.members - std::min(reachability.members, reachability.reachable.size());
    if (unreachable >= policy.replication_factor)
        return fmt::format(
            "{} of {} peers cannot be reached, at least as many as there are replicas", unreachable,
            reachability.members);
    return {};
}

}  // namespace

DegradedPrimaryChoice choose_degraded_primary(const replication::ReplicaSet& set,
                                              const DegradedWritePolicy& policy,
                                              const Reachability& reachability) {
    DegradedPrimaryChoice choice;
    choice.unavailable_reason = policy_rejection(set, policy, reachability);
    // A reachable leader will soon contact this peer, and a reachable majority will elect one.
    const bool majority = reachability.reachable.size() * 2 > reachability.members;
    if (!choice.unavailable_reason.empty() || reachability.leader_known || majority) return choice;
    for (const auto& replica : set.replicas) {
        if (!replica.in_sync || !reachability.reachable.contains(replica.peer)) continue;
        if (choice.peer == replication::kNoPeer || replica.peer == set.primary)
            choice.peer = replica.peer;
    }
    if (choice.peer == replication::kNoPeer)
        choice.unavailable_reason = "no reachable peer has an in-sync replica";
    return choice;
}

std::optional<std::string> ineligibility_reason(
    const std::optional<replication::ReplicaReport>& report) {
    if (!report) return "the remaining replica is not open";
    if (report->is_listener) return "the remaining replica is on a listener";
    if (report->fenced)
        return "the remaining replica may have lost acknowledged writes when its machine stopped";
    return std::nullopt;
}

Epoch degraded_epoch(Epoch known, PeerId peer, replication::ProcessStart start) {
    constexpr std::uint64_t kEpochGap = std::uint64_t{1} << 32U;
    constexpr std::uint64_t kHashRange = std::uint64_t{1} << 40U;
    const auto hash = checksum64(fmt::format("{} {}", peer.value, start.value)) % kHashRange;
    return Epoch(known.value + kEpochGap + hash);
}

}  // namespace qdrantd::cluster
