// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_points.hpp"

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

/// `points` takes precedence over `filter`. `rejection` is the error text if both are absent.
Status read_selector(
    const JsonValue& value, model::PointSelector& selector,
    std::string_view rejection = "Either list of point ids or filter must be provided") {
    QD_ASSIGN(const bool found, read_variant(value, "a points selector",
                                             {{"points", selector, decode_point_ids},
                                              {"filter", selector, decode_filter}}));
    return found ? Status() : value.fail(rejection);
}

/// Decodes an operation that consists only of a selector.
template <typename Operation>
Result<model::UpdateOperation> decode_selector_operation(const JsonValue& value) {
    Operation operation;
    QD_TRY(read_selector(value, operation.selector,
                         "expected a list of point ids (`points`) or a filter (`filter`)"));
    return model::UpdateOperation(std::move(operation));
}

Result<model::SetPayload> decode_payload_change(const JsonValue& value) {
    model::SetPayload change;
    QD_TRY(read_object(
        value, "struct SetPayload",
        {{"payload", change.payload, decode_payload, kRequiredKey}, {"key", change.key}}));
    QD_TRY(read_selector(value, change.selector));
    return change;
}

Result<model::NamedVectors> decode_changed_vectors(const JsonValue& value) {
    auto vectors = decode_point_vectors(value);
    if (vectors.ok() && vectors->empty()) value.issue("must specify vectors to update for point");
    return vectors;
}

Result<model::PointVectors> decode_vector_change(const JsonValue& value) {
    model::PointVectors point;
    QD_TRY(read_object(
        value, "struct PointVectors",
        {{"id", point.id, decode_point_id, kRequiredKey},
         {{"vector", "vectors"}, point.vectors, decode_changed_vectors, kRequiredKey}}));
    return point;
}

Result<std::vector<model::PointVectors>> decode_vector_changes(const JsonValue& value) {
    return decode_list(value, "a list of points", decode_vector_change);
}

Result<std::vector<std::string>> decode_deleted_names(const JsonValue& value) {
    auto names = decode_list(value, "a list of vector names", decode_value<std::string>);
    if (names.ok() && names->empty()) value.issue("must specify vector names to delete");
    return names;
}

Result<model::UpdateOperation> decode_operation(const JsonValue& value) {
    model::UpdateOperation operation;
    QD_ASSIGN(const bool found,
              read_variant(value, "an update operation",
                           {{"upsert", operation, decode_upsert},
                            {"delete", operation, decode_delete_points},
                            {"set_payload", operation, decode_set_payload},
                            {"overwrite_payload", operation, decode_overwrite_payload},
                            {"delete_payload", operation, decode_delete_payload},
                            {"clear_payload", operation, decode_clear_payload},
                            {"update_vectors", operation, decode_update_vectors},
                            {"delete_vectors", operation, decode_delete_vectors}},
                           "expected one operation, found several"));
    if (found) return operation;
    return value.fail("data did not match any variant of untagged enum UpdateOperation");
}

}  // namespace

Result<model::UpdateOperation> decode_delete_points(const JsonValue& value) {
    return decode_selector_operation<model::DeletePoints>(value);
}

Result<model::UpdateOperation> decode_clear_payload(const JsonValue& value) {
    return decode_selector_operation<model::ClearPayload>(value);
}

Result<model::UpdateOperation> decode_update_vectors(const JsonValue& value) {
    model::UpdateVectors update;
    QD_TRY(read_object(value, "struct UpdateVectors",
                       {{"points", update.points, decode_vector_changes, kRequired},
                        {"update_filter", update.update_filter, decode_filter}}));
    return model::UpdateOperation(std::move(update));
}

Result<model::UpdateOperation> decode_delete_vectors(const JsonValue& value) {
    model::DeleteVectors removal;
    QD_TRY(read_object(value, "struct DeleteVectors",
                       {{{"vector", "vectors"}, removal.names, decode_deleted_names, kRequired},
                        {"points", removal.ids, decode_point_ids},
                        {"filter", removal.filter, decode_filter}}));
    if (!removal.ids && !removal.filter)
        return Error{ErrorCode::kBadRequest, "No filter or points provided"};
    return model::UpdateOperation(std::move(removal));
}

Result<model::UpdateOperation> decode_set_payload(const JsonValue& value) {
    QD_ASSIGN(auto change, decode_payload_change(value));
    return model::UpdateOperation(std::move(change));
}

Result<model::UpdateOperation> decode_overwrite_payload(const JsonValue& value) {
    QD_ASSIGN(auto change, decode_payload_change(value));
    return model::UpdateOperation(
        model::OverwritePayload{std::move(change.payload), std::move(change.selector)});
}

Result<model::UpdateOperation> decode_delete_payload(const JsonValue& value) {
    model::DeletePayload removal;
    QD_TRY(read_object(value, "struct DeletePayload",
                       {{"keys", removal.keys, decode_paths, kRequired}}));
    QD_TRY(read_selector(value, removal.selector));
    return model::UpdateOperation(std::move(removal));
}

Result<std::vector<model::UpdateOperation>> decode_update_batch(const JsonValue& value) {
    JsonValue operations;
    QD_TRY(read_object(value, "struct UpdateOperations", {{"operations", operations, kRequired}}));
    return decode_list(operations, "a list of operations", decode_operation);
}

}  // namespace qdrantd::rest
