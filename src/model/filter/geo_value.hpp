// SPDX-License-Identifier: Apache-2.0
// Reads a point on the earth from a payload value (spec data.md §5.5). Thread safety: pure
// function.
#pragma once

#include <optional>

#include <qdrantd/model/filter/geo.hpp>

#include "model/json/json_document.hpp"

namespace qdrantd::model {

/// Of `{"lon": number, "lat": number}`; nothing for other values, and for places that are not on
/// earth.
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
