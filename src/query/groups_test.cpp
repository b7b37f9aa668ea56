// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/groups.hpp>

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/model/filter/filter_eval.hpp>

namespace qdrantd::query {
namespace {

using model::GroupId;
using model::PointId;

/// Simulates a collection in which scores descend with the id, so id 1 is the best hit.
class GroupsTest : public ::testing::Test {
  protected:
    void add(const std::string& group) { payloads_.push_back(R"({"g":)" + group + "}"); }
    std::vector<model::ScoredPoint> run(const model::Query& query,
                                        const std::vector<model::PointKey>& excluded) const {
        const std::function<bool(std::string_view)> has_vector = [](std::string_view) {
            return true;
        };
        model::FilterEvaluator filter(*query.root.filter);
        std::vector<model::ScoredPoint> hits;
        for (std::size_t i = 0; i < payloads_.size() && hits.size() < query.root.limit; ++i) {
            const PointId id(i + 1);
            if (std::count(excluded.begin(), excluded.end(), model::PointKey{id, {}}) > 0) continue;
            if (!filter.matches({id, payloads_[i], &has_vector})) continue;
            model::ScoredPoint hit;
            hit.id = id;
            hit.score = 1.0F / static_cast<float>(i + 1);
            hit.payload_json = payloads_[i];
            hits.push_back(hit);
        }
        return hits;
    }
    /// Returns each group's id as text, with the ids of its points.
    std::vector<std::pair<std::string, std::vector<std::uint64_t>>> groups(
        std::uint64_t limit, std::uint64_t size, std::optional<model::QueryInput> query = {}) {
        model::GroupsQuery request;
        request.query.root.limit = limit;
        request.query.root.query = std::move(query);
        request.group_by = model::JsonPath::key("g");
        request.group_size = size;
        GroupSearch search(request);
        while (const auto next = search.next()) {
            search.take(run(*next, search.excluded()));
            ++queries_;
        }
        std::vector<std::pair<std::string, std::vector<std::uint64_t>>> all;
        for (const auto& group : search.take_groups(GroupSearch::Order::kScoreDescending)) {
            const auto* text = std::get_if<std::string>(&group.id);
            all.emplace_back(text != nullptr ? *text : std::to_string(std::get<1>(group.id)),
                             std::vector<std::uint64_t>());
            for (const auto& hit : group.hits)
                all.back().second.push_back(hit.id.number());
        }
        return all;
    }
    using Groups = std::vector<std::pair<std::string, std::vector<std::uint64_t>>>;

    std::vector<std::string> payloads_;
    std::size_t queries_ = 0;
};

TEST_F(GroupsTest, AreRankedByTheirBestHit) {
    for (const auto* group : {R"("a")", R"("b")", R"("a")", "5", R"("b")", R"("a")"})
        add(group);
    EXPECT_EQ(groups(2, 2), (Groups{{"a", {1, 3}}, {"b", {2, 5}}}));
    EXPECT_EQ(groups(9, 9), (Groups{{"a", {1, 3, 6}}, {"b", {2, 5}}, {"5", {4}}}));
}

TEST_F(GroupsTest, OneLargeGroupDoesNotHideOthers) {
    for (int i = 0; i < 500; ++i)
        add(R"("a")");
    for (const auto* group : {R"("b")", R"("c")", R"("b")"})
        add(group);
    EXPECT_EQ(groups(3, 2), (Groups{{"a", {1, 2}}, {"b", {501, 503}}, {"c", {502}}}));
}

TEST_F(GroupsTest, TheBestGroupsAreFilled) {
    for (const auto* group : {"1", "2", "3", "4", "5", "6"})
        add(group);
    for (int i = 0; i < 50; ++i)
        add("6");
    add("1");
    add("2");
    EXPECT_EQ(groups(2, 2), (Groups{{"1", {1, 57}}, {"2", {2, 58}}}));
}

TEST_F(GroupsTest, SkipsPointsWithInvalidGroupValues) {
    for (int i = 0; i < 300; ++i)
        add("1.5");
    for (const auto* group : {"true", "null", R"({"x":1})", "[[1]]", R"(["a",1.5])", "[]"})
        add(group);
    add(R"(["a","b","a"])");
    EXPECT_EQ(groups(2, 2), (Groups{{"a", {307}}, {"b", {307}}}));
}

TEST_F(GroupsTest, NumbersAndTextsAreDifferentGroups) {
    add("1");
    add(R"("1")");
    EXPECT_EQ(groups(5, 2), (Groups{{"1", {1}}, {"1", {2}}}));
}

TEST_F(GroupsTest, FusionNeedsOnlyOneQuery) {
    for (int i = 0; i < 20; ++i)
        add(R"("a")");
    add(R"("b")");
    EXPECT_EQ(groups(2, 2, model::FusionInput{}), (Groups{{"a", {1, 2}}, {"b", {21}}}));
    EXPECT_EQ(queries_, 1U);
}

TEST_F(GroupsTest, FusionKeepsTheLimitsOfItsPrefetches) {
    model::GroupsQuery request;
    request.query.root.query = model::FusionInput{};
    request.query.root.prefetch.emplace_back().limit = 20;
    request.group_by = model::JsonPath::key("g");
    const auto query = GroupSearch(request).next();
    EXPECT_EQ(query->root.prefetch.front().limit, 20U);
    EXPECT_TRUE(query->root.filter->empty());
}

TEST_F(GroupsTest, MmrListsStopGrowingWhenNoGroupCanBeFilled) {
    for (int i = 0; i < 5000; ++i)
        add(std::to_string(i));
    model::NearestInput diverse;
    diverse.mmr.emplace();
    EXPECT_EQ(groups(2, 2, diverse), (Groups{{"0", {1}}, {"1", {2}}}));
    EXPECT_EQ(queries_, 4U);
}

}  // namespace
}  // namespace qdrantd::query
