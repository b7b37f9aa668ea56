// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/mmr.hpp>

#include <algorithm>
#include <cfloat>

namespace qdrantd::query {

Result<std::vector<std::size_t>> select_mmr(const PairwiseScorer& vectors, float diversity,
                                            std::uint64_t limit,
                                            const std::function<Status()>& check_cancelled) {
    struct Candidate {
        std::size_t index = 0;
        float relevance = 0;
        float max_similarity = -FLT_MAX;  // to the candidates selected so far
    };
    // With multivectors the comparisons for a single pick can take seconds.
    constexpr std::size_t kCostPerCheck = std::size_t{1} << 20;
    std::size_t cost = 0;
    const auto charge = [&](std::size_t from, std::size_t to) -> Status {
        cost += vectors.cost(from, to);
        if (cost < kCostPerCheck) return {};
        cost = 0;
        return check_cancelled();
    };
    std::vector<Candidate> remaining;
    for (std::size_t i = 1; i < vectors.size(); ++i) {
        QD_TRY(charge(0, i));
        remaining.push_back({i, vectors.similarity(0, i)});
    }
    const float relevance_weight = 1.0F - diversity;
    std::vector<std::size_t> picked;
    while (!remaining.empty() && picked.size() < limit) {
        QD_TRY(check_cancelled());
        const auto value = [&](const Candidate& candidate) {
            return picked.empty() ? candidate.relevance
                                  : relevance_weight * candidate.relevance -
                                        diversity * candidate.max_similarity;
        };
        // Ties go to the last candidate, and the winner is removed by swapping. This matches
        // Qdrant's choice among equal candidates.
        std::size_t best = 0;
        for (std::size_t i = 1; i < remaining.size(); ++i) {
            if (!(value(remaining[i]) < value(remaining[best]))) best = i;
        }
        const auto index = remaining[best].index;
        remaining[best] = remaining.back();
        remaining.pop_back();
        picked.push_back(index - 1);
        if (picked.size() == limit) break;
        for (auto& candidate : remaining) {
            QD_TRY(charge(candidate.index, index));
            candidate.max_similarity =
                std::max(candidate.max_similarity, vectors.similarity(candidate.index, index));
        }
    }
    return picked;
}

}  // namespace qdrantd::query
