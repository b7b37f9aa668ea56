// SPDX-License-Identifier: Apache-2.0
// Groups of results by the values of a payload field (spec search.md §6.1), found by a few plain
// queries one after the other: each leaves out what is known already, until the best groups are
// full. Where scores depend on the other results (fusion, MMR), leaving points out would change
// them, so all groups come from one list.
// How to use: run what next() gives and take() its answer, until next() gives none; then
// take_groups(). Pure. Thread safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_set>
#include <vector>

#include <qdrantd/model/point/payload_reader.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

class GroupSearch {
  public:
    /// How hits of several queries compare.
    enum class Order : std::uint8_t {
        kDiscoveryOrder,  // those of later queries come behind
        kScoreAscending,
        kScoreDescending,
    };

    /// Of `query` the selectors of payload and vectors mean nothing here.
    explicit GroupSearch(model::GroupsQuery query);

    /// The next query; it shows the payload that groups are made by.
    std::optional<model::Query> next();
    /// The points that the next query must not find.
    [[nodiscard]] std::vector<model::PointKey> excluded() const;
    void take(std::vector<model::ScoredPoint> hits);
    /// Best first, as are the hits of each; without payload.
    std::vector<model::PointGroup> take_groups(Order order);

  private:
    enum class Strategy : std::uint8_t {
        kRounds,       // each query excludes the points and full groups that are known
        kFusedList,    // one query for the whole fused list, exactly as it is without groups
        kMmrList,  // longer and longer MMR lists, of which only the last one counts
    };
    enum class Phase : std::uint8_t { kCollect, kFill, kDone };

    static Strategy strategy_of(const model::QueryStage& root);
    void take_mmr_list(std::vector<model::ScoredPoint> hits);
    bool add(std::vector<model::ScoredPoint> hits);
    [[nodiscard]] std::vector<model::GroupId> groups_of(const model::ScoredPoint& hit);
    [[nodiscard]] bool is_full(const model::PointGroup& group) const;
    /// Of the groups that the answer will have.
    [[nodiscard]] bool top_groups_are_full() const;
    [[nodiscard]] std::size_t top_group_count() const;
    void add_conditions(model::Filter& filter) const;
    void sort(Order order);

    const model::GroupsQuery query_;
    const Strategy strategy_;
    model::PayloadReader reader_;
    model::PathValues values_;

    Phase phase_ = Phase::kCollect;
    std::size_t rounds_ = 0;   // of the phase
    std::uint64_t limit_multiplier_ = 1;  // as many points are asked for as at first
    std::uint64_t requested_ = 0;  // points, by the last query
    std::unordered_set<model::PointKey> seen_;
    std::vector<model::PointGroup> groups_;  // in the order they were found
    std::map<model::GroupId, std::size_t> group_indexes_;
};

}  // namespace qdrantd::query
