// SPDX-License-Identifier: Apache-2.0
#include "shard/write/standalone_writer.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>

#include "shard/write/durable_write.hpp"
#include "shard/write/resolver.hpp"
#include "shard/write/segment_state.hpp"
#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

/// A batch of several operations is written from here on.
constexpr std::size_t kBatchBytes = 8UL << 20;
constexpr Epoch kFirstEpoch{1};

Error reopening() { return {ErrorCode::kUnavailable, "the shard is being reopened"}; }

}  // namespace

StandaloneWriter::StandaloneWriter(Durability durability, SpaceGuard space, WriterHooks hooks, WriterLimits limits)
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
            update.waiter->answer(rejection);
        return;
    }
    open.segment = open.data->segment();
    open.last = open.data->applied();
    space_.poll();
    for (auto& update : group)
        take(open, std::move(update));
    ignore_result(flush(open), "every waiter was told");
}

void StandaloneWriter::take(OpenBatch& open, PendingUpdate update) {
    if (open.failed) {
        update.waiter->answer(reopening());
        return;
    }
    if (auto admitted = space_.admit(update.operation, update.bytes); !admitted.ok()) {
        update.waiter->answer(std::move(admitted).error());
        return;
    }
    // Filters see published points only.
    if (needs_published_state(update.operation)) {
        const auto flushed = flush(open);
        if (open.failed) {
            update.waiter->answer(flushed.error());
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
        // Something may be staged by half, and so all that is staged goes.
        if (!open.failed) discard(open);
        waiter->answer(out_of_memory());
        for (auto& answer : std::exchange(open.answers, {}))
            answer.waiter->answer(out_of_memory());
    }
}

/// An error was told to the client.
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
            // It tells of operations before it, which must be durable and seen by then.
            const auto flushed = flush(open);
            if (flushed.ok()) {
                update.waiter->answer(std::move(*client_error));
            } else {
                update.waiter->answer(flushed.error());
            }
            return {};
        }
        status = stage(open, segment::NoOp{});
    }
    if (!status.ok()) {
        update.waiter->answer(status.error());
        return status;
    }
    open.answers.push_back(
        {std::move(update.waiter), open.last.seq, std::move(client_error), std::move(update.held)});
    if (open.batch.bytes() >= kBatchBytes) ignore_result(flush(open), "every waiter was told");
    return {};
}

/// All effects of one operation in one batch, up to limits_.atomic_bytes. After an error none of
/// those that are not written yet will be.
Status StandaloneWriter::stage_all(OpenBatch& open, Resolution& resolution, std::size_t& mutations) {
    while (true) {
        auto mutation = resolution.next();
        auto status = mutation.ok() ? Status() : Status(mutation.error());
        if (status.ok() && !*mutation) return {};
        const bool more = !resolution.finished();
        // With several effects, only this operation's own are staged, so that they can be taken
        // back without those of others.
        if (status.ok() && mutations == 0 && more) QD_TRY(flush(open));
        if (status.ok()) status = stage(open, **mutation);
        if (!status.ok()) {
            if (open.answers.empty()) discard(open);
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
    const auto sync = durability_ == Durability::kDisk ? storage::Sync::kSync : storage::Sync::kNoSync;
    return write_durably(*open.data, open.batch, sync, open.last);
}

Status StandaloneWriter::flush(OpenBatch& open) {
    if (open.failed) return reopening();
    if (open.last == open.data->applied()) return {};
    auto answers = std::exchange(open.answers, {});
    try {
        return flush(open, answers);
    } catch (const std::bad_alloc&) {
        // Written, perhaps, and shown by half: the store knows what is true, so it is read again.
        reject(open, out_of_memory());
        for (auto& answer : answers)
            answer.waiter->answer(out_of_memory());
        return out_of_memory();
    }
}

Status StandaloneWriter::flush(OpenBatch& open, std::vector<PendingResponse>& answers) {
    const auto written = write(open);
    open.batch.clear();
    if (!written.ok()) {
        discard(open);
        const auto& error = written.error();
        const bool full = error.code == ErrorCode::kInsufficientStorage;
        // First closed, then told: whoever was told and looks sees what will last.
        if (!full) reject(open, error);
        for (auto& answer : answers)
            answer.waiter->answer(full ? disk_full() : error);
        return full ? disk_full() : error;
    }
    if (fault_point("shard.batch.memory")) throw std::bad_alloc();
    open.data->log().publish();
    open.data->log().set_applied(open.last.seq);
    open.segment->publish(open.last.seq);
    // Last: who reads this number and then looks must find the operations up to it.
    open.data->set_applied(open.last);
    if (fault_point("shard.batch.published")) {
        reject(open, Error{ErrorCode::kIo, "fault: after publication"});
    }
    for (auto& answer : answers) {
        answer.waiter->answer_done(*answer.seq, std::move(answer.client_error));
    }
    hooks_.on_applied();
    if (open.failed) return reopening();
    return {};
}

void StandaloneWriter::reject(OpenBatch& open, const Error& error) {
    if (open.failed) return;
    if (open.last != open.data->applied()) {
        discard(open);
        for (auto& answer : open.answers)
            answer.waiter->answer(error);
        open.answers.clear();
    }
    open.failed = true;
    install(nullptr, reopening());
    // What reads hold is let go first, so that the store can be closed and opened anew.
    open.segment.reset();
    hooks_.on_failure(error);
}

}  // namespace qdrantd::shard
