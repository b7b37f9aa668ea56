// SPDX-License-Identifier: Apache-2.0
// Reads a geo point from a payload value.
#pragma once

#include <optional>

#include <qdrantd/model/filter/geo.hpp>

#include "model/json/json_document.hpp"

namespace qdrantd::model {

/// Accepts `{"lon": number, "lat": number}`. Returns nullopt for other values and for coordinates
/// that are out of range.
inline std::optional<GeoPoint> geo_value(const simdjson::dom::element& value) {
    double lon = 0;
    double lat = 0;
    if (!value.is_object() || value.at_key("lon").get_double().get(lon) ||
        value.at_key("lat").get_double().get(lat)) {
        return std::nullopt;
    }
    return geo_point(lon, lat);
}

}  // namespace qdrantd::model
