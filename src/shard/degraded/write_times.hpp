// SPDX-License-Identifier: Apache-2.0
// When a copy's points were written last, for a merge (docs/replication.md, standing in), without a
// time in each point's row (docs/decisions/0026-times-by-operation.md): a point names the operation
// that wrote it, and that one's time is in the log, or here once its record was cut. Removed points
// have rows of their own. What every copy of the shard is known to have is forgotten: no branch can
// come that does not know it, so it counts as older than all that is merged. How to use:
// note_removed() in the batch that applies a removal; preserve_before() before the log is cut; rotate()
// now and then while every copy is in the set. Thread safety: preserve_before() from any thread, the
// rest by the shard's writer. Ownership: borrows store and log. Errors: those of the store,
// kChecksum for damaged rows. Format: docs/formats/shard-store.md.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/storage/kv_store.hpp>

#include "shard/log/operation_log.hpp"

namespace qdrantd::shard {

class WriteTimes {
  public:
    static Result<std::unique_ptr<WriteTimes>> open(storage::KvStore& store, const OperationLog& log);

    /// Of an applied operation; 0 for one that every copy has, or that was logged without a time.
    [[nodiscard]] Result<WriteTime> of(OpSeq seq);
    /// When the point was removed last; nothing where that is forgotten or never was.
    [[nodiscard]] Result<std::optional<WriteTime>> of_removal(const model::PointId& id) const;
    void note_removed(const std::vector<model::PointId>& ids, WriteTime time,
                      storage::WriteBatch& batch) const;
    /// Takes over the times of records that are about to be cut in front of `seq`.
    Status preserve_before(OpSeq seq);
    /// Everything that was applied at the last call is known to be in every copy, and forgotten;
    /// `applied` is what will be by the next one.
    Status rotate(OpSeq applied);
    /// Everything that is applied is: whatever a copy took alone before now is given up.
    Status forget(OpSeq applied);
    /// rotate() would change nothing.
    [[nodiscard]] bool settled(OpSeq applied) const;

  private:
    struct Row {
        OpSeq known;               // by all copies
        OpSeq rotated_at;              // applied at the last turn
        std::uint8_t removed = 0;  // which of two sets of rows takes removals now
    };
    /// Of operations in a row.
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
    [[nodiscard]] static std::string encode(const Row& row);
    [[nodiscard]] static std::string encode(const Block& block, bool coarse);
    [[nodiscard]] static Result<Block> decode_block(std::string_view bytes);

    storage::KvStore& store_;
    const OperationLog& log_;
    mutable std::mutex mutex_;
    Row row_;
    std::optional<Block> read_;  // the writer's own: the block it looked at last
};

}  // namespace qdrantd::shard
