// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_geo.hpp"

#include <fmt/core.h>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

namespace {

/// Decodes `{"points": [...]}`, a closed ring of a polygon.
Result<std::vector<model::GeoPoint>> decode_ring(const JsonValue& value) {
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 1>{{{"points"}}}, "struct GeoLineString"));
    if (fields[0] == nullptr) return missing_field(value, "points");
    if (!fields[0]->is(JsonValue::Kind::kArray)) return fields[0]->wrong_type("a list of points");
    std::vector<model::GeoPoint> ring;
    ring.reserve(fields[0]->size());
    JsonValue element;
    for (JsonArray array(*fields[0]); array.next(element);) {
        QD_ASSIGN(const auto point, decode_geo_point(element));
        ring.push_back(point);
    }
    if (ring.size() < 4) {
        return value.fail(
            fmt::format("Validation failed: polygon invalid, the size must be at least 4, got {}",
                        ring.size()));
    }
    if (ring.front() != ring.back()) {
        return value.fail(
            "Validation failed: polygon invalid, the first and the last points should be the same "
            "to form a closed line");
    }
    return ring;
}

}  // namespace

Result<model::GeoRadius> decode_geo_radius(const JsonValue& value) {
    QD_ASSIGN(const auto fields, read_fields(value, std::array<Field, 2>{{{"center"}, {"radius"}}},
                                             "struct GeoRadius"));
    if (fields[0] == nullptr) return missing_field(value, "center");
    if (fields[1] == nullptr) return missing_field(value, "radius");
    model::GeoRadius circle;
    QD_ASSIGN(circle.center, decode_geo_point(*fields[0]));
    QD_ASSIGN(circle.radius, fields[1]->number());
    return circle;
}

Result<model::GeoBoundingBox> decode_geo_bounding_box(const JsonValue& value) {
    constexpr std::array<Field, 2> kCorners{{{"top_left"}, {"bottom_right"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kCorners, "struct GeoBoundingBox"));
    if (fields[0] == nullptr) return missing_field(value, "top_left");
    if (fields[1] == nullptr) return missing_field(value, "bottom_right");
    model::GeoBoundingBox box;
    QD_ASSIGN(box.top_left, decode_geo_point(*fields[0]));
    QD_ASSIGN(box.bottom_right, decode_geo_point(*fields[1]));
    return box;
}

Result<model::GeoPolygon> decode_geo_polygon(const JsonValue& value) {
    constexpr std::array<Field, 2> kRings{{{"exterior"}, {"interiors"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kRings, "struct GeoPolygon"));
    if (fields[0] == nullptr) return missing_field(value, "exterior");
    model::GeoPolygon polygon;
    QD_ASSIGN(polygon.exterior, decode_ring(*fields[0]));
    if (fields[1] == nullptr) return polygon;
    if (!fields[1]->is(JsonValue::Kind::kArray)) return fields[1]->wrong_type("a list of lines");
    JsonValue element;
    for (JsonArray array(*fields[1]); array.next(element);) {
        QD_ASSIGN(auto ring, decode_ring(element));
        polygon.interiors.push_back(std::move(ring));
    }
    return polygon;
}

}  // namespace qdrantd::rest
