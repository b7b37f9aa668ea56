// SPDX-License-Identifier: Apache-2.0
#include "shard/write/standalone_committer.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/write/segment_state.hpp"

namespace qdrantd::shard {

void StandaloneCommitter::close(const Error& reason) {
    failure_ = {};
    writer_.batch.reset(nullptr);
    reject_staged(reason);
}

void StandaloneCommitter::reject_staged(const Error& error) {
    for (const auto& staged : std::exchange(staged_, {}))
        staged.update.waiter->respond(error);
}

Status StandaloneCommitter::commit(PendingUpdate update) {
    // Filters see published points only.
    if (update.resolution.needs_published_state()) QD_TRY(flush());
    Status status;
    try {
        status = stage_update(update);
    } catch (const std::bad_alloc&) {
        // The update may be partially staged, so discard the whole batch.
        status = out_of_memory();
        writer_.batch.discard();
        reject_staged(status.error());
    }
    if (!failure_.ok()) return failure_;
    if (!status.ok()) {
        if (status.error().code == ErrorCode::kChecksum) return status;
        // Only the first update of a batch can have staged some of its mutations.
        if (staged_.empty()) writer_.batch.discard();
        update.waiter->respond(std::move(status).error());
        return {};
    }
    staged_.push_back({std::move(update), writer_.batch.staged()->seq});
    return writer_.batch.bytes() >= BatchWriter::kFullBytes ? flush() : Status();
}

/// On success, at least the last log record of the update is staged and not yet written.
Status StandaloneCommitter::stage_update(PendingUpdate& update) {
    auto& resolution = update.resolution;
    const SegmentState state(writer_.batch.data()->segment());
    const auto params = writer_.shard.state().params();
    bool is_first = true;
    while (true) {
        QD_ASSIGN(const auto mutation, resolution.next(params, &state));
        if (!mutation) break;
        // An operation with several mutations starts a new batch, so that it can be discarded
        // without affecting others.
        if (is_first ? !resolution.finished() : writer_.batch.bytes() >= atomic_bytes_)
            QD_TRY(write());
        QD_TRY(stage(*mutation));
        is_first = false;
    }
    if (!is_first) return {};
    if (!resolution.client_error() || !update.waiter->waits()) return stage(*no_op_mutation());
    // The error reflects earlier operations, which must be durable and visible first.
    QD_TRY(write());
    return *resolution.client_error();
}

Status StandaloneCommitter::stage(const std::string& mutation) {
    if (fault_point("shard.effect.memory")) throw std::bad_alloc();
    if (fault_point("shard.effect")) return Error{ErrorCode::kIo, "fault: effect"};
    auto& batch = writer_.batch;
    const auto last = batch.staged().value_or(batch.data()->applied());
    ++last_id_.counter;
    const LogRecordView record{
        {std::max(last.epoch, Epoch(1)), replication::next(last.seq)}, last_id_, mutation};
    QD_TRY(batch.apply(record));
    batch.append(record);
    return {};
}

Status StandaloneCommitter::write() {
    if (!writer_.batch.staged()) return {};
    auto written = catch_out_of_memory([&] { return writer_.batch.write(); });
    if (!written.ok() && written.error().code == ErrorCode::kInsufficientStorage) {
        reject_staged(disk_full());
        return disk_full();
    }
    // After an error, the shard closes before the updates get their responses, so that a client
    // that reads next sees only what will survive.
    failure_ = std::move(written);
    if (!failure_.ok()) return failure_;
    for (const auto& [update, seq] : std::exchange(staged_, {}))
        update.waiter->respond_done(seq, update.resolution.client_error());
    writer_.shard.on_applied();
    if (fault_point("shard.batch.published"))
        failure_ = Error{ErrorCode::kIo, "fault: after publication"};
    return failure_;
}

Status StandaloneCommitter::flush() {
    ignore_result(write(), "the updates have been told of a full disk");
    return failure_;
}

}  // namespace qdrantd::shard
