// SPDX-License-Identifier: Apache-2.0
// Points on the earth: distances, and the areas of geo conditions (spec data.md §5.5). The one
// place that says it, for payloads, indexes and formulas. Thread safety: pure functions. Units:
// degrees and metres. Sources: haversine formula (Sinnott, 1984); winding number (Sunday, 2001).
#pragma once

#include <optional>

#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::model {

/// Mean radius in metres.
inline constexpr double kEarthRadius = 6'371'008.8;

/// Nothing for values out of range or not numbers.
std::optional<GeoPoint> geo_point(double lon, double lat);

/// Along the surface.
double geo_distance(const GeoPoint& a, const GeoPoint& b);

/// Borders are outside.
bool inside(const GeoRadius& circle, const GeoPoint& point);
bool inside(const GeoBoundingBox& box, const GeoPoint& point);
/// Straight lines between degrees; a border never crosses the antimeridian.
bool inside(const GeoPolygon& polygon, const GeoPoint& point);

}  // namespace qdrantd::model
