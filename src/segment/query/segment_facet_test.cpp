// SPDX-License-Identifier: Apache-2.0
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using Hits = std::vector<model::FacetHit>;

class SegmentFacet : public ::testing::Test {
  protected:
    Hits facet(const char* path, std::uint64_t limit = 10,
               std::optional<model::Filter> filter = {}) {
        const auto hits =
            segment->facet({path_of(path), limit, std::move(filter), true}, Deadline::never());
        EXPECT_TRUE(hits.ok()) << (hits.ok() ? "" : describe(hits.error()));
        return hits.ok() ? *hits : Hits();
    }
    void index(const char* path, const model::FieldSchema& schema) {
        ASSERT_TRUE(segment->create_field_index(path_of(path), schema).ok());
    }

    SegmentFixture segment{config_of(2, model::Distance::kDot)};
};

TEST_F(SegmentFacet, CountsLivePointsOnceForEachOfTheirValues) {
    segment.put(model::PointId(1), {1, 0}, R"({"k":["b","b","a"],"n":3})");
    segment.put(model::PointId(2), {1, 0}, R"({"k":"b","n":4})");
    segment.put(model::PointId(3), {1, 0}, R"({"k":"c","n":4})");
    segment.put(model::PointId(4), {1, 0}, R"({"k":7,"yes":true})");
    index("k", {model::FieldType::kKeyword});
    index("n", {model::FieldType::kInteger});
    index("yes", {model::FieldType::kBool});
    EXPECT_EQ(facet("k"), (Hits{{"b", 2}, {"a", 1}, {"c", 1}}));
    EXPECT_EQ(facet("k", 2), (Hits{{"b", 2}, {"a", 1}}));
    EXPECT_EQ(facet("k", 0), Hits());
    EXPECT_EQ(facet("n"), (Hits{{std::int64_t{4}, 2}, {std::int64_t{3}, 1}}));
    EXPECT_EQ(facet("yes"), (Hits{{true, 1}}));
    EXPECT_EQ(facet("k", 10, below_filter("n", 4)), (Hits{{"a", 1}, {"b", 1}}));

    segment.put(model::PointId(2), {1, 0}, R"({"k":"c"})");
    segment.apply(RemovePoints{{model::PointId(3)}});
    EXPECT_EQ(facet("k"), (Hits{{"a", 1}, {"b", 1}, {"c", 1}}));
}

TEST_F(SegmentFacet, RequiresALookupIndex) {
    index("x", {model::FieldType::kFloat});
    model::FieldSchema ranges{model::FieldType::kInteger, true};
    ranges.lookup = false;
    index("n", ranges);
    for (const auto* path : {"k", "x", "n"}) {
        const auto hits = segment->facet({path_of(path), 10, {}, false}, Deadline::never());
        ASSERT_FALSE(hits.ok());
        EXPECT_EQ(hits.error().code, ErrorCode::kBadInput);
        EXPECT_NE(hits.error().message.find("No appropriate index for faceting: `"),
                  std::string::npos);
    }
}

}  // namespace
}  // namespace qdrantd::segment
