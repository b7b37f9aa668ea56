// SPDX-License-Identifier: Apache-2.0
// Tests facet counts, ordering by value and BM25 ranking.
#include <gtest/gtest.h>

#include <qdrantd/index/payload_index.hpp>

namespace qdrantd::index {
namespace {

using model::FieldSchema;
using model::FieldType;
using model::JsonPath;

JsonPath path_at(std::string_view text) { return JsonPath::parse(text).value(); }

FieldSchema scoring() {
    FieldSchema schema{FieldType::kText, true};
    schema.text.scoring = true;
    return schema;
}

class IndexedValues : public ::testing::Test {
  protected:
    void add(std::string_view key, const FieldSchema& schema) {
        ASSERT_TRUE(index.add_field(path_at(key), schema).ok());
        index.mark_ready(path_at(key));
    }
    static SlotSelection all() { return {1000, {}, {}}; }

    using Ordered = std::vector<std::pair<FieldValue, std::vector<Slot>>>;
    std::optional<Ordered> ordered(std::string_view key, const ValueOrder& order = {}) {
        Ordered found;
        const bool supported = index.values_in_order(
            path_at(key), order, [&](const FieldValue& value, std::span<const Slot> slots) {
                found.emplace_back(value, std::vector<Slot>(slots.begin(), slots.end()));
                return true;
            });
        return supported ? std::optional(found) : std::nullopt;
    }

    TextSearchRequest request_for(std::string_view text) {
        TextSearchRequest request;
        request.text = text;
        request.corpus = request.eligible = all();
        request.should_continue = [] { return true; };
        return request;
    }
    void expect_scores(const TextSearchRequest& request, std::map<Slot, float> expected,
                       std::string_view key = "t") {
        const auto found = index.rank_texts(path_at(key), request);
        ASSERT_TRUE(found.ok()) << describe(found.error());
        EXPECT_EQ(found->size(), expected.size());
        for (const auto& hit : *found)
            EXPECT_NEAR(hit.score, expected[hit.slot], 1e-4F * expected[hit.slot]) << hit.slot;
        EXPECT_TRUE(std::is_sorted(found->begin(), found->end(),
                                   [](const auto& a, const auto& b) { return a.score > b.score; }));
    }
    std::string rejection(std::string_view key) {
        const auto found = index.rank_texts(path_at(key), request_for("a"));
        return found.ok() ? "" : found.error().message;
    }

    PayloadIndex index;
};

TEST_F(IndexedValues, ScoreTextsByBm25) {
    add("t", scoring());
    const char* texts[] = {R"("the cat sat")",
                           R"("the dog sat on the mat")",
                           R"("cat cat cat")",
                           R"("a fish")",
                           "5",
                           "null",
                           R"("")",
                           R"(["cat dog","bird"])"};
    Slot number = 0;
    for (const auto* text : texts)
        index.put(++number, fmt::format(R"({{"t":{}}})", text));
    expect_scores(request_for("cat"), {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    expect_scores(request_for("Cat CAT zebra"),
                  {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    expect_scores(request_for("cat sat"),
                  {{1, 1.4859831F}, {3, 0.86889964F}, {2, 0.666854F}, {8, 0.56624913F}});
    expect_scores(request_for("... "), {});
    auto request = request_for("cat");
    request.k = 0;
    expect_scores(request, {{1, 0.5389965F}, {3, 0.5389965F}, {8, 0.5389965F}});
    request.k = 2;
    request.b = 0;
    expect_scores(request, {{3, 0.97019374F}, {1, 0.5389965F}, {8, 0.5389965F}});
    request = request_for("cat");
    request.b = 1;
    expect_scores(request, {{3, 0.87645525F}, {1, 0.5759563F}, {8, 0.5759563F}});
    request = request_for("cat");
    request.eligible.deferred = Roaring::bitmapOf(1, 3);
    expect_scores(request, {{1, 0.56624913F}, {8, 0.56624913F}});
    request = request_for("cat");
    request.corpus.among = Roaring::bitmapOf(3, 1, 2, 3);
    expect_scores(request, {{3, 0.7803834F}, {1, 0.52354836F}, {8, 0.52354836F}});
    request.corpus.among = Roaring();
    expect_scores(request, {{3, 1.0892314F}, {1, 0.6931472F}, {8, 0.6931472F}});
    request = request_for("cat");
    request.above = 0.6F;
    expect_scores(request, {{3, 0.86889964F}});

    // A deferred slot does not affect the scores, as if it had been removed.
    index.put(9, R"({"t":"cat cat and more of it"})");
    request = request_for("cat");
    request.corpus.deferred = request.eligible.deferred = Roaring::bitmapOf(1, 9);
    expect_scores(request, {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    index.remove(9, R"({"t":"cat cat and more of it"})");
    expect_scores(request_for("cat"), {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
}

TEST_F(IndexedValues, ScoreTheBestElementOfANestedIndex) {
    add("o[].t", scoring());
    const char* payloads[] = {R"({"o":[{"t":"red bag"},{"t":"blue shoes"}]})",
                              R"({"o":[{"t":"red running shoes"}]})",
                              R"({"o":[{"t":"red shoes"},{"t":"x"}]})"};
    Slot number = 0;
    for (const auto* payload : payloads)
        index.put(++number, payload);
    expect_scores(request_for("red shoes"), {{1, 0.24686484F}, {2, 0.27845418F}, {3, 0.27845418F}},
                  "o[].t");
    auto nested = scoring();
    nested.nested = path_at("o[]");
    add("o[].t", nested);
    number = 0;
    for (const auto* payload : payloads)
        index.put_field(path_at("o[].t"), ++number, payload);
    expect_scores(request_for("red shoes"), {{1, 0.5389965F}, {2, 0.8949376F}, {3, 1.077993F}},
                  "o[].t");
    auto request = request_for("red shoes");
    request.limit = 2;
    expect_scores(request, {{2, 0.8949376F}, {3, 1.077993F}}, "o[].t");
    EXPECT_EQ(index.points_indexed().at(path_at("o[].t")), 3U);
}

TEST_F(IndexedValues, AreNotScoredWithoutAScoringIndex) {
    add("k", {.type = FieldType::kKeyword});
    add("plain", {.type = FieldType::kText});
    ASSERT_TRUE(index.add_field(path_at("soon"), scoring()).ok());
    EXPECT_EQ(rejection("u"),
              "Validation failed: BM25 requires a text index on field u, which has none");
    EXPECT_EQ(rejection("k"),
              "Validation failed: BM25 requires a text index on field k, which is indexed as "
              "Keyword");
    EXPECT_EQ(rejection("plain"),
              "Validation failed: The text index on `plain` does not score: set `scoring` on it "
              "to query it");
    EXPECT_NE(rejection("soon"), "");
}

TEST_F(IndexedValues, AreOrderedWithEqualNumbersMerged) {
    add("n", {.type = FieldType::kInteger});
    add("f", {.type = FieldType::kFloat});
    add("d", {.type = FieldType::kDatetime});
    add("k", {.type = FieldType::kKeyword});
    index.put(1, R"({"n":[3,1],"f":1,"d":"2024-01-02"})");
    index.put(2, R"({"n":1.0,"f":1.5,"d":["2024-01-01T00:00:00Z","soon"]})");
    index.put(3, R"({"n":[1.5,-5,3.0,3],"f":18446744073709551615})");
    const auto i = [](std::int64_t value) { return FieldValue(value); };
    EXPECT_EQ(ordered("n"), (Ordered{{i(-5), {3}}, {i(1), {1, 2}}, {i(3), {1, 3}}}));
    EXPECT_EQ(ordered("n", {true, {}}), (Ordered{{i(3), {1, 3}}, {i(1), {1, 2}}, {i(-5), {3}}}));
    EXPECT_EQ(ordered("n", {false, {.gte = model::Number(1.2)}}), (Ordered{{i(3), {1, 3}}}));
    EXPECT_EQ(ordered("n", {true, {.lt = model::Number(std::int64_t{3})}}),
              (Ordered{{i(1), {1, 2}}, {i(-5), {3}}}));
    EXPECT_EQ(ordered("f"), (Ordered{{1.0, {1}}, {1.5, {2}}, {0x1p64, {3}}}));
    EXPECT_EQ(ordered("d"),
              (Ordered{{i(1'704'067'200'000'000), {2}}, {i(1'704'153'600'000'000), {1}}}));
    EXPECT_FALSE(ordered("k"));
    EXPECT_FALSE(ordered("absent"));
}

TEST_F(IndexedValues, AreCountedOncePerPoint) {
    add("u", {.type = FieldType::kUuid});
    FieldSchema nested{FieldType::kInteger, true};
    nested.nested = path_at("o[]");
    add("o[].n", nested);
    index.put(1, R"({"u":"550e8400-e29b-41d4-a716-446655440000","o":[{"n":1},{"n":1},{"n":2}]})");
    index.put(2, R"({"u":["550E8400E29B41D4A716446655440000","x"],"o":[{"n":1.0}]})");
    index.put(3, R"({"u":"x","o":{"n":1}})");
    using Counts = std::map<std::string, std::uint64_t>;
    const auto counts = [&](std::string_view key) {
        Counts found;
        EXPECT_TRUE(index.count_values(
            path_at(key), all(), [&](const FieldValue& value, std::uint64_t count) {
                const auto* text = std::get_if<std::string_view>(&value);
                found[text ? std::string(*text) : std::to_string(std::get<std::int64_t>(value))] =
                    count;
                return true;
            }));
        return found;
    };
    EXPECT_EQ(counts("u"), (Counts{{"550e8400-e29b-41d4-a716-446655440000", 2}}));
    EXPECT_EQ(counts("o[].n"), (Counts{{"1", 2}, {"2", 1}}));
}

}  // namespace
}  // namespace qdrantd::index
