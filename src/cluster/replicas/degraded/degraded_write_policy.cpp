// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/degraded_write_policy.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::cluster {

namespace {

/// Why no copy of the shard may take writes, whoever is near.
std::string bar(const replication::ReplicaSet& set, const DegradedWritePolicy& rules,
                const Reachability& reachability) {
    if (!rules.allowed) return "`cluster.replication.without_majority` is `refuse`";
    if (!rules.supported_by_all) return "not all peers have been upgraded yet";
    if (set.write_consistency_factor > 1)
        return fmt::format(
            "the collection's write_consistency_factor is {}, and one copy alone "
            "would have the write",
            set.write_consistency_factor);
    const auto away = reachability.members - std::min(reachability.members, reachability.reachable.size());
    if (away >= rules.replication_factor)
        return fmt::format("{} of {} peers cannot be reached, as many as there are copies or more",
                           away, reachability.members);
    return {};
}

}  // namespace

DegradedPrimaryChoice choose_degraded_primary(const replication::ReplicaSet& set, const DegradedWritePolicy& rules,
                              const Reachability& reachability) {
    DegradedPrimaryChoice choice;
    choice.unavailable_reason = bar(set, rules, reachability);
    // A leader within reach takes this peer back soon, and a majority elects one.
    const bool majority = reachability.reachable.size() * 2 > reachability.members;
    if (!choice.unavailable_reason.empty() || reachability.leader_known || majority) return choice;
    for (const auto& copy : set.replicas) {
        if (!copy.in_sync || !reachability.reachable.contains(copy.peer)) continue;
        if (choice.peer == replication::kNoPeer || copy.peer == set.primary)
            choice.peer = copy.peer;
    }
    if (choice.peer == replication::kNoPeer)
        choice.unavailable_reason = "no peer that can be reached has a copy in sync";
    return choice;
}

std::optional<std::string> ineligibility_reason(
    const std::optional<replication::ReplicaReport>& report) {
    if (!report) return "the copy that is left is not open";
    if (report->is_listener) return "the copy that is left is on a listener";
    if (report->fenced)
        return "the copy that is left may have lost acknowledged writes when its machine stopped";
    return std::nullopt;
}

Epoch degraded_epoch(Epoch known, PeerId peer, replication::ProcessStart start) {
    constexpr std::uint64_t kApart = std::uint64_t{1} << 32U;
    constexpr std::uint64_t kReigns = std::uint64_t{1} << 40U;
    const auto own = checksum64(fmt::format("{} {}", peer.value, start.value)) % kReigns;
    return Epoch(known.value + kApart + own);
}

}  // namespace qdrantd::cluster
