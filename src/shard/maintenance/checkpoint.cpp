// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/checkpoint.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/maintenance/with_write_reserve.hpp"
#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kPauseAfterError = std::chrono::seconds(1);
/// A trickle of writes postpones checkpoints indefinitely, but must not postpone the vacuum.
constexpr Duration kPostponedMax = std::chrono::seconds(20);
/// Less is replayed faster than a table is made.
constexpr std::uint64_t kFlushedAtRest = 1UL << 20;

/// No room on the disk or no descriptor left: nothing is wrong with the shard, and the same is
/// tried again later. Without memory, what is in memory may be half changed (decision 0007).
bool passes(const Error& error) {
    return error.code == ErrorCode::kInsufficientStorage ||
           (error.code == ErrorCode::kUnavailable && error.reason != ErrorReason::kOutOfMemory);
}

TimePoint now() { return SystemClock::instance().now(); }

/// The manifest into the store, and the mark behind it.
Status keep(ShardData& data, const std::shared_ptr<segment::Segment>& segment,
            const segment::SegmentManifest& manifest) {
    // A shard that was only read since the last one is left as it is.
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
    // The synced batch came after all that was applied by then.
    QD_TRY(data.mark().advance(applied));
    return data.mark().persist();
}

}  // namespace

Status make_checkpoint(ShardData& data, std::uint64_t log_tail_bytes, bool stopping,
                       OpSeq tail_first) {
    const std::lock_guard lock(data.checkpointing());
    const auto segment = data.segment();
    QD_TRY(data.fault_point_step("shard.checkpoint.begin"));
    const auto logged = data.log().bytes_after(segment->points_file_seq().value_or(OpSeq(0)));
    QD_ASSIGN(const auto manifest, segment->checkpoint(stopping, logged));
    QD_TRY(data.fault_point_step("shard.checkpoint.files"));
    QD_TRY(keep(data, segment, manifest));
    QD_TRY(data.fault_point_step("shard.checkpoint.mark"));
    // The next opening reads what is behind this.
    const auto needed = OpSeq(segment->points_file_seq().value_or(manifest.covered).value + 1);
    const auto tail = std::max(data.log().start_of_tail(log_tail_bytes), tail_first);
    const auto cut = std::min({needed, tail, data.log_pin(), data.log_retained_from()});
    QD_TRY(data.times().preserve_before(cut));
    QD_TRY(data.log().cut_before(cut));
    return data.fault_point_step("shard.checkpoint.end");
}

void Checkpointer::set_flush_interval(Duration interval) {
    const std::lock_guard lock(mutex_);
    flush_interval_ = std::max<Duration>(interval, std::chrono::milliseconds(100));
}

void Checkpointer::on_write() {
    bool sync_now = false;
    {
        const std::lock_guard lock(mutex_);
        dirty_ = true;
        last_write_ = now();
        if (options_.sync_interval.count() > 0 && !sync_armed_) sync_now = sync_armed_ = true;
        if (!armed_) arm(flush_interval_);
    }
    if (sync_now) options_.background->after(options_.sync_interval, [this] { sync(); });
    const auto data = options_.data();
    if (data && data->log().bytes_after(data->covered()) >= options_.log_bytes_max) start();
}

void Checkpointer::request() {
    const std::lock_guard lock(mutex_);
    dirty_ = true;
    if (!armed_) arm(flush_interval_);
}

/// REQUIRES: the lock is held.
void Checkpointer::arm(Duration time) {
    armed_ = true;
    options_.background->after(time, [this] { poll(); });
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
        return options_.on_done();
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
    if (options_.background->post([this] { run(false); }).ok()) return;
    const std::lock_guard lock(mutex_);
    running_ = false;
}

void Checkpointer::run(bool resting) {
    {
        const std::lock_guard lock(mutex_);
        dirty_ = false;
        postponed_since_.reset();
    }
    Status status;
    if (const auto data = options_.data()) {
        status = catch_out_of_memory([&]() -> Status {
            QD_TRY(with_write_reserve(
                *data, [&] { return make_checkpoint(*data, options_.log_tail_bytes, false); }));
            if (!resting) return {};
            auto& store = data->store();
            if (store.unflushed_bytes() >= kFlushedAtRest) QD_TRY(store.flush());
            return store.compact_reclaimed(options_.background->stop_flag());
        });
    }
    {
        const std::lock_guard lock(mutex_);
        running_ = false;
        if (!status.ok()) dirty_ = true;
        if (dirty_ && !armed_) arm(status.ok() ? flush_interval_ : kPauseAfterError);
    }
    if (status.ok()) {
        options_.on_done();
    } else if (passes(status.error())) {
        log_warn("shard", "checkpoint", "error={:?}", describe(status.error()));
    } else {
        options_.on_error(status.error());
    }
}

void Checkpointer::sync() {
    {
        const std::lock_guard lock(mutex_);
        sync_armed_ = false;
    }
    const auto data = options_.data();
    if (!data) return;
    const auto applied = data->applied();
    auto status = data->store().sync_wal();
    if (status.ok()) status = data->mark().advance(applied);
    if (!status.ok() && !passes(status.error())) {
        options_.on_error(status.error());
    }
}

}  // namespace qdrantd::shard
