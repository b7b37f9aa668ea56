// SPDX-License-Identifier: Apache-2.0
// Simulates a power loss of the whole cluster at a random disk operation, which drops or tears
// unsynced data. After the restart, no peer may vote twice in a term (NodeCluster tracks votes
// across restarts), and no acknowledged change may be missing.
#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include "consensus/testing/meta_commands.hpp"
#include "consensus/testing/node_cluster.hpp"

namespace qdrantd::consensus {
namespace {

using storage::FaultInjectionDisk;

struct Totals {
    std::size_t cuts = 0;
    std::size_t acknowledged = 0;
    raft::Term terms = 0;
};

class PowerLoss {
  public:
    explicit PowerLoss(std::uint64_t seed)
        : random_(seed), cluster_(random_.next(), [this](PeerId peer) { return disk_of(peer); }) {
        cluster_.options.compact_entries = 4 + random_.below(30);
        plug_in(FaultInjectionDisk::Content::kNone);
    }

    void run(Totals& totals) {
        cluster_.bootstrap(PeerId(1));
        for (std::uint64_t id = 2; id <= 3; ++id)
            ASSERT_TRUE(cluster_.admit_and_join(PeerId(id), PeerId(1)));
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.converged(); }));
        for (int cycle = 0; cycle < 3 && !::testing::Test::HasFailure(); ++cycle) {
            disk_->power_off_at(random_.below(random_.chance(0.3) ? 60 : 600));
            run_workload();
            cut_power();
            ++totals.cuts;
            recover();
        }
        totals.acknowledged += acknowledged_;
        if (!cluster_.up().empty()) {
            totals.terms += cluster_.node(PeerId(1)).raft_status().hard_state.term;
        }
    }

  private:
    std::pair<DurableMeta::Opener, std::string> disk_of(PeerId peer) {
        const auto path = directory_ / "disk/peer" + std::to_string(peer.value);
        return {[this, path](storage::OpenMode mode) {
                    return open_meta_database(path, *shared_, mode);
                },
                path + ".mark"};
    }

    void plug_in(FaultInjectionDisk::Content content) {
        disk_ = std::make_unique<FaultInjectionDisk>(directory_ / "disk", content);
        shared_ = std::make_unique<storage::SharedResources>(
            storage::SharedResources::Options{.env = disk_->env()});
    }

    /// Runs the workload until the power fails.
    void run_workload() {
        for (int step = 0; step < 400 && !disk_->is_off(); ++step) {
            const auto up = cluster_.up();
            if (!up.empty()) {
                const auto peer =
                    *std::next(up.begin(), static_cast<std::ptrdiff_t>(random_.below(up.size())));
                if (random_.chance(0.04)) {
                    cluster_.crash(peer);
                } else {
                    const auto key = "k" + std::to_string(keys_.size());
                    keys_.emplace_back(key, cluster_.propose(peer, meta::SetClusterKey{key, "1"}));
                }
            }
            for (std::uint64_t id = 1; id <= 3; ++id) {
                if (cluster_.is_up(PeerId(id)) || !random_.chance(0.1)) continue;
                if (!cluster_.restart(PeerId(id))) {
                    EXPECT_TRUE(disk_->is_off()) << describe(*cluster_.failure(PeerId(id)));
                }
            }
            cluster_.tick();
        }
    }

    void cut_power() {
        disk_->power_off();
        for (std::uint64_t id = 1; id <= 3; ++id)
            cluster_.crash(PeerId(id));
        shared_.reset();
        disk_->write_image(directory_ / "image", random_);
        disk_.reset();
        std::filesystem::remove_all(directory_ / "disk");
        std::filesystem::rename(directory_ / "image", directory_ / "disk");
        plug_in(FaultInjectionDisk::Content::kKeep);
    }

    void recover() {
        for (std::uint64_t id = 1; id <= 3; ++id) {
            ASSERT_TRUE(cluster_.restart(PeerId(id)))
                << "peer " << id << ": " << describe(*cluster_.failure(PeerId(id)));
        }
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.converged(); }));
        const auto& keys = cluster_.published(PeerId(1))->state.cluster_keys();
        acknowledged_ = 0;
        for (const auto& [key, number] : keys_) {
            const auto& result = cluster_.result_of(number);
            if (!result || !result->ok()) continue;
            ++acknowledged_;
            EXPECT_TRUE(keys.contains(key)) << key << " was acknowledged and is lost";
        }
    }

    TestDirectory directory_{"consensus_power_loss"};
    Random random_;
    std::unique_ptr<FaultInjectionDisk> disk_;
    std::unique_ptr<storage::SharedResources> shared_;
    NodeCluster cluster_;
    std::vector<std::pair<std::string, std::size_t>> keys_;
    std::size_t acknowledged_ = 0;
};

TEST(ConsensusPowerLoss, NoDoubleVoteAndNoLostCommit) {
    const bool replay = std::getenv("QDRANTD_SEED") != nullptr;
    Random seeds(test_seed());
    Totals totals;
    for (int i = 0; i < (replay ? 1 : 8) && !HasFailure(); ++i) {
        const auto seed = replay ? test_seed() : seeds.next();
        SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(seed) + " consensus_crash_test");
        PowerLoss(seed).run(totals);
    }
    EXPECT_GT(totals.acknowledged, replay ? 0U : 50U);
    std::printf("power cuts %zu, changes acknowledged %zu, terms %zu\n", totals.cuts,
                totals.acknowledged, static_cast<std::size_t>(totals.terms));
}

}  // namespace
}  // namespace qdrantd::consensus
