// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_store.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

#include "shard/write/durable_write.hpp"

namespace qdrantd::shard {

namespace {

using segment::kMetaFamily;

/// The amount of log that is read and applied in one batch.
constexpr std::size_t kApplyBytes = 8UL << 20;

using replication::next;

const std::string& no_op_bytes() {
    static const std::string bytes = [] {
        std::string out;
        segment::encode_mutation(segment::NoOp{}, out);
        return out;
    }();
    return bytes;
}

std::string_view bytes_of(const replication::Entry& entry) {
    return entry.mutation && !entry.mutation->empty() ? *entry.mutation : no_op_bytes();
}

void log_prune_failure(const Status& status) {
    if (!status.ok())
        log_warn("shard", "write_times_not_pruned", "error={:?}", describe(status.error()));
}

/// Returns the lowest shard format version that can hold this write.
std::uint32_t format_for(const replication::Write& write) {
    const bool timed = std::any_of(write.entries.begin(), write.entries.end(),
                                   [](const auto& entry) { return entry.time != WriteTime(); });
    const bool marked = write.hard_state && write.hard_state->divergence;
    return timed || marked ? kTimedFormatVersion : kReplicatedFormatVersion;
}

LogPosition position_at(const OperationLog& log, OpSeq seq) {
    LogPosition position{Epoch(0), seq};
    for (const auto& start : log.epoch_history()) {
        if (start.first <= seq) position.epoch = start.epoch;
    }
    return position;
}

}  // namespace

ReplicatedStore::ReplicatedStore(Durability durability, SpaceGuard space, std::string boot_id,
                                 bool fence_if_new)
    : durability_(durability),
      space_(std::move(space)),
      boot_id_(std::move(boot_id)),
      fence_if_new_(fence_if_new) {}

Status ReplicatedStore::write_row(ShardData& data, const ReplicaRow& row) {
    storage::WriteBatch batch;
    batch.put(kMetaFamily, kFormatKey, encode_format({format_, data.identity()}));
    batch.put(kMetaFamily, kReplicaKey, encode_replica_row(row));
    QD_TRY(data.store().write(batch, storage::Sync::kSync));
    row_ = row;
    return {};
}

Result<replication::StartState> ReplicatedStore::open(std::shared_ptr<ShardData> data,
                                                      bool installed) {
    QD_ASSIGN(const auto format_row, data->store().get(kMetaFamily, kFormatKey));
    if (!format_row) return Error{ErrorCode::kChecksum, "shard metadata: row 'format' is missing"};
    QD_ASSIGN(const auto format, decode_format(*format_row));
    format_ = std::max(format.version, kReplicatedFormatVersion);
    QD_ASSIGN(const auto bytes, data->store().get(kMetaFamily, kReplicaKey));
    ReplicaRow row;
    if (bytes) {
        QD_ASSIGN(row, decode_replica_row(*bytes));
    }
    auto updated = row;
    updated.boot_id = durability_ == Durability::kDisk ? std::string() : boot_id_;
    if (installed) {
        updated.hard.fenced = false;
        updated.hard.divergence.reset();
    } else if (!bytes && fence_if_new_) {
        log_warn("shard", "replica_fenced", "directory={} reason=files_lost", data->directory());
        updated.hard.fenced = true;
    } else if (!row.boot_id.empty() && row.boot_id != boot_id_) {
        log_warn("shard", "replica_fenced",
                 "directory={} reason=unclean_restart boot_id={} previous_boot_id={}",
                 data->directory(), boot_id_, row.boot_id);
        updated.hard.fenced = true;
    }
    row_ = row;
    if (!bytes || updated != row) QD_TRY(write_row(*data, updated));
    data_ = std::move(data);
    if (row_.hard.divergence) data_->retain_log_from(next(row_.hard.divergence->applied));
    const auto& log = data_->log();
    replication::StartState state;
    state.hard_state = row_.hard;
    state.log_first = log.first();
    state.log_last = log.last();
    state.history = log.epoch_history();
    state.applied = data_->applied().seq;
    state.latest = log.latest();
    return state;
}

Status ReplicatedStore::record_clean_stop(ShardData& data) {
    if (row_.boot_id.empty()) return {};
    auto row = row_;
    row.boot_id.clear();
    return write_row(data, row);
}

Status ReplicatedStore::stage_mutation(segment::Segment& segment, OpSeq seq,
                                       std::string_view mutation, WriteTime time) {
    QD_ASSIGN(const auto decoded, segment::decode_mutation(mutation));
    QD_TRY(segment.stage(seq, decoded, batch_));
    if (const auto* remove = std::get_if<segment::RemovePoints>(&decoded))
        data_->times().record_removal(remove->ids, time, batch_);
    return {};
}

Status ReplicatedStore::stage_write(const replication::Write& write, LogPosition& last) {
    auto& log = data_->log();
    if (write.truncate_after) {
        last = position_at(log, *write.truncate_after);
        QD_TRY(data_->watermark().lower(last));
        log.truncate_after(*write.truncate_after, batch_);
    }
    const auto segment = write.apply_with_write ? data_->segment() : nullptr;
    for (const auto& entry : write.entries) {
        if (segment)
            QD_TRY(stage_mutation(*segment, entry.position.seq, bytes_of(entry), entry.time));
        log.append(entry.position, entry.id, bytes_of(entry), batch_, entry.time);
        last = entry.position;
    }
    if (segment) batch_.put(kMetaFamily, kAppliedKey, encode_applied(last, data_->identity()));
    if (write.hard_state)
        batch_.put(kMetaFamily, kReplicaKey, encode_replica_row({*write.hard_state, row_.boot_id}));
    return {};
}

Status ReplicatedStore::write(const replication::Write& write) {
    batch_.clear();
    auto last = data_->log().last();
    const auto format = std::max(format_, format_for(write));
    if (format != format_)
        batch_.put(kMetaFamily, kFormatKey, encode_format({format, data_->identity()}));
    auto status = stage_write(write, last);
    if (status.ok()) {
        const bool sync = durability_ == Durability::kDisk || write.hard_state.has_value();
        status = write_durably(*data_, batch_, sync ? storage::Sync::kSync : storage::Sync::kNoSync,
                               last);
    }
    batch_.clear();
    if (!status.ok()) {
        data_->log().discard();
        if (write.apply_with_write) data_->segment()->discard();
        return status;
    }
    format_ = format;
    if (write.hard_state) row_.hard = *write.hard_state;
    data_->log().publish();
    if (write.apply_with_write) publish_applied(*data_->segment(), last);
    return {};
}

void ReplicatedStore::publish_applied(segment::Segment& segment, LogPosition applied) {
    if (fault_point("shard.batch.memory")) throw std::bad_alloc();
    data_->log().set_applied(applied.seq);
    segment.publish(applied.seq);
    // Do this last, so that a reader that sees the position also sees the operations up to it.
    data_->set_applied(applied);
    expire_trigger();
}

void ReplicatedStore::run_at_seq(OpSeq seq, Deadline until, Task task) {
    trigger_.emplace(SeqTrigger{seq, until, std::move(task)});
    expire_trigger();
}

void ReplicatedStore::expire_trigger() {
    if (!trigger_) return;
    const auto applied = data_->applied().seq;
    if (applied < trigger_->seq && !trigger_->until.passed()) return;
    auto trigger = std::exchange(trigger_, std::nullopt);
    if (applied == trigger->seq) trigger->task();
}

Status ReplicatedStore::flush_applied(segment::Segment& segment, LogPosition position) {
    batch_.put(kMetaFamily, kAppliedKey, encode_applied(position, data_->identity()));
    // No sync is needed, because the entries are already in the log.
    auto written = data_->store().write(batch_, storage::Sync::kNoSync);
    batch_.clear();
    if (!written.ok()) {
        segment.discard();
        return written;
    }
    publish_applied(segment, position);
    return {};
}

/// Applies entries that are no longer in memory by reading them from the log.
Status ReplicatedStore::apply_records(segment::Segment& segment, OpSeq through) {
    while (data_->applied().seq < through) {
        QD_ASSIGN(const auto records,
                  data_->log().read_from(next(data_->applied().seq), kApplyBytes));
        LogPosition position;
        for (const auto& record : records) {
            if (record.position.seq > through) break;
            auto staged =
                stage_mutation(segment, record.position.seq, record.mutation, record.time);
            if (!staged.ok()) {
                segment.discard();
                return staged;
            }
            position = record.position;
            if (is_trigger_seq(position.seq)) break;
        }
        QD_TRY(flush_applied(segment, position));
    }
    return {};
}

Status ReplicatedStore::apply(const replication::Apply& apply) {
    QD_ASSERT(apply.first <= next(data_->applied().seq));
    batch_.clear();
    const auto segment = data_->segment();
    const auto& entries = apply.entries;
    const auto in_memory = entries.empty() ? next(apply.last) : entries.front().position.seq;
    QD_TRY(apply_records(*segment, OpSeq(in_memory.value - 1)));
    for (std::size_t i = 0; i < entries.size(); ++i) {
        const auto& entry = entries[i];
        // On a retry, some entries were applied before the disk filled up.
        if (entry.position.seq <= data_->applied().seq) continue;
        auto staged = stage_mutation(*segment, entry.position.seq, bytes_of(entry), entry.time);
        if (!staged.ok()) {
            segment->discard();
            return staged;
        }
        if (batch_.bytes() >= kApplyBytes || i + 1 == entries.size() ||
            is_trigger_seq(entry.position.seq))
            QD_TRY(flush_applied(*segment, entry.position));
    }
    return {};
}

bool ReplicatedStore::write_times_idle() const {
    return data_->log().latest() == WriteTime() || data_->times().settled(data_->applied().seq);
}

void ReplicatedStore::rotate_write_times() {
    log_prune_failure(data_->times().rotate(data_->applied().seq));
}

void ReplicatedStore::forget_times() {
    if (!write_times_idle()) log_prune_failure(data_->times().forget(data_->applied().seq));
}

Result<bool> ReplicatedStore::fill(replication::Message& message, std::size_t bytes_max) const {
    QD_ASSIGN(auto records, data_->log().read_from(next(message.previous.seq), bytes_max));
    for (auto& record : records) {
        if (record.position.seq > message.fill_through) break;
        message.entries.push_back(entry_of(std::move(record)));
    }
    message.fill_through = OpSeq(0);
    return !message.entries.empty();
}

}  // namespace qdrantd::shard
