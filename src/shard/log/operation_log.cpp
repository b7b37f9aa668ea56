// SPDX-License-Identifier: Apache-2.0
#include "shard/log/operation_log.hpp"

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/segment/segment.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::uint64_t kSizeSampleBytes = 256UL << 10;
constexpr std::size_t kTimesPerReadMax = 4096;

using replication::next;

/// Returns a key that is greater than every log key.
std::string end_of_log() { return std::string(9, '\xff'); }

Error missing_record(OpSeq seq) {
    return {ErrorCode::kChecksum, fmt::format("operation log: record {} is missing", seq.value)};
}

}  // namespace

void OperationLog::State::count(const Staged& logged) {
    const auto position = logged.position;
    if (epochs.empty() || epochs.back().epoch < position.epoch) {
        epochs.push_back({position.epoch, position.seq});
    }
    last = position;
    latest = std::max(latest, logged.time);
    recent.add(position.seq, logged.id);
    bytes += logged.bytes;
    if (sizes.empty() || bytes - sizes.back().bytes_until >= kSizeSampleBytes) {
        sizes.push_back({position.seq, bytes});
    }
}

OperationLog::OperationLog(storage::KvStore& store, std::uint64_t identity, const Clock& clock)
    : store_(store), identity_(identity), state_(clock) {}

Result<std::unique_ptr<OperationLog>> OperationLog::open(storage::KvStore& store,
                                                         std::uint64_t identity, OpSeq applied,
                                                         const Clock& clock, const Replay& replay) {
    std::unique_ptr<OperationLog> log(new OperationLog(store, identity, clock));
    log->state_.applied = applied;
    QD_TRY(log->load_ids());
    QD_TRY(log->load(replay));
    if (log->state_.last.seq < applied) {
        return Error{ErrorCode::kChecksum,
                     fmt::format("operation log ends at {}, but {} was applied",
                                 log->state_.last.seq.value, applied.value)};
    }
    return log;
}

/// Loads the ids of operations whose records were compacted or summarized.
Status OperationLog::load_ids() {
    auto rows =
        store_.iterate(segment::kMetaFamily, std::string(kIdKeyPrefix), id_key(OpSeq(UINT64_MAX)));
    for (; rows->valid(); rows->next()) {
        QD_ASSIGN(const auto seq, seq_of_log_key(rows->key().substr(kIdKeyPrefix.size())));
        QD_ASSIGN(const auto id, decode_id(rows->value()));
        state_.recent.add(seq, id);
    }
    return rows->status();
}

/// Loads the summary up to `covered`, so that reading can start at the last summarized record.
Status OperationLog::load_summary(OpSeq first, OpSeq covered) {
    state_.first = first;
    QD_ASSIGN(const auto row, store_.get(segment::kMetaFamily, kSummaryKey));
    if (!row) return {};
    QD_ASSIGN(const auto summary, decode_summary(*row));
    if (summary.identity != identity_)
        return Error{ErrorCode::kChecksum, "operation log: the summary belongs to another shard"};
    state_.ids_persisted_until = summary.through;
    state_.latest = summary.latest;
    const auto known = std::min(summary.through, covered);
    if (known <= first) return {};
    for (const auto& sample : summary.sizes) {
        if (sample.seq >= known) break;
        state_.bytes = sample.bytes_until;
        if (sample.seq < first) {
            state_.bytes_trimmed = sample.bytes_until;
        } else {
            state_.sizes.push_back(sample);
        }
    }
    state_.last.seq = OpSeq(known.value - 1);
    return {};
}

Status OperationLog::load(const Replay& replay) {
    QD_ASSIGN(const auto epochs, store_.get(segment::kMetaFamily, kEpochsKey));
    if (epochs) {
        QD_ASSIGN(state_.epochs, decode_epochs(*epochs));
    }
    auto rows = store_.iterate(segment::kLogFamily);
    if (!rows->valid()) return rows->status();
    QD_ASSIGN(const auto first, seq_of_log_key(rows->key()));
    state_.last.seq = OpSeq(first.value - 1);
    QD_TRY(load_summary(first, replay.covered));
    if (state_.last.seq >= first) rows->seek(log_key(next(state_.last.seq)));
    for (; rows->valid(); rows->next()) {
        QD_ASSIGN(const auto record, view_log_record(identity_, rows->key(), rows->value()));
        const auto seq = record.position.seq;
        if (seq != next(state_.last.seq)) return missing_record(next(state_.last.seq));
        const bool known = std::any_of(
            state_.epochs.begin(), state_.epochs.end(),
            [&](const EpochStart& start) { return start.epoch == record.position.epoch; });
        if (!known || record.position.epoch < state_.last.epoch) {
            return Error{ErrorCode::kChecksum,
                         fmt::format("operation log: record {} has the unknown epoch {}", seq.value,
                                     record.position.epoch.value)};
        }
        // The id may already have been loaded from a row, possibly a stale one from before the
        // record was truncated and rewritten.
        if (state_.recent.size() > 0 && state_.recent.entries().back().seq >= seq) {
            state_.recent.truncate_after(OpSeq(seq.value - 1));
        }
        state_.count({record.position, record.id, rows->value().size(), record.time});
        if (replay.visit && seq > replay.covered) QD_TRY(replay.visit(record));
    }
    return rows->status();
}

void OperationLog::append(LogPosition position, OperationId id, std::string_view mutation,
                          storage::WriteBatch& batch, WriteTime time) {
    const auto before = !staged_.empty()     ? staged_.back().position
                        : staged_truncation_ ? staged_truncation_->kept
                                             : state_.last;
    QD_ASSERT(position.seq == next(before.seq));
    QD_ASSERT(position.epoch >= before.epoch);
    encode_log_record(identity_, position, id, mutation, scratch_, time);
    batch.put(segment::kLogFamily, log_key(position.seq), scratch_);
    staged_.push_back({position, id, scratch_.size(), time});
    if (position.epoch != before.epoch) {
        auto epochs = staged_truncation_ ? staged_truncation_->epochs : epoch_history();
        for (const auto& staged : staged_) {
            if (epochs.empty() || epochs.back().epoch < staged.position.epoch) {
                epochs.push_back({staged.position.epoch, staged.position.seq});
            }
        }
        batch.put(segment::kMetaFamily, kEpochsKey, encode_epochs(epochs));
    }
}

void OperationLog::publish() {
    const std::lock_guard lock(mutex_);
    if (staged_truncation_) state_.truncate(*std::exchange(staged_truncation_, std::nullopt));
    for (const auto& staged : staged_)
        state_.count(staged);
    staged_.clear();
}

void OperationLog::discard() {
    staged_truncation_.reset();
    staged_.clear();
}

void OperationLog::set_applied(OpSeq applied) {
    const std::lock_guard lock(mutex_);
    QD_ASSERT(applied >= state_.applied && applied <= state_.last.seq);
    state_.applied = applied;
}

Status OperationLog::truncate_after(OpSeq seq) {
    storage::WriteBatch batch;
    truncate_after(seq, batch);
    auto written = store_.write(batch, storage::Sync::kSync);
    if (written.ok()) {
        publish();
    } else {
        discard();
    }
    return written;
}

void OperationLog::truncate_after(OpSeq seq, storage::WriteBatch& batch) {
    QD_ASSERT(staged_.empty() && !staged_truncation_);
    Truncation truncation;
    {
        const std::lock_guard lock(mutex_);
        QD_ASSERT(seq >= state_.applied);
        QD_ASSERT(seq <= state_.last.seq);
        truncation.epochs = state_.epochs;
    }
    while (!truncation.epochs.empty() && truncation.epochs.back().first > seq)
        truncation.epochs.pop_back();
    if (!truncation.epochs.empty()) truncation.kept = {truncation.epochs.back().epoch, seq};
    batch.erase_range(segment::kLogFamily, log_key(next(seq)), end_of_log());
    batch.put(segment::kMetaFamily, kEpochsKey, encode_epochs(truncation.epochs));
    staged_truncation_ = std::move(truncation);
}

void OperationLog::State::truncate(Truncation truncation) {
    const auto seq = truncation.kept.seq;
    epochs = std::move(truncation.epochs);
    last = truncation.kept;
    recent.truncate_after(seq);
    while (!sizes.empty() && sizes.back().seq > seq)
        sizes.pop_back();
    bytes = sizes.empty() ? bytes_trimmed : sizes.back().bytes_until;
}

/// REQUIRES: `mutex_` is held.
void OperationLog::persist_ids(OpSeq through, storage::WriteBatch& batch) const {
    const auto& entries = state_.recent.entries();
    auto entry = std::upper_bound(
        entries.begin(), entries.end(), state_.ids_persisted_until,
        [](OpSeq at, const RecentOperations::Entry& other) { return at < other.seq; });
    for (; entry != entries.end() && entry->seq <= through; ++entry) {
        batch.put(segment::kMetaFamily, id_key(entry->seq), encode_id(entry->id));
    }
}

void OperationLog::summarize(OpSeq covered, storage::WriteBatch& batch) const {
    const std::lock_guard lock(mutex_);
    QD_ASSERT(covered <= state_.applied);
    persist_ids(covered, batch);
    const auto oldest = state_.recent.oldest();
    if (oldest.value > 1) {
        batch.erase_range(segment::kMetaFamily, id_key(OpSeq(0)), id_key(oldest));
    }
    LogSummary summary{
        .identity = identity_, .through = covered, .sizes = {}, .latest = state_.latest};
    for (const auto& sample : state_.sizes) {
        if (sample.seq > covered) break;
        summary.sizes.push_back({sample.seq, sample.bytes_until - state_.bytes_trimmed});
    }
    batch.put(segment::kMetaFamily, kSummaryKey, encode_summary(summary));
}

void OperationLog::summarized(OpSeq covered) {
    const std::lock_guard lock(mutex_);
    state_.ids_persisted_until = std::max(state_.ids_persisted_until, covered);
}

Status OperationLog::trim_before(OpSeq seq) {
    storage::WriteBatch batch;
    OpSeq first;
    {
        const std::lock_guard lock(mutex_);
        seq = std::min(seq, state_.applied);
        if (seq <= state_.first) return {};
        first = state_.first;
        persist_ids(OpSeq(seq.value - 1), batch);
    }
    batch.erase_range(segment::kLogFamily, log_key(first), log_key(seq));
    if (fault_point("shard.log.cut")) return Error{ErrorCode::kIo, "fault: shard.log.cut"};
    QD_TRY(store_.write(batch, storage::Sync::kSync));
    {
        const std::lock_guard lock(mutex_);
        state_.first = seq;
        while (!state_.sizes.empty() && state_.sizes.front().seq < seq) {
            state_.bytes_trimmed = state_.sizes.front().bytes_until;
            state_.sizes.pop_front();
        }
    }
    return store_.reclaim(segment::kLogFamily, log_key(first), log_key(seq));
}

Result<std::vector<LogRecord>> OperationLog::read_from(OpSeq first, std::size_t bytes_max) const {
    OpSeq last;
    {
        const std::lock_guard lock(mutex_);
        last = state_.last.seq;
        if (first > last) return std::vector<LogRecord>();
        if (first < state_.first) {
            return Error{ErrorCode::kNotFound,
                         fmt::format("operation log starts at {}, record {} was compacted",
                                     state_.first.value, first.value)};
        }
    }
    std::vector<LogRecord> out;
    std::size_t bytes = 0;
    auto rows = store_.iterate(segment::kLogFamily, log_key(first), log_key(next(last)));
    for (OpSeq expected = first; rows->valid() && bytes < bytes_max;
         rows->next(), expected = next(expected)) {
        QD_ASSIGN(auto record, decode_log_record(identity_, rows->key(), rows->value()));
        if (record.position.seq != expected) break;
        bytes += rows->value().size();
        out.push_back(std::move(record));
    }
    QD_TRY(rows->status());
    // The record may have been compacted concurrently, which is not corruption.
    if (out.empty() && bytes_max > 0)
        return Error{ErrorCode::kNotFound, missing_record(first).message};
    return out;
}

Result<std::vector<WriteTime>> OperationLog::times(OpSeq first, OpSeq last) const {
    std::vector<WriteTime> out;
    auto rows = store_.iterate(segment::kLogFamily, log_key(first), log_key(next(last)));
    for (OpSeq expected = first; rows->valid() && out.size() < kTimesPerReadMax;
         rows->next(), expected = next(expected)) {
        QD_ASSIGN(const auto record, view_log_record(identity_, rows->key(), rows->value()));
        if (record.position.seq != expected) break;
        out.push_back(record.time);
    }
    QD_TRY(rows->status());
    if (out.empty() && first <= last)
        return Error{ErrorCode::kNotFound, missing_record(first).message};
    return out;
}

WriteTime OperationLog::latest() const {
    const std::lock_guard lock(mutex_);
    return state_.latest;
}

LogPosition OperationLog::last() const {
    const std::lock_guard lock(mutex_);
    return state_.last;
}

OpSeq OperationLog::first() const {
    const std::lock_guard lock(mutex_);
    return state_.first;
}

std::vector<EpochStart> OperationLog::epoch_history() const {
    const std::lock_guard lock(mutex_);
    return state_.epochs;
}

std::optional<OpSeq> OperationLog::find(OperationId id) const {
    const std::lock_guard lock(mutex_);
    return state_.recent.find(id);
}

std::uint64_t OperationLog::bytes_after(OpSeq seq) const {
    const std::lock_guard lock(mutex_);
    const auto& sizes = state_.sizes;
    // Find the last sample at or before `seq`.
    auto sample = std::upper_bound(sizes.begin(), sizes.end(), seq,
                                   [](OpSeq at, const SizeSample& m) { return at < m.seq; });
    if (sample == sizes.begin()) return state_.bytes - state_.bytes_trimmed;
    return state_.bytes - std::prev(sample)->bytes_until;
}

OpSeq OperationLog::start_of_tail(std::uint64_t bytes) const {
    const std::lock_guard lock(mutex_);
    if (state_.bytes - state_.bytes_trimmed <= bytes) return state_.first;
    for (const auto& sample : state_.sizes) {
        if (state_.bytes - sample.bytes_until <= bytes) return next(sample.seq);
    }
    return next(state_.last.seq);
}

}  // namespace qdrantd::shard
