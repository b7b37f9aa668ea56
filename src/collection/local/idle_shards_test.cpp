// SPDX-License-Identifier: Apache-2.0
// Tests real shards in a cache that holds only a few of them, with every operation that can race
// with their eviction.
#include <qdrantd/collection/collection.hpp>

#include <cstdlib>
#include <filesystem>
#include <thread>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/event_thread.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/random.hpp>

namespace qdrantd::collection {
namespace {

constexpr std::size_t kOpenShardsMax = 4;

std::uint64_t test_seed() {
    const char* from_env = std::getenv("QDRANTD_SEED");
    return from_env != nullptr ? std::strtoull(from_env, nullptr, 10) : Random::entropy();
}

/// Stands in for the metadata of a shard, and counts what the local replica sends.
class Consensus final : public shard::ReplicationPort {
  public:
    Consensus() {
        set_.primary = kSelf;
        set_.primary_start = kStart;
        replication::ReplicaRecord replica;
        replica.peer = kSelf;
        replica.in_sync = true;
        replica.state = replication::ReplicaState::kActive;
        set_.replicas.push_back(replica);
    }
    std::optional<shard::ReplicationOptions> options() {
        shard::ReplicationOptions options;
        options.self = kSelf;
        options.start = kStart;
        options.set = set();
        options.port = this;
        return options;
    }
    replication::ReplicaSet set() const {
        const std::lock_guard lock(mutex_);
        return set_;
    }
    replication::ReplicaSet add_replica() {
        replication::SetChange change;
        change.kind = replication::ChangeKind::kSetState;
        change.peer = PeerId(2);
        const std::lock_guard lock(mutex_);
        change.epoch = set_.epoch;
        change.version = set_.version;
        EXPECT_TRUE(replication::apply(set_, change));
        return set_;
    }
    void send(replication::Message /*message*/) override { ++sent; }
    void propose(const replication::SetChange& /*change*/) override { ++proposed; }
    void transfer_needed(const replication::ResyncRequest& /*need*/) override {}
    [[nodiscard]] bool lease_valid() override { return true; }

    std::atomic<int> sent = 0;
    std::atomic<int> proposed = 0;

  private:
    static constexpr PeerId kSelf{1};
    static constexpr replication::ProcessStart kStart{77};
    mutable std::mutex mutex_;
    replication::ReplicaSet set_;
};

class IdleShardsTest : public ::testing::Test {
  protected:
    IdleShardsTest()
        : directory_(std::filesystem::path(::testing::TempDir()) /
                     fmt::format("qdrantd_idle_{:016x}", Random::entropy())),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          // One thread per concurrent request, so that requests that wait for capacity do not block
          // the requests that would free it.
          searchers_({.name = "search", .threads = 8}),
          writers_({.name = "write", .threads = 2}),
          background_({.name = "background", .threads = 2}),
          open_shards_(
              OpenShardCache::make({kOpenShardsMax * OpenShardCache::kInitialFilesEstimate,
                                    2 * kOpenShardsMax * OpenShardCache::kInitialFilesEstimate,
                                    1000, std::chrono::seconds(60)},
                                   writers_)) {
        std::filesystem::create_directories(directory_);
    }
    ~IdleShardsTest() override {
        open_shards_->stop();
        for (const auto& collection : all_)
            collection->stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
        all_.clear();
        std::filesystem::remove_all(directory_);
    }

    std::shared_ptr<Collection> make(const std::string& name, CollectionOptions options = {}) {
        options.name = name;
        options.directory = (directory_ / name).string();
        options.config.params.vectors.single = true;
        options.config.params.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
        if (options.layout.local.empty()) options.layout.local = {ShardId(0)};
        options.searchers = &searchers_;
        options.open_shards = open_shards_;
        options.shard.durability = shard::Durability::kOs;
        options.shard.writers = &writers_;
        options.shard.background = &background_;
        options.shard.shared = &shared_;
        return Collection::make(std::move(options));
    }
    void make_all(std::size_t number) {
        for (std::size_t i = 0; i < number; ++i)
            all_.push_back(make(std::to_string(i)));
    }

    static Result<model::UpdateResult> put(Collection& collection, std::uint64_t id,
                                           bool wait = true) {
        model::UpsertPoints upsert;
        upsert.points.push_back({model::PointId(id),
                                 {{"", model::DenseVector{1, 2}}},
                                 model::Payload::trusted(R"({"k":1})")});
        return sync_wait<model::UpdateResult>([&](auto reply) {
            collection.update(std::move(upsert), {wait, Deadline::never(), {}}, std::move(reply));
        });
    }
    static Result<std::uint64_t> count(Collection& collection) {
        return sync_wait<std::uint64_t>(
            [&](auto reply) { collection.count({}, {}, std::move(reply)); });
    }
    /// Returns the number of hits, and whether the search ran on the calling thread.
    static Result<std::pair<std::size_t, bool>> search(Collection& collection,
                                                       bool may_run_inline) {
        model::QueryRequest request;
        request.nearest =
            model::NearestQuery{.target = model::VectorValue(model::DenseVector{1, 2})};
        request.limit = 10;
        ReadOptions options;
        options.may_run_inline = may_run_inline;
        const auto caller = std::this_thread::get_id();
        return sync_wait<std::pair<std::size_t, bool>>([&](auto reply) {
            collection.query(
                std::move(request), options,
                [caller,
                 reply = std::move(reply)](Result<std::vector<model::ScoredPoint>> found) mutable {
                    if (!found.ok()) return reply(std::move(found).error());
                    reply(std::pair(found->size(), std::this_thread::get_id() == caller));
                });
        });
    }
    static Result<shard::ShardInfo> info(Collection& collection) {
        return sync_wait<shard::ShardInfo>(
            [&](auto reply) { collection.info(Deadline::never(), std::move(reply)); });
    }

    const std::filesystem::path directory_;
    storage::SharedResources shared_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;
    std::shared_ptr<OpenShardCache> open_shards_;
    std::vector<std::unique_ptr<Consensus>> consensus_;  // for replicated shards
    std::vector<std::shared_ptr<Collection>> all_;
};

TEST_F(IdleShardsTest, ReportsInfoOfClosedShardWithoutOpeningIt) {
    make_all(3 * kOpenShardsMax);
    for (std::size_t i = 0; i < all_.size(); ++i) {
        for (std::uint64_t id = 0; id <= i; ++id)
            ASSERT_TRUE(put(*all_[i], id).ok());
    }
    ASSERT_LE(open_shards_->count(), 2 * kOpenShardsMax);
    // The first shards have been evicted, and info() reopens none of them.
    const auto tick = open_shards_->tick();
    for (std::size_t i = 0; i < kOpenShardsMax; ++i) {
        const auto shard_info = info(*all_[i]);
        ASSERT_TRUE(shard_info.ok()) << describe(shard_info.error());
        EXPECT_EQ(shard_info->points, i + 1);
        EXPECT_EQ(shard_info->failure, "");
        EXPECT_FALSE(shard_info->optimizing);
    }
    EXPECT_EQ(open_shards_->tick(), tick);
    for (std::size_t i = 0; i < all_.size(); ++i)
        EXPECT_EQ(count(*all_[i]).value(), i + 1);
    EXPECT_GT(open_shards_->tick(), tick);
}

TEST_F(IdleShardsTest, AppliesIndexChangesToClosedShards) {
    make_all(3 * kOpenShardsMax);
    for (const auto& collection : all_)
        ASSERT_TRUE(put(*collection, 1).ok());
    model::FieldSchemas fields;
    const auto path = model::JsonPath::parse("k").value();
    fields[path].type = model::FieldType::kInteger;
    for (const auto& collection : all_) {
        collection->set_field_indexes(fields);
        const auto built = sync_wait<model::UpdateResult>([&](auto reply) {
            collection->when_indexed(path, fields[path], Deadline::never(), std::move(reply));
        });
        ASSERT_TRUE(built.ok()) << describe(built.error());
        EXPECT_TRUE(info(*collection)->indexed_payloads.contains(path));
    }
}

TEST_F(IdleShardsTest, EvictsSoleReplicaUntilAnotherIsAdded) {
    auto& consensus = consensus_;
    for (std::size_t i = 0; i < 3 * kOpenShardsMax; ++i) {
        consensus.push_back(std::make_unique<Consensus>());
        CollectionOptions options;
        options.replication = [&metadata = *consensus.back()](ShardId) {
            return metadata.options();
        };
        all_.push_back(make(std::to_string(i), std::move(options)));
    }
    for (std::uint64_t round = 1; round <= 3; ++round) {
        for (const auto& collection : all_) {
            const auto put = this->put(*collection, round);
            ASSERT_TRUE(put.ok()) << describe(put.error());
            EXPECT_EQ(count(*collection).value(), round);
        }
    }
    ASSERT_LE(open_shards_->count(), 2 * kOpenShardsMax);
    // Closed shards still produce reports, and reopening them proposed no new primary term.
    for (std::size_t i = 0; i < all_.size(); ++i) {
        const auto report = all_[i]->replica(ShardId(0))->report();
        ASSERT_TRUE(report) << i;
        EXPECT_EQ(report->applied, report->appended.seq);
        EXPECT_EQ(consensus[i]->proposed, 0);
        EXPECT_EQ(consensus[i]->sent, 0);
    }
    const auto tick = open_shards_->tick();
    all_.front()->replica(ShardId(0))->set_replicas(consensus.front()->add_replica());
    const auto deadline = Deadline::after(std::chrono::seconds(60));
    while (consensus.front()->sent == 0 && !deadline.passed())
        std::this_thread::yield();
    EXPECT_GT(consensus.front()->sent, 0);
    EXPECT_GT(open_shards_->tick(), tick);
    // With two replicas, the shard stays open.
    for (std::size_t i = 1; i < all_.size(); ++i)
        EXPECT_EQ(count(*all_[i]).value(), 3U);
    const auto sent = consensus.front()->sent.load();
    while (consensus.front()->sent == sent && !deadline.passed())
        std::this_thread::yield();
    EXPECT_GT(consensus.front()->sent, sent);
}

TEST_F(IdleShardsTest, FencesWriteThatOpensTheShard) {
    CollectionOptions options;
    options.layout.keys_version = options.layout.min_keys_version[ShardId(0)] = 5;
    const auto& target = all_.emplace_back(make("fenced", std::move(options)));
    const auto stale = sync_wait<model::UpdateResult>([&](auto reply) {
        target->here(ShardId(0))
            ->update(model::DeletePoints{model::Filter{}}, {.routing_version = 4},
                     std::move(reply));
    });
    EXPECT_EQ(stale.error().reason, ErrorReason::kShardKeysChanged);
    EXPECT_TRUE(put(*target, 1).ok());
    EXPECT_TRUE(target->stale_writes_drained(ShardId(0), 5));
}

TEST_F(IdleShardsTest, ChargesWriteByFilterOnlyToTheWriteLimit) {
    CollectionOptions options;
    options.config.strict_mode_json =
        R"({"enabled":true,"read_rate_limit":1,"write_rate_limit":2})";
    const auto& target = all_.emplace_back(make("limited", std::move(options)));
    ASSERT_TRUE(put(*target, 1).ok());
    EXPECT_TRUE(sync_wait<model::UpdateResult>([&](auto reply) {
                    target->update(model::DeletePoints{model::Filter{}}, {}, std::move(reply));
                }).ok());
    EXPECT_EQ(put(*target, 2).error().code, ErrorCode::kRateLimited);
    EXPECT_EQ(count(*target).value(), 0U);
}

TEST_F(IdleShardsTest, ReplicaInterfaceOutlivesItsCollection) {
    auto target = make("dropped");
    ASSERT_TRUE(put(*target, 1).ok());
    const auto replica = target->replica(ShardId(0));
    target->stop();
    target.reset();
    EXPECT_FALSE(replica->report());
    EXPECT_EQ(replica->changed_since(OpSeq()).error().reason, ErrorReason::kCollectionClosing);
}

TEST_F(IdleShardsTest, RunsShortSearchOnCallingThread) {
    make_all(1);
    auto& target = *all_.front();
    ASSERT_TRUE(put(target, 1).ok());
    EXPECT_EQ(search(target, true).value(), std::pair(std::size_t{1}, false));
    const EventThread searches;
    EXPECT_EQ(search(target, true).value(), std::pair(std::size_t{1}, true));
    EXPECT_EQ(search(target, false).value(), std::pair(std::size_t{1}, false));
    // Several shards are searched in parallel, on the pool.
    CollectionOptions options;
    options.layout.local = {ShardId(0), ShardId(1)};
    all_.push_back(make("two", std::move(options)));
    ASSERT_TRUE(put(*all_.back(), 1).ok());
    ASSERT_TRUE(put(*all_.back(), 2).ok());
    ASSERT_TRUE(put(*all_.back(), 3).ok());
    EXPECT_EQ(search(*all_.back(), true).value(), std::pair(std::size_t{3}, false));
}

/// No request is rejected and no write is lost, whichever shards are evicted meanwhile.
TEST_F(IdleShardsTest, ConcurrentRequestsSurviveEviction) {
    const auto seed = test_seed();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    make_all(5 * kOpenShardsMax);
    constexpr std::size_t kThreads = 6;
    std::vector<std::atomic<std::uint64_t>> written(all_.size());
    std::vector<std::thread> threads;
    for (std::size_t thread = 0; thread < kThreads; ++thread) {
        threads.emplace_back([&, thread] {
            Random random(seed + thread);
            const EventThread searches;
            for (std::uint64_t step = 0; step < 150; ++step) {
                const auto index = random.below(all_.size());
                auto& target = *all_[index];
                const auto before = written[index].load();
                switch (random.below(5)) {
                    case 0: {
                        const auto put = this->put(target, step * kThreads + thread, true);
                        ASSERT_TRUE(put.ok()) << describe(put.error());
                        ++written[index];
                        break;
                    }
                    case 1: {
                        const auto shard_info = info(target);
                        ASSERT_TRUE(shard_info.ok()) << describe(shard_info.error());
                        EXPECT_EQ(shard_info->failure, "");
                        EXPECT_GE(shard_info->points, before);
                        break;
                    }
                    case 2: {
                        const auto found = search(target, true);
                        ASSERT_TRUE(found.ok()) << describe(found.error());
                        EXPECT_GE(found->first, std::min<std::uint64_t>(before, 10));
                        break;
                    }
                    default: {
                        const auto found = count(target);
                        ASSERT_TRUE(found.ok()) << describe(found.error());
                        EXPECT_GE(*found, before);
                    }
                }
            }
        });
    }
    for (auto& thread : threads)
        thread.join();
    for (std::size_t i = 0; i < all_.size(); ++i)
        EXPECT_EQ(count(*all_[i]).value(), written[i].load());
}

}  // namespace
}  // namespace qdrantd::collection
