// SPDX-License-Identifier: Apache-2.0
// Geo distances and the areas of geo conditions. Payload evaluation, indexes and formulas all use
// these definitions. Units: degrees and metres.
// Sources: the haversine formula (Sinnott, 1984) and the winding number (Sunday, 2001).
#pragma once

#include <optional>

#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::model {

/// The mean radius in metres.
inline constexpr double kEarthRadius = 6'371'008.8;

/// Returns nullopt if a coordinate is out of range or NaN.
std::optional<GeoPoint> geo_point(double lon, double lat);

/// Returns the great-circle distance.
double geo_distance(const GeoPoint& a, const GeoPoint& b);

/// Points on a border are outside.
bool inside(const GeoRadius& circle, const GeoPoint& point);
bool inside(const GeoBoundingBox& box, const GeoPoint& point);
/// Edges are straight lines in longitude and latitude, and never cross the antimeridian.
bool inside(const GeoPolygon& polygon, const GeoPoint& point);

}  // namespace qdrantd::model
