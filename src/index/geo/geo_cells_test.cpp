// SPDX-License-Identifier: Apache-2.0
#include "index/geo/geo_cells.hpp"

#include <cstdlib>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/model/filter/geo.hpp>

namespace qdrantd::index {
namespace {

class GeoCellsTest : public ::testing::Test {
  protected:
    GeoCellsTest() {
        const char* given = std::getenv("QDRANTD_SEED");
        seed_ = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
        random_ = Random(seed_);
    }

    double within(double low, double high) { return low + random_.unit() * (high - low); }
    /// Points lie anywhere, but mostly near a few towns. Some lie on the poles or the antimeridian.
    model::GeoPoint place() {
        if (random_.chance(0.1)) {
            return {static_cast<double>(random_.between(-2, 2)) * 90,
                    static_cast<double>(random_.between(-2, 2)) * 45};
        }
        if (random_.chance(0.3)) return {within(-180, 180), within(-90, 90)};
        const auto town = static_cast<double>(random_.below(4));
        return {within(-1, 1) + town * 59.7 - 1, within(-1, 1) + town * 25};
    }
    model::GeoPolygon polygon() {
        const auto middle = place();
        const auto size = within(0, 1) < 0.5 ? 2.0 : 40.0;
        model::GeoPolygon area;
        const auto ring = [&](double part) {
            std::vector<model::GeoPoint> points;
            for (const auto& [lon, lat] :
                 {std::pair{-1.0, -0.8}, {1.0, -1.0}, {0.7, 1.0}, {-0.9, 0.6}})
                points.push_back({middle.lon + lon * size * part, middle.lat + lat * size * part});
            points.push_back(points.front());
            return points;
        };
        area.exterior = ring(1);
        if (random_.chance(0.5)) area.interiors.push_back(ring(0.4));
        return area;
    }
    template <typename Area>
    void expect_same(const Area& area) {
        Roaring expected;
        std::uint64_t inside = 0;
        for (const auto& [slot, at] : places_) {
            if (!model::inside(area, at)) continue;
            expected.add(slot);
            ++inside;
        }
        const GeoArea query(area);
        const auto found = cells_.find(query);
        ASSERT_TRUE(found.is_exact());
        ASSERT_EQ(found.certain(), expected) << "replay: QDRANTD_SEED=" << seed_;
        const auto bounds = cells_.count(query);
        ASSERT_LE(bounds.min, inside);
        ASSERT_GE(bounds.max, inside);
        hits_ += inside;
    }

    std::uint64_t seed_ = 0;
    Random random_{0};
    GeoCells cells_;
    std::vector<std::pair<Slot, model::GeoPoint>> places_;
    std::uint64_t hits_ = 0;
};

TEST_F(GeoCellsTest, FindsThePointsInsideAnArea) {
    for (Slot slot = 0; slot < 5000; ++slot) {
        places_.emplace_back(slot, place());
        cells_.add(places_.back().second, slot);
    }
    for (int i = 0; i < 1000; ++i) {
        const auto removed = static_cast<std::size_t>(random_.below(places_.size()));
        cells_.remove(places_[removed].second, places_[removed].first);
        places_.erase(places_.begin() + static_cast<std::ptrdiff_t>(removed));
    }
    for (int i = 0; i < 100; ++i) {
        const double radius = random_.chance(0.5) ? within(0, 2e5) : within(0, 2.1e7);
        ASSERT_NO_FATAL_FAILURE(expect_same(model::GeoRadius{place(), radius}));
        ASSERT_NO_FATAL_FAILURE(expect_same(model::GeoBoundingBox{place(), place()}));
        ASSERT_NO_FATAL_FAILURE(expect_same(polygon()));
    }
    EXPECT_GT(hits_, 1000U);
}

TEST_F(GeoCellsTest, StoresAPointOncePerSlot) {
    cells_.add({1, 2}, 5);
    cells_.add({1, 2}, 5);
    cells_.add({1, 2}, 6);
    const GeoArea around(model::GeoRadius{{1, 2}, 10});
    EXPECT_EQ(cells_.find(around).certain(), Roaring::bitmapOf(2, 5, 6));
    cells_.remove({1, 2}, 5);
    EXPECT_EQ(cells_.find(around).certain(), Roaring::bitmapOf(1, 6));
    cells_.remove({1, 2}, 6);
    EXPECT_TRUE(cells_.find(around).certain().isEmpty());
}

}  // namespace
}  // namespace qdrantd::index
