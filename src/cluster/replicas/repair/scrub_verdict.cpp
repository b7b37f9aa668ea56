// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/repair/scrub_verdict.hpp>

#include <algorithm>

namespace qdrantd::cluster {

ScrubVerdict compare_digests(const std::vector<ReplicaDigest>& votes, PeerId primary) {
    const ReplicaDigest* reigning = nullptr;
    for (const auto& vote : votes) {
        if (!vote.digest || vote.digest->applied != votes.front().digest->applied) return {};
        if (vote.peer == primary) reigning = &vote;
    }
    if (votes.size() < 2 || reigning == nullptr) return {};
    const auto holders = [&](const ReplicaDigest& one) {
        return std::count_if(votes.begin(), votes.end(),
                             [&](const ReplicaDigest& other) { return *other.digest == *one.digest; });
    };
    const auto* counts = reigning;
    for (const auto& vote : votes) {
        const bool outnumbers = std::all_of(votes.begin(), votes.end(), [&](const ReplicaDigest& other) {
            return *other.digest == *vote.digest || holders(other) < holders(vote);
        });
        if (outnumbers) counts = &vote;
    }
    ScrubVerdict verdict{ScrubVerdict::Kind::kEqual, {}};
    for (const auto& vote : votes) {
        if (*vote.digest != *counts->digest) verdict.different.push_back(vote.peer);
    }
    if (!verdict.different.empty()) verdict.kind = ScrubVerdict::Kind::kDifferent;
    return verdict;
}

}  // namespace qdrantd::cluster
