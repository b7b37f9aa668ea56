// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/query_merge.hpp>

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

using Hits = std::vector<model::FacetHit>;

TEST(FacetMerge, SumsEqualValuesAndOrdersBySumThenValue) {
    const std::vector<Hits> parts{{{"b", 3}, {"a", 1}, {"d", 1}}, {{"c", 4}, {"a", 2}}};
    EXPECT_EQ(merge_facets(parts, 10), (Hits{{"c", 4}, {"a", 3}, {"b", 3}, {"d", 1}}));
    EXPECT_EQ(merge_facets(parts, 2), (Hits{{"c", 4}, {"a", 3}}));
    EXPECT_EQ(merge_facets({}, 2), Hits());
}

TEST(FacetMerge, OversamplesWithSeveralShards) {
    model::FacetRequest request;
    request.limit = 10;
    EXPECT_EQ(shard_facet_request(request, 1).limit, 10U);
    EXPECT_EQ(shard_facet_request(request, 2).limit, 128U);
    request.limit = 100;
    EXPECT_EQ(shard_facet_request(request, 2).limit, 400U);
    request.limit = UINT64_MAX;
    EXPECT_EQ(shard_facet_request(request, 2).limit, UINT64_MAX);
    request = {};
    request.exact = true;
    EXPECT_EQ(shard_facet_request(request, 2).limit, UINT64_MAX);
}

}  // namespace
}  // namespace qdrantd::collection
