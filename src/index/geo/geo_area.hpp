// SPDX-License-Identifier: Apache-2.0
// Relates the area of a geo condition to a longitude-latitude rectangle. The result is "inside" or
// "outside" only if model::inside() agrees for every point of the rectangle, which is widened
// slightly to guarantee this.
// Units: degrees and metres.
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
    /// Indexes of the polygon edges that may cross a box or any box within it.
    using Lines = std::vector<std::uint32_t>;
    [[nodiscard]] Lines all_lines() const;
    /// Also removes the edges that do not touch the box from `lines`.
    [[nodiscard]] Relation relate(const GeoBox& box, Lines& lines) const;
    [[nodiscard]] bool contains(const model::GeoPoint& point) const;
    /// The cost of contains(), in steps of a few nanoseconds.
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
    double reach_ = 180;       // For a circle: its extent in degrees of longitude to either side.
    std::vector<Line> lines_;  // For a polygon: its edges.
};

}  // namespace qdrantd::index
