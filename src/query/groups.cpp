// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/groups.hpp>

#include <algorithm>
#include <set>

#include <qdrantd/query/plan.hpp>

namespace qdrantd::query {

namespace {

/// The maximum number of queries per phase. Groups that are not full by then stay incomplete.
constexpr std::size_t kRoundsMax = 10;
/// MMR takes quadratic time, so without a `candidates_limit` its list doubles only a few times.
constexpr std::size_t kUnlimitedMmrRoundsMax = 4;

void widen_prefetches(model::QueryStage& stage, std::uint64_t factor) {
    for (auto& prefetch : stage.prefetch) {
        prefetch.limit = saturating_product(prefetch.limit, factor);
        widen_prefetches(prefetch, factor);
    }
}

template <typename Input>
const Input* query_as(const model::QueryStage& stage) {
    return stage.query ? std::get_if<Input>(&*stage.query) : nullptr;
}

/// Whether the scores of the stage come from a fusion, directly or through formulas.
bool has_fused_scores(const model::QueryStage& stage) {
    if (query_as<model::FusionInput>(stage) != nullptr) return true;
    return query_as<std::shared_ptr<const model::Formula>>(stage) != nullptr &&
           std::any_of(stage.prefetch.begin(), stage.prefetch.end(), has_fused_scores);
}

/// Returns the payload selector that covers all values of `path`.
model::JsonPath path_to_fetch(const model::JsonPath& path) {
    const auto& steps = path.steps();
    // Selecting part of an array would renumber its elements.
    const bool has_array_index = std::any_of(steps.begin(), steps.end(), [](const auto& step) {
        return std::holds_alternative<model::JsonPath::Index>(step);
    });
    if (!has_array_index) return path;
    return model::JsonPath::key(std::get<model::JsonPath::Key>(steps.front()).name);
}

/// Group ids in the form that match conditions need.
struct GroupValues {
    std::vector<std::string> strings;
    std::vector<std::int64_t> integers;

    void add(const model::GroupId& id) {
        if (const auto* text = std::get_if<std::string>(&id)) strings.push_back(*text);
        if (const auto* number = std::get_if<std::int64_t>(&id)) integers.push_back(*number);
        // Conditions cannot express larger integers, so those points are excluded only by id.
    }
    template <typename MatchList>
    void append(const model::JsonPath& key, std::vector<model::Condition>& to) const {
        if (!strings.empty())
            to.emplace_back(model::FieldCondition{key, model::Match(MatchList{strings})});
        if (!integers.empty())
            to.emplace_back(model::FieldCondition{key, model::Match(MatchList{integers})});
    }
};

}  // namespace

GroupSearch::GroupSearch(model::GroupsQuery query)
    : query_(std::move(query)), strategy_(strategy_of(query_.query.root)) {}

GroupSearch::Strategy GroupSearch::strategy_of(const model::QueryStage& root) {
    if (has_fused_scores(root)) return Strategy::kFusedList;
    const auto* nearest = query_as<model::NearestInput>(root);
    return nearest != nullptr && nearest->mmr ? Strategy::kMmrList : Strategy::kRounds;
}

std::optional<model::Query> GroupSearch::next() {
    if (phase_ == Phase::kDone) return std::nullopt;
    auto query = query_.query;
    query.offset = 0;
    query.with_payload = {model::PayloadSelector::Kind::kInclude, {path_to_fetch(query_.group_by)}};
    query.with_vector = {};
    if (!query.root.filter) query.root.filter.emplace();
    if (strategy_ == Strategy::kFusedList) {
        query.root.limit = UINT64_MAX;  // the limits of the prefetches bound the list
        return query;
    }
    requested_ = saturating_product(saturating_product(query_.query.root.limit, query_.group_size),
                                    limit_multiplier_);
    query.root.limit = requested_;
    widen_prefetches(query.root, query_.group_size);
    add_conditions(*query.root.filter);
    return query;
}

std::vector<model::PointKey> GroupSearch::excluded() const {
    if (strategy_ != Strategy::kRounds) return {};
    return {seen_.begin(), seen_.end()};
}

void GroupSearch::add_conditions(model::Filter& filter) const {
    filter.must_not.emplace_back(model::IsEmptyCondition{query_.group_by});
    if (strategy_ != Strategy::kRounds) return;
    GroupValues values;
    if (phase_ == Phase::kCollect) {
        for (const auto& group : groups_) {
            if (is_full(group)) values.add(group.id);
        }
        values.append<model::MatchExcept>(query_.group_by, filter.must);
        return;
    }
    for (std::size_t i = 0; i < top_group_count(); ++i) {
        if (!is_full(groups_[i])) values.add(groups_[i].id);
    }
    auto any = std::make_shared<model::Filter>();
    values.append<model::MatchAny>(query_.group_by, any->should);
    if (!any->should.empty()) filter.must.emplace_back(model::SubFilter{std::move(any)});
}

std::vector<model::GroupId> GroupSearch::groups_of(const model::ScoredPoint& hit) {
    using Kind = model::ValueView::Kind;
    if (!hit.payload_json || !reader_.read(*hit.payload_json)) return {};
    reader_.values_at(query_.group_by, values_);
    std::set<model::GroupId> ids;
    for (const auto& value : values_.elements) {
        if (value.kind == Kind::kString) {
            ids.emplace(std::string(value.string));
        } else if (value.kind == Kind::kInteger) {
            ids.emplace(value.integer);
        } else if (value.kind == Kind::kUnsigned) {
            ids.emplace(value.large);
        } else {
            return {};  // one value that is not a valid group id excludes the point from all groups
        }
    }
    return {ids.begin(), ids.end()};
}

void GroupSearch::take(std::vector<model::ScoredPoint> hits) {
    if (strategy_ == Strategy::kMmrList) return take_mmr_list(std::move(hits));
    // A short result proves that nothing is left only if no prefetch limits the candidates.
    const bool exhausted = strategy_ == Strategy::kFusedList || hits.empty() ||
                           (query_.query.root.prefetch.empty() && hits.size() < requested_);
    if (!add(std::move(hits))) limit_multiplier_ = saturating_product(limit_multiplier_, 2);
    const bool is_last_round = ++rounds_ == kRoundsMax;
    const bool enough = groups_.size() >= query_.query.root.limit;
    if (exhausted || (enough && top_groups_are_full())) {
        phase_ = Phase::kDone;
    } else if (phase_ == Phase::kFill) {
        if (is_last_round || top_groups_are_full()) phase_ = Phase::kDone;
    } else if (enough || is_last_round) {
        phase_ = Phase::kFill;
        rounds_ = 0;
    }
}

void GroupSearch::take_mmr_list(std::vector<model::ScoredPoint> hits) {
    const bool exhausted = hits.size() < requested_;
    seen_.clear();
    groups_.clear();
    group_indexes_.clear();
    add(std::move(hits));
    limit_multiplier_ = saturating_product(limit_multiplier_, 2);
    const auto& mmr = *query_as<model::NearestInput>(query_.query.root)->mmr;
    const bool is_last_round =
        ++rounds_ == (mmr.candidates_limit ? kRoundsMax : kUnlimitedMmrRoundsMax);
    if (exhausted || is_last_round ||
        (groups_.size() >= query_.query.root.limit && top_groups_are_full()))
        phase_ = Phase::kDone;
}

/// Returns false if no group grew.
bool GroupSearch::add(std::vector<model::ScoredPoint> hits) {
    bool added = false;
    for (auto& hit : hits) {
        // An `order_by` query returns a point once for each of its values.
        if (!seen_.insert(model::point_key(hit)).second) continue;
        const auto ids = groups_of(hit);
        hit.payload_json.reset();
        for (const auto& id : ids) {
            const auto [entry, inserted] = group_indexes_.try_emplace(id, groups_.size());
            if (inserted) groups_.push_back({id, {}, {}});
            auto& group = groups_[entry->second];
            if (is_full(group)) continue;
            group.hits.push_back(hit);
            added = true;
        }
    }
    return added;
}

bool GroupSearch::is_full(const model::PointGroup& group) const {
    return group.hits.size() >= query_.group_size;
}

std::size_t GroupSearch::top_group_count() const {
    return std::min<std::uint64_t>(groups_.size(), query_.query.root.limit);
}

bool GroupSearch::top_groups_are_full() const {
    return std::all_of(groups_.begin(),
                       groups_.begin() + static_cast<std::ptrdiff_t>(top_group_count()),
                       [this](const auto& group) { return is_full(group); });
}

std::vector<model::PointGroup> GroupSearch::take_groups(Order order) {
    // A later query may find a better point, because its filter changes the path of the graph
    // search.
    if (order != Order::kDiscoveryOrder) sort(order);
    groups_.resize(top_group_count());
    return std::move(groups_);
}

void GroupSearch::sort(Order order) {
    const auto better = [order](const model::ScoredPoint& a, const model::ScoredPoint& b) {
        return order == Order::kScoreAscending ? a.score < b.score : a.score > b.score;
    };
    for (auto& group : groups_)
        std::stable_sort(group.hits.begin(), group.hits.end(), better);
    std::stable_sort(groups_.begin(), groups_.end(), [&](const auto& a, const auto& b) {
        return better(a.hits.front(), b.hits.front());
    });
}

}  // namespace qdrantd::query
