// SPDX-License-Identifier: Apache-2.0
// Asks the facade for the points of queries and writes them, alike for all messages that are
// queries. How to use: `methods.add<QueryPoints, QueryResponse>(path, handle_query<decode_query>)`.
// Thread safety: free functions; answers come on any thread. Errors: those of the decoder, of
// contexts.hpp and of the facade.
#pragma once

#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

using PointLists = std::vector<std::vector<model::ScoredPoint>>;

/// Both free the points one by one.
Status encode_points(std::vector<model::ScoredPoint> points,
                     google::protobuf::RepeatedPtrField<qdrant::ScoredPoint>& out, VectorFormat form);
Status encode_groups(std::vector<model::PointGroup> groups, qdrant::GroupsResult& out,
                     VectorFormat form);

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

/// `put(lists, response)` writes one list for each query.
template <typename Response, typename Put>
void run_queries(const Services& services, const std::string& collection,
                 std::vector<model::Query> queries, cluster::ReadContext context,
                 Responder<Response> answer, Put put) {
    const auto expected = queries.size();
    services.queries.query(
        collection, std::move(queries), std::move(context),
        [answer = std::move(answer), expected, put](Result<PointLists> lists) mutable {
            if (!lists.ok()) return answer.error(std::move(lists).error());
            if (lists->size() != expected) {
                return answer.error({ErrorCode::kInternal, "a query was left unanswered"});
            }
            answer.ok([&](Response& response) { return put(*std::move(lists), response); });
        });
}

template <auto kDecode, typename Request, typename Response>
void handle_query(const Services& services, const CallContext& head, Request& request,
                  Responder<Response> answer) {
    auto context = read_context(services, head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (head.explain_requested) context->report = report_of(services, true, answer);
    auto query = kDecode(request);
    if (!query.ok()) return answer.error(std::move(query).error());
    std::vector<model::Query> queries;
    queries.push_back(*std::move(query));
    run_queries(services, request.collection_name(), std::move(queries), *std::move(context),
                std::move(answer), [form = head.vector_format](PointLists lists, Response& response) {
                    return encode_points(std::move(lists.front()), *response.mutable_result(),
                                         form);
                });
}

/// One timeout and one consistency for all, shard keys of each.
template <auto kDecode, typename Batch, typename Response>
void handle_query_batch(const Services& services, const CallContext& head, Batch& batch,
                        Responder<Response> answer) {
    auto context = read_context(services, head, batch, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (head.explain_requested) context->report = report_of(services, true, answer);
    auto queries = kDecode(batch);
    if (!queries.ok()) return answer.error(std::move(queries).error());
    if (queries->empty()) return answer.ok([](Response& /*response*/) {});
    for (const auto& search : searches_of(batch)) {
        auto keys = decode_shard_keys(search.shard_key_selector());
        if (!keys.ok()) return answer.error(std::move(keys).error());
        context->keys.push_back(*std::move(keys));
    }
    run_queries(services, batch.collection_name(), *std::move(queries), *std::move(context),
                std::move(answer),
                [form = head.vector_format](PointLists lists, Response& response) -> Status {
                    for (auto& points : lists) {
                        auto& result = *response.add_result()->mutable_result();
                        QD_TRY(encode_points(std::move(points), result, form));
                    }
                    return {};
                });
}

template <typename Asked, typename Given>
using QueryCall = void (cluster::QueryService::*)(const std::string&, Asked, cluster::ReadContext,
                                                  Reply<Given>);

/// Decodes one request, asks the facade and lets `encode(given, response)` write what it gives.
template <typename Request, typename Response, typename Asked, typename Given, typename Encode>
void handle_query_call(const Services& services, const CallContext& head, const Request& request,
                 Responder<Response> answer, Result<Asked> (*decode)(const Request&),
                 QueryCall<Asked, Given> call, Encode encode) {
    auto context = read_context(services, head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    auto asked = decode(request);
    if (!asked.ok()) return answer.error(std::move(asked).error());
    (services.queries.*call)(
        request.collection_name(), *std::move(asked), *std::move(context),
        [answer = std::move(answer), encode](Result<Given> given) mutable {
            if (!given.ok()) return answer.error(std::move(given).error());
            answer.ok([&](Response& response) { return encode(*std::move(given), response); });
        });
}

template <auto kDecode, typename Request, typename Response>
void handle_groups(const Services& services, const CallContext& head, Request& request,
                   Responder<Response> answer) {
    handle_query_call(
        services, head, request, std::move(answer), +kDecode, &cluster::QueryService::groups,
        [form = head.vector_format](std::vector<model::PointGroup> groups, Response& response) {
            return encode_groups(std::move(groups), *response.mutable_result(), form);
        });
}

}  // namespace qdrantd::rpc
