// SPDX-License-Identifier: Apache-2.0
// What tests of this module share: a replicated log without a network, a transport that brings
// peers up to date when asked, and a peer on top of them that can be restarted. For tests only.
#pragma once

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/routing/remote_shard_client.hpp>
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/consensus/transport.hpp>

#include "cluster/requests/local_point_service.hpp"
#include "cluster/query/local_query_service.hpp"
#include "cluster/catalog/replicated_collections.hpp"

namespace qdrantd::cluster {

inline std::uint64_t test_seed() {
    const char* given = std::getenv("QDRANTD_SEED");
    return given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
}

inline std::string replay_command(std::uint64_t seed) {
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    return fmt::format("replay: QDRANTD_SEED={} cluster_test --gtest_filter={}.{}", seed,
                       test->test_suite_name(), test->name());
}

/// The agreed entries, which every FakeLog applies in their order.
struct CommittedEntries {
    std::mutex mutex;
    std::vector<meta::Change> entries;
};

/// One peer's view of the agreed entries. A change proposed here is agreed and applied at once; the
/// others' changes come with catch_up(). Outlives its observers, as a disk does.
class FakeLog final : public consensus::MetaLog {
  public:
    explicit FakeLog(std::shared_ptr<CommittedEntries> agreed)
        : agreed_(std::move(agreed)), published_(std::make_shared<const consensus::MetaSnapshot>()) {}

    void observe(consensus::MetaObserver* observer) {
        const std::lock_guard one(applying_);
        observer_ = observer;
    }
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        const std::lock_guard lock(mutex_);
        return published_;
    }
    void propose(meta::Change change, Deadline, Reply<bool> reply) override {
        std::size_t index = 0;
        {
            const std::lock_guard lock(agreed_->mutex);
            agreed_->entries.push_back(std::move(change));
            index = agreed_->entries.size();
        }
        reply(catch_up(index));
    }
    void barrier(Deadline, Reply<std::uint64_t> reply) override {
        if (without_leader) {
            reply(Error{ErrorCode::kTimeout, "no leader"});
            return;
        }
        ignore_result(catch_up(), "told to its proposer");
        reply(Result<std::uint64_t>(published()->index));
    }
    std::atomic<bool> without_leader = false;

    /// Applies up to entry `index` and gives its answer.
    Result<bool> catch_up(std::size_t index = SIZE_MAX) {
        const std::lock_guard one(applying_);
        Result<bool> answer = true;
        while (published()->index < index) {
            const auto before = published();
            std::optional<meta::Change> change;
            {
                const std::lock_guard lock(agreed_->mutex);
                if (before->index < agreed_->entries.size())
                    change = agreed_->entries[before->index];
            }
            if (!change) break;
            auto now = std::make_shared<consensus::MetaSnapshot>(*before);
            ++now->index;
            auto outcome = now->state.apply({{}, std::move(*change)});
            if (now->index == index) answer = outcome.answer;
            publish(now, std::move(outcome.deltas));
        }
        return answer;
    }
    /// As if a snapshot of all agreed entries was installed.
    void install_snapshot() {
        const std::lock_guard one(applying_);
        auto now = std::make_shared<consensus::MetaSnapshot>(*published());
        {
            const std::lock_guard lock(agreed_->mutex);
            for (; now->index < agreed_->entries.size(); ++now->index)
                ignore_result(now->state.apply({{}, agreed_->entries[now->index]}).answer,
                              "told to its proposer");
        }
        set(now);
        if (observer_ != nullptr) observer_->on_replaced(now);
    }

  private:
    void set(std::shared_ptr<const consensus::MetaSnapshot> now) {
        const std::lock_guard lock(mutex_);
        published_ = std::move(now);
    }
    void publish(const std::shared_ptr<consensus::MetaSnapshot>& now,
                 std::vector<meta::Delta> deltas) {
        set(now);
        if (observer_ != nullptr) observer_->on_applied(now, std::move(deltas));
    }

    const std::shared_ptr<CommittedEntries> agreed_;
    std::mutex applying_;
    consensus::MetaObserver* observer_ = nullptr;
    mutable std::mutex mutex_;
    std::shared_ptr<const consensus::MetaSnapshot> published_;
};

/// Reaches the logs of other peers directly.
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
        ignore_result(found->second->catch_up(index), "told to its proposer");
        reply(found->second->published()->index);
    }
    [[nodiscard]] std::map<std::string, consensus::SendFailure> send_failures() const override {
        return failures;
    }

    std::map<PeerId, FakeLog*> logs;
    PeerId leader;  // says in its reports that it leads
    std::map<std::string, consensus::SendFailure> failures;
};

/// Hands calls to the other peer's handler on the caller's thread.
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
    [[nodiscard]] bool connection_refused(PeerId peer) const override { return gone.contains(peer); }

    /// Not to be changed while something is under way.
    std::map<PeerId, PeerCallHandler*> handlers;
    std::set<PeerId> gone;

  private:
    const PeerId self_;
};

/// The floor of one peer, on a log that outlives it.
class TestPeer {
  public:
    TestPeer(std::string directory, PeerId self, FakeLog& log, consensus::Transport* transport,
             ReplicaReportCollector* reports = nullptr)
        : log_(log),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          control_({.name = "control"}),
          lane_({.name = "lane"}),
          searchers_({.name = "search", .threads = 2}),
          writers_({.name = "write", .threads = 2}),
          background_({.name = "background", .threads = 2}),
          calls(self),
          reconciler({std::move(directory), self, &registry, &lane_, &searchers_, shard(),
                      [this](const auto& name, const auto& record, const auto& placement) {
                          return make_remote_shard_client(
                              &calls, [this] { return log_.published()->index; }, name, record,
                              placement);
                      }}),
          inference({}, searchers_),
          points(registry, inference, searchers_, std::chrono::seconds(30)),
          queries({&registry, &searchers_, &inference, std::chrono::seconds(30)}),
          collections({.self = self,
                       .log = &log,
                       .reconciler = &reconciler,
                       .registry = &registry,
                       .control = &control_,
                       .searchers = &searchers_,
                       .transport = transport,
                       .defaults = {},
                       .calls = &calls,
                       .reports = reports}),
          door({self, &registry,
                [this](std::uint64_t uid, std::uint64_t index, Deadline deadline,
                       Reply<bool> reply) {
                    reconciler.when_reconciled(uid, std::max(index, log_.published()->index), deadline,
                                            std::move(reply));
                }}) {
        door.register_handlers(table);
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
        lane_.stop();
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
        return await_reply<bool>(
            [&](auto reply) { collections.create(name, request, patience(), std::move(reply)); });
    }
    Result<bool> remove(const std::string& name) {
        return await_reply<bool>(
            [&](auto reply) { collections.remove(name, patience(), std::move(reply)); });
    }
    Result<CollectionInfo> info(const std::string& name) {
        return await_reply<CollectionInfo>(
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
        return await_reply<std::vector<model::UpdateResult>>([&](auto reply) {
            points.update(name, {std::move(upsert)}, {true, patience()}, std::move(reply));
        });
    }
    Result<std::uint64_t> count(const std::string& name) {
        return await_reply<std::uint64_t>(
            [&](auto reply) { points.count(name, {}, {}, std::move(reply)); });
    }
    static Deadline patience() { return Deadline::after(std::chrono::seconds(60)); }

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
    storage::SharedResources shared_;
    ThreadPool control_;
    ThreadPool lane_;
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
    ShardRpcHandler door;
    CallTable table;
};

/// An empty folder for one test.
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
