// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/point/encode_points.hpp"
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

bool is_delete_by_filter(const model::UpdateOperation& operation) {
    const auto* removal = std::get_if<model::DeletePoints>(&operation);
    return removal != nullptr && std::holds_alternative<model::Filter>(removal->selector);
}

using DecodeUpdate = Result<model::UpdateOperation> (*)(const JsonValue&);

void update_one(const Services& services, Request& request, Responder responder,
                DecodeUpdate decode) {
    auto context = write_context(request, responder);
    if (!context.ok()) return responder.reject(context.error());
    auto decoded = decode_keyed_request(request, decode);
    if (!decoded.ok()) return responder.reject(decoded.error());
    context->keys = std::move(decoded->keys);
    // Only a deletion by filter can explain how its points were selected.
    const bool explain_requested = decoded->explain_requested && is_delete_by_filter(decoded->body);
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
            responder.ok([&](std::string& out) { append_update_result(out, results->front()); });
        });
}

void clean_up(const Services& services, Request& request, Responder responder) {
    const auto context = write_context(request, responder);
    if (!context.ok()) return responder.reject(context.error());
    const auto shard = parse_shard_id(request.params[1]);
    if (!shard.ok()) return responder.reject(shard.error());
    services.points.clean_up(
        request.params[0], *shard, *context,
        [responder = std::move(responder)](Result<model::UpdateResult> result) mutable {
            if (!result.ok()) return responder.error(result.error());
            responder.ok([&](std::string& out) { append_update_result(out, *result); });
        });
}

void update_batch(const Services& services, Request& request, Responder responder) {
    auto context = write_context(request, responder);
    if (!context.ok()) return responder.reject(context.error());
    auto operations = decode_keyed_request(request, decode_update_batch, shard_keys_of_operations);
    if (!operations.ok()) return responder.reject(operations.error());
    context->keys = std::move(operations->keys);
    if (context->wait) context->report = report_of(services, false, responder);
    if (operations->body.empty()) {
        return responder.ok([](std::string& out) { out += "[]"; });
    }
    services.points.update(
        request.params[0], std::move(operations->body), *context,
        [responder = std::move(responder)](Result<UpdateResults> results) mutable {
            if (!results.ok()) return responder.error(results.error());
            responder.ok([&](std::string& out) {
                out.push_back('[');
                for (std::size_t i = 0; i < results->size(); ++i) {
                    if (i > 0) out.push_back(',');
                    append_update_result(out, (*results)[i]);
                }
                out.push_back(']');
            });
        });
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
    router.add(Method::kPost, "/collections/{collection_name}/points/batch",
               [&services](Request& request, Responder responder) {
                   update_batch(services, request, std::move(responder));
               });
    add_route(router, services, Method::kPost,
              "/collections/{collection_name}/shards/{shard_id}/cleanup", clean_up);
}

}  // namespace qdrantd::rest
