// SPDX-License-Identifier: Apache-2.0
// Test fixtures of the cluster module: a replicated log without a network, a transport that catches
// peers up on request, and a restartable peer built on them.
#pragma once

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>
#include <qdrantd/consensus/transport.hpp>

#include "cluster/catalog/replicated_collections.hpp"
#include "cluster/node/shard_client_factory.hpp"
#include "cluster/query/local_query_service.hpp"
#include "cluster/requests/local_point_service.hpp"

namespace qdrantd::cluster {

inline constexpr PeerId kSelf{1};
inline constexpr PeerId kOther{2};

/// Polls `done` until it returns true. Returns false after a timeout.
template <typename Done>
bool eventually(Done done) {
    const auto deadline = Deadline::after(std::chrono::seconds(30));
    while (!done()) {
        if (deadline.passed()) return false;
        std::this_thread::yield();
    }
    return true;
}

inline std::uint64_t test_seed() {
    const char* from_env = std::getenv("QDRANTD_SEED");
    return from_env != nullptr ? std::strtoull(from_env, nullptr, 10) : Random::entropy();
}

inline std::string replay_command(std::uint64_t seed) {
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    return fmt::format("replay: QDRANTD_SEED={} cluster_test --gtest_filter={}.{}", seed,
                       test->test_suite_name(), test->name());
}

/// The committed entries, which every FakeLog applies in order.
struct CommittedEntries {
    std::mutex mutex;
    std::vector<meta::Change> entries;
};

/// One peer's view of the committed entries. A change proposed here is committed and applied
/// immediately; the changes of other peers arrive through catch_up(). Like a disk, the log outlives
/// its observers.
class FakeLog final : public consensus::MetaLog {
  public:
    explicit FakeLog(std::shared_ptr<CommittedEntries> committed)
        : committed_(std::move(committed)),
          published_(std::make_shared<const consensus::MetaSnapshot>()) {}

    void observe(consensus::MetaObserver* observer) {
        const std::lock_guard apply_lock(applying_);
        observer_ = observer;
    }
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        const std::lock_guard lock(mutex_);
        return published_;
    }
    void propose(meta::Change change, Deadline, Reply<bool> reply) override {
        std::size_t index = 0;
        {
            const std::lock_guard lock(committed_->mutex);
            committed_->entries.push_back(std::move(change));
            index = committed_->entries.size();
        }
        reply(catch_up(index));
    }
    void barrier(Deadline, Reply<std::uint64_t> reply) override {
        if (without_leader) {
            reply(Error{ErrorCode::kTimeout, "no leader"});
            return;
        }
        ignore_result(catch_up(), "the proposer gets the result");
        reply(Result<std::uint64_t>(published()->index));
    }
    std::atomic<bool> without_leader = false;

    /// Applies entries up to `index` and returns the result of that entry.
    Result<bool> catch_up(std::size_t index = SIZE_MAX) {
        const std::lock_guard apply_lock(applying_);
        Result<bool> result = true;
        while (published()->index < index) {
            const auto before = published();
            std::optional<meta::Change> change;
            {
                const std::lock_guard lock(committed_->mutex);
                if (before->index < committed_->entries.size())
                    change = committed_->entries[before->index];
            }
            if (!change) break;
            auto next = std::make_shared<consensus::MetaSnapshot>(*before);
            ++next->index;
            auto outcome = next->state.apply({{}, std::move(*change)});
            if (next->index == index) result = outcome.result;
            publish(next, std::move(outcome.deltas));
        }
        return result;
    }
    /// Simulates the installation of a snapshot of all committed entries.
    void install_snapshot() {
        const std::lock_guard apply_lock(applying_);
        auto next = std::make_shared<consensus::MetaSnapshot>(*published());
        {
            const std::lock_guard lock(committed_->mutex);
            for (; next->index < committed_->entries.size(); ++next->index)
                ignore_result(next->state.apply({{}, committed_->entries[next->index]}).result,
                              "the proposer gets the result");
        }
        set(next);
        if (observer_ != nullptr) observer_->on_replaced(next);
    }

  private:
    void set(std::shared_ptr<const consensus::MetaSnapshot> next) {
        const std::lock_guard lock(mutex_);
        published_ = std::move(next);
    }
    void publish(const std::shared_ptr<consensus::MetaSnapshot>& next,
                 std::vector<meta::Delta> deltas) {
        set(next);
        if (observer_ != nullptr) observer_->on_applied(next, std::move(deltas));
    }

    const std::shared_ptr<CommittedEntries> committed_;
    std::mutex applying_;
    consensus::MetaObserver* observer_ = nullptr;
    mutable std::mutex mutex_;
    std::shared_ptr<const consensus::MetaSnapshot> published_;
};

/// Adds members to the cluster of `log`.
inline void add_members(FakeLog& log, std::initializer_list<PeerId> peers) {
    for (const auto peer : peers) {
        log.propose(meta::PutPeer{peer, fmt::format("http://{}/", peer.value)}, Deadline::never(),
                    [](const Result<bool>& added) { EXPECT_TRUE(added.ok()); });
    }
}

/// Accesses the logs of other peers directly.
class FakeTransport final : public consensus::Transport {
  public:
    void set_peers(const std::map<PeerId, std::string>&) override {}
    void send(raft::Message) override {}
    void request_report(PeerId peer, Deadline, Reply<consensus::PeerReport> reply) override {
        const auto found = logs.find(peer);
        if (found == logs.end()) {
            reply(Error{ErrorCode::kUnavailable, "no such peer"});
            return;
        }
        consensus::PeerReport report;
        report.id = peer;
        report.commit = report.applied = found->second->published()->index;
        if (peer == leader) report.role = "Leader";
        reply(std::move(report));
    }
    void wait_applied(PeerId peer, std::uint64_t index, Deadline,
                      Reply<std::uint64_t> reply) override {
        const auto found = logs.find(peer);
        if (found == logs.end()) {
            reply(Error{ErrorCode::kUnavailable, "no such peer"});
            return;
        }
        ignore_result(found->second->catch_up(index), "the proposer gets the result");
        reply(found->second->published()->index);
    }
    [[nodiscard]] std::map<std::string, consensus::SendFailure> send_failures() const override {
        return failures;
    }

    std::map<PeerId, FakeLog*> logs;
    PeerId leader;  // reports itself as the leader
    std::map<std::string, consensus::SendFailure> failures;
};

/// Delivers calls to the other peer's handler on the caller's thread.
class FakeCalls final : public PeerCalls {
  public:
    explicit FakeCalls(PeerId self) : self_(self) {}
    void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override {
        const auto found = handlers.find(to);
        if (found == handlers.end()) {
            reply(Error{ErrorCode::kUnavailable, "no such peer"});
        } else {
            found->second->handle(self_, kind, std::move(body), deadline, std::move(reply));
        }
    }
    void send_message(PeerId to, std::string message) override {
        const auto found = handlers.find(to);
        if (found != handlers.end()) found->second->on_message(self_, std::move(message));
    }
    [[nodiscard]] bool connection_refused(PeerId peer) const override {
        return refusing.contains(peer);
    }

    /// Do not change these while a call is in flight.
    std::map<PeerId, PeerCallHandler*> handlers;
    std::set<PeerId> refusing;

  private:
    const PeerId self_;
};

/// The services of one peer, on a log that outlives it.
class TestPeer {
  public:
    TestPeer(std::string directory, PeerId self, FakeLog& log, consensus::Transport* transport,
             ReplicaReportCollector* reports = nullptr)
        : log_(log),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          control_({.name = "control"}),
          reconciling_({.name = "reconcile"}),
          searchers_({.name = "search", .threads = 2}),
          writers_({.name = "write", .threads = 2}),
          background_({.name = "background", .threads = 2}),
          calls(self),
          reconciler({std::move(directory), self, &registry, &reconciling_, &searchers_, shard(),
                      &clients_}),
          inference({}, searchers_),
          points(registry, inference, searchers_, std::chrono::seconds(30)),
          queries({&registry, &searchers_, &inference, std::chrono::seconds(30)}),
          collections(
              {.cluster = {.self = self, .log = &log, .transport = transport, .calls = &calls},
               .options = &options_,
               .reconciler = &reconciler,
               .registry = &registry,
               .control = &control_,
               .reports = reports}),
          shard_handler({self, &registry,
                         [this](std::uint64_t uid, std::uint64_t index, Deadline deadline,
                                Reply<bool> reply) {
                             reconciler.when_reconciled(uid,
                                                        std::max(index, log_.published()->index),
                                                        deadline, std::move(reply));
                         }}) {
        clients_.connect({{.self = self, .log = &log, .calls = &calls}});
        shard_handler.register_handlers(table);
    }
    ~TestPeer() { stop(); }

    Status start(bool joining = false) {
        log_.observe(&reconciler);
        QD_TRY(reconciler.load(log_.published(), joining));
        reconciler.start();
        return {};
    }
    void stop() {
        reconciler.begin_shutdown();
        log_.observe(nullptr);
        control_.stop();
        reconciling_.stop();
        reconciler.stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
    }

    Result<bool> create(const std::string& name, std::optional<std::uint32_t> shards = {},
                        std::uint32_t replicas = 1) {
        model::CreateCollection request;
        request.vectors.single = true;
        request.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        request.shard_number = shards;
        request.replication_factor = replicas;
        return sync_wait<bool>([&](auto reply) {
            collections.create(name, request, default_deadline(), std::move(reply));
        });
    }
    Result<bool> remove(const std::string& name) {
        return sync_wait<bool>(
            [&](auto reply) { collections.remove(name, default_deadline(), std::move(reply)); });
    }
    Result<CollectionInfo> info(const std::string& name) {
        return sync_wait<CollectionInfo>(
            [&](auto reply) { collections.get(name, std::move(reply)); });
    }
    Result<std::vector<model::UpdateResult>> put(const std::string& name, std::uint64_t first,
                                                 std::uint64_t count) {
        model::UpsertPoints upsert;
        for (auto id = first; id < first + count; ++id) {
            upsert.points.push_back({model::PointId(id),
                                     {{"", model::DenseVector{1, 2}}},
                                     model::Payload::trusted(R"({"k":1})")});
        }
        return sync_wait<std::vector<model::UpdateResult>>([&](auto reply) {
            points.update(name, {std::move(upsert)}, {true, default_deadline()}, std::move(reply));
        });
    }
    Result<std::uint64_t> count(const std::string& name) {
        return sync_wait<std::uint64_t>(
            [&](auto reply) { points.count(name, {}, {}, std::move(reply)); });
    }
    static Deadline default_deadline() { return Deadline::after(std::chrono::seconds(60)); }

  private:
    shard::ShardOptions shard() {
        shard::ShardOptions options;
        options.durability = shard::Durability::kOs;
        options.writers = &writers_;
        options.background = &background_;
        options.shared = &shared_;
        return options;
    }

    FakeLog& log_;
    const NodeOptions options_;
    ShardClientFactory clients_;
    storage::SharedResources shared_;
    TaskQueue control_;
    TaskQueue reconciling_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;

  public:
    FakeCalls calls;
    CollectionRegistry registry;
    Reconciler reconciler;
    InferenceClient inference;
    LocalPointService points;
    LocalQueryService queries;
    ReplicatedCollections collections;
    ShardRpcHandler shard_handler;
    CallTable table;
};

/// An empty directory for one test.
class TestDirectory {
  public:
    explicit TestDirectory(const std::string& parent = ::testing::TempDir())
        : path_(std::filesystem::path(parent) /
                fmt::format("qdrantd_cluster_{:016x}", Random::entropy())) {
        std::filesystem::create_directories(path_);
    }
    ~TestDirectory() { std::filesystem::remove_all(path_); }
    TestDirectory(const TestDirectory&) = delete;
    TestDirectory& operator=(const TestDirectory&) = delete;
    [[nodiscard]] std::string sub(const std::string& name) const { return (path_ / name).string(); }

  private:
    const std::filesystem::path path_;
};

}  // namespace qdrantd::cluster
