// SPDX-License-Identifier: Apache-2.0
// Decodes the areas of geo conditions.
// Thread safety: all functions are stateless.
// Errors: as in decode_filter.hpp.
#pragma once

#include <qdrantd/model/filter/filter.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::GeoRadius> decode_geo_radius(const JsonValue& value);
Result<model::GeoBoundingBox> decode_geo_bounding_box(const JsonValue& value);
Result<model::GeoPolygon> decode_geo_polygon(const JsonValue& value);

}  // namespace qdrantd::rest
