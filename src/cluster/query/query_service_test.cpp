// SPDX-License-Identifier: Apache-2.0
// Runs queries of every kind on one shard and on three, and checks that the results are equal.
#include "cluster/query/local_query_service.hpp"

#include <algorithm>
#include <qdrantd/base/concurrency/sync_wait.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using model::DenseVector;
using model::PointId;
using model::QueryStage;
using model::VectorValue;
using Ids = std::vector<std::uint64_t>;

class QueryServiceTest : public ::testing::Test {
  protected:
    static constexpr std::uint64_t kPoints = 60;

    QueryServiceTest() : log_(std::make_shared<CommittedEntries>()) {
        peer_.emplace(directory_.sub("storage"), PeerId(1), log_, nullptr);
        EXPECT_TRUE(peer_->start().ok());
        for (const auto& [name, shards] : {std::pair("one", 1U), std::pair("three", 3U)}) {
            const auto created = peer_->create(name, shards);
            EXPECT_TRUE(created.ok()) << describe(created.error());
            put(name);
        }
    }

    /// Point i is at (i, 60 - i) and belongs to group i mod 7.
    void put(const std::string& name) {
        model::UpsertPoints upsert;
        for (std::uint64_t id = 1; id <= kPoints; ++id) {
            const auto x = static_cast<float>(id);
            upsert.points.push_back(
                {PointId(id),
                 {{"", DenseVector{x, static_cast<float>(kPoints) - x}}},
                 model::Payload::trusted(fmt::format(R"({{"g":{},"x":{}}})", id % 7, id))});
        }
        const auto done = sync_wait<std::vector<model::UpdateResult>>([&](auto reply) {
            peer_->points.update(name, {std::move(upsert)}, {true, TestPeer::default_deadline()},
                                 std::move(reply));
        });
        ASSERT_TRUE(done.ok()) << describe(done.error());
    }

    static QueryStage stage(std::optional<model::QueryInput> query, std::uint64_t limit = 10,
                            std::vector<QueryStage> prefetch = {}) {
        QueryStage result;
        result.query = std::move(query);
        result.limit = limit;
        result.prefetch = std::move(prefetch);
        return result;
    }
    static model::QueryInput nearest_to(float x, float y) {
        return model::NearestInput{VectorValue(DenseVector{x, y}), {}};
    }

    Result<Hits> run_query(const std::string& name, const model::Query& query) {
        auto lists = sync_wait<std::vector<Hits>>(
            [&](auto reply) { peer_->queries.query(name, {query}, {}, std::move(reply)); });
        if (!lists.ok()) return lists.error();
        return std::move(lists->front());
    }
    Hits run_on_both(const model::Query& query) {
        const auto one = run_query("one", query);
        const auto three = run_query("three", query);
        if (!one.ok() || !three.ok()) {
            ADD_FAILURE() << describe(one.ok() ? three.error() : one.error());
            return {};
        }
        EXPECT_EQ(ids_of(*one), ids_of(*three));
        for (std::size_t i = 0; i < std::min(one->size(), three->size()); ++i)
            EXPECT_FLOAT_EQ((*one)[i].score, (*three)[i].score);
        return *three;
    }
    Hits run_on_both(QueryStage root, std::uint64_t offset = 0) {
        model::Query query;
        query.root = std::move(root);
        query.offset = offset;
        return run_on_both(query);
    }
    static Ids ids_of(const Hits& hits) {
        Ids ids;
        for (const auto& hit : hits)
            ids.push_back(hit.id.number());
        return ids;
    }
    void expect_error(const model::Query& query, ErrorCode code, const std::string& text) {
        const auto hits = run_query("three", query);
        ASSERT_FALSE(hits.ok()) << text;
        EXPECT_EQ(hits.error().code, code);
        EXPECT_EQ(hits.error().message, text);
    }

    TestDirectory directory_;
    FakeLog log_;
    std::optional<TestPeer> peer_;
};

TEST_F(QueryServiceTest, NearestReturnsSelectedFields) {
    model::Query query;
    query.root = stage(nearest_to(1, 0), 3);
    query.offset = 1;
    query.with_payload = model::PayloadSelector::all();
    const auto hits = run_on_both(query);
    EXPECT_EQ(ids_of(hits), (Ids{59, 58, 57}));
    EXPECT_EQ(hits.at(0).payload_json, R"({"g":3,"x":59})");
}

TEST_F(QueryServiceTest, RanksAreFusedOverAllShards) {
    model::Query query;
    query.root =
        stage(model::FusionInput{}, 4, {stage(nearest_to(1, 0), 5), stage(nearest_to(0, 1), 5)});
    query.with_vector = model::VectorSelector::all();
    const auto hits = run_on_both(query);
    EXPECT_EQ(ids_of(hits), (Ids{60, 1, 59, 2}));
    EXPECT_FLOAT_EQ(hits.at(0).score, 0.5F);
    ASSERT_TRUE(hits.at(0).vectors.has_value());
    EXPECT_EQ(hits.at(0).vectors->front().value, VectorValue(DenseVector{60, 0}));
    // Fusion also works inside a prefetch.
    run_on_both(stage(nearest_to(1, 0), 9, {query.root, stage({}, 2)}));
}

TEST_F(QueryServiceTest, StagesScoreThePointsOfTheirSources) {
    EXPECT_EQ(ids_of(run_on_both(stage(nearest_to(0, 1), 2, {stage(nearest_to(1, 0), 5)}))),
              (Ids{56, 57}));
    EXPECT_EQ(ids_of(run_on_both(stage(nearest_to(0, 1), 2, {stage(nearest_to(1, 0), 5)}), 4)),
              (Ids{60}));
    auto none = stage(nearest_to(1, 0), 5);
    none.score_threshold = 1e9F;
    EXPECT_TRUE(run_on_both(stage(nearest_to(0, 1), 2, {none})).empty());
}

TEST_F(QueryServiceTest, FormulasReadPayloadsAndScores) {
    using model::Expression;
    const auto root = std::make_shared<const model::Formula>(
        model::Formula{Expression{model::ListExpression{
                           model::ListExpression::Kind::kSum,
                           {Expression{model::ScoreVariable{1}},
                            Expression{model::PayloadVariable{*model::JsonPath::parse("x")}}}}},
                       {}});
    auto formula = stage(root, 3, {stage(nearest_to(1, 0), 2), stage(nearest_to(0, 1), 2)});
    const auto hits = run_on_both(formula);
    EXPECT_EQ(ids_of(hits), (Ids{60, 2, 1}));  // equal scores
    EXPECT_FLOAT_EQ(hits.at(0).score, 59 + 1);
    formula.score_threshold = 60.0F;
    EXPECT_EQ(run_on_both(formula).size(), 3U);  // the threshold itself is kept
    formula.score_threshold = 61.0F;
    EXPECT_TRUE(run_on_both(formula).empty());
}

TEST_F(QueryServiceTest, MmrKeepsOriginalScores) {
    model::NearestInput nearest{VectorValue(DenseVector{1, 0}), model::NearestInput::Mmr{}};
    nearest.mmr->candidates_limit = 20;
    const auto first = run_on_both(stage(nearest, 5));
    ASSERT_EQ(first.size(), 5U);
    EXPECT_EQ(first.front().id, PointId(60));
    EXPECT_FLOAT_EQ(first.front().score, 60);
    EXPECT_FALSE(first.front().vectors.has_value());
    // Consecutive pages are consistent.
    const auto second = run_on_both(stage(nearest, 3), 2);
    EXPECT_EQ(ids_of(second),
              (Ids{first[2].id.number(), first[3].id.number(), first[4].id.number()}));
}

TEST_F(QueryServiceTest, ExcludesExamplePoints) {
    auto inner = stage(model::NearestInput{PointId(60), {}}, 10);
    const auto root = stage(model::NearestInput{PointId(59), {}}, 3, {inner});
    EXPECT_EQ(ids_of(run_on_both(root)), (Ids{58, 57, 56}));
    model::Query query;
    query.root = root;
    query.root.lookup_from = model::LookupFrom{"one", {}, {}};
    const auto hits = run_query("three", query);  // example 59 now comes from another collection
    ASSERT_TRUE(hits.ok()) << describe(hits.error());
    EXPECT_EQ(ids_of(*hits), (Ids{59, 58, 57}));
}

TEST_F(QueryServiceTest, FailedLookupReturnsNotFound) {
    model::Query query;
    query.root = stage(model::NearestInput{PointId(99), {}});
    expect_error(query, ErrorCode::kNotFound, "No point with id 99 found");
    query.root = stage(nearest_to(1, 0));
    query.root.lookup_from = model::LookupFrom{"elsewhere", {}, {}};
    expect_error(query, ErrorCode::kNotFound, "Collection elsewhere not found");
}

TEST_F(QueryServiceTest, RejectsUnavailableModels) {
    model::InferenceObject object;
    object.model = "some/model";
    object.text = "hi";
    object.input_json = R"("hi")";
    model::Query query;
    query.root = stage(model::NearestInput{
        VectorValue(std::make_shared<const model::InferenceObject>(object)), {}});
    expect_error(query, ErrorCode::kInternal,
                 "InferenceService URL not configured - please provide valid address in config");
    object.model = "Qdrant/BM25";
    object.kind = model::InferenceObject::Kind::kImage;
    query.root = stage(model::NearestInput{
        VectorValue(std::make_shared<const model::InferenceObject>(object)), {}});
    expect_error(query, ErrorCode::kBadInput, "Only text input is supported for qdrant/bm25.");
}

TEST_F(QueryServiceTest, GroupsAreTheBestOfAllShards) {
    model::GroupsQuery query;
    query.query.root = stage(nearest_to(1, 0), 3);
    query.query.with_payload = {model::PayloadSelector::Kind::kInclude,
                                {model::JsonPath::key("x")}};
    query.group_by = model::JsonPath::key("g");
    query.group_size = 2;
    query.lookup = model::GroupsQuery::Lookup{"one", model::PayloadSelector::all(), {}};
    for (const auto* name : {"one", "three"}) {
        const auto groups = sync_wait<std::vector<model::PointGroup>>(
            [&](auto reply) { peer_->queries.groups(name, query, {}, std::move(reply)); });
        ASSERT_TRUE(groups.ok()) << describe(groups.error());
        ASSERT_EQ(groups->size(), 3U);
        EXPECT_EQ((*groups)[0].id, model::GroupId(std::int64_t{4}));
        EXPECT_EQ(ids_of((*groups)[0].hits), (Ids{60, 53}));
        EXPECT_EQ((*groups)[0].hits[0].payload_json, R"({"x":60})");
        ASSERT_TRUE((*groups)[0].lookup.has_value());
        EXPECT_EQ((*groups)[0].lookup->payload_json, R"({"g":4,"x":4})");
        EXPECT_EQ(ids_of((*groups)[2].hits), (Ids{58, 51}));
    }
}

}  // namespace
}  // namespace qdrantd::cluster
