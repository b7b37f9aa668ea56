// SPDX-License-Identifier: Apache-2.0
#include <atomic>
#include <future>
#include <map>

#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/tenants/tenant_graphs.hpp"
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

/// Has 4,000 points of the tenant "large", interleaved with 2,000 points of ten small tenants. The
/// low `ef_construct` makes a graph pay off from about 2,500 points.
class TenantSearchTest : public ::testing::Test {
  protected:
    using Strategy = model::ReadStrategy;
    static constexpr std::uint32_t kComponents = 48;
    static constexpr std::uint64_t kPoints = 6000;
    struct Stored {
        model::DenseVector vector;
        std::string tenant;
    };

    static model::CollectionConfig recipe() {
        auto config = config_of(kComponents, model::Distance::kEuclid);
        config.hnsw = {.m = 0, .ef_construct = 20, .full_scan_threshold = 10, .payload_m = 16};
        config.optimizers.indexing_threshold = 1;
        return config;
    }
    void SetUp() override {
        create_index({.type = model::FieldType::kKeyword, .is_tenant = true});
        put(0, kPoints, [](std::uint64_t id) {
            return id % 3 != 0 ? "large" : "small" + std::to_string(id % 10);
        });
        s_.index_all();
    }
    void create_index(const model::FieldSchema& schema) {
        s_.schema()[path_of("tenant")] = schema;
        ASSERT_TRUE(s_->create_field_index(path_of("tenant"), schema).ok());
    }
    void reconfigure() {
        ASSERT_TRUE(s_->set_config(s_.config()).ok());
        s_.index_all();
    }
    /// Varies in six directions only, so that a small graph has a high recall.
    static model::DenseVector draw(Random& random) {
        model::DenseVector vector(kComponents);
        for (std::uint32_t i = 0; i < kComponents; ++i)
            vector[i] = i < 6 ? static_cast<float>(random.unit()) : vector[i - 6];
        return vector;
    }
    void put(std::uint64_t first, std::uint64_t end,
             const std::function<std::string(std::uint64_t)>& tenant_of) {
        PutPoints put;
        for (auto id = first; id < end; ++id) {
            const auto& point = stored_[id] = {draw(random_), tenant_of(id)};
            const auto json =
                R"({"tenant":")" + point.tenant + R"(","digit":)" + std::to_string(id % 10) + "}";
            put.points.push_back({model::PointId(id), {{"", point.vector}}, payload_of_json(json)});
        }
        s_.apply(put);
    }
    void move_to(const std::string& tenant, std::uint64_t first, std::uint64_t end) {
        PatchPayload patch;
        patch.payload = payload_of_json(R"({"tenant":")" + tenant + R"("})");
        for (auto id = first; id < end; ++id) {
            stored_.at(id).tenant = tenant;
            patch.ids.emplace_back(id);
        }
        s_.apply(patch);
    }
    void remove(std::uint64_t first, std::uint64_t end) {
        RemovePoints remove;
        for (auto id = first; id < end; ++id) {
            stored_.erase(id);
            remove.ids.emplace_back(id);
        }
        s_.apply(remove);
    }
    /// The ids of the tenant's points whose last digit is below `digits`, closest first.
    std::vector<std::uint64_t> brute_force(const model::DenseVector& query,
                                           const std::string& tenant, std::uint64_t digits) const {
        std::multimap<float, std::uint64_t> ranked;
        for (const auto& [id, point] : stored_) {
            if (point.tenant != tenant || id % 10 >= digits) continue;
            ranked.emplace(
                vec::reference_squared_euclid(point.vector.data(), query.data(), kComponents), id);
        }
        std::vector<std::uint64_t> ids;
        for (const auto& entry : ranked)
            ids.push_back(entry.second);
        return ids;
    }
    /// Checks the recall and the filter of several searches, and returns the last one's strategy.
    Strategy search(const model::Filter& filter, const std::string& tenant,
                    std::uint64_t digits = 10) {
        std::ptrdiff_t correct = 0;
        for (int i = 0; i < 20; ++i) {
            const auto query = draw(random_);
            auto request = nearest(query, 10);
            request.filter = filter;
            report_ = {};
            const auto found = s_->query(request, Deadline::never(), nullptr, &report_).value();
            const auto expected = brute_force(query, tenant, digits);
            EXPECT_EQ(found.size(), 10U);
            for (const auto id : numeric_ids(found)) {
                EXPECT_EQ(std::count(expected.begin(), expected.end(), id), 1) << id;
                correct += std::count(expected.begin(), expected.begin() + 10, id);
            }
        }
        EXPECT_GE(correct, 196) << replay_command(run_seed());
        return report_.strategy;
    }
    Strategy search(const std::string& tenant) {
        return search(keyword_filter("tenant", tenant), tenant);
    }

    SegmentFixture s_{recipe()};
    model::ReadReport report_;

  private:
    Random random_{run_seed()};
    std::map<std::uint64_t, Stored> stored_;
};

TEST_F(TenantSearchTest, SearchesLargeTenantsByGraphAndScansSmallOnesQuantized) {
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    EXPECT_LT(report_.points_scored, 1500U);
    EXPECT_EQ(search("small1"), Strategy::kFilteredScan);
    EXPECT_EQ(report_.points_scored, 200U);
    EXPECT_LT(report_.vectors_read, 50U);
    EXPECT_EQ(s_->info().indexed_vectors, 4000U);
    EXPECT_EQ(s_->info().pending_vectors, 0U);
}

TEST_F(TenantSearchTest, AppliesTheWholeFilter) {
    put(kPoints, 3 * kPoints, [](std::uint64_t) { return "large"; });
    s_.index_all();
    auto filter = below_filter("digit", 7);
    filter.must.emplace_back(
        model::SubFilter{std::make_shared<model::Filter>(keyword_filter("tenant", "large"))});
    EXPECT_EQ(search(filter, "large", 7), Strategy::kTenantGraph);
    EXPECT_GT(report_.payloads_checked, 0U);
    ASSERT_TRUE(s_->create_field_index(path_of("digit"), {model::FieldType::kInteger}).ok());
    EXPECT_EQ(search(filter, "large", 7), Strategy::kTenantGraph);
    EXPECT_EQ(report_.payloads_checked, 0U);
    filter.must.front() = below_filter("digit", 1).must.front();
    EXPECT_EQ(search(filter, "large", 1), Strategy::kFilteredScan);
}

TEST_F(TenantSearchTest, FindsPointsThatArriveOrMoveBeforeAndAfterTheyAreIndexed) {
    put(kPoints, kPoints + 400, [](std::uint64_t) { return "large"; });
    put(5000, 5200, [](std::uint64_t) { return "large"; });
    move_to("large", 0, 600);
    move_to("small1", 600, 900);
    remove(900, 1200);
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    EXPECT_EQ(search("small1"), Strategy::kFilteredScan);
    while (s_->index_some(300) > 0)
        EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    EXPECT_EQ(s_->info().indexed_vectors, 4800U);
}

TEST_F(TenantSearchTest, MovesTheGraphWhenPayloadUpdatesRenameTheTenant) {
    move_to("renamed", 0, 5000);
    EXPECT_EQ(search("renamed"), Strategy::kFilteredScan);
    EXPECT_GT(s_->info().pending_vectors, 0U);
    s_.index_all();
    EXPECT_EQ(search("renamed"), Strategy::kTenantGraph);
    EXPECT_EQ(search("large"), Strategy::kFilteredScan);
    EXPECT_EQ(s_->info().indexed_vectors, 5000U);
}

TEST_F(TenantSearchTest, DropsTheGraphWhenTheTenantShrinks) {
    const auto bytes = s_->memory().vectors.at("").index.ram_bytes;
    remove(0, 3000);
    s_.index_all();
    EXPECT_GT(s_->info().indexed_vectors, 0U);
    search("large");
    remove(3000, 5000);
    s_.index_all();
    EXPECT_EQ(s_->info().indexed_vectors, 0U);
    EXPECT_LT(s_->memory().vectors.at("").index.ram_bytes, bytes);
    EXPECT_EQ(search("large"), Strategy::kFilteredScan);
}

TEST_F(TenantSearchTest, RebuildsTheGraphAfterARestartOnceThePayloadIndexIsLoaded) {
    s_.checkpoint(true);
    s_.set_defer_payload_load(true);
    ASSERT_TRUE(s_.reopen().ok());
    s_.index_all();
    ASSERT_TRUE(s_->payload_index_load().finish().ok());
    s_.index_all();
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
}

TEST_F(TenantSearchTest, FollowsTheCollectionSettings) {
    s_.config().optimizers.indexing_threshold = 0;
    reconfigure();
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    s_.config().hnsw.payload_m = 0;
    reconfigure();
    EXPECT_EQ(search("large"), Strategy::kFilteredScan);
    s_.config() = recipe();
    s_.config().hnsw.m = 16;
    s_.config().quantization = {model::ScalarQuantization()};
    reconfigure();
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    s_.config().hnsw.payload_m.reset();
    reconfigure();
    EXPECT_NE(search("large"), Strategy::kTenantGraph);
}

TEST_F(TenantSearchTest, FollowsTheIndexSettings) {
    create_index({.type = model::FieldType::kKeyword, .is_tenant = true, .enable_hnsw = false});
    s_.index_all();
    EXPECT_EQ(search("large"), Strategy::kFilteredScan);
    create_index({.type = model::FieldType::kKeyword, .is_tenant = true});
    s_.index_all();
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
    s_->delete_field_index(path_of("tenant"));
    s_.index_all();
    EXPECT_EQ(s_->info().indexed_vectors, 0U);
}

TEST_F(TenantSearchTest, AcceptsAnySpellingOfAUuid) {
    const std::string uuid = "550e8400-e29b-41d4-a716-446655440000";
    move_to(uuid, 0, kPoints);
    create_index({.type = model::FieldType::kUuid, .is_tenant = true});
    s_.index_all();
    EXPECT_EQ(search(uuid), Strategy::kTenantGraph);
    EXPECT_EQ(search(keyword_filter("tenant", "550E8400-E29B-41D4-A716-446655440000"), uuid),
              Strategy::kTenantGraph);
}

TEST_F(TenantSearchTest, FindsEachNewPointWhileTwoThreadsIndex) {
    std::atomic<bool> is_done{false};
    const auto index = [&] {
        while (!is_done)
            s_->index_some(64);
    };
    auto first = std::async(std::launch::async, index);
    auto second = std::async(std::launch::async, index);
    for (auto id = kPoints; id < kPoints + 3000; id += 100) {
        put(id, id + 100, [](std::uint64_t) { return "large"; });
        const auto vectors = s_->vectors_of(model::PointId(id)).value();
        auto request = nearest(std::get<model::DenseVector>(vectors.front().value), 1);
        request.filter = keyword_filter("tenant", "large");
        EXPECT_EQ(numeric_ids(s_->query(request, Deadline::never()).value()), std::vector{id});
    }
    is_done = true;
    first.get();
    second.get();
    s_.index_all();
    EXPECT_EQ(search("large"), Strategy::kTenantGraph);
}

TEST(TenantGraphsTest, CreatesNoGraphWithoutEnoughMemory) {
    constexpr Slot kSlots = 100;
    vec::VectorStorage vectors(4, vec::make_anonymous_chunks());
    ASSERT_TRUE(vectors.reserve(kSlots).ok());
    TenantSlots slots;
    slots.all.addRange(0, kSlots);
    slots.live = slots.all;
    TenantGraphs graphs(vectors, "directory");
    const auto count_with = [&](std::uint64_t (*free_memory)()) {
        graphs.update({{Tenant(path_of("tenant"), "a"), slots}}, {{}, kSlots, true, free_memory},
                      [](Slot) { return true; });
        return graphs.all()->size();
    };
    EXPECT_EQ(count_with([]() -> std::uint64_t { return 1000; }), 0U);
    EXPECT_EQ(count_with([]() -> std::uint64_t { return UINT64_MAX; }), 1U);
}

}  // namespace
}  // namespace qdrantd::segment
