// SPDX-License-Identifier: Apache-2.0
#include "shard/write/shard_writer.hpp"

#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/write/standalone_committer.hpp"

namespace qdrantd::shard {

ShardWriter::ShardWriter(ShardHost& shard, const ShardOptions& options,
                         std::shared_ptr<VisibilityWaiters> visibility_waiters)
    : shard_(shard),
      options_(options),
      visibility_waiters_(std::move(visibility_waiters)),
      batch_(options.durability),
      space_(options.shared->disk_budget(), options.directory, free_space_floor(options.config.wal),
             options.growth),
      queue_({.executor = options.writers,
              .shard = shard.name(),
              .operations_max = options.queue_operations_max,
              .bytes_max = options.queue_bytes_max,
              .waiting_max = options.queue_waiting_max,
              .budget = options.update_budget},
             [this](std::vector<PendingUpdate> group) { step(std::move(group)); }) {
    const WriterContext context{shard_, batch_, space_};
    if (!options.replication) {
        committer_ = std::make_unique<StandaloneCommitter>(context, options.atomic_bytes);
        return;
    }
    auto replicated = std::make_unique<ReplicatedCommitter>(
        context, options, [this] { return queue_.run_between_batches([this] { step({}); }); });
    replicated_ = replicated.get();
    committer_ = std::move(replicated);
}

void ShardWriter::submit(model::WriteBatch batch, WriteOptions options, UpdateQueue::Permit permit,
                         Reply<model::UpdateResult> reply) {
    const auto& pause = options_.pause;
    if (!pause || !pause->is_active())
        return enqueue(std::move(batch), options, std::move(permit), std::move(reply));
    pause->pass(this, [this, batch = std::move(batch), options, permit = std::move(permit),
                       reply = std::move(reply)]() mutable {
        enqueue(std::move(batch), options, std::move(permit), std::move(reply));
    });
}

void ShardWriter::enqueue(model::WriteBatch batch, const WriteOptions& options,
                          UpdateQueue::Permit permit, Reply<model::UpdateResult> reply) {
    if (auto rejection = shard_.state().write_rejection()) {
        permit = {};  // before the reply, after which the shard may be closed
        return reply(std::move(*rejection));
    }
    const auto waiter =
        std::make_shared<UpdateWaiter>(options.wait, std::move(reply), visibility_waiters_);
    if (replicated_ != nullptr) {
        waiter->start_timer(options.deadline, replicated_->commit_timed_out());
    } else if (options.wait) {
        waiter->start_timer(options.deadline,
                            model::UpdateResult{std::nullopt, model::UpdateStatus::kWaitTimeout});
    }
    Resolution resolution(std::move(batch), {.bytes = options_.mutation_bytes_max,
                                             .points = options_.mutation_points_max});
    auto submitted = queue_.submit({std::move(resolution), waiter, options.id}, std::move(permit));
    if (!submitted.ok()) waiter->respond(std::move(submitted).error());
}

template <typename Work>
Status ShardWriter::run_or_fail(const Work& work) {
    // After a failed allocation, the state in memory may be partially updated.
    auto status = catch_out_of_memory(work);
    if (status.ok()) return status;
    shard_.fail(status.error());
    committer_->close(status.error());
    return status;
}

void ShardWriter::step(std::vector<PendingUpdate> group) {
    ignore_result(run_or_fail([&] { return follow_shard_data(); }), "the step continues closed");
    ignore_result(run_or_fail([&] {
                      committer_->begin_step(!group.empty());
                      return Status();
                  }),
                  "the step continues closed");
    for (auto& update : group) {
        const auto waiter = update.waiter;
        auto processed = run_or_fail([&] { return process(std::move(update)); });
        if (!processed.ok()) waiter->respond(std::move(processed).error());
    }
    ignore_result(run_or_fail([&] { return committer_->flush(); }), "the updates have the error");
    committer_->end_step();
}

Status ShardWriter::follow_shard_data() {
    auto data = shard_.data();
    if (data == batch_.data()) return {};
    if (batch_.data()) committer_->close(shard_.state().failure());
    if (!data) return {};
    batch_.reset(std::move(data));
    return committer_->open();
}

Status ShardWriter::process(PendingUpdate update) {
    auto admitted = committer_->screen(
        update, batch_.data() ? space_.admit(update.resolution.operation(), update.bytes)
                              : shard_.state().failure());
    if (admitted.ok()) return committer_->commit(std::move(update));
    update.waiter->respond(std::move(admitted).error());
    return {};
}

void ShardWriter::stop() {
    if (options_.pause) options_.pause->drain(this);
    queue_.stop();
    if (replicated_ != nullptr) replicated_->inbox().close();
    committer_->close(shard_.name().unavailable("stopped"));
}

}  // namespace qdrantd::shard
