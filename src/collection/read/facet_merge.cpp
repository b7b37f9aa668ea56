// SPDX-License-Identifier: Apache-2.0
#include "collection/read/facet_merge.hpp"

#include <algorithm>
#include <map>

namespace qdrantd::collection {

namespace {

constexpr std::uint64_t kShardLimitMin = 128;
constexpr std::uint64_t kOversampling = 4;

}  // namespace

model::FacetRequest shard_facet_request(model::FacetRequest request, std::size_t shards) {
    if (shards < 2) return request;
    const bool all = request.exact || request.limit > UINT64_MAX / kOversampling;
    request.limit = all ? UINT64_MAX : std::max(kOversampling * request.limit, kShardLimitMin);
    return request;
}

std::vector<model::FacetHit> merge_facets(std::vector<std::vector<model::FacetHit>> parts,
                                          std::uint64_t limit) {
    std::vector<model::FacetHit> hits;
    if (parts.size() == 1) {
        hits = std::move(parts.front());
    } else {
        std::map<model::FacetValue, std::uint64_t> sums;
        for (auto& part : parts) {
            for (auto& hit : part)
                sums[std::move(hit.value)] += hit.count;
        }
        hits.reserve(sums.size());
        while (!sums.empty()) {
            auto sum = sums.extract(sums.begin());
            hits.push_back({std::move(sum.key()), sum.mapped()});
        }
        // The hits are sorted by value, which the stable sort keeps as the tie-breaker.
        std::stable_sort(hits.begin(), hits.end(),
                         [](const auto& a, const auto& b) { return a.count > b.count; });
    }
    if (hits.size() > limit) hits.resize(static_cast<std::size_t>(limit));
    return hits;
}

}  // namespace qdrantd::collection
