// SPDX-License-Identifier: Apache-2.0
// Random histories of several Nodes with lost, duplicated and reordered messages, crashes around
// writes, failing disks and membership changes. No acknowledged change may be lost.
#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "consensus/testing/meta_commands.hpp"
#include "consensus/testing/node_cluster.hpp"

namespace qdrantd::consensus {
namespace {

class History {
  public:
    explicit History(std::uint64_t seed) : random_(seed), cluster_(random_.next()) {
        cluster_.options.compact_entries = 1 + random_.below(40);
    }

    void run() {
        form();
        if (::testing::Test::HasFailure()) return;
        cluster_.loss = random_.chance(0.5) ? random_.unit() * 0.2 : 0;
        cluster_.duplication = random_.chance(0.5) ? random_.unit() * 0.3 : 0;
        cluster_.reordering = random_.chance(0.5) ? random_.unit() * 0.5 : 0;
        for (int step = 0; step < 250 && !::testing::Test::HasFailure(); ++step) {
            one_step();
            for (auto ticks = random_.below(4); ticks > 0; --ticks)
                cluster_.tick();
        }
        heal();
    }

    [[nodiscard]] std::size_t acknowledged() const { return acknowledged_; }

  private:
    void form() {
        cluster_.bootstrap(PeerId(1));
        const auto peers = 2 + random_.below(3);
        for (std::uint64_t id = 2; id <= peers; ++id) {
            ASSERT_TRUE(cluster_.admit_and_join(PeerId(id), PeerId(1)));
            members_.insert(PeerId(id));
        }
        members_.insert(PeerId(1));
        ASSERT_TRUE(cluster_.run_until([this] { return cluster_.converged(); }));
    }

    void one_step() {
        const auto up = cluster_.up();
        const auto pick = [this](const std::set<PeerId>& from) {
            return *std::next(from.begin(),
                              static_cast<std::ptrdiff_t>(random_.below(from.size())));
        };
        if (!up.empty() && random_.chance(0.7)) {
            const auto key = "k" + std::to_string(keys_.size());
            keys_.emplace_back(key, cluster_.propose(pick(up), meta::SetClusterKey{key, "1"}));
            return;
        }
        switch (random_.below(12)) {
            case 0:
                if (!up.empty()) cluster_.crash(pick(up));
                break;
            case 1:
                if (!up.empty()) {
                    cluster_.disk(pick(up)).fail_writes(1, {ErrorCode::kIo, "simulated"});
                }
                break;
            case 2:
                isolate();
                break;
            case 3:
                cluster_.cut = {};
                break;
            case 4:
                if (!up.empty()) cluster_.node(pick(up)).request_snapshot();
                break;
            default: {
                const auto peer = pick(members_);
                if (!cluster_.is_up(peer)) restart(peer);
            }
        }
    }

    void isolate() {
        const auto isolated = PeerId(1 + random_.below(members_.size()));
        const bool both = random_.chance(0.5);
        cluster_.cut = [isolated, both](const raft::Message& message) {
            return message.from == isolated || (both && message.to == isolated);
        };
    }

    void restart(PeerId peer) {
        ASSERT_TRUE(cluster_.restart(peer)) << describe(*cluster_.failure(peer));
    }

    void heal() {
        cluster_.loss = cluster_.duplication = cluster_.reordering = 0;
        cluster_.cut = {};
        ASSERT_TRUE(cluster_.run_until([this] {
            for (const auto peer : members_) {
                // An injected write failure may still be pending.
                if (!cluster_.is_up(peer)) restart(peer);
            }
            return cluster_.up().size() == members_.size() && cluster_.converged();
        }));
        const auto& state = cluster_.published(cluster_.leader())->state;
        std::size_t acknowledged = 0;
        for (const auto& [key, number] : keys_) {
            const auto& result = cluster_.result_of(number);
            if (!result || !result->ok()) continue;
            ++acknowledged;
            EXPECT_TRUE(state.cluster_keys().contains(key)) << key << " is lost";
        }
        acknowledged_ = acknowledged;
        for (const auto peer : members_)
            EXPECT_EQ(cluster_.published(peer)->state.hash(), state.hash());
    }

    Random random_;
    NodeCluster cluster_;
    std::set<PeerId> members_;
    std::vector<std::pair<std::string, std::size_t>> keys_;
    std::size_t acknowledged_ = 0;
};

TEST(NodeRandom, NothingAcknowledgedIsLostAndAllPeersAgree) {
    const bool replay = std::getenv("QDRANTD_SEED") != nullptr;
    Random seeds(test_seed());
    std::size_t acknowledged = 0;
    for (int i = 0; i < (replay ? 1 : 40) && !HasFailure(); ++i) {
        const auto seed = replay ? test_seed() : seeds.next();
        SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(seed) +
                     " consensus_test --gtest_filter=NodeRandom.NothingAcknowledged*");
        History history(seed);
        history.run();
        acknowledged += history.acknowledged();
    }
    EXPECT_GT(acknowledged, replay ? 0U : 1000U);
}

/// Forms a cluster and proposes changes, crashing the peer that reaches the n-th fault point.
/// Returns the number of fault points reached.
std::uint64_t run_with_crash_at(std::uint64_t seed, std::uint64_t n) {
    NodeCluster cluster(seed);
    cluster.options.compact_entries = 6;
    std::uint64_t points = 0;
    install_fault_handler([&](std::string_view) { return points++ == n; });
    std::set<PeerId> members{PeerId(1)};
    const auto revive = [&] {
        for (const auto peer : members) {
            if (cluster.is_up(peer)) continue;
            EXPECT_TRUE(cluster.restart(peer)) << describe(*cluster.failure(peer));
        }
        return false;
    };
    cluster.bootstrap(PeerId(1));
    for (std::uint64_t id = 2; id <= 3; ++id) {
        for (int attempt = 0; attempt < 3 && !members.contains(PeerId(id)); ++attempt) {
            cluster.run_until([&] { return revive() || cluster.leader() != PeerId{}; });
            if (cluster.admit_and_join(PeerId(id), cluster.leader())) members.insert(PeerId(id));
        }
    }
    std::vector<std::size_t> numbers;
    for (int i = 0; i < 15; ++i) {
        revive();
        const auto up = cluster.up();
        if (!up.empty()) {
            numbers.push_back(
                cluster.propose(*up.rbegin(), meta::SetClusterKey{"k" + std::to_string(i), "1"}));
        } else {
            numbers.push_back(SIZE_MAX);
        }
        cluster.tick();
    }
    EXPECT_TRUE(cluster.run_until([&] {
        revive();
        return cluster.up().size() == 3 && cluster.converged();
    })) << "crash at point "
        << n;
    install_fault_handler({});
    if (cluster.leader() == PeerId{}) return points;
    const auto& keys = cluster.published(cluster.leader())->state.cluster_keys();
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        if (numbers[i] == SIZE_MAX) continue;
        const auto& result = cluster.result_of(numbers[i]);
        if (result && result->ok()) {
            EXPECT_TRUE(keys.contains("k" + std::to_string(i))) << "crash at point " << n;
        }
    }
    return points;
}

TEST(NodeRandom, ACrashAtAnyPersistedPointLosesNothing) {
    const auto seed = test_seed();
    SCOPED_TRACE("replay: QDRANTD_SEED=" + std::to_string(seed) +
                 " consensus_test --gtest_filter=NodeRandom.ACrash*");
    const auto points = run_with_crash_at(seed, UINT64_MAX);
    EXPECT_GT(points, 60U);
    Random random(seed);
    const auto stride = std::max<std::uint64_t>(1, points / 60);
    for (std::uint64_t n = random.below(stride); n < points && !HasFailure(); n += stride)
        run_with_crash_at(seed, n);
}

}  // namespace
}  // namespace qdrantd::consensus
