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
    const auto it = requested_at_.find(grant.number);
    if (it == requested_at_.end()) return;
    const auto begin = mutant(Mutant::kLeaseFromGrant) ? now : it->second;
    requested_at_.erase(requested_at_.begin(), std::next(it));
    std::erase_if(granted_, [&](const auto& lease) { return lease.until <= now; });
    // Grants are bounded by the same limit as requests.
    granted_.push_back({begin + kLeaseDuration, grant.commit});
    if (granted_.size() > kPendingRequestsMax) granted_.erase(granted_.begin());
}

bool LeaseHolder::valid(TimePoint now, std::uint64_t applied) const {
    return std::any_of(granted_.begin(), granted_.end(), [&](const auto& lease) {
        return now < lease.until && (applied >= lease.commit || mutant(Mutant::kLeaseIgnoresIndex));
    });
}

std::optional<LeaseGrant> LeaseGrantor::on_request(const LeaseRequest& request, TimePoint now,
                                                   std::uint64_t commit, std::uint64_t applied) {
    if (applied < term_start_index_ && !mutant(Mutant::kNewLeaderGrants)) return std::nullopt;
    if (const auto it = barriers_.find(request.peer); it != barriers_.end()) {
        const bool behind = it->second.pending > 0 || request.applied < it->second.index;
        if (behind && !mutant(Mutant::kGrantWhileRemoving)) return std::nullopt;
        if (!behind) barriers_.erase(it);
    }
    granted_[request.peer] = now;
    return LeaseGrant{request.number, commit};
}

std::uint32_t LeaseGrantor::on_removal(PeerId peer, TimePoint now) {
    barriers_[peer].pending += 1;
    const auto it = granted_.find(peer);
    // The previous leader may have granted a lease as late as this leader's election.
    auto last = it == granted_.end() ? elected_ : std::max(elected_, it->second);
    if (mutant(Mutant::kNewLeaderForgets)) {
        if (it == granted_.end()) return 0;
        last = it->second;
    }
    const auto remaining = kLeaseDurationWithDrift - (now - last);
    if (remaining <= Duration(0)) return 0;
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(remaining).count();
    return static_cast<std::uint32_t>(ms);
}

void LeaseGrantor::on_removal_resolved(PeerId peer, std::optional<std::uint64_t> index) {
    auto& barrier = barriers_[peer];
    if (barrier.pending > 0) barrier.pending -= 1;
    if (index) barrier.index = std::max(barrier.index, *index);
}

}  // namespace qdrantd::replication
