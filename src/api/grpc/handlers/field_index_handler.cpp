// SPDX-License-Identifier: Apache-2.0
// Handlers that create and delete payload indexes and named vectors.
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

using IndexUpdated = qdrant::PointsOperationResponse;

Reply<model::UpdateResult> reply_update(Responder<IndexUpdated> responder) {
    return reply_with<model::UpdateResult>(
        std::move(responder),
        [](auto& result, IndexUpdated& response) { encode(result, *response.mutable_result()); });
}

void create_field_index(const Services& services, const CallContext& call,
                        qdrant::CreateFieldIndexCollection& request,
                        Responder<IndexUpdated> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    auto path = decode_path(request.field_name());
    if (!path.ok()) return responder.error(std::move(path).error());
    auto schema = decode_field_schema(request);
    if (!schema.ok()) return responder.error(std::move(schema).error());
    services.collections.create_field_index(request.collection_name(), *std::move(path),
                                            *std::move(schema), context->wait, context->deadline,
                                            reply_update(std::move(responder)));
}

void delete_field_index(const Services& services, const CallContext& call,
                        qdrant::DeleteFieldIndexCollection& request,
                        Responder<IndexUpdated> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    auto path = decode_path(request.field_name());
    if (!path.ok()) return responder.error(std::move(path).error());
    services.collections.delete_field_index(request.collection_name(), *std::move(path),
                                            context->wait, context->deadline,
                                            reply_update(std::move(responder)));
}

void create_vector(const Services& services, const CallContext& call,
                   qdrant::CreateVectorNameRequest& request, Responder<IndexUpdated> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (auto length = model::check_vector_name_length(request.vector_name()); !length.ok())
        return responder.error(std::move(length).error());
    auto vector = decode_new_vector(request);
    if (!vector.ok()) return responder.error(std::move(vector).error());
    services.collections.create_vector(request.collection_name(), request.vector_name(),
                                       *std::move(vector), context->wait, context->deadline,
                                       reply_update(std::move(responder)));
}

void delete_vector(const Services& services, const CallContext& call,
                   qdrant::DeleteVectorNameRequest& request, Responder<IndexUpdated> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (auto length = model::check_vector_name_length(request.vector_name()); !length.ok())
        return responder.error(std::move(length).error());
    services.collections.delete_vector(request.collection_name(), request.vector_name(),
                                       context->wait, context->deadline,
                                       reply_update(std::move(responder)));
}

}  // namespace

void add_field_index_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Points/CreateFieldIndex", create_field_index);
    methods.add("/qdrant.Points/DeleteFieldIndex", delete_field_index);
    methods.add("/qdrant.Points/CreateVectorName", create_vector);
    methods.add("/qdrant.Points/DeleteVectorName", delete_vector);
}

}  // namespace qdrantd::grpc_api
