// SPDX-License-Identifier: Apache-2.0
// Calls that change points (spec data.md §3). Each has a message of its own, and another one as an
// operation of a batch; both have the same fields, so one decoder reads both.
#include "api/grpc/codec/codec.hpp"
#include "api/grpc/handlers/contexts.hpp"
#include "api/grpc/server/method_registry.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

using Operation = Result<model::UpdateOperation>;
using Updated = qdrant::PointsOperationResponse;

std::string place_of(std::string_view list, int index) {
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
Operation upsert_of(const Message& message) {
    model::UpsertPoints upsert;
    upsert.points.reserve(static_cast<std::size_t>(message.points_size()));
    for (int i = 0; i < message.points_size(); ++i) {
        auto point = decode_point(message.points(i));
        if (!point.ok()) return with_parent_field(place_of("points", i), std::move(point).error());
        upsert.points.push_back(*std::move(point));
    }
    if (message.has_update_filter()) {
        QD_ASSIGN(upsert.update_filter, decode_filter(message.update_filter()));
    }
    QD_ASSIGN(upsert.mode, decode_mode(message.update_mode()));
    return model::UpdateOperation(std::move(upsert));
}

template <typename Message>
Operation deletion_of(const Message& message) {
    QD_ASSIGN(auto selector, decode_selector(message.points()));
    return model::UpdateOperation(model::DeletePoints{std::move(selector)});
}

template <typename Message>
Operation clearing_of(const Message& message) {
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
Operation vectors_update_of(const Message& message) {
    model::UpdateVectors update;
    update.points.reserve(static_cast<std::size_t>(message.points_size()));
    for (int i = 0; i < message.points_size(); ++i) {
        auto point = decode_point_vectors(message.points(i));
        if (!point.ok()) return with_parent_field(place_of("points", i), std::move(point).error());
        update.points.push_back(*std::move(point));
    }
    if (message.has_update_filter()) {
        QD_ASSIGN(update.update_filter, decode_filter(message.update_filter()));
    }
    return model::UpdateOperation(std::move(update));
}

template <typename Message>
Operation vectors_removal_of(const Message& message) {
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
Operation payload_merge_of(const Message& message) {
    model::SetPayload change;
    QD_ASSIGN(change.payload, decode_payload(message.payload()));
    QD_ASSIGN(change.selector, decode_selector(message.points_selector()));
    if (message.has_key()) {
        QD_ASSIGN(change.key, decode_path(message.key()));
    }
    return model::UpdateOperation(std::move(change));
}

template <typename Message>
Operation payload_overwriting_of(const Message& message) {
    model::OverwritePayload change;
    QD_ASSIGN(change.payload, decode_payload(message.payload()));
    QD_ASSIGN(change.selector, decode_selector(message.points_selector()));
    return model::UpdateOperation(std::move(change));
}

template <typename Message>
Operation payload_removal_of(const Message& message) {
    model::DeletePayload removal;
    QD_ASSIGN(removal.keys, decode_paths(message.keys()));
    QD_ASSIGN(removal.selector, decode_selector(message.points_selector()));
    return model::UpdateOperation(std::move(removal));
}

struct Keyed {
    model::UpdateOperation operation;
    model::ShardKeySelector keys;
};

/// An operation of a batch with its shard keys.
template <typename Message>
Result<Keyed> keyed(const Message& message, Operation (*decode)(const Message&)) {
    QD_ASSIGN(auto operation, decode(message));
    Keyed decoded{std::move(operation), {}};
    if (message.has_shard_key_selector()) {
        QD_ASSIGN(decoded.keys, decode_shard_keys(message.shard_key_selector()));
    }
    return decoded;
}

Result<Keyed> decode_operation(const qdrant::PointsUpdateOperation& message) {
    using Case = qdrant::PointsUpdateOperation;
    switch (message.operation_case()) {
        case Case::kUpsert:
            return keyed(message.upsert(), upsert_of);
        case Case::kDeletePoints:
            return keyed(message.delete_points(), deletion_of);
        case Case::kSetPayload:
            return keyed(message.set_payload(), payload_merge_of);
        case Case::kOverwritePayload:
            return keyed(message.overwrite_payload(), payload_overwriting_of);
        case Case::kDeletePayload:
            return keyed(message.delete_payload(), payload_removal_of);
        case Case::kClearPayload:
            return keyed(message.clear_payload(), clearing_of);
        case Case::kUpdateVectors:
            return keyed(message.update_vectors(), vectors_update_of);
        case Case::kDeleteVectors:
            return keyed(message.delete_vectors(), vectors_removal_of);
        case Case::kDeleteDeprecated: {
            QD_ASSIGN(auto selector, decode_selector(message.delete_deprecated()));
            return Keyed{model::DeletePoints{std::move(selector)}, {}};
        }
        case Case::kClearPayloadDeprecated: {
            QD_ASSIGN(auto selector, decode_selector(message.clear_payload_deprecated()));
            return Keyed{model::ClearPayload{std::move(selector)}, {}};
        }
        case Case::OPERATION_NOT_SET:
            break;
    }
    return malformed("Operation is missing");
}

bool is_deletion(const model::UpdateOperation& operation) {
    const auto* removal = std::get_if<model::DeletePoints>(&operation);
    return removal != nullptr && std::holds_alternative<model::Filter>(removal->selector);
}

/// A call that is one operation.
template <typename Request, Operation (*kDecode)(const Request&)>
void update_one(const Services& services, const CallContext& head, Request& request,
                Responder<Updated> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    auto operation = kDecode(request);
    if (!operation.ok()) return answer.error(std::move(operation).error());
    // Deletion is the one that says how its points are found.
    const bool explain_requested = head.explain_requested && is_deletion(*operation);
    if (explain_requested || context->wait) context->report = report_of(services, explain_requested, answer);
    std::vector<model::UpdateOperation> operations;
    operations.push_back(*std::move(operation));
    services.points.update(
        request.collection_name(), std::move(operations), *std::move(context),
        [answer = std::move(answer)](Result<std::vector<model::UpdateResult>> results) mutable {
            if (!results.ok()) return answer.error(std::move(results).error());
            if (results->size() != 1) {
                return answer.error({ErrorCode::kInternal, "an update was left unanswered"});
            }
            answer.ok(
                [&](Updated& response) { encode(results->front(), *response.mutable_result()); });
        });
}

void update_batch(const Services& services, const CallContext& head, qdrant::UpdateBatchPoints& request,
                  Responder<qdrant::UpdateBatchResponse> answer) {
    auto context = write_context(head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (context->wait) context->report = report_of(services, false, answer);
    if (request.operations().empty()) {
        return answer.error(invalid("operations", "must have at least one operation"));
    }
    std::vector<model::UpdateOperation> operations;
    for (int i = 0; i < request.operations_size(); ++i) {
        auto decoded = decode_operation(request.operations(i));
        if (!decoded.ok()) {
            return answer.error(with_parent_field(place_of("operations", i), std::move(decoded).error()));
        }
        operations.push_back(std::move(decoded->operation));
        context->keys.push_back(std::move(decoded->keys));
    }
    services.points.update(
        request.collection_name(), std::move(operations), *std::move(context),
        [answer = std::move(answer)](Result<std::vector<model::UpdateResult>> results) mutable {
            if (!results.ok()) return answer.error(std::move(results).error());
            answer.ok([&](qdrant::UpdateBatchResponse& response) {
                for (const auto& result : *results)
                    encode(result, *response.add_result());
            });
        });
}

}  // namespace

void add_point_update_methods(MethodRegistry& methods) {
    using qdrant::SetPayloadPoints;
    methods.add("/qdrant.Points/Upsert", update_one<qdrant::UpsertPoints, upsert_of>);
    methods.add("/qdrant.Points/Delete", update_one<qdrant::DeletePoints, deletion_of>);
    methods.add("/qdrant.Points/UpdateVectors",
                update_one<qdrant::UpdatePointVectors, vectors_update_of>);
    methods.add("/qdrant.Points/DeleteVectors",
                update_one<qdrant::DeletePointVectors, vectors_removal_of>);
    methods.add("/qdrant.Points/SetPayload", update_one<SetPayloadPoints, payload_merge_of>);
    methods.add("/qdrant.Points/OverwritePayload",
                update_one<SetPayloadPoints, payload_overwriting_of>);
    methods.add("/qdrant.Points/DeletePayload",
                update_one<qdrant::DeletePayloadPoints, payload_removal_of>);
    methods.add("/qdrant.Points/ClearPayload", update_one<qdrant::ClearPayloadPoints, clearing_of>);
    methods.add("/qdrant.Points/UpdateBatch", update_batch);
}

}  // namespace qdrantd::rpc
