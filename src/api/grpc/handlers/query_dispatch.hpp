// SPDX-License-Identifier: Apache-2.0
// Generic handlers that pass a decoded query to the query service and encode the results. Register
// one with `methods.add<QueryPoints, QueryResponse>(path, handle_query<decode_query>)`.
// Thread safety: the functions are stateless; responses may be sent from any thread.
// Errors: those of the decoder, contexts.hpp and the query service.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

using PointLists = std::vector<std::vector<model::ScoredPoint>>;

/// Both functions free each point after encoding it, which limits peak memory.
Status encode_points(std::vector<model::ScoredPoint> points,
                     google::protobuf::RepeatedPtrField<qdrant::ScoredPoint>& out,
                     VectorFormat format);
Status encode_groups(std::vector<model::PointGroup> groups, qdrant::GroupsResult& out,
                     VectorFormat format);

inline const auto& searches_of(const qdrant::QueryBatchPoints& batch) {
    return batch.query_points();
}
inline const auto& searches_of(const qdrant::SearchBatchPoints& batch) {
    return batch.search_points();
}
inline const auto& searches_of(const qdrant::RecommendBatchPoints& batch) {
    return batch.recommend_points();
}
inline const auto& searches_of(const qdrant::DiscoverBatchPoints& batch) {
    return batch.discover_points();
}

/// `put(lists, response)` encodes the results, one list per query.
template <typename Response, typename Put>
void run_queries(const Services& services, const std::string& collection,
                 std::vector<model::Query> queries, cluster::ReadContext context,
                 Responder<Response> responder, Put put) {
    const auto expected = queries.size();
    services.queries.query(
        collection, std::move(queries), std::move(context),
        [responder = std::move(responder), expected, put](Result<PointLists> lists) mutable {
            if (!lists.ok()) return responder.error(std::move(lists).error());
            if (lists->size() != expected) {
                return responder.error(
                    {ErrorCode::kInternal, "the query service returned a wrong number of results"});
            }
            responder.ok([&](Response& response) { return put(*std::move(lists), response); });
        });
}

template <auto kDecode, typename Request, typename Response>
void handle_query(const Services& services, const CallContext& call, Request& request,
                  Responder<Response> responder) {
    auto context = read_context(services, call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (call.explain_requested) context->report = report_of(services, true, responder);
    auto query = kDecode(request);
    if (!query.ok()) return responder.error(std::move(query).error());
    std::vector<model::Query> queries;
    queries.push_back(*std::move(query));
    run_queries(
        services, request.collection_name(), std::move(queries), *std::move(context),
        std::move(responder), [format = call.vector_format](PointLists lists, Response& response) {
            return encode_points(std::move(lists.front()), *response.mutable_result(), format);
        });
}

/// A batch has one timeout and one read consistency, but each search has its own shard keys.
template <auto kDecode, typename Batch, typename Response>
void handle_query_batch(const Services& services, const CallContext& call, Batch& batch,
                        Responder<Response> responder) {
    auto context = read_context(services, call, batch, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (call.explain_requested) context->report = report_of(services, true, responder);
    auto queries = kDecode(batch);
    if (!queries.ok()) return responder.error(std::move(queries).error());
    if (queries->empty()) return responder.ok([](Response& /*response*/) {});
    for (const auto& search : searches_of(batch)) {
        auto keys = decode_shard_keys(search.shard_key_selector());
        if (!keys.ok()) return responder.error(std::move(keys).error());
        context->keys.push_back(*std::move(keys));
    }
    run_queries(services, batch.collection_name(), *std::move(queries), *std::move(context),
                std::move(responder),
                [format = call.vector_format](PointLists lists, Response& response) -> Status {
                    for (auto& points : lists) {
                        auto& result = *response.add_result()->mutable_result();
                        QD_TRY(encode_points(std::move(points), result, format));
                    }
                    return {};
                });
}

template <typename Input, typename Output>
using QueryCall = void (cluster::QueryService::*)(const std::string&, Input, cluster::ReadContext,
                                                  Reply<Output>);

/// Decodes the request, calls the query service, and encodes with `encode(result, response)`.
template <typename Request, typename Response, typename Input, typename Output, typename Encode>
void handle_query_call(const Services& services, const CallContext& call, const Request& request,
                       Responder<Response> responder, Result<Input> (*decode)(const Request&),
                       QueryCall<Input, Output> method, Encode encode) {
    auto context = read_context(services, call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    auto input = decode(request);
    if (!input.ok()) return responder.error(std::move(input).error());
    (services.queries.*method)(
        request.collection_name(), *std::move(input), *std::move(context),
        [responder = std::move(responder), encode](Result<Output> result) mutable {
            if (!result.ok()) return responder.error(std::move(result).error());
            responder.ok([&](Response& response) { return encode(*std::move(result), response); });
        });
}

template <auto kDecode, typename Request, typename Response>
void handle_groups(const Services& services, const CallContext& call, Request& request,
                   Responder<Response> responder) {
    handle_query_call(
        services, call, request, std::move(responder), +kDecode, &cluster::QueryService::groups,
        [format = call.vector_format](std::vector<model::PointGroup> groups, Response& response) {
            return encode_groups(std::move(groups), *response.mutable_result(), format);
        });
}

}  // namespace qdrantd::grpc_api
