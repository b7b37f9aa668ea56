// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/graph_manager.hpp"

#include <cstdint>
#include <memory>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::segment {
namespace {

/// Loads a Dot graph whose edges ignore the unequal lengths of its vectors, as older builds saved.
class OutdatedGraphTest : public ::testing::Test {
  protected:
    static constexpr Slot kSlots = 300;
    static constexpr std::uint32_t kComponents = 16;

    void SetUp() override {
        directory_ = ::testing::TempDir() + "/outdated_graph_" +
                     ::testing::UnitTest::GetInstance()->current_test_info()->name();
        ASSERT_TRUE(storage::create_directories_durably(directory_).ok());
        Random random(1);
        for (Slot slot = 0; slot < kSlots; ++slot) {
            ASSERT_TRUE(equal_.reserve(slot).ok() && unequal_.reserve(slot).ok());
            for (std::uint32_t i = 0; i < kComponents; ++i) {
                const float sign = random.chance(0.5) ? 1.0F : -1.0F;
                equal_.mutable_row(slot)[i] = sign;
                unequal_.mutable_row(slot)[i] = sign * static_cast<float>(1 + slot % 3);
            }
        }
        GraphManager original({0, directory_}, equal_, GraphManager::Tuning());
        index_everything(original);
        ASSERT_TRUE(original.save(true, false).ok());
        original.list(entry_, manifest_);
    }
    void TearDown() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }

    std::unique_ptr<GraphManager> load(std::uint64_t (*free_memory)()) {
        auto graphs =
            std::make_unique<GraphManager>(GraphManager::Options{0, directory_, false, free_memory},
                                           unequal_, GraphManager::Tuning());
        graphs->load(manifest_, entry_, kSlots);
        return graphs;
    }
    static void index_everything(GraphManager& graphs) {
        while (graphs.pending(kSlots, true) > 0)
            graphs.index_pending(
                kSlots, kSlots, [](Slot) { return true; }, true);
    }

    std::string directory_;
    vec::VectorStorage equal_{kComponents, vec::make_anonymous_chunks()};
    vec::VectorStorage unequal_{kComponents, vec::make_anonymous_chunks()};
    SegmentManifest manifest_;
    SegmentManifest::Vector entry_;
};

TEST_F(OutdatedGraphTest, IsRebuiltIfMemorySuffices) {
    const auto graphs = load([]() -> std::uint64_t { return UINT64_MAX; });
    ASSERT_TRUE(graphs->serving()->index().has_outdated_edges());
    index_everything(*graphs);
    EXPECT_FALSE(graphs->serving()->index().has_outdated_edges());
    EXPECT_EQ(graphs->serving()->indexed_end(), kSlots);
}

TEST_F(OutdatedGraphTest, KeepsServingIfASecondGraphWouldNotFit) {
    const auto graphs = load([]() -> std::uint64_t { return 0; });
    const auto loaded = graphs->serving();
    ASSERT_TRUE(loaded->index().has_outdated_edges());
    index_everything(*graphs);
    EXPECT_EQ(graphs->serving(), loaded);
    EXPECT_EQ(graphs->bytes(), loaded->index().bytes());
}

}  // namespace
}  // namespace qdrantd::segment
