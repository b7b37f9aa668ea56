// SPDX-License-Identifier: Apache-2.0
// Owns the components of a shard and moves it through the phases of ShardState: it opens the data,
// closes it after a failure, reopens it, lets a snapshot replace it, and stops.
// Thread safety: all methods are thread-safe.
// Ownership: the components borrow each other. None of them runs after stop().
#pragma once

#include <atomic>
#include <mutex>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/periodic_task.hpp>

#include "shard/maintenance/maintenance.hpp"
#include "shard/replica/corruption_tracker.hpp"
#include "shard/write/shard_writer.hpp"

namespace qdrantd::shard {

/// Shard documents the methods that have the same name there.
class ShardLifecycle final : public ShardHost {
  public:
    enum class StopMode : std::uint8_t {
        kDiscard,
        kCheckpoint,
        kCheckpointAndFlush,  // leaves no WAL to replay
    };

    explicit ShardLifecycle(ShardOptions options);
    ~ShardLifecycle() override { stop(StopMode::kCheckpoint); }

    Status open();
    void stop(StopMode mode);
    void set_config(const model::CollectionConfig& config);
    void set_field_indexes(const FieldIndexBuilder::Fields& fields);
    /// Fails the shard asynchronously if its segment has lost a mapped page.
    void check_mappings();

    // REQUIRES: the shard is replicated, for these three methods.
    void set_replicas(const replication::ReplicaSet& set);
    void begin_install(const replication::SnapshotPosition& position, Reply<void> reply);
    void end_install(bool done, Reply<void> reply);

    [[nodiscard]] const ShardState& state() const override { return state_; }
    void fail(const Error& error) override;
    void report_corruption(const Error& reason) override;
    void on_applied() override { maintenance_.on_applied(); }
    void run_between_batches(Task task) override;

    [[nodiscard]] const ShardOptions& options() const { return options_; }
    [[nodiscard]] const CorruptionTracker& corruption() const { return corruption_; }
    [[nodiscard]] Maintenance& maintenance() { return maintenance_; }
    [[nodiscard]] ShardWriter& writer() { return writer_; }

  private:
    /// The failures since the shard was last open.
    struct Failures {
        unsigned count = 0;
        std::optional<TimePoint> since;
    };

    [[nodiscard]] Result<std::shared_ptr<ShardData>> open_files(bool verifies_vectors) const;
    void activate(const std::shared_ptr<ShardData>& data);
    void apply_config(const ShardData& data);
    void wake_writer();
    [[nodiscard]] std::string failure_message(const Error& cause) const;
    /// Schedules the next attempt to open the shard, unless the error is permanent.
    void retry_after(const Error& error);
    void reopen();
    /// Runs `task` in the background after `pause`, and once the closed data has no more users.
    void when_closed(Duration pause, Task task);
    void check_files();
    void close_cleanly(ShardData& data, StopMode mode);

    const ShardOptions options_;
    ShardState state_;
    CorruptionTracker corruption_;
    Guarded<Failures> failures_;
    std::atomic<bool> has_logged_missing_file_{false};
    std::mutex stopping_;        // serializes stop()
    std::mutex reopening_;       // serializes reopening and the replacement of files
    std::mutex config_changes_;  // serializes set_config()
    Maintenance maintenance_;
    ShardWriter writer_;
    PeriodicTask file_check_;
};

}  // namespace qdrantd::shard
