// SPDX-License-Identifier: Apache-2.0
// How an area of a geo condition lies to a rectangle of longitudes and latitudes. Answers "inside"
// or "outside" only where that is sure for each place in it, as model::inside() judges; rectangles
// are taken a little larger for that. Thread safety: const methods. Ownership: a GeoArea borrows
// nothing. Units: degrees, metres.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::index {

struct GeoBox {
    double west = -180, south = -90, east = 180, north = 90;
};

class GeoArea {
  public:
    explicit GeoArea(const model::GeoRadius& circle);
    explicit GeoArea(const model::GeoBoundingBox& box) : shape_(box) {}
    explicit GeoArea(const model::GeoPolygon& polygon);

    enum class Relation { kInside, kOutside, kIntersects };
    /// Lines of a polygon that matter for a box and all within it; all at first.
    using Lines = std::vector<std::uint32_t>;
    [[nodiscard]] Lines all_lines() const;
    /// Leaves in `lines` those that touch the box.
    [[nodiscard]] Relation relate(const GeoBox& box, Lines& lines) const;
    [[nodiscard]] bool contains(const model::GeoPoint& place) const;
    /// What contains() takes, in steps of some nanoseconds.
    [[nodiscard]] std::size_t steps() const { return 8 + lines_.size(); }

  private:
    struct Line {
        model::GeoPoint from, to;
    };
    [[nodiscard]] Relation relate(const model::GeoRadius& circle, const GeoBox& box,
                                  Lines& lines) const;
    [[nodiscard]] Relation relate(const model::GeoBoundingBox& area, const GeoBox& box,
                                  Lines& lines) const;
    [[nodiscard]] Relation relate(const model::GeoPolygon& polygon, const GeoBox& box,
                                  Lines& lines) const;

    std::variant<model::GeoRadius, model::GeoBoundingBox, model::GeoPolygon> shape_;
    double reach_ = 180;       // of a circle: degrees of longitude to either side
    std::vector<Line> lines_;  // of a polygon
};

}  // namespace qdrantd::index
