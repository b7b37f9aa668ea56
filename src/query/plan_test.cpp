// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/plan.hpp>

#include <gtest/gtest.h>

#include <qdrantd/model/filter/filter_eval.hpp>
#include <qdrantd/query/filter_merge.hpp>
#include <qdrantd/query/references.hpp>

namespace qdrantd::query {
namespace {

using model::DenseVector;
using model::PointId;
using model::QueryStage;
using model::VectorValue;

model::Condition has(const std::string& key) {
    return model::IsEmptyCondition{model::JsonPath::key(key)};
}
bool matches(const model::Filter& filter, std::string_view payload) {
    const std::function<bool(std::string_view)> has_vector = [](std::string_view) { return true; };
    return model::FilterEvaluator(filter).matches({PointId(1), payload, &has_vector});
}

QueryStage nearest(std::uint64_t limit = 10) {
    QueryStage stage;
    stage.query = model::NearestInput{VectorValue(DenseVector{1, 0}), {}};
    stage.limit = limit;
    return stage;
}
QueryStage over(model::QueryInput query, std::vector<QueryStage> prefetch) {
    QueryStage stage;
    stage.query = std::move(query);
    stage.prefetch = std::move(prefetch);
    return stage;
}
Result<Plan> plan_of(QueryStage root, bool lenient = false) {
    model::Query query;
    query.root = std::move(root);
    query.lenient_examples = lenient;
    return make_plan(std::move(query), {}, 1);
}
void expect_rejected(QueryStage root, ErrorCode code, const std::string& text) {
    const auto plan = plan_of(std::move(root));
    ASSERT_FALSE(plan.ok()) << text;
    EXPECT_EQ(plan.error().code, code) << text;
    EXPECT_EQ(plan.error().message, text);
}

TEST(Plan, SingleStageBecomesOneShardQuery) {
    model::Query query;
    query.root = nearest(3);
    query.root.score_threshold = 0.5F;
    query.offset = 2;
    query.with_payload = model::PayloadSelector::all();
    const auto plan = make_plan(std::move(query), {model::PointKey{PointId(9), "a"}}, 1);
    ASSERT_TRUE(plan.ok());
    ASSERT_EQ(plan->steps.size(), 1U);
    EXPECT_TRUE(plan->shards_fetch_fields());
    const auto& request = std::get<ShardQueryStep>(plan->steps.front().work).request;
    EXPECT_TRUE(request.nearest.has_value());
    EXPECT_EQ(request.limit, 3U);
    EXPECT_EQ(request.offset, 2U);
    EXPECT_EQ(request.score_threshold, 0.5F);
    EXPECT_EQ(request.with_payload.kind, model::PayloadSelector::Kind::kAll);
    EXPECT_EQ(plan->excluded.at(model::ShardKey("a")), std::vector{PointId(9)});
}

TEST(Plan, PushesFiltersDownToLeafStages) {
    auto inner = nearest();
    inner.filter.emplace().should = {has("inner")};
    auto root = over(model::FusionInput{}, {over(model::SampleInput{}, {inner}), nearest()});
    root.filter.emplace().should = {has("outer")};
    const auto plan = plan_of(std::move(root));
    ASSERT_TRUE(plan.ok());
    ASSERT_EQ(plan->steps.size(), 4U);
    EXPECT_EQ(plan->steps[1].sources, std::vector<std::size_t>{0});
    EXPECT_EQ(plan->steps[3].sources, (std::vector<std::size_t>{1, 2}));
    const auto& leaf = std::get<ShardQueryStep>(plan->steps[0].work).request.filter;
    EXPECT_TRUE(matches(*leaf, "{}"));
    EXPECT_FALSE(matches(*leaf, R"({"inner":1})"));
    EXPECT_FALSE(matches(*leaf, R"({"outer":1})"));
    const auto& other = std::get<ShardQueryStep>(plan->steps[2].work).request.filter;
    EXPECT_TRUE(matches(*other, R"({"inner":1})"));
    EXPECT_FALSE(matches(*other, R"({"outer":1})"));
}

TEST(Plan, RescoringStageHasNoFilter) {
    auto root = over(model::NearestInput{VectorValue(DenseVector{0, 1}), {}}, {nearest()});
    root.filter.emplace().must = {has("a")};
    const auto plan = plan_of(std::move(root));
    ASSERT_TRUE(plan.ok());
    EXPECT_FALSE(std::get<ShardQueryStep>(plan->steps.back().work).request.filter.has_value());
}

TEST(Plan, MmrCandidatesIncludeTheOffset) {
    model::Query query;
    query.root = nearest(3);
    std::get<model::NearestInput>(*query.root.query).mmr.emplace();
    query.offset = 4;
    const auto plan = make_plan(query, {}, 1);
    ASSERT_TRUE(plan.ok());
    const auto& step = plan->steps.front();
    EXPECT_EQ(std::get<MmrStep>(step.work).candidates.limit, 7U);
    EXPECT_EQ(step.offset, 4U);
    EXPECT_EQ(step.limit, 3U);
}

TEST(Plan, RejectsInvalidQueries) {
    QueryStage unmerged;
    unmerged.prefetch = {nearest()};
    expect_rejected(unmerged, ErrorCode::kBadRequest,
                    "A query is needed to merge the prefetches. Can't have prefetches without "
                    "defining a query.");
    QueryStage scroll;
    scroll.score_threshold = 1.0F;
    expect_rejected(scroll, ErrorCode::kBadRequest,
                    "A query is needed to use the score_threshold. Can't have score_threshold "
                    "without defining a query.");
    auto ordered = over(model::OrderBy{model::JsonPath::key("k"), false, {}}, {});
    ordered.score_threshold = 1.0F;
    expect_rejected(ordered, ErrorCode::kBadRequest,
                    "Can't use score_threshold with an order_by query.");
    auto named = over(model::FusionInput{}, {nearest()});
    named.using_vector = "v";
    expect_rejected(named, ErrorCode::kBadRequest,
                    "Fusion queries cannot be combined with the 'using' field.");
    expect_rejected(over(model::FusionInput{}, {}), ErrorCode::kBadInput,
                    "Validation failed: cannot apply Fusion without prefetches");
    const auto formula =
        std::make_shared<const model::Formula>(model::Formula{model::Expression{1.0}, {}});
    expect_rejected(over(formula, {}), ErrorCode::kBadInput,
                    "Validation failed: cannot apply Formula without prefetches");
    model::FusionInput weighted;
    weighted.weights = {1.0F, 2.0F};
    expect_rejected(over(weighted, {nearest(), nearest(), nearest()}), ErrorCode::kBadInput,
                    "Validation failed: RRF weights length (2) does not match number of prefetches "
                    "(3)");
    expect_rejected(over(model::RecommendInput{}, {}), ErrorCode::kBadInput,
                    "Positive vectors should not be empty with `average` strategy");
}

TEST(Plan, LegacyEndpointsDropUnresolvedExamples) {
    model::RecommendInput recommend;
    recommend.positive = {PointId(1), VectorValue(DenseVector{1, 0})};
    recommend.negative = {PointId(2)};
    auto stage = over(recommend, {});
    drop_unresolved_ids(stage);
    const auto plan = plan_of(stage, true);
    ASSERT_TRUE(plan.ok());
    EXPECT_TRUE(std::get<ShardQueryStep>(plan->steps.front().work).request.nearest.has_value());
    recommend.positive.pop_back();
    stage = over(recommend, {});
    drop_unresolved_ids(stage);
    const auto rejected = plan_of(stage, true);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().message,
              "At least one positive vector ID required with this strategy");
}

TEST(References, AreFoundAtEveryLevel) {
    model::DiscoverInput discover;
    discover.target = PointId(1);
    discover.pairs = {{PointId(2), VectorValue(DenseVector{1})}};
    model::FeedbackInput feedback;
    feedback.target = PointId(3);
    feedback.items = {{PointId(4), 1.0F}};
    auto root = over(feedback, {over(discover, {}), nearest()});
    std::vector<PointId> ids;
    const auto visited = for_each_input(root, [&](const QueryStage&, model::VectorInput& input) {
        if (const auto* id = std::get_if<PointId>(&input)) ids.push_back(*id);
        return Status();
    });
    EXPECT_TRUE(visited.ok());
    EXPECT_EQ(ids, (std::vector{PointId(3), PointId(4), PointId(1), PointId(2)}));
}

TEST(FilterMerge, EachMinShouldHoldsByItself) {
    auto outer = std::make_shared<model::Filter>();
    outer->min_should = model::MinShould{{has("b")}, 1};
    model::Filter inner;
    inner.min_should = model::MinShould{{has("d"), has("e")}, 2};
    const auto merged = merge_filters({outer}, inner);
    EXPECT_TRUE(matches(*merged, "{}"));
    EXPECT_FALSE(matches(*merged, R"({"b":1})"));
    EXPECT_FALSE(matches(*merged, R"({"d":1})"));
    EXPECT_FALSE(merge_filters({}, {}).has_value());
}

}  // namespace
}  // namespace qdrantd::query
