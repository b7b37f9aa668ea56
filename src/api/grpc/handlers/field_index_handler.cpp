// SPDX-License-Identifier: Apache-2.0
// Payload indexes, and vectors that come and go (spec data.md §2.5, §4.1).
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

using IndexUpdated = qdrant::PointsOperationResponse;

Reply<model::UpdateResult> reply_update(Responder<IndexUpdated> answer) {
    return reply_with<model::UpdateResult>(std::move(answer), [](auto& result, IndexUpdated& response) {
        encode(result, *response.mutable_result());
    });
}

void create_field_index(const Services& services, const CallContext& head,
                        qdrant::CreateFieldIndexCollection& request, Responder<IndexUpdated> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    auto path = decode_path(request.field_name());
    if (!path.ok()) return answer.error(std::move(path).error());
    auto schema = decode_field_schema(request);
    if (!schema.ok()) return answer.error(std::move(schema).error());
    services.collections.create_field_index(request.collection_name(), *std::move(path),
                                            *std::move(schema), context->wait, context->deadline,
                                            reply_update(std::move(answer)));
}

void delete_field_index(const Services& services, const CallContext& head,
                        qdrant::DeleteFieldIndexCollection& request, Responder<IndexUpdated> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    auto path = decode_path(request.field_name());
    if (!path.ok()) return answer.error(std::move(path).error());
    services.collections.delete_field_index(request.collection_name(), *std::move(path),
                                            context->wait, context->deadline,
                                            reply_update(std::move(answer)));
}

void create_vector(const Services& services, const CallContext& head,
                   qdrant::CreateVectorNameRequest& request, Responder<IndexUpdated> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (auto length = model::check_vector_name_length(request.vector_name()); !length.ok())
        return answer.error(std::move(length).error());
    auto vector = decode_new_vector(request);
    if (!vector.ok()) return answer.error(std::move(vector).error());
    services.collections.create_vector(request.collection_name(), request.vector_name(),
                                       *std::move(vector), context->wait, context->deadline,
                                       reply_update(std::move(answer)));
}

void delete_vector(const Services& services, const CallContext& head,
                   qdrant::DeleteVectorNameRequest& request, Responder<IndexUpdated> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (auto length = model::check_vector_name_length(request.vector_name()); !length.ok())
        return answer.error(std::move(length).error());
    services.collections.delete_vector(request.collection_name(), request.vector_name(),
                                       context->wait, context->deadline,
                                       reply_update(std::move(answer)));
}

}  // namespace

void add_field_index_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Points/CreateFieldIndex", create_field_index);
    methods.add("/qdrant.Points/DeleteFieldIndex", delete_field_index);
    methods.add("/qdrant.Points/CreateVectorName", create_vector);
    methods.add("/qdrant.Points/DeleteVectorName", delete_vector);
}

}  // namespace qdrantd::rpc
