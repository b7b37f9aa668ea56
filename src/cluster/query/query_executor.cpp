// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/query_executor.hpp"

#include <algorithm>
#include <iterator>
#include <unordered_map>

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/query/formula.hpp>
#include <qdrantd/query/fusion.hpp>

#include "cluster/query/query_steps.hpp"

namespace qdrantd::cluster {

namespace {

using PointRecords = std::vector<model::Record>;

/// Reads exactly these points, each under its own shard key. Those that no longer exist are left
/// out. The ids of `selectors` are not used.
void retrieve_points(const QueryContext& context, std::string_view stage,
                     model::IdsByShardKey points, model::RetrieveRequest selectors,
                     Reply<PointRecords> reply) {
    using Part = std::pair<std::optional<model::ShardKey>, std::vector<model::PointId>>;
    const auto parts = std::make_shared<std::vector<Part>>(std::make_move_iterator(points.begin()),
                                                           std::make_move_iterator(points.end()));
    auto retrieve = [target = context.target, options = context.stage(stage), parts,
                     selectors = std::move(selectors)](std::size_t index,
                                                       Reply<PointRecords> part) {
        auto& [key, ids] = (*parts)[index];
        auto keyed = options;
        if (key) keyed.shard_key = {{*key}, {}};
        target->retrieve({std::move(ids), selectors.with_payload, selectors.with_vector},
                         std::move(keyed), std::move(part));
    };
    FanOut<PointRecords>::run(
        parts->size(), std::move(retrieve),
        [reply = std::move(reply)](Result<std::vector<PointRecords>> results) mutable {
            if (!results.ok()) return reply(std::move(results).error());
            PointRecords records;
            for (auto& result : *results)
                std::move(result.begin(), result.end(), std::back_inserter(records));
            reply(std::move(records));
        });
}

/// Whether the scores of the step's hits are distances, of which smaller ones are better.
bool yields_distances(const model::CollectionParams& params, const query::Step& step) {
    const model::QueryRequest* request = nullptr;
    if (const auto* shard_query = std::get_if<query::ShardQueryStep>(&step.work))
        request = &shard_query->request;
    if (const auto* mmr = std::get_if<query::MmrStep>(&step.work)) request = &mmr->candidates;
    return request != nullptr &&
           collection::hit_order(params, *request).by == collection::HitOrder::By::kScoreAscending;
}

/// Returns the fields that a formula reads. It names no points.
model::RetrieveRequest fields_of(const model::Formula& formula,
                                 const model::CollectionParams& params) {
    const auto inputs = query::formula_inputs(formula);
    model::RetrieveRequest request;
    if (auto keys = inputs.payload_keys(); !keys.empty())
        request.with_payload = {model::PayloadSelector::Kind::kInclude, std::move(keys)};
    auto names = inputs.vector_names();
    std::erase_if(names, [&params](const auto& name) {
        return !params.vectors.by_name.contains(name) && !params.sparse_vectors.contains(name);
    });
    if (!names.empty())
        request.with_vector = {model::VectorSelector::Kind::kNames, std::move(names)};
    return request;
}

/// One running plan. Its steps run level by level, from the innermost prefetches to the root.
class PlanRun : public std::enable_shared_from_this<PlanRun> {
  public:
    PlanRun(QueryContext context, query::Plan plan, Reply<Hits> reply)
        : context_(std::move(context)),
          plan_(std::move(plan)),
          leaf_scope_{std::nullopt, std::move(plan_.excluded)},
          reply_(std::move(reply)),
          hits_(plan_.steps.size()) {
        const auto config = context_.target->config();
        std::vector<std::size_t> level_of;
        for (const auto& step : plan_.steps) {
            std::size_t level = 0;
            for (const auto source : step.sources)
                level = std::max(level, level_of[source] + 1);
            if (level == levels_.size()) levels_.emplace_back();
            levels_[level].push_back(level_of.size());
            level_of.push_back(level);
            distances_.push_back(yields_distances(config->params, step));
        }
    }

    void run_level(std::size_t level) {
        if (level == levels_.size()) return finish();
        const auto self = shared_from_this();
        FanOut<Hits>::run(
            levels_[level].size(),
            [self, level](std::size_t i, Reply<Hits> reply) {
                self->begin(self->levels_[level][i], std::move(reply));
            },
            [self, level](Result<std::vector<Hits>> results) {
                if (!results.ok()) return self->reply_(std::move(results).error());
                for (std::size_t i = 0; i < results->size(); ++i)
                    self->hits_[self->levels_[level][i]] = std::move((*results)[i]);
                self->run_level(level + 1);
            });
    }

  private:
    // The FanOut keeps this object alive for as long as the reply of a step exists.
    using Sources = std::vector<Hits>;

    void finish() {
        if (plan_.shards_fetch_fields()) return reply_(std::move(hits_.back()));
        attach_payloads_and_vectors(context_, plan_.with_payload, plan_.with_vector,
                                    std::move(hits_.back()), std::move(reply_));
    }

    void begin(std::size_t index, Reply<Hits> reply) {
        auto& step = plan_.steps[index];
        Sources sources;
        for (const auto source : step.sources)
            sources.push_back(std::move(hits_[source]));
        std::visit([&](auto& work) { run(step, work, std::move(sources), std::move(reply)); },
                   step.work);
    }

    void run(const query::Step& step, query::ShardQueryStep& work, const Sources& sources,
             Reply<Hits> reply) {
        query_shards(step, std::move(work.request), sources, std::move(reply));
    }

    void run(const query::Step& step, query::MmrStep& work, const Sources& sources,
             Reply<Hits> reply) {
        auto select = [this, &step, reply = std::move(reply)](Result<Hits> candidates) mutable {
            if (!candidates.ok()) return reply(std::move(candidates));
            compute(step, std::move(reply), [this, &step, hits = *std::move(candidates)]() mutable {
                return diversify(step, context_.target->config()->params, std::move(hits),
                                 context_.options.deadline);
            });
        };
        query_shards(step, work.candidates, sources, std::move(select));
    }

    void run(const query::Step& step, query::FusionStep& work, Sources sources, Reply<Hits> reply) {
        compute(step, std::move(reply), [this, &step, &work, lists = std::move(sources)]() mutable {
            std::vector<bool> distances;
            for (const auto source : step.sources)
                distances.push_back(distances_[source]);
            return query::fuse(std::move(lists), work.fusion, distances);
        });
    }

    void run(const query::Step& step, query::SampleStep& work, Sources sources, Reply<Hits> reply) {
        compute(step, std::move(reply), [&work, lists = std::move(sources)]() mutable {
            return draw(work, std::move(lists));
        });
    }

    void run(const query::Step& step, query::FormulaStep& work, Sources sources,
             Reply<Hits> reply) {
        auto request = fields_of(*work.formula, context_.target->config()->params);
        auto candidates = union_of(sources);
        auto score = [this, &step, &work, sources = std::move(sources),
                      reply = std::move(reply)](Result<PointRecords> records) mutable {
            if (!records.ok()) return reply(std::move(records).error());
            compute(step, std::move(reply),
                    [this, &work, lists = std::move(sources), points = *std::move(records)] {
                        return evaluate(*work.formula, context_.target->schema(), lists, points,
                                        context_.options.deadline);
                    });
        };
        if (request.with_payload.kind != model::PayloadSelector::Kind::kNone ||
            request.with_vector.kind != model::VectorSelector::Kind::kNone) {
            return retrieve_points(context_, "formula", std::move(candidates), std::move(request),
                                   std::move(score));
        }
        PointRecords records;
        for (const auto& [key, ids] : candidates) {
            for (const auto& id : ids)
                records.push_back({id, {}, {}, {}, key});
        }
        score(std::move(records));
    }

    /// A step with sources searches only their points, which have already been filtered.
    void query_shards(const query::Step& step, model::QueryRequest request, const Sources& sources,
                      Reply<Hits> reply) {
        collection::PointScope candidates;
        if (!step.sources.empty()) {
            candidates.only = union_of(sources);
            if (candidates.only->empty()) return reply(Hits());
        }
        context_.target->query(std::move(request), step.sources.empty() ? leaf_scope_ : candidates,
                               context_.stage(&step == &plan_.steps.back() ? "query" : "prefetch"),
                               std::move(reply));
    }

    /// Runs `rank` on the workers, and replies with the page of its hits that the step selects.
    void compute(const query::Step& step, Reply<Hits> reply, UniqueFunction<Result<Hits>()> rank) {
        auto stage = context_.report ? context_.report->stage("merge", context_.query) : nullptr;
        resume_on(*context_.workers, [&step, stage = std::move(stage), rank = std::move(rank),
                                      reply = std::move(reply)](Status posted) mutable {
            if (!posted.ok()) return reply(std::move(posted).error());
            auto hits = rank();
            if (hits.ok()) hits = apply_threshold_and_page(step, *std::move(hits));
            if (stage) stage->end();
            reply(std::move(hits));
        });
    }

    const QueryContext context_;
    query::Plan plan_;
    const collection::PointScope leaf_scope_;  // for the steps without sources
    Reply<Hits> reply_;
    std::vector<std::vector<std::size_t>> levels_;  // the indexes of the steps
    std::vector<bool> distances_;                   // by step; see yields_distances()
    std::vector<Hits> hits_;                        // by step, until its consumer starts
};

/// Omits the hits that have no record.
/// REQUIRES: each point occurs once in `hits`.
Hits with_records(Hits hits, PointRecords records) {
    std::unordered_map<model::PointKey, model::Record*> by_key;
    by_key.reserve(records.size());
    for (auto& record : records)
        by_key.emplace(model::point_key(record), &record);
    Hits result;
    result.reserve(hits.size());
    for (auto& hit : hits) {
        const auto found = by_key.find(model::point_key(hit));
        if (found == by_key.end()) continue;
        hit.payload_json = std::move(found->second->payload_json);
        hit.vectors = std::move(found->second->vectors);
        result.push_back(std::move(hit));
    }
    return result;
}

}  // namespace

void run_plan(const QueryContext& context, query::Plan plan, Reply<Hits> reply) {
    if (plan.steps.size() == 1 && plan.shards_fetch_fields()) {
        auto& request = std::get<query::ShardQueryStep>(plan.steps.front().work).request;
        context.target->query(std::move(request), {std::nullopt, std::move(plan.excluded)},
                              context.stage("query"), std::move(reply));
        return;
    }
    std::make_shared<PlanRun>(context, std::move(plan), std::move(reply))->run_level(0);
}

void attach_payloads_and_vectors(const QueryContext& context,
                                 const model::PayloadSelector& with_payload,
                                 const model::VectorSelector& with_vector, Hits hits,
                                 Reply<Hits> reply) {
    const bool needs_no_fields = with_payload.kind == model::PayloadSelector::Kind::kNone &&
                                 with_vector.kind == model::VectorSelector::Kind::kNone;
    if (needs_no_fields || hits.empty()) return reply(std::move(hits));
    std::vector<model::PointKey> points;
    points.reserve(hits.size());
    for (const auto& hit : hits)
        points.push_back(model::point_key(hit));
    retrieve_points(
        context, "points", model::ids_by_shard_key(std::move(points)),
        {{}, with_payload, with_vector},
        [hits = std::move(hits), reply = std::move(reply)](Result<PointRecords> records) mutable {
            if (!records.ok()) return reply(std::move(records).error());
            reply(with_records(std::move(hits), std::move(*records)));
        });
}

}  // namespace qdrantd::cluster
