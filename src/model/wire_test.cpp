// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/wire.hpp>

#include <cstdlib>
#include <set>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

#include "model/testing/test_path.hpp"

namespace qdrantd::model {
namespace {

template <typename T>
std::string bytes_of(const T& value) {
    std::string out;
    append_wire(value, out);
    return out;
}

/// The `values` differ from each other in one field each, so every field must survive a round trip.
template <typename T>
void expect_round_trips(const std::vector<T>& values) {
    std::set<std::string> seen;
    for (std::size_t i = 0; i < values.size(); ++i) {
        const auto bytes = bytes_of(values[i]);
        EXPECT_TRUE(seen.insert(bytes).second)
            << "value " << i << " has the same encoding as another";
        const auto decoded = read_wire<T>(bytes);
        ASSERT_TRUE(decoded.ok()) << i << ": " << describe(decoded.error());
        EXPECT_EQ(bytes_of(*decoded), bytes) << i;
    }
}

/// Returns `value` with one field changed.
template <typename T, typename Change>
T with(T value, Change change) {
    change(value);
    return value;
}

Filter filter_with(Condition condition) { return {{std::move(condition)}, {}, {}, {}}; }

/// Returns one filter for each kind of condition and clause.
std::vector<Filter> filters() {
    std::vector<Filter> out{{}};
    const auto add = [&](Condition condition) { out.push_back(filter_with(std::move(condition))); };
    const auto field = [&](auto clause) { add(FieldCondition{path("a.b[]"), std::move(clause)}); };
    field(Match(MatchValue{std::string("x")}));
    field(Match(MatchValue{std::int64_t{-3}}));
    field(Match(MatchValue{true}));
    field(Match(MatchAny{std::vector<std::string>{"p", "q"}}));
    field(Match(MatchAny{std::vector<std::int64_t>{INT64_MIN, 4}}));
    field(Match(MatchExcept{std::vector<std::string>{"p", "q"}}));
    field(Match(MatchExcept{std::vector<std::int64_t>{1}}));
    for (const auto kind : {MatchText::Kind::kText, MatchText::Kind::kTextAny,
                            MatchText::Kind::kPhrase, MatchText::Kind::kPrefix})
        field(Match(MatchText{kind, "words"}));
    field(Range{1.5, {}, {}, {}});
    field(Range{{}, 1.5, {}, {}});
    field(Range{{}, {}, 1.5, {}});
    field(Range{{}, {}, {}, 1.5});
    field(DatetimeRange{-1, {}, {}, {}});
    field(DatetimeRange{{}, -1, {}, {}});
    field(DatetimeRange{{}, {}, -1, {}});
    field(DatetimeRange{{}, {}, {}, -1});
    field(ValuesCount{1, {}, {}, {}});
    field(ValuesCount{{}, 1, {}, {}});
    field(ValuesCount{{}, {}, 1, {}});
    field(ValuesCount{{}, {}, {}, 1});
    field(FieldIsEmpty{true});
    field(FieldIsEmpty{false});
    field(FieldIsNull{true});
    add(IsEmptyCondition{path("k")});
    add(IsNullCondition{path("k")});
    add(HasIdCondition{
        {PointId(1), PointId(UINT64_MAX), *PointId::parse_uuid(std::string(32, 'a'))}});
    add(HasVectorCondition{"v"});
    add(SliceCondition{3, 2});
    add(SliceCondition{3, 1});
    add(NestedCondition{path("n[]"), std::make_shared<Filter>(out[1])});
    add(SubFilter{std::make_shared<Filter>(out[2])});
    const Condition is_null = IsNullCondition{path("k")};
    out.push_back({{}, {is_null}, {}, {}});
    out.push_back({{}, {}, {is_null}, {}});
    out.push_back({{}, {}, {}, MinShould{{is_null}, 1}});
    out.push_back({{}, {}, {}, MinShould{{is_null}, 7}});
    return out;
}

NamedVectors vectors() {
    return {{"", DenseVector{1, -0.5F}},
            {"s", SparseVector{{1, 9}, {0.25F, 8}}},
            {"m", MultiVector{2, {1, 2, 3, 4}}}};
}

TEST(Wire, CarriesEveryCondition) {
    std::vector<CountRequest> requests{{std::nullopt, true}, {std::nullopt, false}};
    for (auto& filter : filters())
        requests.push_back({std::move(filter), true});
    expect_round_trips(requests);
}

TEST(Wire, CarriesEveryUpdate) {
    const std::vector<PointId> ids{PointId(3), PointId(1)};
    const auto payload = Payload::trusted(R"({"a":[1,"x"]})");
    const Filter filter = filters()[1];
    std::vector<UpdateOperation> updates;
    const UpsertPoints upsert{{{PointId(1), vectors(), payload}}, {}, UpdateMode::kUpsert};
    updates.emplace_back(upsert);
    updates.emplace_back(with(upsert, [](auto& u) { u.points[0].id = PointId(2); }));
    updates.emplace_back(with(upsert, [](auto& u) { u.points[0].payload = {}; }));
    updates.emplace_back(with(upsert, [](auto& u) { u.points[0].vectors.pop_back(); }));
    updates.emplace_back(with(upsert, [](auto& u) { u.points.clear(); }));
    updates.emplace_back(with(upsert, [&](auto& u) { u.update_filter = filter; }));
    updates.emplace_back(with(upsert, [](auto& u) { u.mode = UpdateMode::kInsertOnly; }));
    updates.emplace_back(with(upsert, [](auto& u) { u.mode = UpdateMode::kUpdateOnly; }));
    updates.emplace_back(UpdateVectors{{{PointId(1), vectors()}}, {}});
    updates.emplace_back(UpdateVectors{{{PointId(1), {}}}, {}});
    updates.emplace_back(UpdateVectors{{{PointId(1), vectors()}}, filter});
    updates.emplace_back(DeleteVectors{{"s"}, ids, {}});
    updates.emplace_back(DeleteVectors{{"m"}, ids, {}});
    updates.emplace_back(DeleteVectors{{"s"}, {}, filter});
    for (const PointSelector& selector : {PointSelector(ids), PointSelector(filter)}) {
        updates.emplace_back(DeletePoints{selector});
        updates.emplace_back(SetPayload{payload, selector, {}});
        updates.emplace_back(SetPayload{payload, selector, path("p.q")});
        updates.emplace_back(OverwritePayload{payload, selector});
        updates.emplace_back(OverwritePayload{{}, selector});
        updates.emplace_back(DeletePayload{{path("x"), path("y[0]")}, selector});
        updates.emplace_back(ClearPayload{selector});
    }
    expect_round_trips(updates);
}

TEST(Wire, CarriesEveryRead) {
    const QueryRequest query;
    expect_round_trips<QueryRequest>({
        query,
        with(query,
             [](auto& q) {
                 q.nearest = NearestQuery{DenseVector{1, 2}};
             }),
        with(query,
             [](auto& q) {
                 q.nearest = NearestQuery{SparseVector{{1}, {2}}};
             }),
        with(query,
             [](auto& q) {
                 q.nearest = NearestQuery{MultiVector{1, {2}}};
             }),
        with(query, [](auto& q) { q.nearest = NearestQuery{PointId(5)}; }),
        with(query, [](auto& q) { q.using_vector = "v"; }),
        with(query, [](auto& q) { q.filter = filters()[3]; }),
        with(query, [](auto& q) { q.params.hnsw_ef = 64; }),
        with(query, [](auto& q) { q.params.exact = true; }),
        with(query, [](auto& q) { q.params.indexed_only = true; }),
        with(query, [](auto& q) { q.params.oversampling = 2.5; }),
        with(query, [](auto& q) { q.score_threshold = 0.5F; }),
        with(query, [](auto& q) { q.limit = UINT64_MAX; }),
        with(query, [](auto& q) { q.offset = 3; }),
        with(query, [](auto& q) { q.with_payload = PayloadSelector::all(); }),
        with(query,
             [](auto& q) {
                 q.with_payload = {PayloadSelector::Kind::kExclude, {path("a")}};
             }),
        with(query,
             [](auto& q) {
                 q.with_vector = {VectorSelector::Kind::kNames, {"v"}};
             }),
    });
    const ScrollRequest scroll;
    expect_round_trips<ScrollRequest>({
        scroll,
        with(scroll, [](auto& s) { s.offset = PointId(1); }),
        with(scroll, [](auto& s) { s.limit = 3; }),
        with(scroll, [](auto& s) { s.limit_given = true; }),
        with(scroll, [](auto& s) { s.filter = filters()[4]; }),
        with(scroll, [](auto& s) { s.with_payload = {}; }),
        with(scroll, [](auto& s) { s.with_vector = VectorSelector::all(); }),
        with(scroll,
             [](auto& s) {
                 s.order_by = OrderBy{path("k"), false, {}};
             }),
        with(scroll,
             [](auto& s) {
                 s.order_by = OrderBy{path("k"), true, {}};
             }),
        with(scroll,
             [](auto& s) {
                 s.order_by = OrderBy{path("k"), false, std::int64_t{4}};
             }),
        with(scroll,
             [](auto& s) {
                 s.order_by = OrderBy{path("k"), false, 4.5};
             }),
    });
    const RetrieveRequest retrieve{{PointId(1)}, {}, {}};
    expect_round_trips<RetrieveRequest>({
        retrieve,
        with(retrieve, [](auto& r) { r.ids.clear(); }),
        with(retrieve, [](auto& r) { r.with_payload = PayloadSelector::all(); }),
        with(retrieve, [](auto& r) { r.with_vector = VectorSelector::all(); }),
    });
}

TEST(Wire, CarriesEveryResponse) {
    expect_round_trips<UpdateResult>({{{}, UpdateStatus::kCompleted},
                                      {{}, UpdateStatus::kAcknowledged},
                                      {{}, UpdateStatus::kWaitTimeout},
                                      {7, UpdateStatus::kCompleted}});
    expect_round_trips<StoredSizes>({{0, 0, 0}, {1, 0, 0}, {0, 1, 0}, {0, 0, 1}});
    const ScoredPoint hit;
    using Hits = std::vector<ScoredPoint>;
    expect_round_trips<Hits>({
        {},
        {hit},
        {with(hit, [](auto& h) { h.id = PointId(4); })},
        {with(hit, [](auto& h) { h.version = 4; })},
        {with(hit, [](auto& h) { h.score = -1; })},
        {with(hit, [](auto& h) { h.payload_json = "{}"; })},
        {with(hit, [](auto& h) { h.vectors = vectors(); })},
        {with(hit, [](auto& h) { h.vectors = NamedVectors{}; })},
        {with(hit, [](auto& h) { h.order_value = std::int64_t{-4}; })},
        {with(hit, [](auto& h) { h.order_value = 4.5; })},
    });
    const Record record;
    const std::vector<Record> records{
        record,
        with(record, [](auto& r) { r.id = PointId(4); }),
        with(record, [](auto& r) { r.payload_json = R"({"k":1})"; }),
        with(record, [](auto& r) { r.vectors = vectors(); }),
        with(record, [](auto& r) { r.order_value = std::int64_t{-4}; }),
        with(record, [](auto& r) { r.order_value = 4.5; }),
    };
    std::vector<std::vector<Record>> lists{{}};
    std::vector<ScrollPage> pages{{}, {{}, PointId(1)}};
    for (const auto& variant : records) {
        lists.push_back({variant});
        pages.push_back({{variant}, {}});
    }
    expect_round_trips(lists);
    expect_round_trips(pages);
}

TEST(Wire, PreservesValues) {
    const auto decoded = read_wire<UpdateOperation>(
        bytes_of<UpdateOperation>(UpsertPoints{{{PointId(8), vectors(), {}}}, {}, {}}));
    ASSERT_TRUE(decoded.ok());
    const auto& point = std::get<UpsertPoints>(*decoded).points.at(0);
    EXPECT_EQ(point.id, PointId(8));
    EXPECT_EQ(point.vectors, vectors());
    const auto hits = read_wire<std::vector<ScoredPoint>>(
        bytes_of(std::vector<ScoredPoint>{{.id = PointId(2), .version = 3, .score = 0.25F}}));
    ASSERT_TRUE(hits.ok());
    EXPECT_EQ(hits->at(0).version, 3U);
    EXPECT_EQ(hits->at(0).score, 0.25F);
}

TEST(Wire, CarriesTheSumOfTermStatisticsWithAQuery) {
    QueryRequest query;
    query.statistics = TermStatistics{3, 30, {{std::string("a"), 1}, {std::string("c"), 2}}};
    const auto other = read_wire<TermStatistics>(
        bytes_of(TermStatistics{4, 10, {{std::string("b"), 4}, {std::string("c"), 3}}}));
    ASSERT_TRUE(other.ok());
    query.statistics->add(*other);
    const auto carried = read_wire<QueryRequest>(bytes_of(query));
    ASSERT_TRUE(carried.ok() && carried->statistics);
    const auto& sum = *carried->statistics;
    EXPECT_EQ(sum.documents, 7U);
    EXPECT_EQ(sum.total_length, 40U);
    EXPECT_EQ(sum.frequency_of(std::string("a")), 1U);
    EXPECT_EQ(sum.frequency_of(std::string("b")), 4U);
    EXPECT_EQ(sum.frequency_of(std::string("c")), 5U);
    EXPECT_EQ(sum.frequency_of(std::string("d")), 0U);
}

TEST(Wire, RejectsInvalidMessages) {
    const auto count = bytes_of(CountRequest{});
    EXPECT_EQ(read_wire<QueryRequest>(count).error().code, ErrorCode::kFormat);
    EXPECT_EQ(read_wire<CountRequest>(count + "x").error().code, ErrorCode::kFormat);
    EXPECT_EQ(read_wire<CountRequest>("").error().code, ErrorCode::kFormat);
    auto newer = count;
    newer[0] = 2;
    EXPECT_EQ(read_wire<CountRequest>(newer).error().code, ErrorCode::kFormat);
    const auto rejected = [](Condition condition) {
        return !read_wire<CountRequest>(
                    bytes_of(CountRequest{filter_with(std::move(condition)), true}))
                    .ok();
    };
    EXPECT_TRUE(rejected(HasIdCondition{{PointId(2), PointId(1)}}));
    EXPECT_TRUE(rejected(HasIdCondition{{PointId(1), PointId(1)}}));
    EXPECT_TRUE(rejected(SliceCondition{0, 0}));
    EXPECT_TRUE(rejected(NestedCondition{path("a"), std::make_shared<Filter>()}));
    auto deep = std::make_shared<Filter>();
    for (int i = 0; i < 200; ++i)
        deep = std::make_shared<Filter>(filter_with(SubFilter{deep}));
    EXPECT_TRUE(rejected(SubFilter{deep}));
    EXPECT_FALSE(
        read_wire<std::vector<Record>>(
            bytes_of(std::vector<Record>{{.id = PointId(1),
                                          .payload_json = {},
                                          .vectors = NamedVectors{{"", MultiVector{3, {1, 2}}}},
                                          .order_value = {}}}))
            .ok());
}

/// Corrupt input is rejected or decoded as a different value, and never causes a huge allocation.
TEST(Wire, SurvivesCorruptInput) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={} model_test --gtest_filter=Wire.*", seed));
    Random random(seed);
    CountRequest count;
    for (const auto& filter : filters())
        count.filter.emplace().must.emplace_back(SubFilter{std::make_shared<Filter>(filter)});
    UpsertPoints upsert;
    for (std::uint64_t id = 0; id < 20; ++id)
        upsert.points.push_back({PointId(id), vectors(), Payload::trusted(R"({"a":1})")});
    const auto update = bytes_of<UpdateOperation>(upsert);
    const auto counted = bytes_of(count);
    for (std::size_t size = 0; size < update.size(); ++size)
        EXPECT_FALSE(read_wire<UpdateOperation>(std::string_view(update).substr(0, size)).ok());
    int rejected = 0;
    for (int round = 0; round < 5000; ++round) {
        for (const auto* intact : {&update, &counted}) {
            auto bytes = *intact;
            for (auto flips = 1 + random.below(3); flips > 0; --flips)
                bytes[random.below(bytes.size())] = static_cast<char>(random.below(256));
            const bool ok = intact == &update ? read_wire<UpdateOperation>(bytes).ok()
                                              : read_wire<CountRequest>(bytes).ok();
            rejected += ok ? 0 : 1;
        }
    }
    EXPECT_GT(rejected, 0);
    // This declares a length of 2^60 that the input does not cover.
    std::string huge{1, 9};
    for (int i = 0; i < 8; ++i)
        huge.push_back(static_cast<char>(0x80));
    huge.push_back(0x10);
    EXPECT_FALSE(read_wire<std::vector<ScoredPoint>>(huge).ok());
}

}  // namespace
}  // namespace qdrantd::model
