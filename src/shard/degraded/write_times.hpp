// SPDX-License-Identifier: Apache-2.0
// The time of the last write to each point, which a merge needs for last write wins (see
// docs/internals/replication.md). Points store no time (decision 0026). A point refers to the
// operation that wrote it, whose time is in the log, or here once the log has been compacted.
// Deleted points have tombstone rows. The times of operations that every replica has are forgotten:
// no divergent log can lack those operations, so they count as older than anything that is merged.
// Usage: call record_removal() in the batch that applies a deletion, preserve_before() before the
// log is compacted, and rotate() periodically while all replicas are in sync.
// Thread safety: preserve_before() is thread-safe. The shard's writer calls everything else.
// Ownership: borrows the store and the log.
// Errors: those of the store, and kChecksum for corrupt rows.
// Format: docs/formats/shard-store.md.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/storage/kv_store.hpp>

#include "shard/log/operation_log.hpp"

namespace qdrantd::shard {

class WriteTimes {
  public:
    static Result<std::unique_ptr<WriteTimes>> open(storage::KvStore& store,
                                                    const OperationLog& log);

    /// Returns the time of an applied operation, or 0 if it is forgotten or never had one.
    [[nodiscard]] Result<WriteTime> of(OpSeq seq);
    /// Returns when the point was last deleted, or nullopt if never or if that is forgotten.
    [[nodiscard]] Result<std::optional<WriteTime>> of_removal(const model::PointId& id) const;
    void record_removal(const std::vector<model::PointId>& ids, WriteTime time,
                        storage::WriteBatch& batch) const;
    /// Saves the times of the log records before `seq`, which are about to be compacted.
    Status preserve_before(OpSeq seq);
    /// Forgets the operations that were applied at the previous call, which all replicas now have.
    /// The next call forgets those up to `applied`.
    Status rotate(OpSeq applied);
    /// Forgets everything up to `applied`, because all earlier divergent writes were discarded.
    Status forget(OpSeq applied);
    /// Returns whether rotate() would change nothing.
    [[nodiscard]] bool is_up_to_date(OpSeq applied) const;

  private:
    struct Row {
        OpSeq known;               // all replicas have the operations up to here
        OpSeq rotated_at;          // the applied position at the last rotation
        std::uint8_t removed = 0;  // which of the two tombstone sets is current
    };
    /// The times of consecutive operations.
    struct Block {
        OpSeq first;
        std::vector<WriteTime> times;
        [[nodiscard]] bool has(OpSeq seq) const {
            return seq >= first && seq.value < first.value + times.size();
        }
    };

    WriteTimes(storage::KvStore& store, const OperationLog& log) : store_(store), log_(log) {}
    [[nodiscard]] Row row() const;
    Status change(const Row& row, storage::WriteBatch& batch);
    Status downsample(OpSeq seq, storage::WriteBatch& batch) const;
    static void row_fields(WireCodec& codec, Row& row);
    [[nodiscard]] static std::string encode(const Block& block, bool coarse);
    [[nodiscard]] static Result<Block> decode_block(std::string_view bytes);

    storage::KvStore& store_;
    const OperationLog& log_;
    mutable std::mutex mutex_;
    Row row_;
    std::optional<Block> read_;  // the last block read; used only by the writer
};

}  // namespace qdrantd::shard
