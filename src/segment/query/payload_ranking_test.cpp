// SPDX-License-Identifier: Apache-2.0
// Tests `order_by` and BM25 ranking through the segment's read API.
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using Ordered = std::vector<std::pair<std::uint64_t, std::int64_t>>;  // id, value

class PayloadRanking : public ::testing::Test {
  protected:
    void put_point(std::uint64_t id, const std::string& json) {
        segment.put(model::PointId(id), {1, 0}, json);
    }
    void index_field(const char* path, const model::FieldSchema& schema) {
        ASSERT_TRUE(segment->create_field_index(path_of(path), schema).ok());
    }
    Ordered scroll_by(const char* path, bool descending = false, std::uint64_t limit = 100,
                      std::optional<model::Filter> filter = {},
                      std::optional<std::int64_t> start = {}) {
        model::ScrollRequest request;
        request.limit = limit;
        request.filter = std::move(filter);
        request.order_by.emplace().key = path_of(path);
        request.order_by->descending = descending;
        if (start) request.order_by->start_from = *start;
        const auto page = segment->scroll(request, Deadline::never());
        EXPECT_TRUE(page.ok()) << (page.ok() ? "" : describe(page.error()));
        Ordered found;
        if (!page.ok()) return found;
        EXPECT_FALSE(page->next_offset);
        for (const auto& point : page->points)
            found.emplace_back(point.id.number(), std::get<std::int64_t>(*point.order_value));
        return found;
    }
    Result<std::vector<model::ScoredPoint>> text_query(const char* text,
                                                       std::optional<model::Filter> filter = {},
                                                       std::uint64_t limit = 10) {
        model::QueryRequest request;
        request.ranking = model::TextScore{text};
        request.using_vector = "t";
        request.filter = std::move(filter);
        request.limit = limit;
        return segment->query(request, Deadline::never());
    }
    static model::FieldSchema scoring() {
        model::FieldSchema schema{model::FieldType::kText, true};
        schema.text.scoring = true;
        return schema;
    }

    SegmentFixture segment{config_of(2, model::Distance::kDot)};
};

TEST_F(PayloadRanking, ListsAPointOnceForEachValue) {
    put_point(1, R"({"n":[3,1],"k":"a"})");
    put_point(2, R"({"n":[2,2]})");
    put_point(3, R"({"n":1,"k":"a"})");
    put_point(4, R"({"n":"x"})");
    index_field("n", {model::FieldType::kInteger});
    EXPECT_EQ(scroll_by("n"), (Ordered{{1, 1}, {3, 1}, {2, 2}, {1, 3}}));
    EXPECT_EQ(scroll_by("n", true), (Ordered{{1, 3}, {2, 2}, {3, 1}, {1, 1}}));
    EXPECT_EQ(scroll_by("n", false, 2), (Ordered{{1, 1}, {3, 1}}));
    EXPECT_EQ(scroll_by("n", false, 10, {}, 2), (Ordered{{2, 2}, {1, 3}}));
    EXPECT_EQ(scroll_by("n", true, 10, {}, 2), (Ordered{{2, 2}, {3, 1}, {1, 1}}));
    // The filter is evaluated on payloads first, and then with an index.
    EXPECT_EQ(scroll_by("n", false, 10, keyword_filter("k", "a")),
              (Ordered{{1, 1}, {3, 1}, {1, 3}}));
    index_field("k", {});
    EXPECT_EQ(scroll_by("n", false, 2, keyword_filter("k", "a")), (Ordered{{1, 1}, {3, 1}}));
    segment.apply(RemovePoints{{model::PointId(1)}});
    put_point(3, R"({"n":7})");
    EXPECT_EQ(scroll_by("n"), (Ordered{{2, 2}, {3, 7}}));
}

TEST_F(PayloadRanking, ContinuesPastValuesThatTheFilterRejects) {
    for (std::uint64_t id = 0; id < 1000; ++id)
        put_point(id,
                  fmt::format(R"({{"n":{},"even":"{}"}})", id / 3, id % 50 == 0 ? "yes" : "no"));
    index_field("n", {model::FieldType::kInteger});
    const auto found = scroll_by("n", false, 15, keyword_filter("even", "yes"));
    ASSERT_EQ(found.size(), 15U);
    for (std::size_t i = 0; i < found.size(); ++i)
        EXPECT_EQ(found[i], (std::pair<std::uint64_t, std::int64_t>(i * 50, i * 50 / 3)));
}

TEST_F(PayloadRanking, RequiresARangeIndex) {
    model::FieldSchema lookup{model::FieldType::kInteger, true};
    lookup.range = false;
    index_field("n", lookup);
    for (const auto* path : {"n", "absent"}) {
        model::ScrollRequest request;
        request.order_by.emplace().key = path_of(path);
        const auto page = segment->scroll(request, Deadline::never());
        ASSERT_FALSE(page.ok());
        EXPECT_EQ(page.error().code, ErrorCode::kBadInput);
        EXPECT_TRUE(page.error().message.starts_with("No range index for `order_by` key: `"));
    }
}

TEST_F(PayloadRanking, RanksTextsOfLivePoints) {
    put_point(1, R"({"t":"the cat sat"})");
    put_point(2, R"({"t":"the dog sat on the mat"})");
    put_point(3, R"({"t":"cat cat cat"})");
    put_point(4, R"({"t":"a fish"})");
    put_point(8, R"({"t":["cat dog","bird"],"k":"a"})");
    index_field("t", scoring());
    auto hits = text_query("cat");
    ASSERT_TRUE(hits.ok()) << describe(hits.error());
    EXPECT_EQ(numeric_ids(*hits), (std::vector<std::uint64_t>{3, 8, 1}));
    EXPECT_NEAR(hits->front().score, 0.86889964F, 1e-4);
    EXPECT_EQ(numeric_ids(*text_query("cat", keyword_filter("k", "a"), 1)),
              (std::vector<std::uint64_t>{8}));
    EXPECT_TRUE(text_query("...")->empty());

    // Replaced and deleted texts leave the statistics immediately.
    put_point(5, R"({"t":"cat and cat again"})");
    put_point(5, R"({"n":1})");
    put_point(6, R"({"t":"cat"})");
    segment.apply(RemovePoints{{model::PointId(6)}});
    hits = text_query("cat");
    EXPECT_EQ(numeric_ids(*hits), (std::vector<std::uint64_t>{3, 8, 1}));
    EXPECT_NEAR(hits->front().score, 0.86889964F, 1e-4);
}

TEST_F(PayloadRanking, ScoresTheSameAfterReopening) {
    for (std::uint64_t id = 1; id < 50; ++id)
        put_point(id, fmt::format(R"({{"t":"word{} and {}"}})", id % 5, id % 3 ? "more" : "less"));
    index_field("t", scoring());
    segment.schema()[path_of("t")] = scoring();
    const auto before = text_query("word1 less");
    segment.checkpoint();
    put_point(50, R"({"n":1})");
    ASSERT_TRUE(segment.reopen().ok());
    const auto after = text_query("word1 less");
    ASSERT_TRUE(before.ok() && after.ok());
    EXPECT_EQ(numeric_ids(*after), numeric_ids(*before));
    EXPECT_FLOAT_EQ(after->front().score, before->front().score);
    EXPECT_EQ(segment->info().indexed_payloads.at(path_of("t")), 49U);
}

TEST_F(PayloadRanking, TextQueryRequiresATextIndex) {
    const auto rejected = text_query("cat");
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().message,
              "Validation failed: BM25 requires a text index on field t, which has none");
}

}  // namespace
}  // namespace qdrantd::segment
