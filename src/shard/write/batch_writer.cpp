// SPDX-License-Identifier: Apache-2.0
#include "shard/write/batch_writer.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

/// Buffers up to this size are kept for the next batch.
constexpr std::size_t kReusedBytesMax = 1UL << 20;

}  // namespace

void BatchWriter::reset(std::shared_ptr<ShardData> data) {
    data_ = std::move(data);
    clear();
}

void BatchWriter::clear() {
    log_end_.reset();
    applied_.reset();
    if (batch_.bytes() > kReusedBytesMax) batch_ = storage::WriteBatch();
    batch_.clear();
}

Status BatchWriter::truncate_after(OpSeq seq) {
    LogPosition last{Epoch(0), seq};
    for (const auto& start : data_->log().epoch_history()) {
        if (start.first <= seq) last.epoch = start.epoch;
    }
    QD_TRY(data_->watermark().lower(last));
    data_->log().truncate_after(seq, batch_);
    log_end_ = last;
    return {};
}

void BatchWriter::append(const LogRecordView& record) {
    data_->log().append(record.position, record.id, record.mutation, batch_, record.time);
    log_end_ = record.position;
}

Status BatchWriter::apply(const LogRecordView& record) {
    // The segment needs aligned vectors, which a record does not have. The buffers belong to the
    // thread, so that their total size does not depend on the number of shards.
    thread_local segment::Mutation reused;
    segment::Mutation oversized;
    auto& mutation = record.mutation.size() <= kReusedBytesMax ? reused : oversized;
    QD_TRY(segment::decode_mutation(record.mutation, mutation));
    QD_TRY(data_->segment()->stage(record.position.seq, mutation, batch_));
    if (const auto* remove = std::get_if<segment::RemovePoints>(&mutation))
        data_->times().record_removal(remove->ids, record.time, batch_);
    applied_ = record.position;
    return {};
}

void BatchWriter::put_meta(std::string_view key, std::string_view row) {
    batch_.put(segment::kMetaFamily, key, row);
    if (!log_end_) log_end_ = data_->log().last();
}

Status BatchWriter::write_log(bool sync) {
    if (fault_point("shard.batch.before")) return Error{ErrorCode::kIo, "fault: before batch"};
    // The batch may contain vectors that were read from a lost page.
    QD_TRY(data_->segment()->mapping_status());
    QD_TRY(data_->store().write(batch_, sync ? storage::Sync::kSync : storage::Sync::kNoSync));
    if (fault_point("shard.batch.after")) return Error{ErrorCode::kIo, "fault: after batch"};
    // A stale watermark only weakens corruption detection, so the write still succeeds.
    if (const auto saved = sync ? data_->watermark().advance(*log_end_) : Status(); !saved.ok())
        log_warn("shard", "shard_watermark_not_saved", "{} error={:?}", data_->log_fields(),
                 describe(saved.error()));
    return {};
}

Status BatchWriter::write(bool force_sync) {
    const auto applied = applied_;
    if (applied)
        batch_.put(segment::kMetaFamily, kAppliedKey, encode_applied(*applied, data_->identity()));
    auto written = log_end_ ? write_log(force_sync || durability_ == Durability::kDisk)
                            : data_->store().write(batch_, storage::Sync::kNoSync);
    if (!written.ok()) {
        discard();
        return written;
    }
    clear();
    data_->log().publish();
    if (!applied) return {};
    if (fault_point("shard.batch.memory")) throw std::bad_alloc();
    data_->log().set_applied(applied->seq);
    data_->segment()->publish(applied->seq);
    // Do this last, so that a reader that sees the position also sees the operations up to it.
    data_->set_applied(*applied);
    return {};
}

void BatchWriter::discard() {
    data_->segment()->discard();
    data_->log().discard();
    clear();
}

}  // namespace qdrantd::shard
