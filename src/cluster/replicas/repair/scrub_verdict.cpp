// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>

#include <algorithm>

namespace qdrantd::cluster {

ScrubVerdict compare_digests(const std::vector<ReplicaDigest>& votes, PeerId primary) {
    const ReplicaDigest* primary_vote = nullptr;
    for (const auto& vote : votes) {
        if (!vote.digest || vote.digest->applied != votes.front().digest->applied) return {};
        if (vote.peer == primary) primary_vote = &vote;
    }
    if (votes.size() < 2 || primary_vote == nullptr) return {};
    const auto holders = [&](const ReplicaDigest& candidate) {
        return std::count_if(votes.begin(), votes.end(), [&](const ReplicaDigest& other) {
            return *other.digest == *candidate.digest;
        });
    };
    const auto* reference = primary_vote;
    for (const auto& vote : votes) {
        const bool outnumbers =
            std::all_of(votes.begin(), votes.end(), [&](const ReplicaDigest& other) {
                return *other.digest == *vote.digest || holders(other) < holders(vote);
            });
        if (outnumbers) reference = &vote;
    }
    ScrubVerdict verdict{ScrubVerdict::Kind::kEqual, {}};
    for (const auto& vote : votes) {
        if (*vote.digest != *reference->digest) verdict.different.push_back(vote.peer);
    }
    if (!verdict.different.empty()) verdict.kind = ScrubVerdict::Kind::kDifferent;
    return verdict;
}

}  // namespace qdrantd::cluster
