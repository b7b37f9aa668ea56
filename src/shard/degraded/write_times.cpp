// SPDX-License-Identifier: Apache-2.0
#include "shard/degraded/write_times.hpp"

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/segment/segment.hpp>

#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

using segment::kMetaFamily;

/// Older blocks keep only the time of their first operation. An error of a few seconds is below the
/// clock drift over such a period, and it bounds the space that an absent replica costs.
constexpr std::uint64_t kExactMax = 1ULL << 24;
constexpr std::size_t kBlockMax = 4096;  // the most that OperationLog::times() returns
constexpr std::string_view kTimesKey = "times";
constexpr std::string_view kBlockPrefix = "time/";    // + the block's last operation, big-endian
constexpr std::string_view kRemovedPrefix = "gone/";  // + the set number and the point id

using replication::next;

std::string block_key(OpSeq last) {
    std::string key(kBlockPrefix);
    ByteWriter(key).u64_be(last.value);
    return key;
}

std::string removed_prefix(std::uint8_t set) {
    std::string key(kRemovedPrefix);
    ByteWriter(key).u8(set);
    return key;
}

std::string removed_key(std::uint8_t set, const model::PointId& id) {
    auto key = removed_prefix(set);
    id.append_key(key);
    return key;
}

std::uint8_t other_set(std::uint8_t set) { return set == 0 ? 1 : 0; }

/// ZigZag encoding. Differences can be negative, because merged writes keep their original times.
std::uint64_t zigzag_encode(std::uint64_t difference) {
    return (difference << 1) ^ (std::uint64_t{0} - (difference >> 63));
}
std::uint64_t zigzag_decode(std::uint64_t value) {
    return (value >> 1) ^ (std::uint64_t{0} - (value & 1));
}

}  // namespace

void WriteTimes::row_fields(WireCodec& codec, Row& row) {
    codec.u64(row.known, row.rotated_at);
    codec.u8(row.removed);
    codec.require(row.removed <= 1);
}

std::string WriteTimes::encode(const Block& block, bool coarse) {
    std::string body;
    ByteWriter writer(body);
    writer.u64(block.first.value);
    writer.varint(block.times.size());
    WriteTime previous;
    for (const auto time : block.times) {
        if (coarse && previous != WriteTime()) break;
        writer.varint(zigzag_encode(time.value - previous.value));
        previous = time;
    }
    return seal_row(body);
}

Result<WriteTimes::Block> WriteTimes::decode_block(std::string_view bytes) {
    QD_ASSIGN(const auto body, unseal_row(bytes, kBlockPrefix));
    ByteReader reader(body);
    Block block;
    block.first = OpSeq(reader.u64());
    const auto count = reader.varint();
    if (count > kBlockMax) return corrupt_row(kBlockPrefix);
    WriteTime time;
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
        if (!reader.at_end()) time = WriteTime(time.value + zigzag_decode(reader.varint()));
        block.times.push_back(time);
    }
    if (!reader.ok() || !reader.at_end()) return corrupt_row(kBlockPrefix);
    return block;
}

Result<std::unique_ptr<WriteTimes>> WriteTimes::open(storage::KvStore& store,
                                                     const OperationLog& log) {
    std::unique_ptr<WriteTimes> times(new WriteTimes(store, log));
    QD_ASSIGN(const auto bytes, store.get(kMetaFamily, kTimesKey));
    if (!bytes) return times;
    QD_ASSIGN(times->row_, decode_row(*bytes, kTimesKey, row_fields));
    return times;
}

WriteTimes::Row WriteTimes::row() const {
    const std::lock_guard lock(mutex_);
    return row_;
}

Result<WriteTime> WriteTimes::of(OpSeq seq) {
    if (seq <= row().known) return WriteTime();
    if (read_ && read_->has(seq)) return read_->times[seq.value - read_->first.value];
    const auto logged = log_.times(seq, seq);
    if (logged.ok()) return logged->front();
    if (logged.error().code != ErrorCode::kNotFound) return logged.error();
    // The record has been compacted, and preserve_before() saved its time.
    const auto rows = store_.iterate(kMetaFamily, block_key(seq), block_key(OpSeq(UINT64_MAX)));
    if (!rows->valid()) {
        QD_TRY(rows->status());
        return WriteTime();
    }
    QD_ASSIGN(auto block, decode_block(rows->value()));
    read_ = std::move(block);
    return read_->has(seq) ? read_->times[seq.value - read_->first.value] : WriteTime();
}

Result<std::optional<WriteTime>> WriteTimes::of_removal(const model::PointId& id) const {
    const auto newer = row().removed;
    for (const auto set : {newer, other_set(newer)}) {
        QD_ASSIGN(const auto bytes, store_.get(kMetaFamily, removed_key(set, id)));
        if (!bytes) continue;
        ByteReader reader(*bytes);
        const WriteTime time(reader.u64());
        if (!reader.ok() || !reader.at_end()) return corrupt_row(kRemovedPrefix);
        return std::optional(time);
    }
    return std::optional<WriteTime>();
}

void WriteTimes::record_removal(const std::vector<model::PointId>& ids, WriteTime time,
                                storage::WriteBatch& batch) const {
    // A write without a time is older than all others, just like a point that never existed.
    if (time == WriteTime()) return;
    const auto set = row().removed;
    std::string value;
    ByteWriter(value).u64(time.value);
    for (const auto& id : ids)
        batch.put(kMetaFamily, removed_key(set, id), value);
}

Status WriteTimes::preserve_before(OpSeq seq) {
    auto first = std::max(next(row().known), log_.first());
    if (log_.latest() == WriteTime()) return {};
    storage::WriteBatch batch;
    while (first < seq) {
        Block block;
        block.first = first;
        QD_ASSIGN(block.times, log_.times(first, OpSeq(seq.value - 1)));
        first = OpSeq(first.value + block.times.size());
        batch.put(kMetaFamily, block_key(OpSeq(first.value - 1)), encode(block, false));
        if (first.value > kExactMax) QD_TRY(downsample(OpSeq(first.value - kExactMax), batch));
    }
    if (batch.count() == 0) return {};
    // The log compaction that follows is synced, which makes this batch durable too.
    return store_.write(batch, storage::Sync::kNoSync);
}

/// Reduces the block that contains `seq`, if any, to a single time.
Status WriteTimes::downsample(OpSeq seq, storage::WriteBatch& batch) const {
    const auto rows = store_.iterate(kMetaFamily, block_key(seq), block_key(OpSeq(UINT64_MAX)));
    if (!rows->valid()) return rows->status();
    QD_ASSIGN(const auto block, decode_block(rows->value()));
    if (block.has(seq)) batch.put(kMetaFamily, rows->key(), encode(block, true));
    return {};
}

bool WriteTimes::is_up_to_date(OpSeq applied) const { return row().known >= applied; }

Status WriteTimes::change(const Row& row, storage::WriteBatch& batch) {
    const auto rows = store_.iterate(kMetaFamily, block_key(OpSeq(0)), block_key(next(row.known)));
    if (rows->valid())
        batch.erase_range(kMetaFamily, block_key(OpSeq(0)), block_key(next(row.known)));
    batch.put(kMetaFamily, kTimesKey, encode_row(row, row_fields));
    QD_TRY(store_.write(batch, storage::Sync::kNoSync));
    const std::lock_guard lock(mutex_);
    row_ = row;
    return {};
}

Status WriteTimes::rotate(OpSeq applied) {
    const auto previous = row();
    const Row rotated{previous.rotated_at, applied, other_set(previous.removed)};
    storage::WriteBatch batch;
    const auto first = removed_prefix(rotated.removed);
    const auto last = removed_prefix(static_cast<std::uint8_t>(rotated.removed + 1));
    if (store_.iterate(kMetaFamily, first, last)->valid())
        batch.erase_range(kMetaFamily, first, last);
    return change(rotated, batch);
}

Status WriteTimes::forget(OpSeq applied) {
    storage::WriteBatch batch;
    batch.erase_range(kMetaFamily, removed_prefix(0), removed_prefix(2));
    return change({applied, applied, 0}, batch);
}

}  // namespace qdrantd::shard
