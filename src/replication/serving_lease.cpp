// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/serving_lease.hpp>

#include "replication/mutant.hpp"

namespace qdrantd::replication {

LeaseRequest LeaseHolder::make_request(PeerId self, TimePoint now, std::uint64_t applied) {
    while (requested_at_.size() >= kPendingRequestsMax)
        requested_at_.erase(requested_at_.begin());
    const auto number = next_number_++;
    requested_at_[number] = now;
    return {self, number, applied};
}

void LeaseHolder::on_grant(const LeaseGrant& grant, TimePoint now) {
    const auto at = requested_at_.find(grant.number);
    if (at == requested_at_.end()) return;
    const auto begin = mutant(Mutant::kLeaseFromGrant) ? now : at->second;
    requested_at_.erase(requested_at_.begin(), std::next(at));
    std::erase_if(granted_, [&](const auto& one) { return one.until <= now; });
    // Requests are as bounded in number as their grants.
    granted_.push_back({begin + kLeaseDuration, grant.commit});
    if (granted_.size() > kPendingRequestsMax) granted_.erase(granted_.begin());
}

bool LeaseHolder::valid(TimePoint now, std::uint64_t applied) const {
    return std::any_of(granted_.begin(), granted_.end(), [&](const auto& one) {
        return now < one.until && (applied >= one.commit || mutant(Mutant::kLeaseIgnoresIndex));
    });
}

std::optional<LeaseGrant> LeaseGrantor::on_request(const LeaseRequest& request, TimePoint now,
                                                   std::uint64_t commit, std::uint64_t applied) {
    if (applied < term_start_index_ && !mutant(Mutant::kNewLeaderGrants)) return std::nullopt;
    if (const auto at = barriers_.find(request.peer); at != barriers_.end()) {
        const bool behind = at->second.pending > 0 || request.applied < at->second.index;
        if (behind && !mutant(Mutant::kGrantWhileRemoving)) return std::nullopt;
        if (!behind) barriers_.erase(at);
    }
    granted_[request.peer] = now;
    return LeaseGrant{request.number, commit};
}

std::uint32_t LeaseGrantor::on_removal(PeerId peer, TimePoint now) {
    barriers_[peer].pending += 1;
    const auto at = granted_.find(peer);
    // A grant of the leader before it may be as young as the election.
    auto last = at == granted_.end() ? elected_ : std::max(elected_, at->second);
    if (mutant(Mutant::kNewLeaderForgets)) {
        if (at == granted_.end()) return 0;
        last = at->second;
    }
    const auto left = kLeaseDurationWithDrift - (now - last);
    if (left <= Duration(0)) return 0;
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
    return static_cast<std::uint32_t>(ms);
}

void LeaseGrantor::on_removal_resolved(PeerId peer, std::optional<std::uint64_t> index) {
    auto& barrier = barriers_[peer];
    if (barrier.pending > 0) barrier.pending -= 1;
    if (index) barrier.index = std::max(barrier.index, *index);
}

}  // namespace qdrantd::replication
