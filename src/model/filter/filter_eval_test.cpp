// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/filter_eval.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/model/point/payload.hpp>

#include "model/point/parse_budget.hpp"
#include "model/testing/test_path.hpp"

namespace qdrantd::model {
namespace {

using Strings = std::vector<std::string>;
using Integers = std::vector<std::int64_t>;

template <typename Clause>
Condition on(std::string_view key, Clause clause) {
    return FieldCondition{path(key), std::move(clause)};
}
Condition match(std::string_view key, Match clause) { return on(key, std::move(clause)); }
Condition value(std::string_view key, std::variant<std::string, std::int64_t, bool> wanted) {
    return match(key, MatchValue{std::move(wanted)});
}
Condition text(std::string_view key, MatchText::Kind kind, std::string query) {
    return match(key, MatchText{kind, std::move(query)});
}
Filter must(Condition condition) { return {.must = {std::move(condition)}}; }
Filter must_not(Condition condition) { return {.must_not = {std::move(condition)}}; }
Condition nested(std::string_view key, Filter filter) {
    return NestedCondition{path(key).with_all_elements(),
                           std::make_shared<const Filter>(std::move(filter))};
}
Condition sub(Filter filter) {
    return SubFilter{std::make_shared<const Filter>(std::move(filter))};
}

/// Pads the payload so much that the evaluator extracts only the keys that the filter reads.
std::string padded_payload(std::string_view json) {
    const std::string pad = R"("~":[")" + std::string(1 << 15, '}') + R"(",{"a":["\\"]}]})";
    return std::string(json.substr(0, json.size() - 1)) + (json.size() > 2 ? "," : "") + pad;
}

bool holds(const Filter& filter, std::string_view json) {
    FilterEvaluator evaluator(filter);
    const bool result = evaluator.matches({PointId(1), json, nullptr});
    if (json.starts_with('{')) {
        EXPECT_EQ(evaluator.matches({PointId(1), padded_payload(json), nullptr}), result) << json;
    }
    return result;
}

constexpr std::string_view kExamples[] = {
    R"({"a":1})",   R"({"a":1.0})",  R"({"a":"1"})", R"({"a":[1,2]})",
    R"({"a":[]})",  R"({"a":null})", R"({})",        R"({"a":[{"b":1},{"b":[1,2]}]})",
    R"({"a":true})"};

/// Returns the numbers, counted from 1, of the example payloads that match.
std::vector<int> matching(const Filter& filter) {
    FilterEvaluator evaluator(filter);
    std::vector<int> numbers;
    for (int i = 0; i < static_cast<int>(std::size(kExamples)); ++i) {
        const bool result = evaluator.matches({PointId(1), kExamples[i], nullptr});
        EXPECT_EQ(evaluator.matches({PointId(1), padded_payload(kExamples[i]), nullptr}), result);
        if (result) numbers.push_back(i + 1);
    }
    return numbers;
}

using Numbers = std::vector<int>;

TEST(FilterEvaluator, MatchesValuesOfMixedTypes) {
    EXPECT_EQ(matching(must(value("a", std::int64_t{1}))), (Numbers{1, 4}));
    EXPECT_EQ(matching(must(value("a", "1"))), (Numbers{3}));
    EXPECT_EQ(matching(must(value("a", true))), (Numbers{9}));
    EXPECT_EQ(matching(must(match("a", MatchAny{Integers{1, 2}}))), (Numbers{1, 4}));
    EXPECT_EQ(matching(must(match("a", MatchAny{Integers{}}))), (Numbers{}));
    EXPECT_EQ(matching(must(match("a", MatchAny{Strings{}}))), (Numbers{}));
    EXPECT_EQ(matching(must(match("a", MatchExcept{Integers{1}}))), (Numbers{2, 3, 4, 8, 9}));
    EXPECT_EQ(matching(must_not(match("a", MatchAny{Integers{1}}))),
              (Numbers{2, 3, 5, 6, 7, 8, 9}));
    EXPECT_EQ(matching(must(on("a", Range{.gte = 1.0}))), (Numbers{1, 2, 4}));
    EXPECT_EQ(matching(must(on("a", Range{}))), (Numbers{1, 2, 4}));
    EXPECT_EQ(matching(must(value("a[].b", std::int64_t{1}))), (Numbers{8}));
    EXPECT_EQ(matching(must(value("a.b", std::int64_t{1}))), (Numbers{}));
    EXPECT_EQ(matching(must(on("a", ValuesCount{.gte = 2}))), (Numbers{4, 8}));
    EXPECT_EQ(matching(must(on("a", ValuesCount{.lt = 1}))), (Numbers{5, 6, 7}));
    EXPECT_EQ(matching(must(IsEmptyCondition{path("a")})), (Numbers{5, 6, 7}));
    EXPECT_EQ(matching(must(IsNullCondition{path("a")})), (Numbers{6}));
    EXPECT_EQ(matching(must(nested("a", must(value("b", std::int64_t{2}))))), (Numbers{8}));
    EXPECT_EQ(matching({}), (Numbers{1, 2, 3, 4, 5, 6, 7, 8, 9}));
}

TEST(FilterEvaluator, DistinguishesEmptyFromNull) {
    const struct {
        const char* json;
        bool empty, null;
    } cases[] = {
        {R"({})", true, false},
        {R"({"k":null})", true, true},
        {R"({"k":[]})", true, false},
        {R"({"k":[null]})", false, true},
        {R"({"k":[null,1]})", false, true},
        {R"({"k":[[null]]})", false, false},
        {R"({"k":0})", false, false},
        {R"({"k":""})", false, false},
        {R"({"k":false})", false, false},
        {R"({"k":{}})", false, false},
    };
    for (const auto& c : cases) {
        EXPECT_EQ(holds(must(IsEmptyCondition{path("k")}), c.json), c.empty) << c.json;
        EXPECT_EQ(holds(must(IsNullCondition{path("k")}), c.json), c.null) << c.json;
        EXPECT_EQ(holds(must(on("k", FieldIsEmpty{true})), c.json), c.empty) << c.json;
        EXPECT_EQ(holds(must(on("k", FieldIsEmpty{false})), c.json), !c.empty) << c.json;
        EXPECT_EQ(holds(must(on("k", FieldIsNull{true})), c.json), c.null) << c.json;
        EXPECT_EQ(holds(must(on("k", FieldIsNull{false})), c.json), !c.null) << c.json;
    }
    const auto* several = R"({"a":[{"b":null},{"b":[]},{"b":1}]})";
    EXPECT_FALSE(holds(must(IsEmptyCondition{path("a[].b")}), several));
    EXPECT_TRUE(holds(must(IsNullCondition{path("a[].b")}), several));
    EXPECT_TRUE(holds(must(IsEmptyCondition{path("a[].b")}), R"({"a":[{"b":null},{"b":[]}]})"));
}

TEST(FilterEvaluator, ExceptRequiresAValueOutsideTheList) {
    const auto except = [](Strings list) { return must(match("k", MatchExcept{std::move(list)})); };
    EXPECT_TRUE(holds(except({"a"}), R"({"k":["a","b"]})"));
    EXPECT_FALSE(holds(except({"a"}), R"({"k":["a"]})"));
    EXPECT_FALSE(holds(except({"a"}), R"({"k":["a",null]})"));
    EXPECT_TRUE(holds(except({"a"}), R"({"k":5})"));
    EXPECT_TRUE(holds(except({}), R"({"k":[[]]})"));
    EXPECT_FALSE(holds(except({}), R"({"k":[]})"));
    EXPECT_FALSE(holds(except({}), R"({"k":null})"));
    EXPECT_TRUE(holds(must(match("k", MatchExcept{Integers{1}})), R"({"k":18446744073709551615})"));
}

TEST(FilterEvaluator, MatchesText) {
    using Kind = MatchText::Kind;
    const auto* json = R"({"k":["The quick brown-fox","ünï"]})";
    EXPECT_TRUE(holds(must(text("k", Kind::kText, "brown Quick")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kText, "uic")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kText, "quick ünï")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kText, "")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kText, "...")), json));
    EXPECT_TRUE(holds(must(text("k", Kind::kPhrase, "brown fox")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kPhrase, "quick fox")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kPhrase, "")), json));
    EXPECT_TRUE(holds(must(text("k", Kind::kTextAny, "nope ÜNÏ")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kTextAny, "rown cat")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kTextAny, "  ")), json));
    EXPECT_TRUE(holds(must(text("k", Kind::kPrefix, "The q")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kPrefix, "quick")), json));
    EXPECT_TRUE(holds(must(text("k", Kind::kPrefix, "")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kPrefix, "")), R"({"k":1})"));
    EXPECT_TRUE(holds(must(text("k", Kind::kSubstring, "n-f")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kSubstring, "the")), json));
    EXPECT_TRUE(holds(must(text("k", Kind::kSubstring, "")), json));
    EXPECT_FALSE(holds(must(text("k", Kind::kSubstring, "")), R"({"k":[5,{}]})"));
}

/// The values of the field `o` in points that are numbered from 1.
constexpr std::string_view kOffers[] = {R"([{"s":"a","t":"red bag"},{"s":"b","t":"blue shoes"}])",
                                        R"([{"s":"a","t":"red running shoes"},{"s":"a"}])",
                                        R"([{"s":"c"},5,{"s":"b"}])",
                                        "[]",
                                        R"("field missing")",
                                        R"({"s":"a","t":"red shoes"})",
                                        R"([{"s":["a","b"],"t":["red","shoes"]}])"};

class IndexedText : public ::testing::Test {
  protected:
    /// Returns the matching offers, given the index on `o[].t`, if any.
    Numbers matching(const Condition& condition, const std::optional<IndexedField>& index) const {
        auto fields = std::make_shared<IndexedFields>();
        if (index) fields->emplace(path("o[].t"), *index);
        const auto filter = must(condition);
        FilterEvaluator evaluator(filter, Deadline::never(), fields);
        Numbers numbers;
        for (int i = 0; i < static_cast<int>(std::size(kOffers)); ++i) {
            const auto json = fmt::format(R"({{"o":{}}})", kOffers[i]);
            if (evaluator.matches({PointId(1), json, nullptr})) numbers.push_back(i + 1);
        }
        return numbers;
    }
    static IndexedField index(text::AnalyzerOptions options = {}) {
        IndexedField field;
        field.analyzer =
            std::make_shared<const text::Analyzer>(*text::Analyzer::make(std::move(options)));
        return field;
    }
    const Condition outside_ = text("o[].t", MatchText::Kind::kText, "red shoes");
    const Condition inside_ = nested("o", must(text("t", MatchText::Kind::kText, "red shoes")));
};

TEST_F(IndexedText, StringsOfADocumentCountTogether) {
    EXPECT_EQ(matching(outside_, std::nullopt), (Numbers{2}));
    EXPECT_EQ(matching(outside_, index()), (Numbers{1, 2, 7}));
    auto nested_index = index();
    nested_index.nested = path("o[]");
    EXPECT_EQ(matching(outside_, nested_index), (Numbers{2, 7}));
    EXPECT_EQ(matching(inside_, std::nullopt), (Numbers{2}));
    EXPECT_EQ(matching(inside_, index()), (Numbers{2}));
    EXPECT_EQ(matching(inside_, nested_index), (Numbers{2, 7}));
    const auto any = text("o[].t", MatchText::Kind::kTextAny, "bag shoes");
    for (const auto& field :
         {std::optional<IndexedField>(), std::optional(index()), std::optional(nested_index)}) {
        EXPECT_EQ(matching(any, field), (Numbers{1, 2, 7}));
    }
}

TEST_F(IndexedText, PhrasesNeedAnIndexThatHasThem) {
    const auto phrase = text("o[].t", MatchText::Kind::kPhrase, "running shoes");
    EXPECT_EQ(matching(phrase, std::nullopt), (Numbers{2}));
    EXPECT_EQ(matching(phrase, index()), (Numbers{}));
    auto with_phrases = index();
    with_phrases.phrases = true;
    EXPECT_EQ(matching(phrase, with_phrases), (Numbers{2}));
    // A phrase must lie within one string.
    EXPECT_EQ(matching(text("o[].t", MatchText::Kind::kPhrase, "red shoes"), with_phrases),
              (Numbers{}));
}

TEST_F(IndexedText, WordsAreThoseOfTheIndex) {
    const auto upper = text("o[].t", MatchText::Kind::kText, "RED");
    EXPECT_EQ(matching(upper, index()), (Numbers{1, 2, 7}));
    EXPECT_EQ(matching(upper, index({.lowercase = false})), (Numbers{}));
    const auto substring = text("o[].t", MatchText::Kind::kSubstring, "d bag");
    EXPECT_EQ(matching(substring, index({.lowercase = false})), (Numbers{1}));
}

TEST(FilterEvaluator, NestedIndexTestsPresencePerElement) {
    // The values of the field `o`, by point number.
    const std::map<int, const char*> payloads{{1, R"([{"s":"a"},{"s":"b"}])"},
                                              {2, R"([{"s":"a"},{"s":"a"}])"},
                                              {3, R"([{"s":"c"},5,{"s":"b"}])"},
                                              {4, "[]"},
                                              {6, R"({"s":"a"})"},
                                              {7, R"([{"s":["a","b"]}])"},
                                              {8, R"([{"s":null}])"},
                                              {9, R"([{"x":1}])"},
                                              {10, "null"},
                                              {11, R"([{"s":[]},{"s":"a"}])"},
                                              {12, R"([[{"s":"a"}]])"},
                                              {13, R"([5,"x"])"}};
    auto fields = std::make_shared<IndexedFields>();
    (*fields)[path("o[].s")].nested = path("o[]");
    const auto matching = [&](const Condition& condition) {
        const auto filter = must(condition);
        FilterEvaluator evaluator(filter, Deadline::never(), fields);
        Numbers numbers;
        for (const auto& [number, o] : payloads) {
            const auto json = fmt::format(R"({{"o":{}}})", o);
            if (evaluator.matches({PointId(1), json, nullptr})) numbers.push_back(number);
        }
        return numbers;
    };
    const auto key = path("o[].s");
    EXPECT_EQ(matching(IsEmptyCondition{key}), (Numbers{8, 9, 11}));
    EXPECT_EQ(matching(on("o[].s", FieldIsEmpty{true})), (Numbers{8, 9, 11}));
    EXPECT_EQ(matching(on("o[].s", FieldIsEmpty{false})), (Numbers{1, 2, 3, 7, 11}));
    EXPECT_EQ(matching(IsNullCondition{key}), (Numbers{8}));
    EXPECT_EQ(matching(on("o[].s", FieldIsNull{false})), (Numbers{1, 2, 3, 7, 9, 11}));
    EXPECT_EQ(matching(nested("o", must(IsEmptyCondition{path("s")}))), (Numbers{8, 9, 11}));
}

TEST(FilterEvaluator, NormalizesUuidsInIndexedFields) {
    constexpr const char* kJson = R"({"k":"550E8400E29B41D4A716446655440000"})";
    const auto written = value("k", "550e8400-e29b-41d4-a716-446655440000");
    const auto fields = std::make_shared<IndexedFields>();
    const auto filter = must(written);
    const auto matches = [&] {
        return FilterEvaluator(filter, Deadline::never(), fields)
            .matches({PointId(1), kJson, nullptr});
    };
    EXPECT_FALSE(matches());
    (*fields)[path("k")].uuids = true;
    EXPECT_TRUE(matches());
}

TEST(FilterEvaluator, ComparesNumbersAndTimes) {
    EXPECT_TRUE(holds(must(on("k", Range{.gt = 1.5, .lt = 2.5})), R"({"k":2})"));
    EXPECT_FALSE(holds(must(on("k", Range{.gt = 2.0})), R"({"k":2})"));
    EXPECT_TRUE(holds(must(on("k", Range{.gte = 1e19})), R"({"k":18446744073709551615})"));
    EXPECT_TRUE(holds(must(on("k", Range{.gt = 0x1p53})), R"({"k":9007199254740993})"));
    const ExactRange above{.gt = std::int64_t{1'700'000'000'123'456'790}};
    EXPECT_TRUE(holds(must(on("k", above)), R"({"k":1700000000123456791})"));
    EXPECT_FALSE(holds(must(on("k", above)), R"({"k":[1700000000123456790,"x"]})"));
    EXPECT_FALSE(holds(must(on("k", Range{})), R"({"k":["1",null,true,[5]]})"));
    EXPECT_FALSE(holds(must(on("k", Range{.gt = 5.0, .lt = 4.0})), R"({"k":[3,6,4.5]})"));
    const DatetimeRange day{.gte = 1'704'153'600'000'000, .lt = 1'704'240'000'000'000};
    EXPECT_TRUE(holds(must(on("k", day)), R"({"k":"2024-01-02T03:04:05Z"})"));
    EXPECT_FALSE(holds(must(on("k", day)), R"({"k":["2024-01-03","soon",1704153600000000]})"));
    EXPECT_TRUE(holds(must(value("k", INT64_MIN)), R"({"k":-9223372036854775808})"));
    EXPECT_FALSE(holds(must(value("k", std::int64_t{-1})), R"({"k":18446744073709551615})"));
    EXPECT_FALSE(holds(must(value("k", false)), R"({"k":0})"));
}

TEST(FilterEvaluator, MatchesGeoConditions) {
    const GeoRadius circle{{5, 5}, 1000};
    const GeoBoundingBox box{{0, 10}, {10, 0}};
    const GeoPolygon polygon{{{0, 0}, {10, 0}, {10, 10}, {0, 0}}, {}};
    for (const auto& area : {on("k", circle), on("k", box), on("k", polygon)}) {
        const bool on_border =
            std::holds_alternative<GeoPolygon>(std::get<FieldCondition>(area).clause);
        EXPECT_EQ(holds(must(area), R"({"k":{"lon":5,"lat":5.0}})"), !on_border);
        EXPECT_TRUE(holds(must(area), R"({"k":[7,{"lat":4.9999,"lon":5.0001}]})"));
        EXPECT_FALSE(
            holds(must(area), R"({"k":[{"lon":"5","lat":5},{"lat":5},[{"lon":5,"lat":5}]]})"));
        EXPECT_FALSE(holds(must(area), R"({"k":{"lon":5,"lat":365}})"));
    }
}

TEST(FilterEvaluator, FollowsPaths) {
    const auto* json = R"({"a":{"b.c":[[1,2],[3]]},"d":[{"e":{"f":"x"}},{"e":{"f":"y"}}]})";
    EXPECT_FALSE(holds(must(value("a.\"b.c\"", std::int64_t{1})), json));
    EXPECT_TRUE(holds(must(value("a.\"b.c\"[]", std::int64_t{3})), json));
    EXPECT_TRUE(holds(must(value("a.\"b.c\"[0]", std::int64_t{2})), json));
    EXPECT_FALSE(holds(must(value("a.\"b.c\"[1]", std::int64_t{2})), json));
    EXPECT_TRUE(holds(must(value("a.\"b.c\"[][]", std::int64_t{2})), json));
    EXPECT_TRUE(holds(must(value("d[].e.f", "y")), json));
    EXPECT_TRUE(holds(must(value("d[0].e.f", "x")), json));
    EXPECT_FALSE(holds(must(value("d[7].e.f", "x")), json));
    EXPECT_FALSE(holds(must(value("d.e.f", "x")), json));
}

TEST(FilterEvaluator, CombinesClauses) {
    const auto a = value("a", std::int64_t{1});
    const auto b = value("b", std::int64_t{1});
    const auto* only_a = R"({"a":1})";
    EXPECT_FALSE(holds({.must = {a}, .should = {b}}, only_a));
    EXPECT_TRUE(holds({.must = {a}, .should = {b, a}}, only_a));
    EXPECT_FALSE(holds({.must = {a}, .must_not = {b, a}}, only_a));
    EXPECT_TRUE(holds({.min_should = MinShould{{a, b, a}, 2}}, only_a));
    EXPECT_FALSE(holds({.min_should = MinShould{{a, b}, 2}}, only_a));
    EXPECT_FALSE(holds({.min_should = MinShould{{a}, 2}}, only_a));
    EXPECT_FALSE(holds({.min_should = MinShould{{}, 1}}, only_a));
    EXPECT_TRUE(holds(must(sub({})), only_a));
    EXPECT_FALSE(holds(must_not(sub({.should = {a, b}})), only_a));
}

TEST(FilterEvaluator, NestedHoldsForOneElement) {
    const auto both = Filter{.must = {value("x", std::int64_t{1}), value("y", std::int64_t{2})}};
    EXPECT_FALSE(holds(must(nested("a", both)), R"({"a":[{"x":1,"y":1},{"x":2,"y":2}]})"));
    EXPECT_TRUE(holds(must(nested("a", both)), R"({"a":[{"x":1,"y":1},{"x":1,"y":2}]})"));
    EXPECT_FALSE(holds(must(nested("a", both)), R"({"a":{"x":1,"y":2}})"));
    EXPECT_TRUE(holds(must(nested("a", {})), R"({"a":[1,{}]})"));
    EXPECT_FALSE(holds(must(nested("a", {})), R"({"a":[1,[{}]]})"));
    const auto not_x = must_not(value("x", std::int64_t{1}));
    EXPECT_TRUE(holds(must(nested("a", not_x)), R"({"a":[{"x":1},{"x":2}]})"));
    EXPECT_FALSE(holds(must(nested("a", not_x)), R"({"a":[{"x":1}]})"));
    EXPECT_TRUE(holds(must_not(nested("a", must(value("x", std::int64_t{1})))), "{}"));
    EXPECT_TRUE(holds(must(nested("a", must(nested("b", must(value("c", "z")))))),
                      R"({"a":[{"b":[{"c":"y"}]},{"b":[{"c":"z"}]}]})"));
}

TEST(FilterEvaluator, MatchesIdsVectorsAndSlices) {
    const std::function<bool(std::string_view)> has = [](std::string_view name) {
        return name == "v";
    };
    const auto holds_for = [&](const Filter& filter, PointId id) {
        FilterEvaluator evaluator(filter);
        EXPECT_FALSE(evaluator.needs_payload());
        return evaluator.matches({id, "", &has});
    };
    const auto ids = must(HasIdCondition{{PointId(1), PointId(5)}});
    EXPECT_TRUE(holds_for(ids, PointId(5)));
    EXPECT_FALSE(holds_for(ids, PointId(4)));
    EXPECT_FALSE(holds_for(must(HasIdCondition{}), PointId(4)));
    EXPECT_TRUE(holds_for(must(HasVectorCondition{"v"}), PointId(4)));
    EXPECT_FALSE(holds_for(must(sub(must(HasVectorCondition{"w"}))), PointId(4)));
    const auto third = slice_hash(PointId(42)) % 3;
    EXPECT_TRUE(holds_for(must(SliceCondition{3, third}), PointId(42)));
    EXPECT_FALSE(holds_for(must(SliceCondition{3, (third + 1) % 3}), PointId(42)));

    FilterEvaluator inside(must(nested("a", must(HasIdCondition{{PointId(1)}}))));
    EXPECT_TRUE(inside.needs_payload());
}

TEST(FilterEvaluator, HasIdNeverHoldsInsideNested) {
    const auto id = HasIdCondition{{PointId(1)}};
    EXPECT_FALSE(holds(must(nested("a", must(id))), R"({"a":[{}]})"));
    EXPECT_TRUE(holds(must(nested("a", must_not(id))), R"({"a":[{}]})"));
}

TEST(FilterEvaluator, UnreadableBytesMatchNothing) {
    set_log_level(LogLevel::kOff);
    EXPECT_FALSE(holds(must(value("a", std::int64_t{1})), "{\"a\":1"));
    EXPECT_FALSE(holds(must_not(value("a", std::int64_t{1})), "{\"a\":1"));
    set_log_level(LogLevel::kWarn);
}

TEST(SliceHash, IsThePublishedFunction) {
    EXPECT_EQ(slice_hash(PointId(0)), 0xe849e8bb6ffe2567ULL);
    EXPECT_EQ(slice_hash(PointId(42)), 0x0fc2553f07619dd3ULL);
    const auto uuid = PointId::parse_uuid("550e8400-e29b-41d4-a716-446655440000");
    ASSERT_TRUE(uuid.ok());
    EXPECT_EQ(slice_hash(*uuid), 0xf5d0ca21ba34d504ULL);
}

TEST(FilterEvaluator, WaitsForMemoryToParseLargeValues) {
    const auto payload = [](std::size_t values) {
        std::string json = R"({"k":"v","big":[7)";
        for (std::size_t i = 1; i < values; ++i)
            json += ",1";
        return json + "]}";
    };
    const auto json = payload(1 << 20);
    const auto named = must(value("k", "v"));
    const auto large = must(value("big", 7));
    EXPECT_TRUE(holds(large, json));
    {
        FilterEvaluator reads_large(large, Deadline::after(std::chrono::milliseconds(20)));
        const auto whole_budget = reserve_parse_memory(kParseBudgetBytes, Deadline::never());
        EXPECT_FALSE(reads_large.matches({PointId(1), json, nullptr}));
        EXPECT_TRUE(reads_large.timed_out());
        EXPECT_TRUE(holds(named, json));
        EXPECT_TRUE(holds(large, payload(1000)));
    }
    EXPECT_TRUE(holds(large, json));
}

TEST(FilterEvaluator, StopsWithinOnePointWhenCancelled) {
    Filter filter;
    filter.must_not.assign(10'000, value("k", "other"));
    std::stop_source client;
    FilterEvaluator evaluator(filter, Deadline::never().cancelled_by(client.get_token()));
    EXPECT_TRUE(evaluator.matches({PointId(1), R"({"k":"v"})", nullptr}));
    client.request_stop();
    EXPECT_FALSE(evaluator.matches({PointId(1), R"({"k":"v"})", nullptr}));
    EXPECT_TRUE(evaluator.timed_out());
}

}  // namespace
}  // namespace qdrantd::model
