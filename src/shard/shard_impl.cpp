// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_impl.hpp"

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/shard/update_size.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/snapshot/snapshot_maker.hpp"
#include "shard/write/standalone_writer.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kReopenPauseMax = std::chrono::seconds(10);
/// Background loading starts late, because a shard that has just opened has more urgent work.
constexpr Duration kLoadPause = std::chrono::seconds(1);
constexpr Duration kLoadAgainPause = std::chrono::seconds(10);
constexpr Duration kFileCheckInterval = std::chrono::seconds(3);
constexpr Duration kClosingPause = std::chrono::milliseconds(20);
/// How long digest_at() waits for its operation.
constexpr Duration kDigestWaitMax = std::chrono::seconds(5);
/// A replica whose files have returned I/O errors for this long counts as corrupt.
constexpr Duration kIoErrorsAsCorruptionAfter = std::chrono::seconds(60);

/// Corruption and foreign files are permanent, whereas a failing disk may recover.
bool is_transient(const Error& error) {
    return error.code == ErrorCode::kIo || error.code == ErrorCode::kInsufficientStorage ||
           error.code == ErrorCode::kUnavailable;
}

Error commit_timed_out() {
    return {ErrorCode::kTimeout,
            "the replicas did not acknowledge the write in time; it may still take effect"};
}

Duration flush_interval(const model::CollectionConfig& config) {
    const auto seconds = std::clamp<std::uint64_t>(config.optimizers.flush_interval_sec, 1, 3600);
    return std::chrono::seconds(seconds);
}

}  // namespace

Shard::Impl::Impl(ShardOptions options)
    : options_(std::move(options)),
      background_(std::make_shared<TaskGroup>(*options_.background)),
      maintenance_(options_.checkpoints == nullptr
                       ? background_
                       : std::make_shared<TaskGroup>(*options_.checkpoints)),
      scrubbing_(options_.scrub_executor == nullptr
                     ? background_
                     : std::make_shared<TaskGroup>(*options_.scrub_executor)),
      loading_(std::make_shared<TaskGroup>(*options_.writers)),
      corruption_(options_.directory, options_.replication ? options_.replication->self : PeerId(),
                  options_.replication ? options_.replication->set : replication::ReplicaSet()),
      visibility_waiters_(std::make_shared<VisibilityWaiters>([this]() -> std::optional<OpSeq> {
          const auto data = this->data();
          return data ? std::optional(data->segment()->visible_until()) : std::nullopt;
      })),
      checkpointer_(
          {.background = maintenance_.get(),
           .data = [this] { return data(); },
           .on_error = [this](const Error& error) { fail(error); },
           .on_done = [this] { vacuum_.start_if_needed(); },
           .log_bytes_max = options_.checkpoint_log_bytes,
           .log_tail_bytes = options_.log_tail_bytes,
           .sync_interval = options_.durability == Durability::kInterval
                                ? Duration(std::chrono::milliseconds(options_.sync_interval_ms))
                                : Duration::zero()}),
      indexer_({.background = background_.get(),
                .data = [this] { return data(); },
                .on_done = [this] { checkpointer_.request(); },
                .log = &optimizations_,
                .on_indexed = [this] { visibility_waiters_->poll(); }}),
      loader_({.background = loading_.get(),
               .data = [this] { return data(); },
               .on_error = [this](const Error& error) { fail(error); },
               .on_done = [this] { vacuum_.start_if_needed(); }}),
      field_indexes_({.background = background_.get(), .data = [this] { return data(); }},
                     options_.schema),
      purger_({.background = background_.get(),
               .data = [this] { return data(); },
               .on_error = [this](const Error& error) { fail(error); },
               .log_tail_bytes = options_.log_tail_bytes},
              options_.replication ? options_.replication->set : replication::ReplicaSet()),
      vacuum_({.background = background_.get(),
               .data = [this] { return data(); },
               .run_between_batches =
                   [this](Task task) {
                       ignore_result(queue_.run_between_batches(std::move(task)),
                                     "a dropped task reports its own failure");
                   },
               .on_error = [this](const Error& error) { fail(error); },
               .on_done =
                   [this] {
                       visibility_waiters_->poll();
                       indexer_.wake();
                       checkpointer_.request();
                       purger_.wake();
                   },
               .log = &optimizations_}),
      digester_({.background = background_.get(),
                 .data = [this] { return data(); },
                 .run_between_batches =
                     [this](Task task) {
                         ignore_result(queue_.run_between_batches(std::move(task)),
                                       "a dropped task reports its own failure");
                     }}),
      scrub_digester_({.background = scrubbing_.get(),
                       .data = [this] { return data(); },
                       .run_between_batches = {},
                       .verifies_files = true,
                       .on_corruption = [this](const Error& error) { report_corruption(error); }}),
      writer_(make_writer()),
      queue_({.executor = options_.writers,
              .operations_max = options_.queue_operations_max,
              .bytes_max = options_.queue_bytes_max,
              .waiting_max = options_.queue_waiting_max,
              .budget = options_.update_budget},
             [this](std::vector<PendingUpdate> group) { writer_->commit(std::move(group)); }) {
    state_.schema = {options_.config, options_.schema};
    checkpointer_.set_flush_interval(flush_interval(options_.config));
    writer_->set_params(options_.config.params);
    visibility_waiters_->set_active(options_.config.optimizers.prevent_unoptimized.value_or(false));
}

std::unique_ptr<ShardWriter> Shard::Impl::make_writer() {
    WriterHooks hooks{.on_applied =
                          [this] {
                              checkpointer_.on_write();
                              indexer_.wake();
                          },
                      .on_failure = [this](const Error& error) { fail(error); },
                      .on_corruption = [this](const Error& error) { report_corruption(error); }};
    const WriterLimits limits{
        .mutation = {.bytes = options_.mutation_bytes_max, .points = options_.mutation_points_max},
        .atomic_bytes = options_.atomic_bytes};
    auto space = SpaceGuard::of(options_.directory, options_.config.wal, options_.growth,
                                storage::write_reserve_of(*options_.shared));
    if (!options_.replication) {
        return std::make_unique<StandaloneWriter>(options_.durability, std::move(space),
                                                  std::move(hooks), limits);
    }
    auto writer = std::make_unique<ReplicatedWriter>(
        ReplicatedWriter::Options{.replication = *options_.replication,
                                  .durability = options_.durability,
                                  .space = std::move(space),
                                  .hooks = std::move(hooks),
                                  .limits = limits,
                                  .run_between_batches = [this](Task task) {
                                      return queue_.run_between_batches(std::move(task));
                                  }});
    replicated_ = writer.get();
    return writer;
}

Status Shard::Impl::open() {
    corruption_.load();
    if (const auto reason = corruption_.open_blocker()) {
        fail(*reason);
        return {};
    }
    auto opened = ShardData::open(data_options(state_.schema));
    if (opened.ok()) {
        const bool lost = options_.predates_process && (*opened)->is_new();
        install(std::move(opened).value());
        if (lost && corruption_.has_in_sync_peer())
            corruption_.record_bad_content(
                {ErrorCode::kChecksum, "the files of this replica are missing"});
        return {};
    }
    // A replicated shard retries by itself.
    if (opened.error().code == ErrorCode::kIo && !options_.replication)
        return std::move(opened).error();
    fail(opened.error());
    return {};
}

std::shared_ptr<ShardData> Shard::Impl::data() const {
    const std::lock_guard lock(mutex_);
    return state_.data;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the caller gives up its reference.
void Shard::Impl::install(std::shared_ptr<ShardData> data) {
    const auto fields = data->schema().fields;
    {
        const std::lock_guard lock(mutex_);
        // The schema may have changed while the shard was being opened.
        data->set_schema(state_.schema);
        state_.data = data;
        state_.failed = false;
        state_.reopen_pause = kReopenPauseMin;
        state_.rejected_since.reset();
        state_.missing_file.reset();
        has_missing_file_ = false;
    }
    apply_config(data);
    {
        // A writer that held the data of a failed shard would keep it from ever being reopened.
        const std::lock_guard transition(transitions_);
        if (this->data() != data) return;
        corruption_.opened();
        writer_->install(data, {});
    }
    load_vectors_later(data, kLoadPause);
    check_files_later(data);
    loader_.opened();
    field_indexes_.opened(fields);
    indexer_.wake();
    checkpointer_.request();
    purger_.wake();
}

/// Loads in slices, so that other background tasks can run and a failed shard can close.
void Shard::Impl::load_vectors_later(std::weak_ptr<ShardData> opened, Duration pause) {
    background_->after(pause, [this, opened = std::move(opened)] {
        const auto data = opened.lock();
        if (!data || data != this->data()) return;
        const auto& clock = SystemClock::instance();
        const auto started_at = clock.now();
        const auto loaded = catch_out_of_memory([&] { return data->segment()->load_some(); });
        if (loaded.ok()) {
            if (!*loaded) return vacuum_.start_if_needed();
            // Pause for as long as the slice took, to leave half of the disk's time to others.
            return load_vectors_later(data, clock.now() - started_at);
        }
        const auto& error = loaded.error();
        // Reopening determines what can be recovered.
        if (error.code == ErrorCode::kChecksum || error.code == ErrorCode::kIo) return fail(error);
        log_warn("shard", "vector_load_failed", "directory={} error={:?}", options_.directory,
                 describe(error));
        load_vectors_later(data, kLoadAgainPause);
    });
}

/// Open descriptors keep deleted files readable and writable, so no other operation would notice.
void Shard::Impl::check_files_later(std::weak_ptr<ShardData> opened) {
    maintenance_->after(kFileCheckInterval, [this, opened = std::move(opened)] {
        const auto data = opened.lock();
        if (!data || data != this->data()) return;
        check_files(data);
        check_files_later(data);
    });
}

void Shard::Impl::check_files(const std::shared_ptr<ShardData>& data) {
    std::optional<Error> missing;
    if (const auto file = data->find_missing_file()) {
        missing = Error{ErrorCode::kChecksum,
                        fmt::format("its file `{}` was deleted while the shard was open", *file)};
    }
    // The last replica is not marked permanently, because it recovers if the file is restored. A
    // replica with unmerged writes stays open until they have been merged.
    const auto has_unmerged_writes = [this] {
        const auto report = replicated_->report();
        return report && report->divergence;
    };
    const bool repairable = missing && corruption_.is_replaceable() && !has_unmerged_writes();
    if (repairable) report_corruption(*missing);
    const std::lock_guard lock(mutex_);
    if (state_.data != data) return;
    if (missing && !state_.missing_file)
        log_error("shard", "file_missing", "directory={} error={:?}", options_.directory,
                  missing->message);
    has_missing_file_ = missing && !repairable;
    state_.missing_file = std::move(missing);
}

std::optional<Error> Shard::Impl::lost_durability() const {
    if (!has_missing_file_.load(std::memory_order_relaxed)) return std::nullopt;
    const std::lock_guard lock(mutex_);
    if (!state_.data || !state_.missing_file) return std::nullopt;
    return Error{ErrorCode::kInternal,
                 fmt::format("shard {} rejects writes because {}; its points can be read until the "
                             "server stops, so export them now",
                             options_.id.value, state_.missing_file->message)};
}

void Shard::Impl::fail(const Error& error) {
    std::shared_ptr<ShardData> closing;
    const Error failure{ErrorCode::kInternal,
                        fmt::format("shard {} failed: {}", options_.directory, describe(error))};
    std::unique_lock transition(transitions_);
    {
        const std::lock_guard lock(mutex_);
        // The failure has already been reported, or the shard is stopping.
        if (state_.failed) return;
        closing = std::move(state_.data);
        state_.data.reset();
        if (closing) state_.closing = closing->weak_store();
        state_.failed = true;
        state_.failure = failure;
    }
    writer_->install(nullptr, failure);
    transition.unlock();
    purger_.cancel();
    visibility_waiters_->poll();
    loader_.reject(failure);
    if (closing && error.code == ErrorCode::kChecksum) closing->require_verification();
    record_rejection(error);
    if (is_transient(error)) {
        log_warn("shard", "shard_closed", "directory={} error={:?}", options_.directory,
                 describe(error));
        reopen_later(closing ? closing->weak_store() : std::weak_ptr<storage::KvStore>());
    } else {
        log_error("shard", "shard_failed", "directory={} error={:?}", options_.directory,
                  describe(error));
    }
}

void Shard::Impl::close_if_corrupt() {
    const auto posted = background_->post([this] {
        const auto data = this->data();
        if (!data) return;
        if (const auto mapping_status = data->segment()->mapping_status(); !mapping_status.ok())
            fail(mapping_status.error());
    });
    ignore_result(posted, "the next read detects it again");
}

/// Waits until the old store is closed, because reads may still hold it.
void Shard::Impl::reopen_later(std::weak_ptr<storage::KvStore> closing) {
    Duration pause{};
    {
        const std::lock_guard lock(mutex_);
        pause = state_.reopen_pause;
        state_.reopen_pause = std::min(2 * pause, kReopenPauseMax);
    }
    background_->after(pause, [this, closing = std::move(closing)] {
        if (!closing.expired()) {
            {
                const std::lock_guard lock(mutex_);
                state_.reopen_pause = kClosingPause;
            }
            reopen_later(closing);
            return;
        }
        reopen();
    });
}

void Shard::Impl::record_rejection(const Error& error) {
    bool is_permanent = !is_transient(error);
    if (!is_permanent) {
        const std::lock_guard lock(mutex_);
        const auto now = SystemClock::instance().now();
        if (!state_.rejected_since) state_.rejected_since = now;
        is_permanent = error.code == ErrorCode::kIo &&
                       now - *state_.rejected_since >= kIoErrorsAsCorruptionAfter;
    }
    if (is_permanent) corruption_.record_open_failure(error);
}

bool Shard::Impl::may_reopen() {
    const auto reason = corruption_.open_blocker();
    const std::lock_guard lock(mutex_);
    if (reason) {
        state_.failure.message =
            fmt::format("shard {} failed: {}", options_.directory, describe(*reason));
    }
    return !reason && !state_.data && !state_.replacing;
}

void Shard::Impl::reopen() {
    const std::lock_guard serialized(reopening_);
    if (!may_reopen()) return;
    ShardSchema schema;
    {
        const std::lock_guard lock(mutex_);
        schema = state_.schema;
    }
    auto options = data_options(std::move(schema));
    // The cause may be in data that a normal open does not read, and would fail the shard again.
    options.verifies_vectors = true;
    auto opened = ShardData::open(std::move(options));
    if (opened.ok()) {
        log_info("shard", "shard_reopened", "directory={}", options_.directory);
        install(std::move(opened).value());
        return;
    }
    const bool again = is_transient(opened.error());
    Error failure;
    {
        const std::lock_guard lock(mutex_);
        state_.failure.message =
            fmt::format("shard {} failed: {}", options_.directory, describe(opened.error()));
        failure = state_.failure;
    }
    writer_->install(nullptr, std::move(failure));
    record_rejection(opened.error());
    if (again) {
        reopen_later({});
    } else {
        log_error("shard", "shard_failed", "directory={} error={:?}", options_.directory,
                  describe(opened.error()));
    }
}

void Shard::Impl::begin_install(const replication::SnapshotPosition& position, Reply<void> reply) {
    auto guard = std::make_shared<ReplyGuard<void>>(std::move(reply));
    if (corruption_.released_start()) {
        // A concurrent reopen would be using the files.
        const std::lock_guard opening(reopening_);
        std::unique_lock lock(mutex_);
        if (state_.failed && !state_.data && !state_.replacing) {
            state_.replacing = true;
            const auto closing = state_.closing;
            lock.unlock();
            return notify_when_closed(closing, guard);
        }
    }
    replicated_->begin_install(position, [this, guard](Status begun) {
        if (!begun.ok()) return guard->complete(std::move(begun));
        std::unique_lock lock(mutex_);
        const auto data = std::exchange(state_.data, nullptr);
        if (!data) {
            // The shard has failed or is stopping, and that code path closes it.
            auto failure = state_.failure;
            lock.unlock();
            return guard->complete(std::move(failure));
        }
        state_.failed = state_.replacing = true;
        state_.failure = {ErrorCode::kUnavailable, "the shard is being replaced"};
        lock.unlock();
        purger_.cancel();
        notify_when_closed(data->weak_store(), guard);
    });
}

void Shard::Impl::notify_when_closed(const std::weak_ptr<storage::KvStore>& closing,
                                     const std::shared_ptr<ReplyGuard<void>>& guard) {
    background_->after(kClosingPause, [this, closing, guard] {
        if (!closing.expired()) return notify_when_closed(closing, guard);
        guard->complete({});
    });
}

void Shard::Impl::end_install(bool done, Reply<void> reply) {
    auto guard = std::make_shared<ReplyGuard<void>>(std::move(reply));
    bool replacing = false;
    {
        const std::lock_guard lock(mutex_);
        replacing = std::exchange(state_.replacing, false);
    }
    if (!replacing)
        return guard->complete(
            Error{ErrorCode::kPreconditionFailed, "the shard is not being replaced"});
    if (done) {
        replicated_->expect_installed();
        corruption_.forget();
    }
    background_->after(Duration::zero(), [this, guard] {
        reopen();
        auto opened = segment();
        guard->complete(opened.ok() ? Status() : Status(std::move(opened).error()));
    });
}

void Shard::Impl::set_replicas(const replication::ReplicaSet& set) {
    purger_.set_replicas(set);
    corruption_.on_replica_set_changed(set);
    // Close a corrupt replica before it can start its next incarnation in the set.
    if (const auto reason = corruption_.open_blocker()) {
        fail(*reason);
    } else if (corruption_.is_corrupt_in_sync()) {
        // It was promoted by force, because it is all that remains of the shard.
        background_->after(Duration::zero(), [this] { reopen(); });
    }
    replicated_->inbox().put_set(set);
}

std::optional<replication::ReplicaReport> Shard::Impl::report() const {
    if (auto report = replicated_->report()) return report;
    const auto released_start = corruption_.released_start();
    if (!released_start) return std::nullopt;
    // Report an empty replica, so that the primary resyncs it.
    replication::ReplicaReport report;
    report.start = *released_start;
    return report;
}

std::optional<ReplicaCorruption> Shard::Impl::corruption() const {
    auto corruption = corruption_.found();
    if (corruption) corruption->open = replicated_->report().has_value();
    return corruption;
}

std::optional<ReplicaFault> Shard::Impl::fault() const {
    using Kind = ReplicaFault::Kind;
    if (auto lost = lost_durability())
        return ReplicaFault{Kind::kCorrupt, std::move(lost->message), false};
    if (const auto corruption = corruption_.found())
        return ReplicaFault{Kind::kCorrupt, corruption->reason.message, data() != nullptr};
    {
        const std::lock_guard lock(mutex_);
        if (state_.failed) return ReplicaFault{Kind::kNotOpened, state_.failure.message, false};
    }
    const auto failed = field_indexes_.failures();
    if (failed.empty()) return std::nullopt;
    const auto& [path, reason] = *failed.begin();
    return ReplicaFault{Kind::kIndex, fmt::format("`{}`: {}", path.to_string(), reason), true};
}

void Shard::Impl::report_corruption(const Error& reason) {
    if (replicated_ == nullptr) return;
    const auto posted = background_->post([this, reason] {
        corruption_.record_bad_content(reason);
        if (const auto closed = corruption_.open_blocker()) fail(*closed);
    });
    ignore_result(posted, "the corruption is detected again");
}

void Shard::Impl::digest_at(OpSeq seq, Reply<StateDigest> reply) {
    const auto until = Deadline::after(kDigestWaitMax);
    auto task = [this, seq, until, capture = scrub_digester_.make_capture_task(std::move(reply))](
                    const replication::Replica* replica) mutable {
        if (replica != nullptr) replicated_->run_at_seq(seq, until, std::move(capture));
    };
    ignore_result(replicated_->inbox().put(std::move(task)),
                  "a dropped task reports its own failure");
}

void Shard::Impl::stop(StopMode mode) {
    const std::lock_guard serialized(stopping_);
    visibility_waiters_->end();
    purger_.stop();
    if (options_.pause) options_.pause->drain(this);
    queue_.stop();
    if (replicated_ != nullptr) replicated_->stop();
    loader_.end();
    loading_->stop();
    background_->stop();
    maintenance_->stop();
    scrubbing_->stop();
    field_indexes_.stop();
    std::shared_ptr<ShardData> data;
    {
        const std::lock_guard lock(mutex_);
        data = std::move(state_.data);
        state_.data.reset();
        if (!state_.failed) state_.failure = {ErrorCode::kUnavailable, "the shard stopped"};
        state_.failed = true;
    }
    writer_->install(nullptr, {ErrorCode::kUnavailable, "the shard stopped"});
    if (!data || mode == StopMode::kDiscard) return;
    const auto checkpointed = make_checkpoint(*data, options_.log_tail_bytes, true);
    // A failure loses nothing, because the log has everything since the last checkpoint.
    if (!checkpointed.ok())
        log_warn("shard", "checkpoint_failed", "directory={} error={:?}", options_.directory,
                 describe(checkpointed.error()));
    if (replicated_ != nullptr) {
        auto recorded = data->store().sync_wal();
        if (recorded.ok()) recorded = replicated_->record_clean_stop(*data);
        if (!recorded.ok())
            log_warn("shard", "clean_shutdown_not_recorded", "directory={} error={:?}",
                     options_.directory, describe(recorded.error()));
    }
    if (mode != StopMode::kCheckpointAndFlush) return;
    const auto flushed = data->store().flush();
    // A failure loses nothing, because the data is in the WAL.
    if (!flushed.ok())
        log_warn("shard", "flush_failed", "directory={} error={:?}", options_.directory,
                 describe(flushed.error()));
}

bool Shard::Impl::can_close_idle() const {
    const auto data = this->data();
    const bool idle = data && queue_.idle() && indexer_.idle() && field_indexes_.idle() &&
                      !vacuum_.running() && purger_.idle() && background_->idle() &&
                      maintenance_->idle() && scrubbing_->idle() && loading_->idle() &&
                      !loader_.loading() && data->segment()->is_verified() &&
                      !corruption_.found() && (replicated_ == nullptr || replicated_->idle(*data));
    // Closing a shard whose files were deleted would discard what is left of it.
    if (!idle || data->find_missing_file()) return false;
    // Reopening needs disk space, because RocksDB writes files when it opens.
    if (const auto& reserve = storage::write_reserve_of(*options_.shared);
        reserve && reserve->is_released())
        return false;
    auto space = SpaceGuard::of(options_.directory, options_.config.wal);
    space.poll();
    return space.admit(0).ok();
}

std::size_t Shard::Impl::open_files() const {
    const auto data = this->data();
    return data ? data->store().open_files() + 1 : 0;  // plus the durable watermark
}

void Shard::Impl::update(model::UpdateOperation operation, WriteOptions options,
                         Reply<model::UpdateResult> reply) {
    const auto bytes = update_bytes(operation);
    queue_.reserve(bytes, options.deadline,
                   [this, operation = std::move(operation), options,
                    reply = std::move(reply)](Result<UpdateQueue::Permit> permit) mutable {
                       if (permit.ok()) {
                           submit(std::move(operation), options, std::move(*permit),
                                  std::move(reply));
                       } else {
                           reply(std::move(permit).error());
                       }
                   });
}

void Shard::Impl::submit(model::UpdateOperation operation, WriteOptions options,
                         UpdateQueue::Permit permit, Reply<model::UpdateResult> reply) {
    const auto& pause = options_.pause;
    if (!pause || !pause->is_active())
        return submit_now(std::move(operation), options, std::move(permit), std::move(reply));
    pause->pass(this, [this, operation = std::move(operation), options, permit = std::move(permit),
                       reply = std::move(reply)]() mutable {
        submit_now(std::move(operation), options, std::move(permit), std::move(reply));
    });
}

void Shard::Impl::submit_now(model::UpdateOperation operation, WriteOptions options,
                             UpdateQueue::Permit permit, Reply<model::UpdateResult> reply) {
    if (auto lost = lost_durability()) {
        permit = {};  // before the reply, after which the shard may be closed
        return reply(std::move(*lost));
    }
    auto waiter =
        std::make_shared<UpdateWaiter>(options.wait, std::move(reply), visibility_waiters_);
    if (replicated_ != nullptr) {
        waiter->start_timer(options.deadline, commit_timed_out());
    } else {
        waiter->start_timer(options.deadline);
    }
    auto submitted = queue_.submit(std::move(operation), waiter, std::move(permit), options.id);
    if (!submitted.ok()) waiter->respond(std::move(submitted).error());
}

Result<std::shared_ptr<segment::Segment>> Shard::Impl::segment() const {
    const std::lock_guard lock(mutex_);
    if (!state_.data) return state_.failure;
    return state_.data->segment();
}

void Shard::Impl::set_field_indexes(const FieldIndexBuilder::Fields& fields) {
    {
        const std::lock_guard lock(mutex_);
        // Record the schema first, so that a vacuum does not activate a segment with the old
        // indexes.
        state_.schema.fields = fields;
        if (state_.data) state_.data->set_schema(state_.schema);
    }
    field_indexes_.set_desired(fields);
}

void Shard::Impl::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                               Reply<OpSeq> reply) {
    loader_.when_loaded(Deadline::never(),
                        [this, path, schema, reply = std::move(reply)](Status loaded) mutable {
                            if (!loaded.ok()) return reply(std::move(loaded).error());
                            field_indexes_.when_built(path, schema, std::move(reply));
                        });
}

bool Shard::Impl::needs_loading_index(const model::ReferencedFields& fields) const {
    const auto data = this->data();
    return data && data->segment()->payload_index_load().is_needed_for(fields);
}

void Shard::Impl::set_config(const model::CollectionConfig& config) {
    const std::lock_guard serialized(config_changes_);
    std::shared_ptr<ShardData> data;
    {
        const std::lock_guard lock(mutex_);
        state_.schema.config = config;
        data = state_.data;
        if (data) data->set_schema(state_.schema);
    }
    writer_->set_params(config.params);
    checkpointer_.set_flush_interval(flush_interval(config));
    // Activate the waiters before the segment can start to defer points.
    visibility_waiters_->set_active(config.optimizers.prevent_unoptimized.value_or(false));
    if (data) apply_config(data);
    visibility_waiters_->poll();
    indexer_.wake();
    vacuum_.start_if_needed();
}

void Shard::Impl::apply_config(const std::shared_ptr<ShardData>& data) {
    std::shared_ptr<segment::Segment> segment;
    while (segment != data->segment()) {
        segment = data->segment();
        if (fault_point("shard.config")) return fail({ErrorCode::kIo, "fault: shard.config"});
        const auto applied = segment->set_config(data->schema().config);
        if (!applied.ok()) return fail(applied.error());
    }
}

ShardInfo Shard::Impl::info() const {
    ShardInfo info;
    info.queue_length = queue_.length();
    std::shared_ptr<ShardData> data;
    {
        const std::lock_guard lock(mutex_);
        data = state_.data;
        if (!data) info.failure = state_.failure.message;
    }
    if (const auto corruption = corruption_.found(); corruption && data)
        info.failure = "the shard is corrupt: " + corruption->reason.message;
    if (auto lost = lost_durability()) info.failure = std::move(lost->message);
    info.failed_indexes = field_indexes_.failures();
    info.disk_bytes = storage::directory_bytes(options_.directory);
    info.optimizations = optimizations_.list();
    if (!data) return info;
    const auto segment = data->segment()->info();
    info.points = segment.points;
    info.deferred_points = segment.deferred_points;
    info.slots = segment.slots;
    info.indexed_vectors = segment.indexed_vectors;
    info.pending_vectors = segment.pending_vectors;
    info.vectors = segment.vectors;
    info.indexed_payloads = segment.indexed_payloads;
    info.memory_bytes = segment.memory_bytes;
    info.vector_bytes = segment.vector_bytes;
    info.payload_bytes = data->store().estimated_bytes(segment::kPayloadFamily);
    info.applied = data->applied().seq;
    if (replicated_ != nullptr) info.catching_up_replicas = replicated_->catching_up_replicas();
    info.optimizing = indexer_.optimizing() || vacuum_.running() || loader_.loading() ||
                      segment.pending_vectors > 0;
    return info;
}

Result<model::StoredSizes> Shard::Impl::sizes() const {
    std::shared_ptr<ShardData> data;
    {
        const std::lock_guard lock(mutex_);
        if (!state_.data) return state_.failure;
        data = state_.data;
    }
    const auto info = data->segment()->info();
    model::StoredSizes sizes;
    sizes.points = info.points + info.deferred_points;
    sizes.vector_bytes = info.vector_bytes;
    sizes.payload_bytes = data->store().estimated_bytes(segment::kPayloadFamily);
    return sizes;
}

Result<model::MemoryReport> Shard::Impl::memory() const {
    std::shared_ptr<ShardData> data;
    {
        const std::lock_guard lock(mutex_);
        if (!state_.data) return state_.failure;
        data = state_.data;
    }
    auto report = data->segment()->memory();
    const auto params = data->schema().config.params;
    const bool is_cold = params.payload_memory ? *params.payload_memory == model::Memory::kCold
                                               : params.on_disk_payload;
    if (!is_cold) report.payload.expected_cache_bytes = report.payload.disk_bytes;
    return report;
}

Result<std::shared_ptr<ShardData>> Shard::Impl::open_data() const {
    const std::lock_guard lock(mutex_);
    if (!state_.data) return state_.failure;
    return state_.data;
}

Result<SnapshotFileList> Shard::Impl::snapshot(const std::string& directory,
                                               const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto data, open_data());
    return make_snapshot(*data, directory, options_.log_tail_bytes, check_cancelled);
}

Status Shard::Impl::checkpoint_for_snapshot() {
    QD_ASSIGN(const auto data, open_data());
    QD_TRY(make_checkpoint(*data, options_.log_tail_bytes, false));
    return data->store().flush();
}

Status Shard::Impl::link_snapshot(const std::string& directory, Deadline deadline) {
    QD_ASSIGN(const auto data, open_data());
    auto linked = shard::link_snapshot(*data, directory, deadline);
    if (!linked.ok())
        ignore_result(storage::remove_tree(directory), "the original error is more useful");
    return linked;
}

}  // namespace qdrantd::shard
