// SPDX-License-Identifier: Apache-2.0
// What only the index of a field knows: facets, order, the weight of words. Examples are those of
// new-in-1.20.md §3.4 and §4.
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
        const bool known = index.values_in_order(
            path_at(key), order, [&](const FieldValue& value, std::span<const Slot> slots) {
                found.emplace_back(value, std::vector<Slot>(slots.begin(), slots.end()));
                return true;
            });
        return known ? std::optional(found) : std::nullopt;
    }

    TextSearchRequest question(std::string_view text) {
        TextSearchRequest asked;
        asked.text = text;
        asked.corpus = asked.wanted = all();
        asked.should_continue = [] { return true; };
        return asked;
    }
    void expect_scores(const TextSearchRequest& asked, std::map<Slot, float> wanted,
                       std::string_view key = "t") {
        const auto found = index.rank_texts(path_at(key), asked);
        ASSERT_TRUE(found.ok()) << describe(found.error());
        EXPECT_EQ(found->size(), wanted.size());
        for (const auto& hit : *found)
            EXPECT_NEAR(hit.score, wanted[hit.slot], 1e-4F * wanted[hit.slot]) << hit.slot;
        EXPECT_TRUE(std::is_sorted(found->begin(), found->end(),
                                   [](const auto& a, const auto& b) { return a.score > b.score; }));
    }
    std::string rejection(std::string_view key) {
        const auto found = index.rank_texts(path_at(key), question("a"));
        return found.ok() ? "" : found.error().message;
    }

    PayloadIndex index;
};

TEST_F(IndexedValues, ScoreWordsAsTheWorkedExample) {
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
    expect_scores(question("cat"), {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    expect_scores(question("Cat CAT zebra"),
                  {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    expect_scores(question("cat sat"),
                  {{1, 1.4859831F}, {3, 0.86889964F}, {2, 0.666854F}, {8, 0.56624913F}});
    expect_scores(question("... "), {});
    auto asked = question("cat");
    asked.k = 0;
    expect_scores(asked, {{1, 0.5389965F}, {3, 0.5389965F}, {8, 0.5389965F}});
    asked.k = 2;
    asked.b = 0;
    expect_scores(asked, {{3, 0.97019374F}, {1, 0.5389965F}, {8, 0.5389965F}});
    asked = question("cat");
    asked.b = 1;
    expect_scores(asked, {{3, 0.87645525F}, {1, 0.5759563F}, {8, 0.5759563F}});
    asked = question("cat");
    asked.wanted.deferred = Roaring::bitmapOf(1, 3);
    expect_scores(asked, {{1, 0.56624913F}, {8, 0.56624913F}});
    asked = question("cat");
    asked.corpus.among = Roaring::bitmapOf(3, 1, 2, 3);
    expect_scores(asked, {{3, 0.7803834F}, {1, 0.52354836F}, {8, 0.52354836F}});
    asked.corpus.among = Roaring();
    expect_scores(asked, {{3, 1.0892314F}, {1, 0.6931472F}, {8, 0.6931472F}});
    asked = question("cat");
    asked.above = 0.6F;
    expect_scores(asked, {{3, 0.86889964F}});

    // What is hidden does not count any more, as if it were gone.
    index.put(9, R"({"t":"cat cat and more of it"})");
    asked = question("cat");
    asked.corpus.deferred = asked.wanted.deferred = Roaring::bitmapOf(1, 9);
    expect_scores(asked, {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
    index.remove(9, R"({"t":"cat cat and more of it"})");
    expect_scores(question("cat"), {{3, 0.86889964F}, {1, 0.56624913F}, {8, 0.56624913F}});
}

TEST_F(IndexedValues, ScoreTheBestElementWhereEachIsADocument) {
    add("o[].t", scoring());
    const char* payloads[] = {R"({"o":[{"t":"red bag"},{"t":"blue shoes"}]})",
                              R"({"o":[{"t":"red running shoes"}]})",
                              R"({"o":[{"t":"red shoes"},{"t":"x"}]})"};
    Slot number = 0;
    for (const auto* payload : payloads)
        index.put(++number, payload);
    expect_scores(question("red shoes"), {{1, 0.24686484F}, {2, 0.27845418F}, {3, 0.27845418F}},
                  "o[].t");
    auto nested = scoring();
    nested.nested = path_at("o[]");
    add("o[].t", nested);
    number = 0;
    for (const auto* payload : payloads)
        index.put_field(path_at("o[].t"), ++number, payload);
    expect_scores(question("red shoes"), {{1, 0.5389965F}, {2, 0.8949376F}, {3, 1.077993F}},
                  "o[].t");
    auto asked = question("red shoes");
    asked.limit = 2;
    expect_scores(asked, {{2, 0.8949376F}, {3, 1.077993F}}, "o[].t");
    EXPECT_EQ(index.points_indexed().at(path_at("o[].t")), 3U);
}

TEST_F(IndexedValues, AreNotScoredWithoutAnIndexForIt) {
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

TEST_F(IndexedValues, ComeInOrderWithWhatCountsAsTheSame) {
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

TEST_F(IndexedValues, AreCountedOnceForAPoint) {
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
