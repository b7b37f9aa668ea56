// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/geo.hpp>

#include <algorithm>
#include <cmath>
#include <numbers>

namespace qdrantd::model {

namespace {

double radians(double degrees) { return degrees * std::numbers::pi / 180.0; }

enum class RingPosition { kInside, kBorder, kOutside };

/// Positive if `point` lies left of the line from `a` to `b`, and zero if it lies on that line.
/// Products of coordinates are nearly always exact in long double, so border points are detected.
long double side_of(const GeoPoint& a, const GeoPoint& b, const GeoPoint& point) {
    const auto lon = [](const GeoPoint& p) { return static_cast<long double>(p.lon); };
    const auto lat = [](const GeoPoint& p) { return static_cast<long double>(p.lat); };
    return (lon(b) - lon(a)) * (lat(point) - lat(a)) - (lon(point) - lon(a)) * (lat(b) - lat(a));
}

/// Computes the winding number: each edge that passes the point adds or subtracts one.
RingPosition position_in_ring(const std::vector<GeoPoint>& ring, const GeoPoint& point) {
    int turns = 0;
    for (std::size_t i = 1; i < ring.size(); ++i) {
        const auto& from = ring[i - 1];
        const auto& to = ring[i];
        const auto [south, north] = std::minmax(from.lat, to.lat);
        if (point.lat < south || point.lat > north) continue;
        const auto side = side_of(from, to, point);
        const auto [west, east] = std::minmax(from.lon, to.lon);
        if (side == 0 && point.lon >= west && point.lon <= east) return RingPosition::kBorder;
        // An edge includes its southern end but not its northern one, so that a vertex counts once.
        if (from.lat <= point.lat && to.lat > point.lat && side > 0) ++turns;
        if (to.lat <= point.lat && from.lat > point.lat && side < 0) --turns;
    }
    return turns == 0 ? RingPosition::kOutside : RingPosition::kInside;
}

}  // namespace

std::optional<GeoPoint> geo_point(double lon, double lat) {
    if (!(std::abs(lon) <= 180.0) || !(std::abs(lat) <= 90.0)) return std::nullopt;
    return GeoPoint{lon, lat};
}

double geo_distance(const GeoPoint& a, const GeoPoint& b) {
    const auto half_lat = std::sin(radians(b.lat - a.lat) / 2);
    const auto half_lon = std::sin(radians(b.lon - a.lon) / 2);
    const auto chord = half_lat * half_lat +
                       std::cos(radians(a.lat)) * std::cos(radians(b.lat)) * half_lon * half_lon;
    // For antipodal points, rounding may push the value above 1.
    return 2 * kEarthRadius * std::asin(std::sqrt(std::min(chord, 1.0)));
}

bool inside(const GeoRadius& circle, const GeoPoint& point) {
    return geo_distance(circle.center, point) < circle.radius;
}

bool inside(const GeoBoundingBox& box, const GeoPoint& point) {
    const auto& [west, north] = box.top_left;
    const auto& [east, south] = box.bottom_right;
    if (point.lat >= north || point.lat <= south) return false;
    if (west > east) return point.lon > west || point.lon < east;
    return point.lon > west && point.lon < east;
}

bool inside(const GeoPolygon& polygon, const GeoPoint& point) {
    return position_in_ring(polygon.exterior, point) == RingPosition::kInside &&
           std::all_of(polygon.interiors.begin(), polygon.interiors.end(), [&](const auto& hole) {
               return position_in_ring(hole, point) == RingPosition::kOutside;
           });
}

}  // namespace qdrantd::model
