// SPDX-License-Identifier: Apache-2.0
// Groups search results by the values of a payload field. It runs a few ordinary queries in
// sequence, each excluding the known points and the full groups, until the best groups are full. If
// scores depend on the other results (fusion, MMR), excluding points would change them, so all
// groups come from a single list.
//
// Run the query from next() and pass its hits to take(), until next() returns nullopt. Then call
// take_groups().
// Thread safety: not thread-safe.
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
    /// How hits from different queries are ordered.
    enum class Order : std::uint8_t {
        kDiscoveryOrder,  // hits of later queries rank last
        kScoreAscending,
        kScoreDescending,
    };

    /// The payload and vector selectors of `query` are ignored.
    explicit GroupSearch(model::GroupsQuery query);

    /// Returns the next query, which selects the payload field to group by.
    std::optional<model::Query> next();
    /// The points that the next query must exclude.
    [[nodiscard]] std::vector<model::PointKey> excluded() const;
    void take(std::vector<model::ScoredPoint> hits);
    /// Returns the groups and their hits best first, without payloads.
    std::vector<model::PointGroup> take_groups(Order order);

  private:
    enum class Strategy : std::uint8_t {
        kRounds,     // each query excludes the known points and the full groups
        kFusedList,  // one query returns the same fused list as without grouping
        kMmrList,    // increasingly long MMR lists, of which only the last one counts
    };
    enum class Phase : std::uint8_t { kCollect, kFill, kDone };

    static Strategy strategy_of(const model::QueryStage& root);
    void take_mmr_list(std::vector<model::ScoredPoint> hits);
    bool add(std::vector<model::ScoredPoint> hits);
    [[nodiscard]] std::vector<model::GroupId> groups_of(const model::ScoredPoint& hit);
    [[nodiscard]] bool is_full(const model::PointGroup& group) const;
    /// Considers only the groups that the response will contain.
    [[nodiscard]] bool top_groups_are_full() const;
    [[nodiscard]] std::size_t top_group_count() const;
    void add_conditions(model::Filter& filter) const;
    void sort(Order order);

    const model::GroupsQuery query_;
    const Strategy strategy_;
    model::PayloadReader reader_;
    model::PathValues values_;

    Phase phase_ = Phase::kCollect;
    std::size_t rounds_ = 0;              // in the current phase
    std::uint64_t limit_multiplier_ = 1;  // relative to the limit of the first query
    std::uint64_t requested_ = 0;         // the limit of the last query
    std::unordered_set<model::PointKey> seen_;
    std::vector<model::PointGroup> groups_;  // in discovery order
    std::map<model::GroupId, std::size_t> group_indexes_;
};

}  // namespace qdrantd::query
