// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_store.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>

namespace qdrantd::shard {

namespace {

using replication::next;
using segment::kMetaFamily;

LogRecordView record_of(const replication::Entry& entry) {
    const bool is_empty = !entry.mutation || entry.mutation->empty();
    return {entry.position, entry.id, is_empty ? *no_op_mutation() : *entry.mutation, entry.time};
}

/// Returns the lowest shard format version that can hold this write.
std::uint32_t format_for(const replication::Write& write) {
    const bool timed = std::any_of(write.entries.begin(), write.entries.end(),
                                   [](const auto& entry) { return entry.time != WriteTime(); });
    const bool marked = write.hard_state && write.hard_state->divergence;
    return timed || marked ? kTimedFormatVersion : kReplicatedFormatVersion;
}

}  // namespace

Result<bool> ReplicatedStore::load_row(const ShardData& source) {
    QD_ASSIGN(const auto format_row, required_row(source.store(), kFormatKey));
    QD_ASSIGN(const auto format, decode_format(format_row));
    format_ = std::max(format.version, kReplicatedFormatVersion);
    QD_ASSIGN(const auto bytes, source.store().get(kMetaFamily, kReplicaKey));
    QD_ASSIGN(row_, bytes ? decode_replica_row(*bytes) : ReplicaRow());
    return bytes.has_value();
}

Status ReplicatedStore::write_row(ShardData& target, const ReplicaRow& row) {
    storage::WriteBatch batch;
    batch.put(kMetaFamily, kFormatKey, encode_format({format_, target.identity()}));
    batch.put(kMetaFamily, kReplicaKey, encode_replica_row(row));
    QD_TRY(target.store().write(batch, storage::Sync::kSync));
    row_ = row;
    return {};
}

Result<replication::StartState> ReplicatedStore::open(bool from_snapshot) {
    QD_ASSIGN(const bool has_row, load_row(data()));
    auto updated = row_;
    updated.boot_id = durability_ == Durability::kDisk ? std::string() : options_.boot_id;
    if (from_snapshot) {
        updated.hard.fenced = false;
        updated.hard.divergence.reset();
    } else if (!has_row && options_.replaces_lost_files) {
        log_warn("shard", "replica_fenced", "{} reason=files_lost", data().log_fields());
        updated.hard.fenced = true;
    } else if (!row_.boot_id.empty() && row_.boot_id != options_.boot_id) {
        log_warn("shard", "replica_fenced",
                 "{} reason=unclean_restart boot_id={} previous_boot_id={}", data().log_fields(),
                 options_.boot_id, row_.boot_id);
        updated.hard.fenced = true;
    }
    if (!has_row || updated != row_) QD_TRY(write_row(data(), updated));
    if (divergence()) data().retain_log_from(next(divergence()->applied));
    QD_TRY(load_marker());
    const auto& log = data().log();
    replication::StartState state;
    state.hard_state = row_.hard;
    state.log_first = log.first();
    state.log_last = log.last();
    state.history = log.epoch_history();
    state.applied = data().applied().seq;
    state.latest = log.latest();
    return state;
}

Status ReplicatedStore::record_clean_stop(ShardData& closing) {
    // The writer may never have opened this data. A row of an earlier boot must then stay, so that
    // the next start fences the replica.
    QD_TRY(load_row(closing));
    if (row_.boot_id.empty() || row_.boot_id != options_.boot_id) return {};
    return write_row(closing, {row_.hard, {}});
}

Status ReplicatedStore::load_marker() {
    marker_.reset();
    const auto found = read_unmerged_marker(data().directory());
    if (found.ok()) marker_ = found->divergence;
    // The store decides: older versions write no marker, and a corrupt one is replaced.
    if (divergence()) return write_marker(*divergence());
    if (found.ok() || found.error().code == ErrorCode::kNotFound) return {};
    if (found.error().code == ErrorCode::kIo) return found.error();
    return remove_unmerged_marker(data().directory());
}

Status ReplicatedStore::write_marker(const replication::DivergenceMarker& marker) {
    if (marker_ == marker) return {};
    QD_TRY(write_unmerged_marker(data().directory(), {marker, options_.port->ring()}));
    marker_ = marker;
    return {};
}

Status ReplicatedStore::remove_marker_if_merged(const replication::Replica& replica) {
    if (!marker_ || divergence() || replica.report().divergence) return {};
    // A forced promotion of another replica supersedes the writes. The marker stays, so that the
    // resync quarantines these files instead of deleting them.
    const auto& set = replica.set();
    if (set.forced_promotions > marker_->forced_promotions && !set.in_sync(options_.self))
        return {};
    QD_TRY(remove_unmerged_marker(data().directory()));
    marker_.reset();
    return {};
}

Status ReplicatedStore::stage(const replication::Write& write) {
    if (write.truncate_after) QD_TRY(batch_.truncate_after(*write.truncate_after));
    for (const auto& entry : write.entries) {
        if (write.apply_with_write) QD_TRY(batch_.apply(record_of(entry)));
        batch_.append(record_of(entry));
    }
    if (write.hard_state)
        batch_.put_meta(kReplicaKey, encode_replica_row({*write.hard_state, row_.boot_id}));
    return {};
}

Status ReplicatedStore::write(const replication::Write& write) {
    // The marker must be durable before the first write without quorum is acknowledged.
    if (write.hard_state && write.hard_state->divergence)
        QD_TRY(write_marker(*write.hard_state->divergence));
    const auto format = std::max(format_, format_for(write));
    if (format != format_) batch_.put_meta(kFormatKey, encode_format({format, data().identity()}));
    if (auto staged = stage(write); !staged.ok()) {
        batch_.discard();
        return staged;
    }
    QD_TRY(batch_.write(write.hard_state.has_value()));
    format_ = format;
    if (write.hard_state) row_.hard = *write.hard_state;
    if (write.apply_with_write) expire_trigger();
    return {};
}

Status ReplicatedStore::apply(const replication::Apply& apply) {
    QD_ASSERT(apply.first <= next(data().applied().seq));
    const auto last_on_disk = apply.entries.empty()
                                  ? apply.last
                                  : replication::previous(apply.entries.front().position.seq);
    while (data().applied().seq < last_on_disk) {
        QD_ASSIGN(const auto entries,
                  read(data().applied().seq, last_on_disk, BatchWriter::kFullBytes));
        QD_ASSERT(!entries.empty());
        QD_TRY(apply_entries(entries));
    }
    return apply_entries(apply.entries);
}

Status ReplicatedStore::apply_entries(const std::vector<replication::Entry>& entries) {
    const auto applied = data().applied().seq;
    for (const auto& entry : entries) {
        const auto seq = entry.position.seq;
        // On a retry, some entries were applied before the disk filled up.
        if (seq <= applied) continue;
        if (auto staged = batch_.apply(record_of(entry)); !staged.ok()) {
            batch_.discard();
            return staged;
        }
        const bool ends_batch = &entry == &entries.back() || (trigger_ && trigger_->seq == seq);
        if (!ends_batch && batch_.bytes() < BatchWriter::kFullBytes) continue;
        QD_TRY(batch_.write());
        expire_trigger();
    }
    return {};
}

Result<std::vector<replication::Entry>> ReplicatedStore::read(OpSeq previous, OpSeq last,
                                                              std::size_t bytes_max) const {
    QD_ASSIGN(auto records, data().log().read_from(next(previous), bytes_max));
    std::vector<replication::Entry> entries;
    for (auto& record : records) {
        if (record.position.seq <= last) entries.push_back(entry_of(std::move(record)));
    }
    return entries;
}

void ReplicatedStore::run_at_seq(OpSeq seq, Deadline until, Task task) {
    trigger_.emplace(SeqTrigger{seq, until, std::move(task)});
    expire_trigger();
}

void ReplicatedStore::expire_trigger() {
    if (!trigger_) return;
    const auto applied = data().applied().seq;
    if (applied < trigger_->seq && !trigger_->until.passed()) return;
    auto trigger = std::exchange(trigger_, std::nullopt);
    if (applied == trigger->seq) trigger->task();
}

}  // namespace qdrantd::shard
