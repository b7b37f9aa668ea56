// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/plan.hpp>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/query/average.hpp>
#include <qdrantd/query/filter_merge.hpp>
#include <qdrantd/query/formula.hpp>

namespace qdrantd::query {

namespace {

Error bad_request(std::string message) { return {ErrorCode::kBadRequest, std::move(message)}; }
Error invalid_input(std::string message) { return {ErrorCode::kBadInput, std::move(message)}; }

Error without_prefetches(std::string_view query_kind) {
    return invalid_input(
        fmt::format("Validation failed: cannot apply {} without prefetches", query_kind));
}

model::VectorValue vector_of(model::VectorInput input) {
    auto* value = std::get_if<model::VectorValue>(&input);
    QD_ASSERT(value != nullptr);  // ids were resolved
    return std::move(*value);
}

std::vector<model::VectorValue> vectors_of(std::vector<model::VectorInput> inputs) {
    std::vector<model::VectorValue> vectors;
    vectors.reserve(inputs.size());
    for (auto& input : inputs)
        vectors.push_back(vector_of(std::move(input)));
    return vectors;
}

class Planner {
  public:
    Planner(bool lenient, std::uint64_t seed) : lenient_(lenient), seed_(seed) {}

    /// Plans a stage and returns the index of its step. `offset` is nonzero only for the root.
    Result<std::size_t> add(model::QueryStage stage, OuterFilters outer, std::uint64_t offset) {
        QD_TRY(check(stage));
        if (!stage.prefetch.empty() && stage.filter && !stage.filter->empty())
            outer.push_back(std::make_shared<const model::Filter>(std::move(*stage.filter)));
        Step step;
        for (auto& prefetch : stage.prefetch) {
            QD_ASSIGN(const auto source, add(std::move(prefetch), outer, 0));
            step.sources.push_back(source);
        }
        step.score_threshold = stage.score_threshold;
        step.offset = offset;
        step.limit = stage.limit;
        request_ = model::QueryRequest();
        request_.using_vector = std::move(stage.using_vector);
        request_.params = std::move(stage.params);
        request_.score_threshold = stage.score_threshold;
        request_.offset = offset;
        request_.limit = stage.limit;
        // With sources, the filter has already been applied in the prefetches.
        if (step.sources.empty()) request_.filter = merge_filters(outer, std::move(stage.filter));
        if (stage.query) {
            QD_TRY(std::visit([&](auto& query) { return plan(step, std::move(query)); },
                              *stage.query));
        } else {
            query_shards(step);
        }
        steps_.push_back(std::move(step));
        return steps_.size() - 1;
    }

    std::vector<Step> take() { return std::move(steps_); }

  private:
    static Status check(const model::QueryStage& stage) {
        if (!stage.query) {
            if (!stage.prefetch.empty()) {
                return bad_request(
                    "A query is needed to merge the prefetches. Can't have prefetches without "
                    "defining a query.");
            }
            if (stage.score_threshold) {
                return bad_request(
                    "A query is needed to use the score_threshold. Can't have score_threshold "
                    "without defining a query.");
            }
            return {};
        }
        if (stage.score_threshold && std::holds_alternative<model::OrderBy>(*stage.query))
            return bad_request("Can't use score_threshold with an order_by query.");
        return {};
    }

    void query_shards(Step& step) { step.work = ShardQueryStep{std::move(request_)}; }
    void rank(Step& step, model::Ranking ranking) {
        request_.ranking = std::move(ranking);
        query_shards(step);
    }

    Status plan(Step& step, model::NearestInput query) {
        request_.nearest = model::NearestQuery{vector_of(std::move(query.vector))};
        if (!query.mmr) {
            query_shards(step);
            return {};
        }
        const auto needed = saturating_sum(step.limit, step.offset);
        request_.limit = query.mmr->candidates_limit.value_or(needed);
        request_.offset = 0;
        request_.with_vector = {model::VectorSelector::Kind::kNames, {request_.using_vector}};
        step.work = MmrStep{std::move(request_), query.mmr->diversity};
        step.score_threshold.reset();  // the shards apply it
        return {};
    }

    Status plan(Step& step, model::RecommendInput query) {
        using Strategy = model::RecommendInput::Strategy;
        const auto positive = vectors_of(std::move(query.positive));
        const auto negative = vectors_of(std::move(query.negative));
        if (query.strategy != Strategy::kAverageVector) {
            if (positive.empty() && negative.empty())
                return bad_request("At least one positive or negative vector is required");
            rank(step,
                 model::ExampleScore{positive, negative, query.strategy == Strategy::kSumScores});
            return {};
        }
        if (positive.empty() && lenient_)
            return bad_request("At least one positive vector ID required with this strategy");
        if (positive.empty())
            return invalid_input("Positive vectors should not be empty with `average` strategy");
        QD_ASSIGN(auto target, average_target(positive, negative));
        request_.nearest = model::NearestQuery{std::move(target)};
        query_shards(step);
        return {};
    }

    Status plan(Step& step, model::DiscoverInput query) {
        model::ContextScore context;
        if (query.target) context.target = vector_of(std::move(*query.target));
        for (auto& pair : query.pairs) {
            context.pairs.push_back(
                {vector_of(std::move(pair.positive)), vector_of(std::move(pair.negative))});
        }
        if (lenient_ && !context.target && context.pairs.empty())
            return bad_request("target and/or context_pairs must be specified");
        rank(step, std::move(context));
        return {};
    }

    Status plan(Step& step, model::FeedbackInput query) {
        model::FeedbackScore feedback;
        feedback.target = vector_of(std::move(query.target));
        for (auto& item : query.items)
            feedback.items.push_back({vector_of(std::move(item.example)), item.score});
        feedback.a = query.a;
        feedback.b = query.b;
        feedback.c = query.c;
        rank(step, std::move(feedback));
        return {};
    }

    Status plan(Step& step, model::OrderBy query) {
        rank(step, std::move(query));
        return {};
    }

    Status plan(Step& step, model::TextScore query) {
        if (request_.using_vector.empty())
            return invalid_input("Validation failed: a text query needs `using` to name its field");
        rank(step, std::move(query));
        return {};
    }

    Status plan(Step& step, model::SampleInput /*query*/) {
        const auto seed = seed_ + steps_.size();
        step.score_threshold.reset();
        if (!step.sources.empty()) {
            step.work = SampleStep{seed};
            return {};
        }
        // An offset into a random sample is meaningless.
        request_.offset = 0;
        request_.score_threshold.reset();
        rank(step, model::SampleOrder{seed});
        return {};
    }

    Status plan(Step& step, model::FusionInput query) {
        if (!request_.using_vector.empty())
            return bad_request("Fusion queries cannot be combined with the 'using' field.");
        if (step.sources.empty()) return without_prefetches("Fusion");
        if (query.weights && query.weights->size() != step.sources.size()) {
            return invalid_input(fmt::format(
                "Validation failed: RRF weights length ({}) does not match number of prefetches "
                "({})",
                query.weights->size(), step.sources.size()));
        }
        step.work = FusionStep{std::move(query)};
        return {};
    }

    Status plan(Step& step, std::shared_ptr<const model::Formula> query) {
        if (step.sources.empty()) return without_prefetches("Formula");
        QD_TRY(check_formula(*query));
        step.work = FormulaStep{std::move(query)};
        return {};
    }

    const bool lenient_;
    const std::uint64_t seed_;
    model::QueryRequest request_;  // for the stage being planned
    std::vector<Step> steps_;
};

}  // namespace

Result<Plan> make_plan(model::Query query, std::vector<model::PointKey> excluded,
                       std::uint64_t seed) {
    Planner planner(query.lenient_examples, seed);
    QD_TRY(planner.add(std::move(query.root), {}, query.offset));
    Plan plan;
    plan.steps = planner.take();
    plan.excluded = model::ids_by_shard_key(std::move(excluded));
    if (auto* last = std::get_if<ShardQueryStep>(&plan.steps.back().work)) {
        last->request.with_payload = std::move(query.with_payload);
        last->request.with_vector = std::move(query.with_vector);
        return plan;
    }
    plan.with_payload = std::move(query.with_payload);
    plan.with_vector = std::move(query.with_vector);
    return plan;
}

}  // namespace qdrantd::query
