// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_lifecycle.hpp"

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::shard {

namespace {

using Phase = ShardState::Phase;

constexpr Duration kReopenPauseMin = std::chrono::milliseconds(200);
constexpr Duration kReopenPauseMax = std::chrono::seconds(10);
constexpr Duration kFileCheckInterval = std::chrono::seconds(3);
constexpr Duration kClosingPause = std::chrono::milliseconds(20);
/// A replica whose files have returned I/O errors for this long counts as corrupt.
constexpr Duration kIoErrorsAsCorruptionAfter = std::chrono::seconds(60);

/// Corruption and foreign files are permanent, whereas a failing disk may recover.
bool is_transient(const Error& error) {
    return error.code == ErrorCode::kIo || error.code == ErrorCode::kInsufficientStorage ||
           error.code == ErrorCode::kUnavailable;
}

}  // namespace

ShardLifecycle::ShardLifecycle(ShardOptions options)
    : options_(std::move(options)),
      state_({options_.collection, options_.id, options_.directory},
             {options_.config, options_.schema}),
      corruption_(state_.name(), options_.replication ? options_.replication->self : PeerId(),
                  options_.replication ? options_.replication->set : replication::ReplicaSet()),
      maintenance_(*this, options_),
      writer_(*this, options_, maintenance_.visibility_waiters()),
      file_check_(maintenance_.checkpoints(), kFileCheckInterval, [this] { check_files(); }) {}

Result<std::shared_ptr<ShardData>> ShardLifecycle::open_files(bool verifies_vectors) const {
    return ShardData::open({.directory = options_.directory,
                            .collection = options_.collection,
                            .id = options_.id,
                            .registry = options_.registry,
                            .must_exist = options_.must_exist,
                            .shared = options_.shared,
                            .schema = state_.schema(),
                            .replicated = options_.replication.has_value(),
                            .verifies_vectors = verifies_vectors});
}

Status ShardLifecycle::open() {
    corruption_.load();
    const auto blocker = corruption_.open_blocker();
    const auto opened = blocker ? *blocker : open_files(false);
    if (!opened.ok()) {
        // A replicated shard retries by itself.
        if (opened.error().code == ErrorCode::kIo && !options_.replication) return opened.error();
        fail(opened.error());
        return {};
    }
    activate(*opened);
    if (options_.predates_process && (*opened)->is_new() && corruption_.has_in_sync_peer())
        corruption_.record_bad_content(
            {ErrorCode::kChecksum, "the files of this replica are missing"});
    return {};
}

void ShardLifecycle::activate(const std::shared_ptr<ShardData>& data) {
    const auto indexed = data->schema().fields;
    // Forget earlier failures first, because the next one may come as soon as the data is current.
    *failures_.lock() = {};
    corruption_.opened();
    has_logged_missing_file_ = false;
    state_.open(data);
    apply_config(*data);
    if (state_.data() != data) return;
    wake_writer();
    maintenance_.opened(data, indexed);
    file_check_.run_within(kFileCheckInterval);
}

/// A standalone writer holds no data between its steps, so it needs no notice.
void ShardLifecycle::wake_writer() {
    if (auto* replicated = writer_.replicated()) replicated->wake();
}

void ShardLifecycle::run_between_batches(Task task) {
    ignore_result(writer_.queue().run_between_batches(std::move(task)),
                  "a dropped task reports its own failure");
}

/// Open descriptors keep deleted files readable and writable, so no other operation would notice.
void ShardLifecycle::check_files() {
    const auto data = state_.data();
    if (!data) return;
    maintenance_.resume_indexing();
    const auto file = data->find_missing_file();
    if (!file) {
        has_logged_missing_file_ = false;
        return state_.set_write_rejection(std::nullopt);
    }
    const auto problem = fmt::format("its file `{}` was deleted while the shard was open", *file);
    if (!has_logged_missing_file_.exchange(true))
        log_error("shard", "file_missing", "{} error={:?}", data->log_fields(), problem);
    // The last replica is not marked permanently, because it recovers if the file is restored. A
    // replica with unmerged writes stays open until they have been merged.
    if (corruption_.is_replaceable()) {
        if (const auto report = writer_.replicated()->status().report;
            !report || !report->divergence) {
            report_corruption({ErrorCode::kChecksum, problem});
            return state_.set_write_rejection(std::nullopt);
        }
    }
    state_.set_write_rejection(
        Error{ErrorCode::kInternal,
              fmt::format("{} rejects writes because {}; its points can be read until the server "
                          "stops, so export them now",
                          name().text(), problem)});
}

std::string ShardLifecycle::failure_message(const Error& cause) const {
    return fmt::format("{} in {} failed: {}", name().text(), options_.directory, describe(cause));
}

void ShardLifecycle::fail(const Error& error) {
    const Error failure{ErrorCode::kInternal, failure_message(error)};
    const auto closed = state_.close({Phase::kOpening, Phase::kOpen}, Phase::kFailed, failure);
    if (!closed) return;
    wake_writer();
    maintenance_.failed(failure);
    if (*closed && error.code == ErrorCode::kChecksum) (*closed)->require_verification();
    if (is_transient(error))
        log_warn("shard", "shard_closed", "{} error={:?}", name().log_fields(), describe(error));
    retry_after(error);
}

void ShardLifecycle::retry_after(const Error& error) {
    if (!is_transient(error)) {
        corruption_.record_open_failure(error);
        log_error("shard", "shard_failed", "{} error={:?}", name().log_fields(), describe(error));
        return;
    }
    const auto now = SystemClock::instance().now();
    Failures before;
    {
        const auto failures = failures_.lock();
        before = std::exchange(*failures, {failures->count + 1, failures->since.value_or(now)});
    }
    if (error.code == ErrorCode::kIo &&
        now - before.since.value_or(now) >= kIoErrorsAsCorruptionAfter)
        corruption_.record_open_failure(error);
    const Duration pause = kReopenPauseMin * (1 << std::min(before.count, 16U));
    when_closed(std::min(pause, kReopenPauseMax), [this] { reopen(); });
}

void ShardLifecycle::when_closed(Duration pause, Task task) {
    maintenance_.background().after(pause, [this, task = std::move(task)]() mutable {
        if (state_.closed_store().expired()) return task();
        when_closed(kClosingPause, std::move(task));
    });
}

void ShardLifecycle::reopen() {
    const std::lock_guard serialized(reopening_);
    if (state_.phase() != Phase::kFailed) return;
    if (const auto blocker = corruption_.open_blocker())
        return state_.set_failure_message(failure_message(*blocker));
    // The cause may be in data that a normal open does not read, and would fail the shard again.
    const auto opened = open_files(true);
    if (!opened.ok()) {
        state_.set_failure_message(failure_message(opened.error()));
        return retry_after(opened.error());
    }
    log_info("shard", "shard_reopened", "{}", name().log_fields());
    activate(*opened);
}

void ShardLifecycle::check_mappings() {
    const auto posted = maintenance_.background().post([this] {
        const auto data = state_.data();
        if (!data) return;
        if (const auto status = data->segment()->mapping_status(); !status.ok())
            fail(status.error());
    });
    ignore_result(posted, "the next read detects it again");
}

void ShardLifecycle::report_corruption(const Error& reason) {
    if (!options_.replication) return;
    const auto posted = maintenance_.background().post([this, reason] {
        corruption_.record_bad_content(reason);
        if (const auto blocker = corruption_.open_blocker()) fail(*blocker);
    });
    ignore_result(posted, "the corruption is detected again");
}

void ShardLifecycle::set_replicas(const replication::ReplicaSet& set) {
    maintenance_.purger().set_replicas(set);
    corruption_.on_replica_set_changed(set);
    // Close a corrupt replica before it can start its next incarnation in the set.
    if (const auto blocker = corruption_.open_blocker()) {
        fail(*blocker);
    } else if (corruption_.is_corrupt_in_sync()) {
        // It was promoted by force, because it is all that remains of the shard.
        when_closed(Duration::zero(), [this] { reopen(); });
    }
    writer_.replicated()->inbox().put_set(set);
}

void ShardLifecycle::begin_install(const replication::SnapshotPosition& position,
                                   Reply<void> reply) {
    auto guard = std::make_shared<ReplyGuard<void>>(std::move(reply));
    const auto begin_from = [this, guard](Phase phase) {
        if (!state_.close({phase}, Phase::kReplacing, name().unavailable("is being replaced")))
            return false;
        maintenance_.purger().cancel();
        when_closed(kClosingPause, [guard] { guard->complete({}); });
        return true;
    };
    if (corruption_.released_start()) {
        // A concurrent reopen would be using the files.
        const std::lock_guard serialized(reopening_);
        if (begin_from(Phase::kFailed)) return;
    }
    writer_.replicated()->begin_install(position, [this, guard, begin_from](Status begun) {
        if (!begun.ok()) return guard->complete(std::move(begun));
        // Otherwise the shard has failed or is stopping, and that code path closes it.
        if (!begin_from(Phase::kOpen)) guard->complete(state_.failure());
    });
}

void ShardLifecycle::end_install(bool done, Reply<void> reply) {
    if (state_.phase() != Phase::kReplacing)
        return reply(
            Error{ErrorCode::kPreconditionFailed, name().text() + " is not being replaced"});
    // This must precede phase kFailed, in which an earlier retry may open the files.
    if (done) {
        writer_.replicated()->expect_snapshot();
        corruption_.forget();
    }
    state_.close({Phase::kReplacing}, Phase::kFailed, {});
    when_closed(Duration::zero(), [this, guard = ReplyGuard<void>(std::move(reply))]() mutable {
        reopen();
        auto opened = state_.open_data();
        guard.complete(opened.ok() ? Status() : Status(std::move(opened).error()));
    });
}

void ShardLifecycle::set_field_indexes(const FieldIndexBuilder::Fields& fields) {
    // Record the schema first, so that a vacuum does not activate a segment with the old indexes.
    state_.set_fields(fields);
    maintenance_.field_indexes().set_desired(fields);
}

void ShardLifecycle::set_config(const model::CollectionConfig& config) {
    const std::lock_guard serialized(config_changes_);
    state_.set_config(config);
    maintenance_.configure(config);
    if (const auto data = state_.data()) apply_config(*data);
    maintenance_.reconfigured();
}

/// A concurrent vacuum may activate a segment that lacks the change.
void ShardLifecycle::apply_config(const ShardData& data) {
    std::shared_ptr<segment::Segment> segment;
    while (segment != data.segment()) {
        segment = data.segment();
        if (fault_point("shard.config")) return fail({ErrorCode::kIo, "fault: shard.config"});
        const auto applied = segment->set_config(data.schema().config);
        if (!applied.ok()) return fail(applied.error());
    }
}

void ShardLifecycle::stop(StopMode mode) {
    const std::lock_guard serialized(stopping_);
    maintenance_.release_waiters();
    maintenance_.purger().stop();
    writer_.stop();
    file_check_.stop();
    maintenance_.stop();
    const auto closed =
        state_.close({Phase::kOpening, Phase::kOpen, Phase::kFailed, Phase::kReplacing},
                     Phase::kStopped, name().unavailable("stopped"));
    if (closed && *closed && mode != StopMode::kDiscard) close_cleanly(**closed, mode);
}

/// A failure loses nothing, because the log and the WAL have everything since the last checkpoint.
void ShardLifecycle::close_cleanly(ShardData& data, StopMode mode) {
    if (const auto done = make_checkpoint(data, options_.log_tail_bytes, true); !done.ok())
        log_warn("shard", "checkpoint_failed", "{} error={:?}", data.log_fields(),
                 describe(done.error()));
    if (auto* replicated = writer_.replicated()) {
        auto recorded = data.store().sync_wal();
        if (recorded.ok()) recorded = replicated->record_clean_stop(data);
        if (!recorded.ok())
            log_warn("shard", "clean_shutdown_not_recorded", "{} error={:?}", data.log_fields(),
                     describe(recorded.error()));
    }
    if (mode != StopMode::kCheckpointAndFlush) return;
    if (const auto flushed = data.store().flush(); !flushed.ok())
        log_warn("shard", "flush_failed", "{} error={:?}", data.log_fields(),
                 describe(flushed.error()));
}

}  // namespace qdrantd::shard
