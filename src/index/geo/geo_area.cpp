// SPDX-License-Identifier: Apache-2.0
#include "index/geo/geo_area.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>

#include <qdrantd/model/filter/geo.hpp>

namespace qdrantd::index {

namespace {

/// A rounding margin: far above the error of doubles, and far below any measurable distance.
constexpr double kMargin = 1e-9;
constexpr double kDegrees = 180.0 / std::numbers::pi;

/// Returns the shorter angle between two longitudes, in degrees.
double longitude_distance(double a, double b) {
    const double apart = std::abs(a - b);
    return std::min(apart, 360.0 - apart);
}

/// Whether the line touches the box. Near misses count as touching.
bool touches(const model::GeoPoint& from, const model::GeoPoint& to, const GeoBox& box) {
    if (std::max(from.lon, to.lon) < box.west || std::min(from.lon, to.lon) > box.east ||
        std::max(from.lat, to.lat) < box.south || std::min(from.lat, to.lat) > box.north) {
        return false;
    }
    // The line misses the box if all corners lie on one side of it.
    const double lon = to.lon - from.lon;
    const double lat = to.lat - from.lat;
    const auto side = [&](double west_east, double south_north) {
        return lon * (south_north - from.lat) - lat * (west_east - from.lon);
    };
    const auto [side_min, side_max] =
        std::minmax({side(box.west, box.south), side(box.west, box.north),
                     side(box.east, box.south), side(box.east, box.north)});
    const double slack = kMargin * (std::abs(lon) + std::abs(lat) + 1);
    return side_min <= slack && side_max >= -slack;
}

}  // namespace

GeoArea::GeoArea(const model::GeoRadius& circle) : shape_(circle) {
    const double angle = circle.radius / model::kEarthRadius;
    const double lat = std::abs(circle.center.lat) / kDegrees;
    // A circle that contains a pole covers all longitudes.
    if (!(lat + angle < std::numbers::pi / 2 - kMargin)) return;
    reach_ = std::asin(std::min(std::sin(angle) / std::cos(lat), 1.0)) * kDegrees + kMargin;
}

GeoArea::GeoArea(const model::GeoPolygon& polygon) : shape_(polygon) {
    const auto add = [this](const std::vector<model::GeoPoint>& ring) {
        for (std::size_t i = 1; i < ring.size(); ++i)
            lines_.push_back({ring[i - 1], ring[i]});
    };
    add(polygon.exterior);
    for (const auto& ring : polygon.interiors)
        add(ring);
}

GeoArea::Lines GeoArea::all_lines() const {
    Lines all(lines_.size());
    std::iota(all.begin(), all.end(), 0U);
    return all;
}

bool GeoArea::contains(const model::GeoPoint& point) const {
    return std::visit([&](const auto& shape) { return model::inside(shape, point); }, shape_);
}

GeoArea::Relation GeoArea::relate(const GeoBox& box, Lines& lines) const {
    const GeoBox wider{box.west - kMargin, box.south - kMargin, box.east + kMargin,
                       box.north + kMargin};
    return std::visit([&](const auto& shape) { return relate(shape, wider, lines); }, shape_);
}

GeoArea::Relation GeoArea::relate(const model::GeoRadius& circle, const GeoBox& box,
                                  Lines& /*lines*/) const {
    const auto& [lon, lat] = circle.center;
    const double lat_away = std::max({box.south - lat, lat - box.north, 0.0});
    if (lat_away / kDegrees * model::kEarthRadius > circle.radius * (1 + kMargin)) {
        return Relation::kOutside;
    }
    const bool is_outside_longitudes = lon < box.west || lon > box.east;
    const double lon_away = is_outside_longitudes ? std::min(longitude_distance(lon, box.west),
                                                             longitude_distance(lon, box.east))
                                                  : 0;
    if (lon_away > reach_) return Relation::kOutside;
    // The farthest point of a box is a corner if the circle is smaller than a hemisphere and the
    // box does not reach the opposite meridian.
    const bool is_small =
        circle.radius < std::numbers::pi / 2 * model::kEarthRadius && box.east - box.west < 91;
    const double opposite = lon > 0 ? lon - 180 : lon + 180;
    if (!is_small || (box.west <= opposite && opposite <= box.east)) return Relation::kIntersects;
    for (const double west_east : {box.west, box.east}) {
        for (const double south_north : {box.south, box.north}) {
            const auto apart = model::geo_distance(circle.center, {west_east, south_north});
            if (!(apart < circle.radius * (1 - kMargin))) return Relation::kIntersects;
        }
    }
    return Relation::kInside;
}

GeoArea::Relation GeoArea::relate(const model::GeoBoundingBox& area, const GeoBox& box,
                                  Lines& /*lines*/) const {
    const auto& [west, north] = area.top_left;
    const auto& [east, south] = area.bottom_right;
    if (box.north <= south || box.south >= north) return Relation::kOutside;
    const bool right_of_west = box.west > west;
    const bool left_of_east = box.east < east;
    const bool crosses = west > east;
    const bool outside =
        crosses ? box.east <= west && box.west >= east : box.east <= west || box.west >= east;
    if (outside) return Relation::kOutside;
    const bool between_sides =
        crosses ? right_of_west || left_of_east : right_of_west && left_of_east;
    return between_sides && box.south > south && box.north < north ? Relation::kInside
                                                                   : Relation::kIntersects;
}

GeoArea::Relation GeoArea::relate(const model::GeoPolygon& polygon, const GeoBox& box,
                                  Lines& lines) const {
    std::erase_if(lines, [&](std::uint32_t line) {
        return !touches(lines_[line].from, lines_[line].to, box);
    });
    if (!lines.empty()) return Relation::kIntersects;
    // No edge crosses the box, so one point decides for all of it.
    const model::GeoPoint middle{std::midpoint(box.west, box.east),
                                 std::midpoint(box.south, box.north)};
    return model::inside(polygon, middle) ? Relation::kInside : Relation::kOutside;
}

}  // namespace qdrantd::index
