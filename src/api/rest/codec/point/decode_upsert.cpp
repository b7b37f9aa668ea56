// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

Result<model::Point> decode_point(const JsonValue& value) {
    model::Point point;
    QD_TRY(read_object(value, "a point",
                       {{"id", point.id, decode_point_id, kRequiredKey},
                        {{"vector", "vectors"}, point.vectors, decode_point_vectors, kRequiredKey},
                        {"payload", point.payload, decode_payload}}));
    return point;
}

Result<std::vector<model::Point>> decode_point_list(const JsonValue& value) {
    return decode_list(value, "a list of points", decode_point);
}

/// Decodes one column of the columnar form, which has one vector per point.
Status decode_column(const JsonValue& batch, const JsonValue& column, std::string_view name,
                     std::vector<model::Point>& points) {
    if (!column.is(JsonKind::kArray)) return column.wrong_type("a list of vectors");
    if (column.size() != points.size()) {
        batch.issue(fmt::format("number of ids and vectors must be equal ({} != {})", points.size(),
                                column.size()));
        return {};
    }
    for (const auto& element : column.elements()) {
        QD_ASSIGN(auto vector, decode_vector(element));
        if (name.empty() && std::holds_alternative<model::SparseVector>(vector)) {
            return element.fail("a sparse vector must have a name");
        }
        put_vector(points[element.index()].vectors, name, std::move(vector));
    }
    return {};
}

Status decode_columns(const JsonValue& batch, const JsonValue& vectors,
                      std::vector<model::Point>& points) {
    if (vectors.is(JsonKind::kArray)) return decode_column(batch, vectors, "", points);
    if (!vectors.is(JsonKind::kObject)) {
        return vectors.wrong_type("a list of vectors or a map of such lists");
    }
    for (const auto& column : vectors.map_entries())
        QD_TRY(decode_column(batch, column, column.key(), points));
    return {};
}

Status read_batch(const JsonValue& batch, std::vector<model::Point>& points) {
    std::vector<model::PointId> ids;
    JsonValue vectors;
    std::optional<JsonValue> payloads;
    QD_TRY(read_object(batch, "a batch",
                       {{"ids", ids, decode_point_ids, kRequired},
                        {"vectors", vectors, kRequired},
                        {"payloads", payloads}}));
    points.resize(ids.size());
    for (std::size_t i = 0; i < ids.size(); ++i)
        points[i].id = ids[i];
    QD_TRY(decode_columns(batch, vectors, points));
    if (!payloads) return {};
    if (!payloads->is(JsonKind::kArray)) return payloads->wrong_type("a list of payloads");
    if (payloads->size() != points.size()) {
        batch.issue(fmt::format("number of ids and payloads must be equal ({} != {})",
                                points.size(), payloads->size()));
        return {};
    }
    for (const auto& element : payloads->elements()) {
        if (element.is_null()) continue;
        QD_ASSIGN(points[element.index()].payload, element.payload());
    }
    return {};
}

}  // namespace

Result<model::UpdateOperation> decode_upsert(const JsonValue& value) {
    using enum model::UpdateMode;
    static constexpr EnumName kModeNames[]{
        {"upsert", kUpsert}, {"insert_only", kInsertOnly}, {"update_only", kUpdateOnly}};
    constexpr std::string_view kWhat = "PointInsertOperations";
    model::UpsertPoints upsert;
    QD_ASSIGN(const bool found,
              read_variant(value, kWhat,
                           {{"batch", upsert.points, read_batch, kOptionalKey},
                            {"points", upsert.points, decode_point_list, kOptionalKey}}));
    if (!found) return value.fail("Invalid PointInsertOperations format");
    QD_TRY(read_object(value, kWhat,
                       {{"update_filter", upsert.update_filter, decode_filter},
                        {"update_mode", upsert.mode, kModeNames}}));
    return model::UpdateOperation(std::move(upsert));
}

}  // namespace qdrantd::rest
