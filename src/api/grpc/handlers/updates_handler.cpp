// SPDX-License-Identifier: Apache-2.0
// Handlers that update points. Each operation has one message for its own call and another for use
// in a batch. Both have the same fields, so one template decodes both.
#include <fmt/core.h>

#include <qdrantd/model/point/point_rules.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/handlers/contexts.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

using Operation = Result<model::UpdateOperation>;
using Updated = qdrant::PointsOperationResponse;

std::string element_path(std::string_view list, int index) {
    return fmt::format("{}[{}]", list, index);
}

Result<model::PointSelector> decode_selector(const qdrant::PointsSelector& selector) {
    switch (selector.points_selector_one_of_case()) {
        case qdrant::PointsSelector::kPoints: {
            QD_ASSIGN(auto ids, decode_ids(selector.points().ids()));
            return model::PointSelector(std::move(ids));
        }
        case qdrant::PointsSelector::kFilter: {
            QD_ASSIGN(auto filter, decode_filter(selector.filter()));
            return model::PointSelector(std::move(filter));
        }
        case qdrant::PointsSelector::POINTS_SELECTOR_ONE_OF_NOT_SET:
            break;
    }
    return malformed("PointSelector is missing");
}

Result<model::NamedVectors> vectors_of(bool given, const qdrant::Vectors& vectors) {
    if (!given) return malformed("Expected some vectors");
    return decode_vectors(vectors);
}

Result<model::Point> decode_point(const qdrant::PointStruct& message) {
    if (!message.has_id()) return malformed("Empty ID is not allowed");
    model::Point point;
    QD_ASSIGN(point.id, decode_id(message.id()));
    QD_ASSIGN(point.vectors, vectors_of(message.has_vectors(), message.vectors()));
    QD_ASSIGN(point.payload, decode_payload(message.payload()));
    return point;
}

Result<model::UpdateMode> decode_mode(qdrant::UpdateMode mode) {
    switch (mode) {
        case qdrant::Upsert:
            return model::UpdateMode::kUpsert;
        case qdrant::InsertOnly:
            return model::UpdateMode::kInsertOnly;
        case qdrant::UpdateOnly:
            return model::UpdateMode::kUpdateOnly;
        default:
            return malformed(fmt::format("Malformed update_mode parameter, unexpected value: {}",
                                         static_cast<int>(mode)));
    }
}

template <typename Message>
Operation decode_upsert(const Message& message) {
    model::UpsertPoints upsert;
    upsert.points.reserve(static_cast<std::size_t>(message.points_size()));
    for (int i = 0; i < message.points_size(); ++i) {
        auto point = decode_point(message.points(i));
        if (!point.ok())
            return with_parent_field(element_path("points", i), std::move(point).error());
        upsert.points.push_back(*std::move(point));
    }
    if (message.has_update_filter()) {
        QD_ASSIGN(upsert.update_filter, decode_filter(message.update_filter()));
    }
    QD_ASSIGN(upsert.mode, decode_mode(message.update_mode()));
    return model::UpdateOperation(std::move(upsert));
}

template <typename Message>
Operation decode_delete_points(const Message& message) {
    QD_ASSIGN(auto selector, decode_selector(message.points()));
    return model::UpdateOperation(model::DeletePoints{std::move(selector)});
}

template <typename Message>
Operation decode_clear_payload(const Message& message) {
    QD_ASSIGN(auto selector, decode_selector(message.points()));
    return model::UpdateOperation(model::ClearPayload{std::move(selector)});
}

Result<model::PointVectors> decode_point_vectors(const qdrant::PointVectors& message) {
    if (!message.has_id()) return malformed("Empty ID is not allowed");
    model::PointVectors point;
    QD_ASSIGN(point.id, decode_id(message.id()));
    QD_ASSIGN(point.vectors, vectors_of(message.has_vectors(), message.vectors()));
    if (!point.vectors.empty()) return point;
    return invalid("vectors", "must specify vectors to update for point");
}

template <typename Message>
Operation decode_update_vectors(const Message& message) {
    model::UpdateVectors update;
    update.points.reserve(static_cast<std::size_t>(message.points_size()));
    for (int i = 0; i < message.points_size(); ++i) {
        auto point = decode_point_vectors(message.points(i));
        if (!point.ok())
            return with_parent_field(element_path("points", i), std::move(point).error());
        update.points.push_back(*std::move(point));
    }
    if (message.has_update_filter()) {
        QD_ASSIGN(update.update_filter, decode_filter(message.update_filter()));
    }
    return model::UpdateOperation(std::move(update));
}

template <typename Message>
Operation decode_delete_vectors(const Message& message) {
    const auto& names = message.vectors().names();
    if (names.empty()) return invalid("vectors.names", "must specify vector names to delete");
    model::DeleteVectors removal;
    removal.names.assign(names.begin(), names.end());
    QD_ASSIGN(auto selector, decode_selector(message.points_selector()));
    if (auto* ids = std::get_if<std::vector<model::PointId>>(&selector)) {
        removal.ids = std::move(*ids);
    } else {
        removal.filter = std::get<model::Filter>(std::move(selector));
    }
    return model::UpdateOperation(std::move(removal));
}

template <typename Message>
Operation decode_set_payload(const Message& message) {
    model::SetPayload change;
    QD_ASSIGN(change.payload, decode_payload(message.payload()));
    QD_ASSIGN(change.selector, decode_selector(message.points_selector()));
    if (message.has_key()) {
        QD_ASSIGN(change.key, decode_path(message.key()));
    }
    return model::UpdateOperation(std::move(change));
}

template <typename Message>
Operation decode_overwrite_payload(const Message& message) {
    model::OverwritePayload change;
    QD_ASSIGN(change.payload, decode_payload(message.payload()));
    QD_ASSIGN(change.selector, decode_selector(message.points_selector()));
    return model::UpdateOperation(std::move(change));
}

template <typename Message>
Operation decode_delete_payload(const Message& message) {
    model::DeletePayload removal;
    QD_ASSIGN(removal.keys, decode_paths(message.keys()));
    QD_ASSIGN(removal.selector, decode_selector(message.points_selector()));
    return model::UpdateOperation(std::move(removal));
}

struct KeyedOperation {
    model::UpdateOperation operation;
    model::ShardKeySelector keys;
};

/// Decodes one operation of a batch together with its shard keys.
template <typename Message>
Result<KeyedOperation> decode_keyed(const Message& message, Operation (*decode)(const Message&)) {
    QD_ASSIGN(auto operation, decode(message));
    KeyedOperation decoded{std::move(operation), {}};
    if (message.has_shard_key_selector()) {
        QD_ASSIGN(decoded.keys, decode_shard_keys(message.shard_key_selector()));
    }
    return decoded;
}

Result<KeyedOperation> decode_operation(const qdrant::PointsUpdateOperation& message) {
    using Case = qdrant::PointsUpdateOperation;
    switch (message.operation_case()) {
        case Case::kUpsert:
            return decode_keyed(message.upsert(), decode_upsert);
        case Case::kDeletePoints:
            return decode_keyed(message.delete_points(), decode_delete_points);
        case Case::kSetPayload:
            return decode_keyed(message.set_payload(), decode_set_payload);
        case Case::kOverwritePayload:
            return decode_keyed(message.overwrite_payload(), decode_overwrite_payload);
        case Case::kDeletePayload:
            return decode_keyed(message.delete_payload(), decode_delete_payload);
        case Case::kClearPayload:
            return decode_keyed(message.clear_payload(), decode_clear_payload);
        case Case::kUpdateVectors:
            return decode_keyed(message.update_vectors(), decode_update_vectors);
        case Case::kDeleteVectors:
            return decode_keyed(message.delete_vectors(), decode_delete_vectors);
        case Case::kDeleteDeprecated: {
            QD_ASSIGN(auto selector, decode_selector(message.delete_deprecated()));
            return KeyedOperation{model::DeletePoints{std::move(selector)}, {}};
        }
        case Case::kClearPayloadDeprecated: {
            QD_ASSIGN(auto selector, decode_selector(message.clear_payload_deprecated()));
            return KeyedOperation{model::ClearPayload{std::move(selector)}, {}};
        }
        case Case::OPERATION_NOT_SET:
            break;
    }
    return malformed("Operation is missing");
}

/// Handles a call that consists of one operation.
template <typename Request, Operation (*kDecode)(const Request&)>
void update_one(const Services& services, const CallContext& call, Request& request,
                Responder<Updated> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    auto operation = kDecode(request);
    if (!operation.ok()) return responder.error(std::move(operation).error());
    const bool explain_requested = call.explain_requested && model::is_explainable(*operation);
    if (explain_requested || context->wait)
        context->report = report_of(services, explain_requested, responder);
    std::vector<model::UpdateOperation> operations;
    operations.push_back(*std::move(operation));
    services.points.update(
        request.collection_name(), std::move(operations), *std::move(context),
        [responder =
             std::move(responder)](Result<std::vector<model::UpdateResult>> results) mutable {
            if (!results.ok()) return responder.error(std::move(results).error());
            if (results->size() != 1) {
                return responder.error(
                    {ErrorCode::kInternal, "the point service returned a wrong number of results"});
            }
            responder.ok(
                [&](Updated& response) { encode(results->front(), *response.mutable_result()); });
        });
}

void update_batch(const Services& services, const CallContext& call,
                  qdrant::UpdateBatchPoints& request,
                  Responder<qdrant::UpdateBatchResponse> responder) {
    auto context = write_context(call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (context->wait) context->report = report_of(services, false, responder);
    if (request.operations().empty()) {
        return responder.error(invalid("operations", "must have at least one operation"));
    }
    std::vector<model::UpdateOperation> operations;
    for (int i = 0; i < request.operations_size(); ++i) {
        auto decoded = decode_operation(request.operations(i));
        if (!decoded.ok()) {
            return responder.error(
                with_parent_field(element_path("operations", i), std::move(decoded).error()));
        }
        operations.push_back(std::move(decoded->operation));
        context->keys.push_back(std::move(decoded->keys));
    }
    services.points.update(request.collection_name(), std::move(operations), *std::move(context),
                           [responder = std::move(responder)](
                               Result<std::vector<model::UpdateResult>> results) mutable {
                               if (!results.ok())
                                   return responder.error(std::move(results).error());
                               responder.ok([&](qdrant::UpdateBatchResponse& response) {
                                   for (const auto& result : *results)
                                       encode(result, *response.add_result());
                               });
                           });
}

}  // namespace

void add_point_update_methods(MethodRegistry& methods) {
    using qdrant::SetPayloadPoints;
    methods.add("/qdrant.Points/Upsert", update_one<qdrant::UpsertPoints, decode_upsert>);
    methods.add("/qdrant.Points/Delete", update_one<qdrant::DeletePoints, decode_delete_points>);
    methods.add("/qdrant.Points/UpdateVectors",
                update_one<qdrant::UpdatePointVectors, decode_update_vectors>);
    methods.add("/qdrant.Points/DeleteVectors",
                update_one<qdrant::DeletePointVectors, decode_delete_vectors>);
    methods.add("/qdrant.Points/SetPayload", update_one<SetPayloadPoints, decode_set_payload>);
    methods.add("/qdrant.Points/OverwritePayload",
                update_one<SetPayloadPoints, decode_overwrite_payload>);
    methods.add("/qdrant.Points/DeletePayload",
                update_one<qdrant::DeletePayloadPoints, decode_delete_payload>);
    methods.add("/qdrant.Points/ClearPayload",
                update_one<qdrant::ClearPayloadPoints, decode_clear_payload>);
    methods.add("/qdrant.Points/UpdateBatch", update_batch);
}

}  // namespace qdrantd::grpc_api
