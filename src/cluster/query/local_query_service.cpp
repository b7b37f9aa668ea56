// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/local_query_service.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/concurrency/large_reply.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/query/references.hpp>

#include "cluster/query/distance_matrix.hpp"
#include "cluster/query/group_query.hpp"
#include "cluster/requests/read_options.hpp"
#include "cluster/requests/strict_mode_checker.hpp"

namespace qdrantd::cluster {

namespace {

/// Returns the inputs of the queries that still hold inference objects.
InferenceClient::PendingValues pending_query_vectors(std::vector<model::Query>& queries) {
    InferenceClient::PendingValues pending;
    const query::InputVisitor visit = [&pending](const auto& /*stage*/, model::VectorInput& input) {
        auto* value = std::get_if<model::VectorValue>(&input);
        if (value != nullptr && std::holds_alternative<model::PendingVector>(*value))
            pending.push_back(value);
        return Status();
    };
    for (auto& query : queries)
        ignore_result(query::for_each_input(query.root, visit), "the visitor does not fail");
    return pending;
}

/// An IDF corpus requires a text query or a sparse vector with the IDF modifier.
Status check_corpus(const model::CollectionParams& params, const model::QueryRequest& request) {
    if (!request.params.idf_corpus || std::holds_alternative<model::TextScore>(request.ranking))
        return {};
    const auto found = params.sparse_vectors.find(request.using_vector);
    if (found != params.sparse_vectors.end() && found->second.uses_idf()) return {};
    return Error{ErrorCode::kBadInput,
                 fmt::format("Validation failed: search param `idf` requires a sparse vector with "
                             "the `idf` modifier, which vector \"{}\" is not",
                             request.using_vector)};
}

Status validate_request(const model::CollectionParams& params, const model::QueryRequest& request) {
    QD_TRY(model::validate_query(params, request));
    return check_corpus(params, request);
}

/// Validates every request that the plan sends to the shards.
Status validate_plan(const model::CollectionParams& params, const query::Plan& plan) {
    for (const auto& step : plan.steps) {
        if (const auto* shard_query = std::get_if<query::ShardQueryStep>(&step.work))
            QD_TRY(validate_request(params, shard_query->request));
        if (const auto* mmr = std::get_if<query::MmrStep>(&step.work))
            QD_TRY(validate_request(params, mmr->candidates));
    }
    return model::validate_vector_selector(params, plan.with_vector);
}

Result<std::vector<query::Plan>> make_plans(const model::CollectionParams& params,
                                            ResolvedQueries resolved) {
    // Reading system entropy for every request would take as long as a small search.
    static thread_local Random random(Random::entropy());
    const auto seed = random.next();
    std::vector<query::Plan> plans;
    plans.reserve(resolved.queries.size());
    for (std::size_t i = 0; i < resolved.queries.size(); ++i) {
        QD_ASSIGN(auto plan, query::make_plan(std::move(resolved.queries[i]),
                                              std::move(resolved.excluded_points[i]), seed + i));
        QD_TRY(validate_plan(params, plan));
        plans.push_back(std::move(plan));
    }
    return plans;
}

/// Queries may name other collections. Access to them is checked before anything is read or
/// revealed.
Status check_rights(const access::Caller& caller, const std::vector<model::Query>& queries) {
    const auto may_read = [&caller](const model::QueryStage& stage) -> Status {
        if (!stage.lookup_from) return {};
        return access::check(caller, access::Permission::kRead, stage.lookup_from->collection);
    };
    for (const auto& request : queries)
        QD_TRY(query::for_each_stage(request.root, may_read));
    return {};
}

}  // namespace

template <typename T>
Result<CollectionRegistry::CollectionPtr> LocalQueryService::admit(const std::string& name,
                                                                   const T& request,
                                                                   ReadContext& context) const {
    QD_ASSIGN(auto target, deps_.registry->find(name));
    QD_TRY(StrictModeChecker(*target).check(request, context.timeout_sec));
    if (context.deadline.is_never()) context.deadline = Deadline::after(deps_.read_timeout);
    return target;
}

QueryContext LocalQueryService::query_context_of(const CollectionRegistry::CollectionPtr& target,
                                                 const ReadContext& context) const {
    return {target, read_options(*target, context), deps_.workers, context.report};
}

void LocalQueryService::prepare(const std::string& name, std::vector<model::Query> queries,
                                const ReadContext& context, Reply<ResolvedQueries> reply) const {
    // The queries must stay at one address until inference has filled in their vectors.
    const auto shared_queries = std::make_shared<std::vector<model::Query>>(std::move(queries));
    InferenceClient::Request inference{pending_query_vectors(*shared_queries),
                                       model::InferencePurpose::kSearch, context.deadline,
                                       context.models};
    deps_.inference->fill(
        std::move(inference), [shared_queries, name, context, registry = deps_.registry,
                               reply = std::move(reply)](const Status& filled) mutable {
            if (!filled.ok()) return reply(filled.error());
            look_up_vectors(*registry, name, std::move(*shared_queries), context, std::move(reply));
        });
}

void LocalQueryService::query(const std::string& collection, std::vector<model::Query> queries,
                              ReadContext context, Reply<std::vector<Hits>> reply) {
    reply = offload_if_large(context.reservation, *deps_.workers, std::move(reply));
    if (auto allowed = check_rights(*context.caller, queries); !allowed.ok())
        return reply(std::move(allowed).error());
    auto target = admit(collection, queries, context);
    if (!target.ok()) return reply(std::move(target).error());
    prepare(collection, std::move(queries), context,
            [query_context = query_context_of(*target, context), keys = context.keys,
             reply = std::move(reply)](Result<ResolvedQueries> resolved) mutable {
                if (!resolved.ok()) return reply(std::move(resolved).error());
                auto planned =
                    make_plans(query_context.target->config()->params, std::move(*resolved));
                if (!planned.ok()) return reply(std::move(planned).error());
                const auto plans = std::make_shared<std::vector<query::Plan>>(std::move(*planned));
                // Several searches are better run in parallel on the pool.
                query_context.options.may_run_inline =
                    plans->size() == 1 && plans->front().steps.size() == 1;
                FanOut<Hits>::run(
                    plans->size(),
                    [query_context, keys, plans](std::size_t index, Reply<Hits> part) {
                        auto per_query = query_context;
                        per_query.options.shard_key = keys_at(keys, index);
                        per_query.query = index;
                        run_plan(per_query, std::move((*plans)[index]), std::move(part));
                    },
                    std::move(reply));
            });
}

void LocalQueryService::groups(const std::string& collection, model::GroupsQuery query,
                               ReadContext context, Reply<std::vector<model::PointGroup>> reply) {
    reply = offload_if_large(context.reservation, *deps_.workers, std::move(reply));
    std::vector<model::Query> single{query.query};
    auto allowed = check_rights(*context.caller, single);
    if (allowed.ok() && query.lookup)
        allowed =
            access::check(*context.caller, access::Permission::kRead, query.lookup->collection);
    if (!allowed.ok()) return reply(std::move(allowed).error());
    auto target = admit(collection, query, context);
    if (!target.ok()) return reply(std::move(target).error());
    GroupsContext groups_context{query_context_of(*target, context), {}};
    if (query.lookup) {
        auto lookup = find_for_lookup(*deps_.registry, *context.caller, query.lookup->collection);
        if (!lookup.ok()) return reply(std::move(lookup).error());
        const auto config = (*lookup)->config();
        auto valid = model::validate_vector_selector(config->params, query.lookup->with_vector);
        if (!valid.ok()) return reply(std::move(valid).error());
        groups_context.lookup = query_context_of(*lookup, context);
        if (!config->params.custom_sharding) groups_context.lookup.options.shard_key = {};
    }
    prepare(collection, std::move(single), context,
            [groups_context = std::move(groups_context), query = std::move(query),
             reply = std::move(reply)](Result<ResolvedQueries> resolved) mutable {
                if (!resolved.ok()) return reply(std::move(resolved).error());
                const auto params = groups_context.query.target->config()->params;
                query.query = resolved->queries.front();
                auto excluded_points = resolved->excluded_points.front();
                const auto plans = make_plans(params, std::move(*resolved));
                if (!plans.ok()) return reply(plans.error());
                run_groups(groups_context, std::move(query), std::move(excluded_points),
                           std::move(reply));
            });
}

void LocalQueryService::matrix(const std::string& collection, model::MatrixRequest request,
                               ReadContext context, Reply<model::DistanceMatrix> reply) {
    reply = offload_if_large(context.reservation, *deps_.workers, std::move(reply));
    auto target = admit(collection, request, context);
    if (!target.ok()) return reply(std::move(target).error());
    auto valid = model::validate_vector_selector(
        (*target)->config()->params, {model::VectorSelector::Kind::kNames, {request.using_vector}});
    if (!valid.ok()) return reply(std::move(valid).error());
    run_matrix(query_context_of(*target, context), std::move(request), std::move(reply));
}

void LocalQueryService::facet(const std::string& collection, model::FacetRequest request,
                              ReadContext context, Reply<std::vector<model::FacetHit>> reply) {
    reply = offload_if_large(context.reservation, *deps_.workers, std::move(reply));
    auto target = admit(collection, request, context);
    if (!target.ok()) return reply(std::move(target).error());
    (*target)->facet(std::move(request), read_options(**target, context, "facet"),
                     std::move(reply));
}

}  // namespace qdrantd::cluster
