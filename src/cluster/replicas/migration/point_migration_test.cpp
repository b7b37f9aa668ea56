// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>

#include <algorithm>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using model::PointId;
using Fence = MigrationContext::Fence;
using PayloadsById = std::map<PointId, std::string>;

constexpr ShardId kMigrationSource{0};
constexpr ShardId kMigrationTarget{1};

/// A shard whose points have only payloads, with a log of the ids that each operation changed.
class InMemoryShard final : public collection::ShardClient {
  public:
    void put(std::uint64_t id, const std::string& payload = "{}") {
        points[PointId(id)] = payload;
        log.push_back({PointId(id)});
    }
    void erase(std::uint64_t id) {
        points.erase(PointId(id));
        log.push_back({PointId(id)});
    }

    void update(model::WriteBatch batch, collection::WriteOptions,
                Reply<model::UpdateResult> reply) override {
        if (write_error) return reply(*std::exchange(write_error, std::nullopt));
        log.emplace_back();
        if (const auto* upsert = std::get_if<model::UpsertPoints>(&batch.operation())) {
            for (const auto& point : upsert->points) {
                if (upsert->mode == model::UpdateMode::kUpsert || !points.contains(point.id))
                    points[point.id] = point.payload.json();
            }
        } else if (const auto* removal = std::get_if<model::DeletePoints>(&batch.operation())) {
            for (const auto& id : std::get<std::vector<PointId>>(removal->selector))
                points.erase(id);
        }
        reply(model::UpdateResult{log.size(), write_status});
    }
    void read(collection::SharedRequest request, collection::ReadOptions options,
              Reply<collection::ShardResponse> reply) override {
        saw_stale_read = saw_stale_read || options.stale_allowed;
        if (const auto* scroll = std::get_if<model::ScrollRequest>(request.get())) {
            if (scroll->limit > page_points_max)
                return reply(Error{ErrorCode::kBadRequest, "the response is too large"});
            auto page = page_of(*scroll);
            if (after_scroll) std::exchange(after_scroll, nullptr)();
            return reply(collection::ShardResponse(std::move(page)));
        }
        if (const auto* retrieve = std::get_if<model::RetrieveRequest>(request.get())) {
            std::vector<model::Record> records;
            for (const auto& id : retrieve->ids) {
                if (points.contains(id)) records.push_back({id});
            }
            return reply(collection::ShardResponse(std::move(records)));
        }
        shard::ShardInfo state;
        state.applied = OpSeq(log.size());
        reply(collection::ShardResponse(std::move(state)));
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq> reply) override {
        reply(OpSeq());
    }

    PayloadsById points;
    std::vector<std::vector<PointId>> log;
    std::optional<Error> write_error;    // fails the next write
    std::function<void()> after_scroll;  // runs once
    model::UpdateStatus write_status = model::UpdateStatus::kCompleted;
    std::uint64_t page_points_max = UINT64_MAX;
    bool saw_stale_read = false;

  private:
    static bool matches(const model::Filter& filter, const PointId& id) {
        const auto holds = [&](const model::Condition& condition) {
            if (const auto* listed = std::get_if<model::HasIdCondition>(&condition))
                return std::binary_search(listed->ids.begin(), listed->ids.end(), id);
            const auto& bounds = std::get<model::HashRangesCondition>(condition).bounds;
            const auto above = std::upper_bound(bounds.begin(), bounds.end(), id.stable_hash());
            return (above - bounds.begin()) % 2 == 1;
        };
        return std::all_of(filter.must.begin(), filter.must.end(), holds) &&
               std::none_of(filter.must_not.begin(), filter.must_not.end(), holds);
    }
    [[nodiscard]] model::ScrollPage page_of(const model::ScrollRequest& scroll) const {
        model::ScrollPage page;
        for (const auto& [id, payload] : points) {
            if (id < scroll.offset.value_or(id) || (scroll.filter && !matches(*scroll.filter, id)))
                continue;
            if (page.points.size() == scroll.limit) {
                page.next_offset = id;
                break;
            }
            page.points.push_back({id, payload});
        }
        return page;
    }
};

class PointMigrationTest : public ::testing::Test, public MigrationContext {
  protected:
    PointMigrationTest() {
        for (std::uint64_t id = 1; id <= 100; ++id)
            source_->put(id);
    }

    static MigrationPlan whole_shard(bool mirror = true) {
        return {{{kMigrationSource, model::Filter()}},
                collection::HashRing({kMigrationSource}),
                collection::HashRing({kMigrationTarget}),
                mirror};
    }

    [[nodiscard]] std::string collection_name() const override { return "c"; }
    [[nodiscard]] Status check_cancelled() const override { return {}; }
    [[nodiscard]] Result<std::uint64_t> generation() const override { return generation_; }
    [[nodiscard]] Result<Client> client_of(ShardId shard) const override {
        return Client(shard == kMigrationSource ? source_ : target_);
    }
    [[nodiscard]] Result<Client> reader_of(ShardId shard) const override {
        return client_of(shard);
    }
    /// Reports one operation at a time.
    [[nodiscard]] Result<shard::ChangedPoints> changed_since(ShardId, OpSeq seq) const override {
        if (log_truncated_) return Error{ErrorCode::kNotFound, "the log was truncated"};
        if (seq.value == source_->log.size()) return shard::ChangedPoints{{}, seq};
        return shard::ChangedPoints{source_->log[seq.value], OpSeq(seq.value + 1)};
    }
    [[nodiscard]] bool defers_points() const override { return false; }
    [[nodiscard]] collection::WriteOptions write_options() const override { return {}; }
    [[nodiscard]] Status check_merged() const override { return merged_; }
    [[nodiscard]] Result<bool> stale_writes_drained(ShardId) const override {
        if (!write_in_flight_) return true;
        std::exchange(write_in_flight_, nullptr)();
        return false;
    }
    Status set_fence(Fence fence) override {
        fences_.push_back(fence);
        return {};
    }

    const std::shared_ptr<InMemoryShard> source_ = std::make_shared<InMemoryShard>();
    const std::shared_ptr<InMemoryShard> target_ = std::make_shared<InMemoryShard>();
    Result<std::uint64_t> generation_ = std::uint64_t{1};
    Status merged_;
    bool log_truncated_ = false;
    /// Runs once, while the migration waits for the writes from before its fence.
    mutable std::function<void()> write_in_flight_;
    std::vector<Fence> fences_;
    PointMigration migration_{*this, {.fixed_source_replica = true}};
};

TEST_F(PointMigrationTest, CopiesChangesMadeDuringScanCatchUpAndFence) {
    source_->after_scroll = [this] {
        source_->put(1, R"({"a":1})");
        source_->erase(2);
    };
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    EXPECT_EQ(migration_.scanned_points(), 100U);
    ASSERT_TRUE(migration_.catch_up().ok());
    EXPECT_EQ(target_->points, source_->points);
    source_->erase(3);
    write_in_flight_ = [this] { source_->put(200); };
    ASSERT_TRUE(migration_.cut_over().ok());
    EXPECT_EQ(target_->points, source_->points);
    EXPECT_TRUE(target_->points.contains(PointId(200)));
    EXPECT_EQ(fences_, (std::vector{Fence::kHoldWrites, Fence::kSwitchToTargets}));
    EXPECT_FALSE(target_->saw_stale_read) << "a stale replica could hide a point to delete";
}

TEST_F(PointMigrationTest, MovesOnlyPointsThatChangeTheirOwner) {
    MigrationPlan plan{{},
                       collection::HashRing({kMigrationSource}),
                       collection::HashRing({kMigrationSource, kMigrationTarget})};
    plan.sources[kMigrationSource].must_not.emplace_back(
        plan.after.hash_ranges_of(kMigrationSource));
    PointMigration resharding(*this, {});
    ASSERT_TRUE(resharding.scan(plan).ok());
    for (std::uint64_t id = 101; id <= 200; ++id)
        source_->put(id);
    ASSERT_TRUE(resharding.cut_over().ok());
    for (const auto& [id, payload] : source_->points)
        EXPECT_EQ(target_->points.contains(id), plan.after.owner(id) == kMigrationTarget);
    EXPECT_FALSE(source_->saw_stale_read);

    const auto deleted =
        resharding.delete_matching(kMigrationSource, plan.sources[kMigrationSource]);
    ASSERT_TRUE(deleted.ok());
    EXPECT_EQ(*deleted, target_->points.size());
    EXPECT_EQ(source_->points.size() + target_->points.size(), 200U);
}

TEST_F(PointMigrationTest, ActiveTargetKeepsItsOwnPoints) {
    target_->put(1, R"({"own":1})");
    ASSERT_TRUE(migration_.scan(whole_shard(false)).ok());
    source_->erase(2);
    source_->put(101);
    ASSERT_TRUE(migration_.catch_up().ok());
    EXPECT_EQ(target_->points.size(), 101U);
    EXPECT_EQ(target_->points.at(PointId(1)), R"({"own":1})");
}

TEST_F(PointMigrationTest, DoesNotSwitchWhileWritesAreUnmerged) {
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    merged_ = Error{ErrorCode::kIo, "a peer holds unmerged writes"};
    source_->put(101);
    EXPECT_FALSE(migration_.catch_up().ok());
    EXPECT_EQ(target_->points, source_->points) << "the log is still followed";
    EXPECT_FALSE(migration_.cut_over().ok());
    EXPECT_EQ(fences_, (std::vector{Fence::kHoldWrites, Fence::kResumeOnSources}));
    EXPECT_TRUE(*migration_.is_scanned());
}

TEST_F(PointMigrationTest, ScansAgainIfAReplicaIsReplacedBehindTheFence) {
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    write_in_flight_ = [this] { generation_ = std::uint64_t{2}; };
    EXPECT_FALSE(migration_.cut_over().ok());
    EXPECT_EQ(fences_, (std::vector{Fence::kHoldWrites, Fence::kResumeOnSources}));
    EXPECT_FALSE(*migration_.is_scanned());
}

TEST_F(PointMigrationTest, ScansAgainIfAReplicaIsReplacedBetweenAttempts) {
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    generation_ = std::uint64_t{2};
    EXPECT_FALSE(*migration_.is_scanned());
}

TEST_F(PointMigrationTest, ScansAgainIfTheLogWasTruncated) {
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    source_->put(101);
    log_truncated_ = true;
    EXPECT_FALSE(migration_.catch_up().ok());
    EXPECT_FALSE(*migration_.is_scanned());
}

TEST_F(PointMigrationTest, RepeatsChangesWhoseWriteWasNotConfirmed) {
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    source_->erase(1);
    target_->write_error = Error{ErrorCode::kInsufficientStorage, "the disk is full"};
    EXPECT_FALSE(migration_.catch_up().ok());
    target_->write_status = model::UpdateStatus::kWaitTimeout;
    EXPECT_FALSE(migration_.catch_up().ok());
    target_->write_status = model::UpdateStatus::kCompleted;
    target_->put(1);  // the unconfirmed delete was lost
    ASSERT_TRUE(migration_.catch_up().ok());
    EXPECT_EQ(target_->points, source_->points);
}

TEST_F(PointMigrationTest, RetriesUnavailableShardAndShrinksOversizedPages) {
    target_->write_error = Error{ErrorCode::kUnavailable, "failover in progress"};
    source_->page_points_max = 2;
    ASSERT_TRUE(migration_.scan(whole_shard()).ok());
    EXPECT_EQ(target_->points, source_->points);
}

TEST_F(PointMigrationTest, StopsScanningOnceCancelled) {
    source_->after_scroll = [this] { generation_ = Error{ErrorCode::kCancelled, "aborted"}; };
    const auto scanned = migration_.scan(whole_shard());
    ASSERT_FALSE(scanned.ok());
    EXPECT_EQ(scanned.error().code, ErrorCode::kCancelled);
    EXPECT_TRUE(target_->points.empty());
}

}  // namespace
}  // namespace qdrantd::cluster
