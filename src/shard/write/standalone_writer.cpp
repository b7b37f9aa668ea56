// SPDX-License-Identifier: Apache-2.0
#include "shard/write/standalone_writer.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>

#include "shard/shard_meta.hpp"
#include "shard/write/durable_write.hpp"
#include "shard/write/resolver.hpp"
#include "shard/write/segment_state.hpp"

namespace qdrantd::shard {

namespace {

/// A batch of several operations is written once it reaches this size.
constexpr std::size_t kBatchBytes = 8UL << 20;
constexpr Epoch kFirstEpoch{1};

Error reopening() { return {ErrorCode::kUnavailable, "the shard is being reopened"}; }

}  // namespace

StandaloneWriter::StandaloneWriter(Durability durability, SpaceGuard space, WriterHooks hooks,
                                   WriterLimits limits)
    : durability_(durability),
      hooks_(std::move(hooks)),
      limits_(limits),
      origin_(Random::entropy() | 1),
      space_(std::move(space)) {}

void StandaloneWriter::install(std::shared_ptr<ShardData> data, Error rejection) {
    const std::lock_guard lock(mutex_);
    data_ = std::move(data);
    rejection_ = std::move(rejection);
}

void StandaloneWriter::set_params(const model::CollectionParams& params) {
    const std::lock_guard lock(mutex_);
    params_ = params;
}

void StandaloneWriter::commit(std::vector<PendingUpdate> group) {
    OpenBatch open;
    Error rejection;
    {
        const std::lock_guard lock(mutex_);
        open.data = data_;
        open.params = params_;
        rejection = rejection_;
    }
    if (!open.data) {
        for (auto& update : group)
            update.waiter->respond(rejection);
        return;
    }
    open.segment = open.data->segment();
    open.last = open.data->applied();
    space_.poll();
    for (auto& update : group)
        take(open, std::move(update));
    ignore_result(flush(open), "every waiter has received the error");
}

void StandaloneWriter::take(OpenBatch& open, PendingUpdate update) {
    if (open.failed) {
        update.waiter->respond(reopening());
        return;
    }
    if (auto admitted = space_.admit(update.operation, update.bytes); !admitted.ok()) {
        update.waiter->respond(std::move(admitted).error());
        return;
    }
    // Filters see published points only.
    if (needs_published_state(update.operation)) {
        const auto flushed = flush(open);
        if (open.failed) {
            update.waiter->respond(flushed.error());
            return;
        }
    }
    const auto waiter = update.waiter;
    try {
        const auto applied = apply(open, std::move(update));
        if (!applied.ok() && applied.error().code == ErrorCode::kChecksum) {
            reject(open, applied.error());
        }
    } catch (const std::bad_alloc&) {
        // An operation may be partially staged, so discard the whole batch.
        if (!open.failed) discard(open);
        waiter->respond(out_of_memory());
        for (auto& response : std::exchange(open.responses, {}))
            response.waiter->respond(out_of_memory());
    }
}

/// The client has already received any error that this returns.
Status StandaloneWriter::apply(OpenBatch& open, PendingUpdate update) {
    const SegmentState state(open.segment);
    Status status;
    std::optional<Error> client_error;
    std::size_t mutations = 0;
    {
        auto resolution =
            Resolution::start(std::move(update.operation), open.params, state, limits_.mutation);
        status =
            resolution.ok() ? stage_all(open, *resolution, mutations) : Status(resolution.error());
        if (status.ok()) client_error = std::move(resolution->client_error());
    }
    if (status.ok() && mutations == 0) {
        if (client_error && update.waiter->waits()) {
            // The error reflects earlier operations, which must be durable and visible first.
            const auto flushed = flush(open);
            if (flushed.ok()) {
                update.waiter->respond(std::move(*client_error));
            } else {
                update.waiter->respond(flushed.error());
            }
            return {};
        }
        status = stage(open, segment::NoOp{});
    }
    if (!status.ok()) {
        update.waiter->respond(status.error());
        return status;
    }
    open.responses.push_back(
        {std::move(update.waiter), open.last.seq, std::move(client_error), std::move(update.held)});
    if (open.batch.bytes() >= kBatchBytes)
        ignore_result(flush(open), "every waiter has received the error");
    return {};
}

/// Stages all mutations of one operation in one batch, up to limits_.atomic_bytes. After an error,
/// the mutations that have not been written are dropped.
Status StandaloneWriter::stage_all(OpenBatch& open, Resolution& resolution,
                                   std::size_t& mutations) {
    while (true) {
        auto mutation = resolution.next();
        auto status = mutation.ok() ? Status() : Status(mutation.error());
        if (status.ok() && !*mutation) return {};
        const bool more = !resolution.finished();
        // An operation with several mutations starts a new batch, so that it can be discarded
        // without affecting others.
        if (status.ok() && mutations == 0 && more) QD_TRY(flush(open));
        if (status.ok()) status = stage(open, **mutation);
        if (!status.ok()) {
            if (open.responses.empty()) discard(open);
            return status;
        }
        ++mutations;
        if (more && open.batch.bytes() >= limits_.atomic_bytes) QD_TRY(flush(open));
    }
}

Status StandaloneWriter::stage(OpenBatch& open, const segment::Mutation& mutation) {
    const LogPosition position{std::max(open.last.epoch, kFirstEpoch),
                               OpSeq(open.last.seq.value + 1)};
    if (fault_point("shard.effect.memory")) throw std::bad_alloc();
    if (fault_point("shard.effect")) return Error{ErrorCode::kIo, "fault: effect"};
    QD_TRY(open.segment->stage(position.seq, mutation, open.batch));
    mutation_bytes_.clear();
    segment::encode_mutation(mutation, mutation_bytes_);
    open.data->log().append(position, {origin_, ++operations_}, mutation_bytes_, open.batch);
    open.last = position;
    if (mutation_bytes_.capacity() > kBatchBytes) mutation_bytes_ = std::string();
    return {};
}

void StandaloneWriter::discard(OpenBatch& open) {
    open.segment->discard();
    open.data->log().discard();
    open.batch.clear();
    open.last = open.data->applied();
}

Status StandaloneWriter::write(OpenBatch& open) {
    open.batch.put(segment::kMetaFamily, kAppliedKey,
                   encode_applied(open.last, open.data->identity()));
    const auto sync =
        durability_ == Durability::kDisk ? storage::Sync::kSync : storage::Sync::kNoSync;
    return write_durably(*open.data, open.batch, sync, open.last);
}

Status StandaloneWriter::flush(OpenBatch& open) {
    if (open.failed) return reopening();
    if (open.last == open.data->applied()) return {};
    auto responses = std::exchange(open.responses, {});
    try {
        return flush(open, responses);
    } catch (const std::bad_alloc&) {
        // The batch may be written but only partially published, so reload the state from the
        // store.
        reject(open, out_of_memory());
        for (auto& response : responses)
            response.waiter->respond(out_of_memory());
        return out_of_memory();
    }
}

Status StandaloneWriter::flush(OpenBatch& open, std::vector<PendingResponse>& responses) {
    const auto written = write(open);
    open.batch.clear();
    if (!written.ok()) {
        discard(open);
        const auto& error = written.error();
        const bool full = error.code == ErrorCode::kInsufficientStorage;
        // Close before responding, so that a client that reads next sees only what will survive.
        if (!full) reject(open, error);
        for (auto& response : responses)
            response.waiter->respond(full ? disk_full() : error);
        return full ? disk_full() : error;
    }
    if (fault_point("shard.batch.memory")) throw std::bad_alloc();
    open.data->log().publish();
    open.data->log().set_applied(open.last.seq);
    open.segment->publish(open.last.seq);
    // Do this last, so that a reader that sees the position also sees the operations up to it.
    open.data->set_applied(open.last);
    if (fault_point("shard.batch.published")) {
        reject(open, Error{ErrorCode::kIo, "fault: after publication"});
    }
    for (auto& response : responses) {
        response.waiter->respond_done(*response.seq, std::move(response.client_error));
    }
    hooks_.on_applied();
    if (open.failed) return reopening();
    return {};
}

void StandaloneWriter::reject(OpenBatch& open, const Error& error) {
    if (open.failed) return;
    if (open.last != open.data->applied()) {
        discard(open);
        for (auto& response : open.responses)
            response.waiter->respond(error);
        open.responses.clear();
    }
    open.failed = true;
    install(nullptr, reopening());
    // Release the segment first, so that the store can be closed and reopened.
    open.segment.reset();
    hooks_.on_failure(error);
}

}  // namespace qdrantd::shard
