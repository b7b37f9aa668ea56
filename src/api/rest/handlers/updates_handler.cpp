// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/point_rules.hpp>

#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

using UpdateResults = std::vector<model::UpdateResult>;

Result<cluster::WriteContext> write_context(const Request& request, Responder& responder) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    QD_ASSIGN(auto context, params.write_context());
    context.models = make_inference_context(request, responder);
    return context;
}

using DecodeUpdate = Result<model::UpdateOperation> (*)(const JsonValue&);

void update_one(const Services& services, Request& request, Responder responder,
                DecodeUpdate decode) {
    auto context = write_context(request, responder);
    if (!context.ok()) return responder.reject(context.error());
    auto decoded = decode_keyed_request(request, decode);
    if (!decoded.ok()) return responder.reject(decoded.error());
    context->keys = std::move(decoded->keys);
    const bool explain_requested =
        decoded->explain_requested && model::is_explainable(decoded->body);
    if (explain_requested || context->wait)
        context->report = report_of(services, explain_requested, responder);
    std::vector<model::UpdateOperation> operations;
    operations.push_back(std::move(decoded->body));
    services.points.update(
        request.params[0], std::move(operations), *context,
        [responder = std::move(responder)](Result<UpdateResults> results) mutable {
            if (!results.ok()) return responder.error(results.error());
            if (results->size() != 1) {
                return responder.error(
                    {ErrorCode::kInternal, "the point service returned a wrong number of results"});
            }
            responder.ok([&](JsonWriter& out) { append_update_result(out, results->front()); });
        });
}

Status clean_up(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto context, write_context(request, responder));
    QD_ASSIGN(const auto shard, parse_shard_id(request.params[1]));
    services.points.clean_up(request.params[0], shard, context,
                             reply_with(std::move(responder), append_update_result));
    return {};
}

void append_update_results(JsonWriter& out, const UpdateResults& results) {
    out.array(results, append_update_result);
}

void update_batch(const Services& services, Request& request, Responder responder) {
    auto context = write_context(request, responder);
    if (!context.ok()) return responder.reject(context.error());
    auto operations = decode_keyed_request(request, decode_update_batch, shard_keys_of_operations);
    if (!operations.ok()) return responder.reject(operations.error());
    context->keys = std::move(operations->keys);
    if (context->wait) context->report = report_of(services, false, responder);
    if (operations->body.empty()) return responder.ok_with(RawJson{"[]"});
    services.points.update(request.params[0], std::move(operations->body), *context,
                           reply_with(std::move(responder), append_update_results));
}

}  // namespace

void add_point_update_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view tail, DecodeUpdate decode) {
        router.add(method, "/collections/{collection_name}/points" + std::string(tail),
                   [&services, decode](Request& request, Responder responder) {
                       update_one(services, request, std::move(responder), decode);
                   });
    };
    add(Method::kPut, "", decode_upsert);
    add(Method::kPost, "/delete", decode_delete_points);
    add(Method::kPut, "/vectors", decode_update_vectors);
    add(Method::kPost, "/vectors/delete", decode_delete_vectors);
    add(Method::kPost, "/payload", decode_set_payload);
    add(Method::kPut, "/payload", decode_overwrite_payload);
    add(Method::kPost, "/payload/delete", decode_delete_payload);
    add(Method::kPost, "/payload/clear", decode_clear_payload);
    add_route(router, services, Method::kPost, "/collections/{collection_name}/points/batch",
              update_batch);
    add_route(router, services, Method::kPost,
              "/collections/{collection_name}/shards/{shard_id}/cleanup", clean_up);
}

}  // namespace qdrantd::rest
