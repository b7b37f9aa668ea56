// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/checkpoint.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kPauseAfterError = std::chrono::seconds(1);
/// A trickle of writes postpones checkpoints indefinitely, but must not postpone the vacuum.
constexpr Duration kPostponedMax = std::chrono::seconds(20);
/// Replaying less than this is faster than writing a table.
constexpr std::uint64_t kIdleFlushBytesMin = 1UL << 20;

TimePoint now() { return SystemClock::instance().now(); }

/// Writes the manifest to the store, then advances the durable watermark.
Status commit_manifest(ShardData& data, const std::shared_ptr<segment::Segment>& segment,
                       const segment::SegmentManifest& manifest) {
    // Write nothing if the shard has only been read since the last checkpoint.
    if (data.is_durable(manifest)) return {};
    const auto applied = data.applied();
    storage::WriteBatch batch;
    batch.put(segment::kMetaFamily, kManifestKey, encode_manifest(manifest));
    data.log().summarize(manifest.covered, batch);
    QD_TRY(data.store().write(batch, storage::Sync::kSync));
    data.log().summarized(manifest.covered);
    QD_TRY(data.fault_point_step("shard.checkpoint.manifest"));
    data.set_segment(segment, manifest);
    segment->release_files(manifest);
    // The synced batch also made everything durable that was applied before it.
    QD_TRY(data.watermark().advance(applied));
    return data.watermark().persist();
}

}  // namespace

bool is_lack_of_resources(const Error& error) {
    return error.code == ErrorCode::kInsufficientStorage ||
           (error.code == ErrorCode::kUnavailable && error.reason != ErrorReason::kOutOfMemory);
}

Status make_checkpoint(ShardData& data, std::uint64_t log_tail_bytes, bool stopping,
                       OpSeq tail_first) {
    const std::lock_guard lock(data.checkpointing());
    const auto segment = data.segment();
    QD_TRY(data.fault_point_step("shard.checkpoint.begin"));
    const auto logged = data.log().bytes_after(segment->points_file_seq().value_or(OpSeq(0)));
    QD_ASSIGN(const auto manifest, segment->checkpoint(stopping, logged));
    QD_TRY(data.fault_point_step("shard.checkpoint.files"));
    QD_TRY(commit_manifest(data, segment, manifest));
    QD_TRY(data.fault_point_step("shard.checkpoint.mark"));
    // Recovery replays the log from here.
    const auto needed = OpSeq(segment->points_file_seq().value_or(manifest.covered).value + 1);
    const auto tail = std::max(data.log().start_of_tail(log_tail_bytes), tail_first);
    const auto trim_point = std::min({needed, tail, data.log_pin(), data.log_retained_from()});
    QD_TRY(data.times().preserve_before(trim_point));
    QD_TRY(data.log().trim_before(trim_point));
    return data.fault_point_step("shard.checkpoint.end");
}

void Checkpointer::set_flush_interval(Duration interval) {
    const std::lock_guard lock(mutex_);
    flush_interval_ = interval;
}

void Checkpointer::on_write() {
    bool sync_now = false;
    {
        const std::lock_guard lock(mutex_);
        dirty_ = true;
        last_write_ = now();
        if (options_.durability == Durability::kInterval && options_.sync_interval_ms > 0)
            sync_now = !std::exchange(sync_armed_, true);
        if (!armed_) arm(flush_interval_);
    }
    if (sync_now)
        tasks_.after(std::chrono::milliseconds(options_.sync_interval_ms), [this] { sync(); });
    const auto data = shard_.data();
    if (data && data->log().bytes_after(data->covered()) >= options_.checkpoint_log_bytes) start();
}

void Checkpointer::request() {
    const std::lock_guard lock(mutex_);
    dirty_ = true;
    if (!armed_) arm(flush_interval_);
}

/// REQUIRES: `mutex_` is held.
void Checkpointer::arm(Duration time) {
    armed_ = true;
    tasks_.after(time, [this] { poll(); });
}

void Checkpointer::poll() {
    std::unique_lock lock(mutex_);
    armed_ = false;
    if (!dirty_ || running_) return;
    const auto idle = now() - last_write_;
    if (idle < flush_interval_) {
        arm(flush_interval_ - idle);
        if (!postponed_since_) postponed_since_ = now();
        if (now() - *postponed_since_ < kPostponedMax) return;
        postponed_since_.reset();
        lock.unlock();
        return vacuum_.start_if_needed();
    }
    running_ = true;
    lock.unlock();
    run(true);
}

void Checkpointer::start() {
    {
        const std::lock_guard lock(mutex_);
        if (running_) return;
        running_ = true;
    }
    if (tasks_.post([this] { run(false); }).ok()) return;
    const std::lock_guard lock(mutex_);
    running_ = false;
}

void Checkpointer::run(bool is_idle) {
    {
        const std::lock_guard lock(mutex_);
        dirty_ = false;
        postponed_since_.reset();
    }
    Status status;
    if (const auto data = shard_.data()) {
        status = catch_out_of_memory([&]() -> Status {
            QD_TRY(data->shared().disk_budget().run_with_reserve(
                [&] { return make_checkpoint(*data, options_.log_tail_bytes, false); }));
            if (!is_idle) return {};
            auto& store = data->store();
            if (store.unflushed_bytes() >= kIdleFlushBytesMin) QD_TRY(store.flush());
            return store.compact_reclaimed(tasks_.stop_flag());
        });
    }
    {
        const std::lock_guard lock(mutex_);
        running_ = false;
        if (!status.ok()) dirty_ = true;
        if (dirty_ && !armed_) arm(status.ok() ? flush_interval_ : kPauseAfterError);
    }
    if (status.ok()) {
        vacuum_.start_if_needed();
    } else if (is_lack_of_resources(status.error())) {
        log_warn("shard", "checkpoint_failed", "{} error={:?}", shard_.name().log_fields(),
                 describe(status.error()));
    } else {
        shard_.fail(status.error());
    }
}

void Checkpointer::sync() {
    {
        const std::lock_guard lock(mutex_);
        sync_armed_ = false;
    }
    const auto data = shard_.data();
    if (!data) return;
    const auto applied = data->applied();
    auto status = data->store().sync_wal();
    if (status.ok()) status = data->watermark().advance(applied);
    if (!status.ok() && !is_lack_of_resources(status.error())) {
        shard_.fail(status.error());
    }
}

}  // namespace qdrantd::shard
