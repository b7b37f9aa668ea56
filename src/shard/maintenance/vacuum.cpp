// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/vacuum.hpp"

#include <thread>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/segment/live_points.hpp>
#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/shard/update_size.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/maintenance/extra_workers.hpp"
#include "shard/maintenance/purger.hpp"
#include "shard/reply_guard.hpp"
#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

/// The store writes one batch at a time, so the shard's writer may have to wait for one of these.
constexpr std::size_t kCopyBytes = 128UL << 10;
/// At most this much of the copied vectors is held in anonymous memory.
constexpr std::size_t kUnsavedVectorBytesMax = 16UL << 20;
constexpr std::size_t kCopyPoints = 256;  // per mutation, all of one version
constexpr std::size_t kCatchUpBytes = 64UL << 10;
constexpr std::size_t kIndexSlice = 128;
constexpr int kIndexRounds = 3;
constexpr Duration kOldSegmentPollInterval = std::chrono::milliseconds(50);
constexpr Duration kOldReadersWaitMax = std::chrono::seconds(2);
constexpr Duration kOldReadersPollInterval = std::chrono::milliseconds(2);

using replication::next;

constexpr Duration kVacuumMemoryRetryPause = std::chrono::seconds(1);

/// Estimates the extra anonymous memory at the peak of a vacuum. Point ids and payload indexes
/// exist twice, whereas graphs are moved to files meanwhile. Vectors that are searched in RAM exist
/// twice as well; a shard that is larger than its vectors is assumed to have those.
std::uint64_t vacuum_peak_bytes(const segment::Segment& segment) {
    const auto info = segment.info();
    const auto live = static_cast<std::uint64_t>((1 - segment.deleted_ratio()) *
                                                 static_cast<double>(info.memory_bytes));
    return std::max(live / 3, live >= info.vector_bytes ? info.vector_bytes : 0);
}

Error cancelled() { return {ErrorCode::kCancelled, "the shard is stopping"}; }

/// Returns whether the live data fits into half of the write reserve. Deletions need the other
/// half.
bool fits_reserve(const ShardData& data) {
    const auto segment = data.segment();
    const auto payloads =
        static_cast<double>(data.store().estimated_bytes(segment::kPayloadFamily));
    // Payloads count twice, because they are also in the WAL until the next flush.
    const auto needed = static_cast<double>(segment->info().vector_bytes) +
                        2 * (1 - segment->deleted_ratio()) * payloads;
    return needed <= static_cast<double>(data.shared().disk_budget().spendable_bytes());
}

bool is_reserve_released(const ShardData& data) {
    return data.shared().disk_budget().is_released();
}

/// Moves the graphs of the current segment out of anonymous memory, to make room for the new ones.
/// This is optional, so it takes disk space only if there is plenty, and it ends at any error.
void spill_graphs(const ShardData& data, const std::function<bool()>& stopping) {
    const auto segment = data.segment();
    const auto info = segment->info();
    const auto directory = data.segment_directory(data.segment_number());
    const auto needed = 2 * (info.memory_bytes + info.vector_bytes) + data.store().disk_bytes();
    if (!data.shared().disk_budget().has_space(data.directory(), needed)) return;
    while (!stopping()) {
        const auto moved = segment::SegmentCompaction::spill_some(*segment, directory);
        if (!moved.ok() || !*moved) return;
    }
}

/// Undoes spill_graphs(). After an error, the rest is still served from its files.
void restore_graphs(const segment::Segment& segment, const TaskGroup& tasks) {
    while (!tasks.stopping()) {
        const auto moved = segment::SegmentCompaction::restore_some(segment);
        if (!moved.ok() || !*moved) return;
    }
}

}  // namespace

// The writer is paused, so the log cannot be compacted past the applied position before it is
// pinned.
SegmentRebuild::SegmentRebuild(std::shared_ptr<ShardData> data)
    : data_(std::move(data)),
      old_number_(data_->segment_number()),
      number_(old_number_ + 1),
      schema_version_(data_->schema_version()),
      old_(data_->segment()),
      source_(old_->live_points()) {
    reached_ = source_->seq();
    copied_ = reached_;
    QD_ASSERT(reached_ == data_->applied().seq);
    data_->pin_log(next(reached_));
}

Status SegmentRebuild::create() {
    const auto options = data_->segment_options(number_);
    QD_TRY(storage::remove_tree(options.directory));
    QD_TRY(storage::create_directories_durably(options.directory));
    QD_ASSIGN(auto segment, segment::Segment::create(options));
    segment->inherit_index_types(*data_->segment());
    segment_ = data_->adopt(std::move(segment));
    compaction_.emplace(*old_, *segment_);
    return {};
}

SegmentRebuild::~SegmentRebuild() {
    data_->pin_log(OpSeq(UINT64_MAX));
    if (switching_ || !segment_) return;
    compaction_.reset();
    segment_.reset();
    const auto removed = data_->remove_segment(number_, storage::Sync::kSync);
    // The next open removes it otherwise.
    if (!removed.ok())
        log_warn("shard", "vacuum_failed", "{} error={:?}", data_->log_fields(),
                 describe(removed.error()));
}

Status SegmentRebuild::write(storage::WriteBatch& batch) {
    auto written = data_->store().write(batch, storage::Sync::kNoSync);
    batch.clear();
    if (!written.ok()) {
        segment_->discard();
        return written;
    }
    segment_->publish(reached_);
    return {};
}

Status SegmentRebuild::copy(const std::function<bool()>& stopping) {
    storage::WriteBatch batch;
    OpSeq version;
    segment::PutPoints put;
    Slot slots = 0;
    std::size_t unsaved_bytes = 0;
    const auto stage = [&]() -> Status {
        if (put.points.empty()) return {};
        QD_TRY(segment_->stage(version, put, batch));
        slots += static_cast<Slot>(put.points.size());
        put.points.clear();
        QD_TRY(data_->fault_point_step("shard.vacuum.copy"));
        const bool offloads = unsaved_bytes >= kUnsavedVectorBytesMax;
        if (offloads || batch.bytes() >= kCopyBytes) QD_TRY(write(batch));
        if (!offloads) return {};
        unsaved_bytes = 0;
        return compaction_->offload_vectors(slots);
    };
    const auto add_point = [&](OpSeq written, model::Point point) -> Status {
        if (stopping()) return cancelled();
        if (written != version || put.points.size() >= kCopyPoints) {
            QD_TRY(stage());
            version = written;
        }
        unsaved_bytes += vectors_bytes(point.vectors);
        put.points.push_back(std::move(point));
        return {};
    };
    std::vector<Slot> new_slots;
    QD_TRY(source_->for_each_in_storage_order(add_point, &new_slots));
    source_.reset();
    QD_TRY(stage());
    QD_TRY(write(batch));
    compaction_->begin_graphs(new_slots, slots);
    return {};
}

Status SegmentRebuild::finish_graphs() {
    compaction_->finish_graphs();
    compaction_.reset();
    // The old graphs may be file-backed, and a page that could not be read was copied as zeros.
    return old_->mapping_status();
}

Result<bool> SegmentRebuild::catch_up(std::size_t bytes_max) {
    const auto applied = data_->applied().seq;
    if (reached_ >= applied) return true;
    QD_ASSIGN(const auto records, data_->log().read_from(next(reached_), bytes_max));
    storage::WriteBatch batch;
    const auto before = reached_;
    for (const auto& record : records) {
        const auto seq = record.position.seq;
        if (seq > applied) break;
        QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
        const auto staged = segment_->stage(seq, mutation, batch);
        if (!staged.ok()) {
            segment_->discard();
            reached_ = before;
            return staged.error();
        }
        reached_ = seq;
    }
    QD_TRY(write(batch));
    return reached_ >= applied;
}

bool SegmentRebuild::is_current() const {
    return data_->schema_version() == schema_version_ && data_->segment_number() == old_number_;
}

Status SegmentRebuild::checkpoint() {
    QD_ASSIGN(manifest_, segment_->checkpoint(true, 0));
    return {};
}

Status SegmentRebuild::activate() {
    QD_ASSERT(reached_ == data_->applied().seq);
    QD_TRY(data_->fault_point_step("shard.vacuum.switch"));
    storage::WriteBatch batch;
    batch.put(segment::kMetaFamily, kManifestKey, encode_manifest(manifest_));
    Purger::request(copied_, batch);
    // A failed write may still reappear after a crash. From here on, neither generation may be
    // removed, and an error closes the store.
    switching_ = true;
    const auto written = data_->store().write(batch, storage::Sync::kSync);
    if (!written.ok()) return Error{ErrorCode::kIo, written.error().message};
    // The new segment may have indexed fewer points than the old one had made visible.
    segment_->make_all_visible();
    data_->set_segment(segment_, manifest_);
    // A configuration change since is_current() may have reached only the old segment.
    if (data_->schema_version() != schema_version_)
        QD_TRY(segment_->set_config(data_->schema().config));
    segment_->release_files(manifest_);
    return data_->fault_point_step("shard.vacuum.switched");
}

void Vacuum::start_if_needed() {
    const auto data = shard_.data();
    if (!data) return;
    const auto optimizers = data->schema().config.optimizers;
    const auto segment = data->segment();
    // Payload indexes determine the storage order, and copying unverified data would give any
    // corruption valid checksums.
    if (!segment->payload_index_load().is_done() || !segment->is_verified()) return;
    const double deleted_ratio = segment->deleted_ratio();
    if (optimizers.is_disabled() || deleted_ratio <= optimizers.deleted_threshold) return;
    // The minimum size saves the work of a rebuild, and an empty shard has none.
    if (deleted_ratio < 1 && segment->info().slots < optimizers.vacuum_min_vector_number) return;
    if (is_reserve_released(*data) && !fits_reserve(*data)) return;
    if (running_.exchange(true)) return;
    const auto needed = vacuum_peak_bytes(*segment);
    auto memory = memory_budget().try_reserve_for_vacuum(needed);
    if (!memory) {
        running_ = false;
        return wait_for_memory(needed);
    }
    reported_wait_ = false;
    if (!tasks_.post([this, memory = std::move(memory)] { run_and_report(); }).ok())
        running_ = false;
}

void Vacuum::wait_for_memory(std::uint64_t needed) {
    if (!reported_wait_.exchange(true))
        log_warn("shard", "vacuum_waits_for_memory", "{} needed_bytes={}",
                 shard_.name().log_fields(), needed);
    if (retry_scheduled_.exchange(true)) return;
    tasks_.after(kVacuumMemoryRetryPause, [this] {
        retry_scheduled_ = false;
        start_if_needed();
    });
}

void Vacuum::run_and_report() {
    Status status;
    if (const auto data = shard_.data()) {
        const auto started = log_.now();
        status = catch_out_of_memory([&] {
            return fits_reserve(*data)
                       ? data->shared().disk_budget().run_with_reserve([&] { return run(data); })
                       : run(data);
        });
        const auto after = shard_.data();
        if (!status.ok() && after == data) restore_graphs(*data->segment(), tasks_);
        log_.add(model::Optimization::Kind::kVacuum, started, status,
                 after ? after->segment()->indexing_progress() : segment::IndexingProgress());
    }
    running_ = false;
    if (status.ok()) return on_done_();
    const auto& error = status.error();
    if (error.code == ErrorCode::kCancelled) return;
    log_warn("shard", "vacuum_failed", "{} error={:?}", shard_.name().log_fields(),
             describe(error));
    if (error.code != ErrorCode::kInsufficientStorage) shard_.fail(error);
}

Status Vacuum::run(const std::shared_ptr<ShardData>& data) {
    const bool fits = fits_reserve(*data);
    const auto stopping = [this, &data, fits] {
        return tasks_.stopping() || shard_.data() != data || (!fits && is_reserve_released(*data));
    };
    std::unique_ptr<SegmentRebuild> rebuild;
    const auto begin = [&]() -> Status {
        rebuild = std::make_unique<SegmentRebuild>(data);
        return {};
    };
    QD_TRY(between_batches(*data, begin));
    QD_TRY(rebuild->create());
    QD_TRY(data->fault_point_step("shard.vacuum.begin"));
    spill_graphs(*data, stopping);
    QD_TRY(rebuild->copy(stopping));
    const auto catch_up = [&]() -> Status {
        while (!stopping() && rebuild->is_current()) {
            QD_ASSIGN(const bool done, rebuild->catch_up(kCatchUpBytes));
            if (done) return {};
        }
        return cancelled();
    };
    QD_TRY(index(*data, *rebuild, catch_up));
    QD_TRY(data->fault_point_step("shard.vacuum.indexed"));
    QD_TRY(rebuild->checkpoint());
    QD_TRY(data->fault_point_step("shard.vacuum.files"));
    QD_TRY(catch_up());
    QD_TRY(switch_over(*data, *rebuild, catch_up));
    auto old = rebuild->old_segment();
    remove_old(data, rebuild->old_number(), old);
    rebuild.reset();
    free_old(std::move(old));
    return {};
}

Status Vacuum::index(const ShardData& data, SegmentRebuild& rebuild,
                     const std::function<Status()>& catch_up) {
    const auto extra_workers = indexing_workers(data.schema().config) - 1;
    {
        const ExtraWorkers workers(tasks_, extra_workers, [&] { return rebuild.carry_graphs(); });
        do {
            QD_TRY(catch_up());
        } while (rebuild.carry_graphs());
    }
    QD_TRY(rebuild.finish_graphs());
    // Each round indexes what arrived during the previous one. The rest is left to the indexer.
    for (int round = 0; round < kIndexRounds; ++round) {
        auto left = rebuild.index_some(0);
        const ExtraWorkers workers(tasks_, std::min(extra_workers, left / kIndexSlice),
                                   [&] { return rebuild.index_some(kIndexSlice) > kIndexSlice; });
        for (; left > 0; left -= std::min(left, kIndexSlice)) {
            if (rebuild.index_some(kIndexSlice) == 0) break;
            QD_TRY(catch_up());
        }
    }
    return {};
}

/// Freeing a large segment takes seconds, which the last search to use it would otherwise spend.
void Vacuum::free_old(std::shared_ptr<segment::Segment> old) const {
    const auto deadline = Deadline::after(kOldReadersWaitMax);
    while (old.use_count() > 1 && !deadline.passed() && !tasks_.stopping())
        std::this_thread::sleep_for(kOldReadersPollInterval);
    old.reset();
}

Status Vacuum::between_batches(const ShardData& data, const std::function<Status()>& work) {
    Status status = cancelled();
    const auto waited = sync_wait<void>([&](Reply<void> reply) {
        // The guard replies when the task is destroyed, whether or not it has run.
        shard_.run_between_batches([&, guard = ReplyGuard<void>(std::move(reply))] {
            // After a failed write, the store may hold a batch that was never published.
            if (shard_.data().get() == &data) status = work();
        });
    });
    ignore_result(waited, "`status` has the outcome");
    return status;
}

Status Vacuum::switch_over(ShardData& data, SegmentRebuild& rebuild,
                           const std::function<Status()>& catch_up) {
    // Take the lock outside the strand, so that writes do not wait for a running checkpoint.
    const std::lock_guard lock(data.checkpointing());
    QD_TRY(catch_up());
    const auto work = [&]() -> Status {
        if (!rebuild.is_current()) return cancelled();
        for (bool done = false; !done;) {
            QD_ASSIGN(done, rebuild.catch_up(kCatchUpBytes));
        }
        return rebuild.activate();
    };
    return between_batches(data, work);
}

/// Removes the old segment once no reader uses it.
void Vacuum::remove_old(const std::weak_ptr<ShardData>& weak, std::uint32_t number,
                        const std::weak_ptr<segment::Segment>& old) {
    tasks_.after(kOldSegmentPollInterval, [this, weak, number, old] {
        const auto data = weak.lock();
        if (!data) return;
        if (!old.expired()) {
            remove_old(weak, number, old);
            return;
        }
        auto removed = data->remove_segment(number, storage::Sync::kSync);
        if (removed.ok()) removed = segment::Segment::reclaim_keys(number, data->store());
        if (!removed.ok()) {
            log_warn("shard", "vacuum_failed", "{} error={:?}", data->log_fields(),
                     describe(removed.error()));
            return;
        }
        on_done_();
    });
}

}  // namespace qdrantd::shard
