// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/filter/geo.hpp>

#include <cmath>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

using Ring = std::vector<GeoPoint>;

constexpr GeoPoint kBerlin{13.404954, 52.520008};
constexpr GeoPoint kParis{2.352222, 48.856613};

TEST(Geo, MeasuresAlongTheSurface) {
    EXPECT_NEAR(geo_distance(kBerlin, kParis), 877'464, 500);
    EXPECT_NEAR(geo_distance({0, 0}, {180, 0}), kEarthRadius * M_PI, 1e-3);
    EXPECT_NEAR(geo_distance({5, 5}, {-175, -5}), kEarthRadius * M_PI, 1e-3);
    EXPECT_NEAR(geo_distance({179.5, 0}, {-179.5, 0}), kEarthRadius * M_PI / 180, 1e-3);
    EXPECT_EQ(geo_distance(kBerlin, kBerlin), 0);
}

TEST(Geo, RejectsCoordinatesOutOfRange) {
    EXPECT_TRUE(geo_point(-180, 90));
    EXPECT_FALSE(geo_point(180.1, 0));
    EXPECT_FALSE(geo_point(0, -90.1));
    EXPECT_FALSE(geo_point(std::nan(""), 0));
}

TEST(Geo, CirclesExcludeTheirBorder) {
    EXPECT_FALSE(inside(GeoRadius{kBerlin, 0}, kBerlin));
    EXPECT_TRUE(inside(GeoRadius{kBerlin, 0.001}, kBerlin));
    EXPECT_TRUE(inside(GeoRadius{kBerlin, 878'000}, kParis));
    EXPECT_FALSE(inside(GeoRadius{kBerlin, 877'000}, kParis));
    EXPECT_FALSE(inside(GeoRadius{kBerlin, -1}, kBerlin));
}

TEST(Geo, BoxesExcludeTheirBorderAndMayCrossTheAntimeridian) {
    const GeoBoundingBox box{{0, 10}, {10, 0}};
    EXPECT_TRUE(inside(box, {5, 5}));
    for (const GeoPoint border : {GeoPoint{0, 5}, {10, 5}, {5, 0}, {5, 10}, {0, 0}})
        EXPECT_FALSE(inside(box, border));
    const GeoBoundingBox pacific{{170, 10}, {-170, -10}};
    EXPECT_TRUE(inside(pacific, {180, 0}));
    EXPECT_TRUE(inside(pacific, {-175, 0}));
    EXPECT_FALSE(inside(pacific, {0, 0}));
    EXPECT_FALSE(inside(pacific, {170, 0}));
    // Its south is above its north.
    EXPECT_FALSE(inside(GeoBoundingBox{{0, 0}, {10, 10}}, {5, 5}));
}

TEST(Geo, PolygonsExcludeTheirBordersAndHoles) {
    const Ring square{{0, 0}, {10, 0}, {10, 10}, {0, 10}, {0, 0}};
    const Ring hole{{4, 4}, {6, 4}, {6, 6}, {4, 6}, {4, 4}};
    const GeoPolygon polygon{square, {hole}};
    EXPECT_TRUE(inside(polygon, {2, 5}));
    EXPECT_TRUE(inside(polygon, {5, 2}));
    for (const GeoPoint out : {GeoPoint{5, 5},
                               {4, 5},
                               {4, 4},
                               {0, 0},
                               {10, 5},
                               {5, 10},
                               {11, 5},
                               {-1, 0},
                               {-1, 10},
                               {5, 11}}) {
        EXPECT_FALSE(inside(polygon, out)) << out.lon << ' ' << out.lat;
    }
    // The orientation of a ring does not matter.
    EXPECT_TRUE(inside(GeoPolygon{{square.rbegin(), square.rend()}, {}}, {5, 5}));
}

TEST(Geo, PolygonsMayBeConcaveOrCrossThemselves) {
    const Ring arrow{{0, 0}, {10, 5}, {0, 10}, {4, 5}, {0, 0}};
    EXPECT_TRUE(inside(GeoPolygon{arrow, {}}, {5, 5}));
    EXPECT_FALSE(inside(GeoPolygon{arrow, {}}, {2, 5}));
    EXPECT_FALSE(inside(GeoPolygon{arrow, {}}, {4, 5}));
    // The centre of a pentagram has winding number 2, and is inside.
    Ring star;
    for (int i = 0; i <= 5; ++i) {
        const double angle = 4 * M_PI * (i % 5) / 5;
        star.push_back({10 * std::sin(angle), 10 * std::cos(angle)});
    }
    EXPECT_TRUE(inside(GeoPolygon{star, {}}, {0, 0}));
    EXPECT_FALSE(inside(GeoPolygon{star, {}}, {0, -9}));
}

}  // namespace
}  // namespace qdrantd::model
