// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "api/rest/codec/query/encode_queries.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

using PointLists = std::vector<std::vector<model::ScoredPoint>>;

/// The shape of a query result: `[…]` or `{"points":[…]}`, either alone or in an array.
struct QueryShape {
    bool points_object = false;
    bool batch = false;
};
constexpr QueryShape kQuery{.points_object = true};
constexpr QueryShape kQueryBatch{.points_object = true, .batch = true};
constexpr QueryShape kSearch{};
constexpr QueryShape kSearchBatch{.batch = true};

void append_list(JsonWriter& out, std::vector<model::ScoredPoint> points, QueryShape shape) {
    if (!shape.points_object) return append_scored_points(out, std::move(points));
    out.begin_object();
    append_scored_points(out.key("points"), std::move(points));
    out.end_object();
}

void append_lists(JsonWriter& out, PointLists lists, QueryShape shape) {
    out.begin_array();
    for (auto& list : lists)
        append_list(out, std::move(list), shape);
    out.end_array();
}

void run_queries(const Services& services, Request& request, Responder responder,
                 Result<KeyedRequest<std::vector<model::Query>>> queries, QueryShape shape) {
    auto context = read_context(services, request, responder);
    if (!context.ok()) return responder.reject(context.error());
    if (!queries.ok()) return responder.reject(queries.error());
    const auto expected = queries->body.size();
    context->keys = std::move(queries->keys);
    if (queries->explain_requested) context->report = report_of(services, true, responder);
    if (expected == 0) return responder.ok_with(RawJson{"[]"});
    services.queries.query(
        request.params[0], std::move(queries->body), *std::move(context),
        [responder = std::move(responder), shape, expected](Result<PointLists> lists) mutable {
            if (!lists.ok()) return responder.error(lists.error());
            if (lists->size() != expected) {
                return responder.error(
                    {ErrorCode::kInternal, "the query service returned a wrong number of results"});
            }
            responder.ok([&](JsonWriter& out) {
                if (shape.batch) return append_lists(out, std::move(*lists), shape);
                append_list(out, std::move(lists->front()), shape);
            });
        });
}

/// Wraps a single request as a batch of one.
Result<KeyedRequest<std::vector<model::Query>>> single(Result<KeyedRequest<model::Query>> request) {
    if (!request.ok()) return std::move(request).error();
    KeyedRequest<std::vector<model::Query>> requests;
    requests.body.push_back(std::move(request->body));
    requests.keys = std::move(request->keys);
    requests.explain_requested = request->explain_requested;
    return requests;
}

/// Decodes the request, calls a method of the query service, and encodes the result.
template <auto kDecode, auto kMethod, auto kAppend>
Status run_call(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(auto context, read_context(services, request, responder));
    QD_ASSIGN(auto decoded, decode_keyed_request(request, kDecode));
    context.keys = std::move(decoded.keys);
    (services.queries.*kMethod)(request.params[0], std::move(decoded.body), std::move(context),
                                reply_with(std::move(responder), kAppend));
    return {};
}

}  // namespace

void add_query_routes(Router& router, const Services& services) {
    const std::string collection = "/collections/{collection_name}";
    const auto add_one = [&](std::string_view tail,
                             Result<model::Query> (*decode)(const JsonValue&), QueryShape shape) {
        router.add(Method::kPost, collection + "/points" + std::string(tail),
                   [&services, decode, shape](Request& request, Responder responder) {
                       run_queries(services, request, std::move(responder),
                                   single(decode_keyed_request(request, decode)), shape);
                   });
    };
    const auto add_batch = [&](std::string_view tail,
                               Result<std::vector<model::Query>> (*decode)(const JsonValue&),
                               QueryShape shape) {
        router.add(Method::kPost, collection + "/points" + std::string(tail) + "/batch",
                   [&services, decode, shape](Request& request, Responder responder) {
                       run_queries(services, request, std::move(responder),
                                   decode_keyed_request(request, decode, shard_keys_of_searches),
                                   shape);
                   });
    };
    add_one("/query", decode_query, kQuery);
    add_one("/search", decode_search, kSearch);
    add_one("/recommend", decode_recommend, kSearch);
    add_one("/discover", decode_discover, kSearch);
    add_batch("/query", decode_query_batch, kQueryBatch);
    add_batch("/search", decode_search_batch, kSearchBatch);
    add_batch("/recommend", decode_recommend_batch, kSearchBatch);
    add_batch("/discover", decode_discover_batch, kSearchBatch);

    const auto add_call = [&](const char* tail, DecodingHandler handler) {
        add_route(router, services, Method::kPost, collection + tail, handler);
    };
    using cluster::QueryService;
    add_call("/points/query/groups",
             run_call<decode_query_groups, &QueryService::groups, append_groups>);
    add_call("/points/search/groups",
             run_call<decode_search_groups, &QueryService::groups, append_groups>);
    add_call("/points/recommend/groups",
             run_call<decode_recommend_groups, &QueryService::groups, append_groups>);
    add_call("/points/search/matrix/pairs",
             run_call<decode_matrix, &QueryService::matrix, append_matrix_pairs>);
    add_call("/points/search/matrix/offsets",
             run_call<decode_matrix, &QueryService::matrix, append_matrix_offsets>);
    add_call("/facet", run_call<decode_facet, &QueryService::facet, append_facet_hits>);
}

}  // namespace qdrantd::rest
