// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/group_query.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include <qdrantd/base/random.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/query/groups.hpp>

namespace qdrantd::cluster {

namespace {

using Groups = std::vector<model::PointGroup>;

/// Returns how the hits of several runs of the plan are ordered.
query::GroupSearch::Order group_order(const model::CollectionParams& params,
                                      const query::Plan& plan) {
    using Order = query::GroupSearch::Order;
    using By = collection::HitOrder::By;
    const auto* last = std::get_if<query::ShardQueryStep>(&plan.steps.back().work);
    if (last == nullptr) {
        const bool scored = std::holds_alternative<query::FormulaStep>(plan.steps.back().work);
        return scored ? Order::kScoreDescending : Order::kDiscoveryOrder;
    }
    const auto by = collection::hit_order(params, last->request).by;
    if (by == By::kScoreAscending) return Order::kScoreAscending;
    return by == By::kScoreDescending ? Order::kScoreDescending : Order::kDiscoveryOrder;
}

/// Returns the id of the point in the lookup collection that corresponds to a group.
std::optional<model::PointId> lookup_id_of(const model::GroupId& group) {
    if (const auto* number = std::get_if<std::int64_t>(&group)) {
        if (*number < 0) return std::nullopt;
        return model::PointId(static_cast<std::uint64_t>(*number));
    }
    if (const auto* number = std::get_if<std::uint64_t>(&group)) return model::PointId(*number);
    const auto id = model::PointId::parse_uuid(std::get<std::string>(group));
    if (!id.ok()) return std::nullopt;
    return *id;
}

class GroupRun : public std::enable_shared_from_this<GroupRun> {
  public:
    GroupRun(GroupsContext context, model::GroupsQuery query,
             std::vector<model::PointKey> excluded_points, Reply<Groups> reply)
        : context_(std::move(context)),
          with_payload_(query.query.with_payload),
          with_vector_(query.query.with_vector),
          lookup_(query.lookup),
          excluded_points_(std::move(excluded_points)),
          search_(std::move(query)),
          reply_(std::move(reply)) {}

    void next() {
        auto query = search_.next();
        if (!query) return fetch_fields();
        auto excluded = search_.excluded();
        excluded.insert(excluded.end(), excluded_points_.begin(), excluded_points_.end());
        auto plan = query::make_plan(std::move(*query), std::move(excluded), seed_);
        if (!plan.ok()) return reply_(std::move(plan).error());
        order_ = group_order(context_.query.target->config()->params, *plan);
        run_plan(context_.query, std::move(*plan), [self = shared_from_this()](Result<Hits> hits) {
            if (!hits.ok()) return self->reply_(std::move(hits).error());
            self->search_.take(std::move(*hits));
            self->next();
        });
    }

  private:
    /// Fetches the payloads and vectors of all hits, once per point.
    void fetch_fields() {
        groups_ = search_.take_groups(order_);
        Hits hits;
        std::unordered_set<model::PointKey> seen;
        for (const auto& group : groups_) {
            for (const auto& hit : group.hits) {
                if (seen.insert(model::point_key(hit)).second) hits.push_back(hit);
            }
        }
        attach_payloads_and_vectors(context_.query, with_payload_, with_vector_, std::move(hits),
                                    [self = shared_from_this()](Result<Hits> fetched) {
                                        if (!fetched.ok())
                                            return self->reply_(std::move(fetched).error());
                                        self->fill(*fetched);
                                        self->look_up();
                                    });
    }

    void fill(const Hits& fetched) {
        std::unordered_map<model::PointKey, const model::ScoredPoint*> by_key;
        for (const auto& hit : fetched)
            by_key.emplace(model::point_key(hit), &hit);
        for (auto& group : groups_) {
            std::erase_if(group.hits,
                          [&](const auto& hit) { return !by_key.contains(model::point_key(hit)); });
            for (auto& hit : group.hits) {
                const auto& source = *by_key.at(model::point_key(hit));
                hit.payload_json = source.payload_json;
                hit.vectors = source.vectors;
            }
        }
        std::erase_if(groups_, [](const auto& group) { return group.hits.empty(); });
    }

    void look_up() {
        if (!lookup_) return reply_(std::move(groups_));
        model::RetrieveRequest request{{}, lookup_->with_payload, lookup_->with_vector};
        for (const auto& group : groups_) {
            if (const auto id = lookup_id_of(group.id)) request.ids.push_back(*id);
        }
        if (request.ids.empty()) return reply_(std::move(groups_));
        context_.lookup.target->retrieve(
            std::move(request), context_.lookup.stage("lookup"),
            [self = shared_from_this()](Result<std::vector<model::Record>> records) {
                if (!records.ok()) return self->reply_(std::move(records).error());
                self->attach(*records);
                self->reply_(std::move(self->groups_));
            });
    }

    void attach(const std::vector<model::Record>& records) {
        std::unordered_map<model::PointId, std::vector<const model::Record*>> by_id;
        for (const auto& record : records)
            by_id[record.id].push_back(&record);
        for (auto& group : groups_) {
            const auto id = lookup_id_of(group.id);
            const auto found = id ? by_id.find(*id) : by_id.end();
            if (found == by_id.end()) continue;
            if (const auto* record = record_for(group, found->second)) group.lookup = *record;
        }
    }

    /// Chooses among records with the same id under different shard keys: the one under the key of
    /// the group's best hit. Another key's record belongs to another tenant, unless the request
    /// names that key or the lookup collection does not have the key of the hit at all.
    [[nodiscard]] const model::Record* record_for(
        const model::PointGroup& group, const std::vector<const model::Record*>& records) const {
        const auto& key = group.hits.front().shard_key;
        for (const auto* record : records) {
            if (record->shard_key == key) return record;
        }
        const bool other_tenant = key && context_.lookup.options.shard_key.empty() &&
                                  context_.lookup.target->has_shard_key(*key);
        return other_tenant ? nullptr : records.front();
    }

    const GroupsContext context_;
    const model::PayloadSelector with_payload_;
    const model::VectorSelector with_vector_;
    const std::optional<model::GroupsQuery::Lookup> lookup_;
    const std::vector<model::PointKey> excluded_points_;
    const std::uint64_t seed_ = Random::entropy();  // one sample for all rounds
    query::GroupSearch search_;
    query::GroupSearch::Order order_ = query::GroupSearch::Order::kDiscoveryOrder;
    Groups groups_;
    Reply<Groups> reply_;
};

}  // namespace

void run_groups(const GroupsContext& context, model::GroupsQuery query,
                std::vector<model::PointKey> excluded_points, Reply<Groups> reply) {
    std::make_shared<GroupRun>(context, std::move(query), std::move(excluded_points),
                               std::move(reply))
        ->next();
}

}  // namespace qdrantd::cluster
