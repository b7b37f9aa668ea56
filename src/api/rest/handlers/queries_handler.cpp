// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "api/rest/codec/query/encode_queries.hpp"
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

void append_list(std::string& out, std::vector<model::ScoredPoint> points, QueryShape shape) {
    if (shape.points_object) out += R"({"points":)";
    append_scored_points(out, std::move(points));
    if (shape.points_object) out.push_back('}');
}

void append_lists(std::string& out, PointLists lists, QueryShape shape) {
    out.push_back('[');
    for (std::size_t i = 0; i < lists.size(); ++i) {
        if (i > 0) out.push_back(',');
        append_list(out, std::move(lists[i]), shape);
    }
    out.push_back(']');
}

void run_queries(const Services& services, Request& request, Responder responder,
                 Result<KeyedRequest<std::vector<model::Query>>> queries, QueryShape shape) {
    auto context = read_context(services, request, responder);
    if (!context.ok()) return responder.reject(context.error());
    if (!queries.ok()) return responder.reject(queries.error());
    const auto expected = queries->body.size();
    context->keys = std::move(queries->keys);
    if (queries->explain_requested) context->report = report_of(services, true, responder);
    if (expected == 0) {
        return responder.ok([](std::string& out) { out += "[]"; });
    }
    services.queries.query(
        request.params[0], std::move(queries->body), *std::move(context),
        [responder = std::move(responder), shape, expected](Result<PointLists> lists) mutable {
            if (!lists.ok()) return responder.error(lists.error());
            if (lists->size() != expected) {
                return responder.error(
                    {ErrorCode::kInternal, "the query service returned a wrong number of results"});
            }
            responder.ok([&](std::string& out) {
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

template <typename Input, typename Output>
using QueryCall = void (cluster::QueryService::*)(const std::string&, Input, cluster::ReadContext,
                                                  Reply<Output>);

/// Decodes the request, calls the query service, and encodes the result with `append`.
template <typename Input, typename Output, typename Append>
void run_call(const Services& services, Request& request, Responder responder,
              Result<Input> (*decode)(const JsonValue&), QueryCall<Input, Output> call,
              Append append) {
    auto context = read_context(services, request, responder);
    if (!context.ok()) return responder.reject(context.error());
    auto decoded = decode_keyed_request(request, decode);
    if (!decoded.ok()) return responder.reject(decoded.error());
    context->keys = std::move(decoded->keys);
    (services.queries.*call)(
        request.params[0], std::move(decoded->body), *std::move(context),
        [responder = std::move(responder), append](Result<Output> result) mutable {
            if (!result.ok()) return responder.error(result.error());
            responder.ok([&](std::string& out) { append(out, std::move(*result)); });
        });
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

    const auto add_call = [&](std::string_view tail, auto decode, auto call, auto append) {
        router.add(Method::kPost, collection + std::string(tail),
                   [&services, decode, call, append](Request& request, Responder responder) {
                       run_call(services, request, std::move(responder), decode, call, append);
                   });
    };
    using cluster::QueryService;
    add_call("/points/query/groups", decode_query_groups, &QueryService::groups, append_groups);
    add_call("/points/search/groups", decode_search_groups, &QueryService::groups, append_groups);
    add_call("/points/recommend/groups", decode_recommend_groups, &QueryService::groups,
             append_groups);
    add_call("/points/search/matrix/pairs", decode_matrix, &QueryService::matrix,
             append_matrix_pairs);
    add_call("/points/search/matrix/offsets", decode_matrix, &QueryService::matrix,
             append_matrix_offsets);
    add_call("/facet", decode_facet, &QueryService::facet, append_facet_hits);
}

}  // namespace qdrantd::rest
