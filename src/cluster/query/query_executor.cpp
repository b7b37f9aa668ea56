// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/query_executor.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <mutex>
#include <unordered_map>

#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/query/formula.hpp>
#include <qdrantd/query/fusion.hpp>

#include <qdrantd/base/concurrency/fan_out.hpp>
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

/// One running plan. A step starts once all its sources have finished, and a few steps run at a
/// time.
class PlanRun : public std::enable_shared_from_this<PlanRun> {
  public:
    PlanRun(QueryContext context, query::Plan plan, Reply<Hits> reply)
        : context_(std::move(context)),
          plan_(std::move(plan)),
          leaf_scope_{std::nullopt, std::move(plan_.excluded)},
          reply_(std::move(reply)) {
        progress_.resize(plan_.steps.size());
        const auto config = context_.target->config();
        for (std::size_t i = 0; i < plan_.steps.size(); ++i) {
            const auto& sources = plan_.steps[i].sources;
            progress_[i].pending_sources = sources.size();
            progress_[i].distances = yields_distances(config->params, plan_.steps[i]);
            for (const auto source : sources)
                progress_[source].consumer = i;
            if (sources.empty()) ready_.push_back(i);
        }
    }

    /// Only one thread starts steps at a time, because a step may finish before begin() returns.
    void start_more() {
        std::unique_lock lock(mutex_);
        if (starting_) return;
        starting_ = true;
        while (!error_ && !ready_.empty() && running_ < kConcurrentCallsMax) {
            const auto step = ready_.front();
            ready_.pop_front();
            ++running_;
            std::vector<Hits> sources;
            for (const auto source : plan_.steps[step].sources)
                sources.push_back(std::move(progress_[source].hits));
            lock.unlock();
            begin(step, std::move(sources));
            lock.lock();
        }
        starting_ = false;
        if (running_ > 0 || !reply_ || !(error_ || finished_ == progress_.size())) return;
        auto reply = std::exchange(reply_, {});
        lock.unlock();
        if (error_) return reply(std::move(*error_));
        if (plan_.shards_fetch_fields()) return reply(std::move(progress_.back().hits));
        attach_payloads_and_vectors(context_, plan_.with_payload, plan_.with_vector,
                                    std::move(progress_.back().hits), std::move(reply));
    }

  private:
    struct Progress {
        std::size_t pending_sources = 0;
        std::optional<std::size_t> consumer;  // the step that has this one as a source
        bool distances = false;               // see yields_distances()
        Hits hits;
    };
    using Sources = std::vector<Hits>;

    void begin(std::size_t index, Sources sources) {
        auto& step = plan_.steps[index];
        std::visit([&](auto& work) { run(index, step, work, std::move(sources)); }, step.work);
    }

    void run(std::size_t index, const query::Step& step, query::ShardQueryStep& work,
             const Sources& sources) {
        query_shards(index, step, std::move(work.request), sources);
    }

    /// The name of the step in the request's report.
    [[nodiscard]] std::string_view name_of(std::size_t index) const {
        return index + 1 == plan_.steps.size() ? "query" : "prefetch";
    }

    void run(std::size_t index, const query::Step& step, query::MmrStep& work,
             const Sources& sources) {
        const auto self = shared_from_this();
        auto on_fetched = [self, index, &step](Result<Hits> candidates) {
            if (!candidates.ok()) return self->end(index, std::move(candidates));
            self->post(index, [self, &step, hits = std::move(*candidates)]() mutable {
                const auto config = self->context_.target->config();
                auto picked = diversify(step, config->params, std::move(hits),
                                        self->context_.options.deadline);
                return picked.ok()
                           ? Result<Hits>(apply_threshold_and_page(step, std::move(*picked)))
                           : picked;
            });
        };
        query_shards(index, step, work.candidates, sources, std::move(on_fetched));
    }

    void run(std::size_t index, const query::Step& step, query::FusionStep& work, Sources sources) {
        std::vector<bool> distances;
        for (const auto source : step.sources)
            distances.push_back(progress_[source].distances);
        post(index,
             [&step, &work, sources = std::move(sources),
              distances = std::move(distances)]() mutable -> Result<Hits> {
                 return apply_threshold_and_page(
                     step, query::fuse(std::move(sources), work.fusion, distances));
             });
    }

    void run(std::size_t index, const query::Step& step, query::SampleStep& work, Sources sources) {
        post(index, [&step, &work, sources = std::move(sources)]() mutable -> Result<Hits> {
            return apply_threshold_and_page(step, draw(work, std::move(sources)));
        });
    }

    void run(std::size_t index, const query::Step& step, query::FormulaStep& work,
             Sources sources) {
        const auto config = context_.target->config();
        const auto inputs = query::formula_inputs(*work.formula);
        model::RetrieveRequest request;
        auto candidates = union_of(sources);
        if (auto keys = inputs.payload_keys(); !keys.empty())
            request.with_payload = {model::PayloadSelector::Kind::kInclude, std::move(keys)};
        auto names = inputs.vector_names();
        std::erase_if(names, [&config](const auto& name) {
            return !config->params.vectors.by_name.contains(name) &&
                   !config->params.sparse_vectors.contains(name);
        });
        if (!names.empty())
            request.with_vector = {model::VectorSelector::Kind::kNames, std::move(names)};
        const auto self = shared_from_this();
        auto on_fetched = [self, index, &step, &work, sources = std::move(sources)](
                              Result<std::vector<model::Record>> records) mutable {
            if (!records.ok()) return self->end(index, std::move(records).error());
            self->post(index,
                       [self, &step, &work, sources = std::move(sources),
                        points = std::move(*records)]() -> Result<Hits> {
                           QD_ASSIGN(auto hits,
                                     evaluate(*work.formula, self->context_.target->schema(),
                                              sources, points, self->context_.options.deadline));
                           return apply_threshold_and_page(step, std::move(hits));
                       });
        };
        const bool reads = request.with_payload.kind != model::PayloadSelector::Kind::kNone ||
                           request.with_vector.kind != model::VectorSelector::Kind::kNone;
        if (reads) {
            retrieve_points(context_, "formula", std::move(candidates), std::move(request),
                            std::move(on_fetched));
            return;
        }
        PointRecords records;
        for (const auto& [key, ids] : candidates) {
            for (const auto& id : ids)
                records.push_back({id, {}, {}, {}, key});
        }
        on_fetched(std::move(records));
    }

    void query_shards(std::size_t index, const query::Step& step, model::QueryRequest request,
                      const Sources& sources) {
        query_shards(index, step, std::move(request), sources,
                     [self = shared_from_this(), index](Result<Hits> hits) {
                         self->end(index, std::move(hits));
                     });
    }

    /// A step with sources searches only their points, which have already been filtered.
    void query_shards(std::size_t index, const query::Step& step, model::QueryRequest request,
                      const Sources& sources, Reply<Hits> reply) {
        collection::PointScope candidates;
        if (!step.sources.empty()) {
            candidates.only = union_of(sources);
            if (candidates.only->empty()) return reply(Hits());
        }
        context_.target->query(std::move(request), step.sources.empty() ? leaf_scope_ : candidates,
                               context_.stage(name_of(index)), std::move(reply));
    }

    /// Runs `work`, which returns the hits of the step, on the workers.
    template <typename Work>
    void post(std::size_t index, Work work) {
        const auto self = shared_from_this();
        const auto stage =
            context_.report ? context_.report->stage("merge", context_.query) : nullptr;
        const auto posted =
            context_.workers->post([self, index, stage, work = std::move(work)]() mutable {
                auto hits = work();
                if (stage) stage->end();
                self->end(index, std::move(hits));
            });
        if (!posted.ok()) end(index, posted.error());
    }

    void end(std::size_t index, Result<Hits> hits) {
        {
            const std::lock_guard lock(mutex_);
            --running_;
            ++finished_;
            auto& progress = progress_[index];
            if (hits.ok()) {
                progress.hits = std::move(*hits);
                if (progress.consumer && --progress_[*progress.consumer].pending_sources == 0)
                    ready_.push_back(*progress.consumer);
            } else if (!error_) {
                error_ = std::move(hits).error();
            }
        }
        start_more();
    }

    const QueryContext context_;
    query::Plan plan_;
    const collection::PointScope leaf_scope_;  // for the steps without sources
    std::mutex mutex_;
    Reply<Hits> reply_;               // empty after the reply
    std::vector<Progress> progress_;  // one per step
    std::deque<std::size_t> ready_;   // steps whose sources have finished
    std::size_t running_ = 0;
    std::size_t finished_ = 0;
    bool starting_ = false;
    std::optional<Error> error_;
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
    std::make_shared<PlanRun>(context, std::move(plan), std::move(reply))->start_more();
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
