// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/mmr.hpp>

#include <algorithm>
#include <cfloat>

namespace qdrantd::query {

Result<std::vector<std::size_t>> select_mmr(const PairwiseScorer& vectors, float diversity,
                                              std::uint64_t limit,
                                              const std::function<Status()>& check_cancelled) {
    struct Candidate {
        std::size_t place = 0;
        float relevance = 0;
        float likeness = -FLT_MAX;  // to the most similar one that was picked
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
    std::vector<Candidate> left;
    for (std::size_t i = 1; i < vectors.size(); ++i) {
        QD_TRY(charge(0, i));
        left.push_back({i, vectors.similarity(0, i)});
    }
    const float closeness = 1.0F - diversity;
    std::vector<std::size_t> picked;
    while (!left.empty() && picked.size() < limit) {
        QD_TRY(check_cancelled());
        const auto value = [&](const Candidate& one) {
            return picked.empty() ? one.relevance
                                  : closeness * one.relevance - diversity * one.likeness;
        };
        // Of equal ones the last, whose place then goes to the one at the end: the choice among
        // equals that clients know.
        std::size_t best = 0;
        for (std::size_t i = 1; i < left.size(); ++i) {
            if (!(value(left[i]) < value(left[best]))) best = i;
        }
        const auto place = left[best].place;
        left[best] = left.back();
        left.pop_back();
        picked.push_back(place - 1);
        if (picked.size() == limit) break;
        for (auto& one : left) {
            QD_TRY(charge(one.place, place));
            one.likeness = std::max(one.likeness, vectors.similarity(one.place, place));
        }
    }
    return picked;
}

}  // namespace qdrantd::query
