// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/local_point_service.hpp"

#include <algorithm>

#include <qdrantd/base/concurrency/large_reply.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/concurrency/trampoline.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/memory/process_memory.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "cluster/requests/read_options.hpp"
#include "cluster/requests/strict_mode_checker.hpp"
#include "cluster/requests/update_splitter.hpp"

namespace qdrantd::cluster {

namespace {

/// How long a write waits to be applied if the request has no timeout.
constexpr auto kWriteWait = std::chrono::seconds(60);
constexpr auto kMemoryPressureDelay = std::chrono::milliseconds(100);

using Results = std::vector<model::UpdateResult>;

/// Runs the operations of one request in order, and stops at the first failure.
class Sequence : public std::enable_shared_from_this<Sequence> {
  public:
    Sequence(CollectionRegistry::CollectionPtr target,
             std::vector<model::UpdateOperation> operations,
             std::vector<model::ShardKeySelector> keys, collection::WriteOptions write_options,
             Reply<Results> reply)
        : target_(std::move(target)),
          operations_(std::move(operations)),
          keys_(std::move(keys)),
          write_options_(write_options),
          reply_(std::move(reply)) {}

    void fail(Error error) { reply_(std::move(error)); }

    /// Checks the size limits of strict mode before it starts.
    void start_within(const model::StrictMode& limits) {
        target_->sizes(write_options_.deadline, [self = shared_from_this(),
                                                 limits](const Result<model::StoredSizes>& sizes) {
            if (!sizes.ok()) return self->reply_(sizes.error());
            auto stored = *sizes;
            stored.resident_percent = resident_memory_percent();
            for (const auto& operation : self->operations_) {
                if (!model::is_subject_to_size_limits(limits, operation)) continue;
                auto fits = model::check_size_limits(limits, operation, stored);
                if (!fits.ok()) return self->reply_(std::move(fits).error());
            }
            self->next();
        });
    }

    /// Counts the points of a deletion before it starts. The count only fills the report, so its
    /// result is ignored.
    void start_explained(const model::Filter& filter, std::shared_ptr<model::StageReport> stage) {
        target_->count({filter, true},
                       {.deadline = write_options_.deadline,
                        .include_deferred = true,
                        .shard_key = keys_at(keys_, 0),
                        .report = std::move(stage)},
                       [self = shared_from_this()](const auto& /*points*/) { self->next(); });
    }

    void next() {
        trampoline_.run([this] { step(); });
    }

  private:
    void step() {
        const auto index = results_.size();
        if (index == operations_.size()) return reply_(std::move(results_));
        if (part_results_.empty()) {
            // The first operation was validated when the request was admitted.
            auto valid =
                index == 0 ? Status()
                           : model::validate_update(target_->config()->params, operations_[index]);
            if (!valid.ok()) return reply_(std::move(valid).error());
            parts_ = split_large_update(std::move(operations_[index]));
        }
        target_->update(std::move(parts_[part_results_.size()]), keys_at(keys_, index),
                        write_options_,
                        [self = shared_from_this()](Result<model::UpdateResult> result) {
                            if (!result.ok()) return self->reply_(std::move(result).error());
                            self->record(*result);
                            self->next();
                        });
    }

    void record(const model::UpdateResult& result) {
        part_results_.push_back(result);
        if (part_results_.size() < parts_.size()) return;
        results_.push_back(collection::merge_results(part_results_));
        part_results_.clear();
    }

    CollectionRegistry::CollectionPtr target_;
    std::vector<model::UpdateOperation> operations_;
    const std::vector<model::ShardKeySelector> keys_;
    const collection::WriteOptions write_options_;
    Reply<Results> reply_;
    Results results_;
    std::vector<model::UpdateOperation> parts_;  // of the current operation
    Results part_results_;
    Trampoline trampoline_;
};

/// Returns the vector values of the operations that still hold inference objects.
InferenceClient::PendingValues pending_point_vectors(
    std::vector<model::UpdateOperation>& operations) {
    InferenceClient::PendingValues pending;
    const auto collect = [&pending](auto& points) {
        for (auto& point : points) {
            for (auto& vector : point.vectors) {
                if (std::holds_alternative<model::PendingVector>(vector.value))
                    pending.push_back(&vector.value);
            }
        }
    };
    for (auto& operation : operations) {
        if (auto* upsert = std::get_if<model::UpsertPoints>(&operation)) collect(upsert->points);
        if (auto* update = std::get_if<model::UpdateVectors>(&operation)) collect(update->points);
    }
    return pending;
}

/// Returns the collection if `check` allows the request. Otherwise replies with the error and
/// returns null.
template <typename T, typename Check>
CollectionRegistry::CollectionPtr admit(const CollectionRegistry& registry, const std::string& name,
                                        Reply<T>& reply, Check check) {
    auto target = registry.find(name);
    Status allowed = target.ok() ? Status(check(**target)) : Status(target.error());
    if (!allowed.ok()) {
        reply(std::move(allowed).error());
        return nullptr;
    }
    return std::move(*target);
}

Status check_update(const collection::Collection& target,
                    const std::vector<model::UpdateOperation>& operations,
                    const WriteContext& context) {
    const auto config = target.config();
    // Later operations are validated when their turn comes, because Qdrant applies the operations
    // that precede an invalid one.
    if (!operations.empty()) QD_TRY(model::validate_update(config->params, operations.front()));
    return StrictModeChecker(target).check(operations, context.timeout_sec);
}

/// Slows writers down, so that flushes and indexing can catch up. It delays the response, because a
/// delayed request would hold its memory for longer.
Reply<Results> delay_under_memory_pressure(const std::vector<model::UpdateOperation>& operations,
                                           Reply<Results> reply) {
    if (memory_budget().pressure() < MemoryPressure::kDelaying ||
        std::ranges::none_of(operations, shard::adds_data))
        return reply;
    return [reply = std::move(reply)](Result<Results> results) mutable {
        if (!results.ok()) return reply(std::move(results));
        Timer::instance().after(kMemoryPressureDelay,
                                [reply = std::move(reply), results = std::move(results)]() mutable {
                                    reply(std::move(results));
                                });
    };
}

/// Returns the filter of a deletion for which the caller wants an explanation.
std::optional<model::Filter> explained_filter(const std::vector<model::UpdateOperation>& operations,
                                              const WriteContext& context) {
    if (!context.report || !context.report->detailed() || operations.size() != 1)
        return std::nullopt;
    const auto* removal = std::get_if<model::DeletePoints>(&operations.front());
    const auto* filter =
        removal == nullptr ? nullptr : std::get_if<model::Filter>(&removal->selector);
    return filter == nullptr ? std::nullopt : std::optional(*filter);
}

}  // namespace

collection::ReadOptions LocalPointService::options_of(const collection::Collection& target,
                                                      ReadContext context,
                                                      std::string_view stage) const {
    if (context.deadline.is_never()) context.deadline = Deadline::after(read_timeout_);
    return read_options(target, context, stage);
}

void LocalPointService::update(const std::string& collection,
                               std::vector<model::UpdateOperation> operations, WriteContext context,
                               Reply<Results> reply) {
    const auto shared_operations =
        std::make_shared<std::vector<model::UpdateOperation>>(std::move(operations));
    auto pending = pending_point_vectors(*shared_operations);
    if (pending.empty())
        return apply(collection, std::move(*shared_operations), context, std::move(reply));
    // Check before inference, which may cost money.
    const auto target = admit(registry_, collection, reply, [&](const auto& found) -> Status {
        return StrictModeChecker(found).check(*shared_operations, context.timeout_sec);
    });
    if (!target) return;
    if (context.deadline.is_never()) context.deadline = Deadline::after(kWriteWait);
    inference_.fill(
        {std::move(pending), model::InferencePurpose::kUpdate, context.deadline, context.models},
        [this, shared_operations, collection, context,
         reply = std::move(reply)](const Status& filled) mutable {
            if (!filled.ok()) return reply(filled.error());
            apply(collection, std::move(*shared_operations), context, std::move(reply));
        });
}

void LocalPointService::apply(const std::string& collection,
                              std::vector<model::UpdateOperation> operations, WriteContext context,
                              Reply<Results> reply) {
    const auto target = admit(registry_, collection, reply, [&](const auto& found) {
        return check_update(found, operations, context);
    });
    if (!target) return;
    collection::WriteOptions write_options;
    write_options.wait = context.wait;
    write_options.deadline =
        context.deadline.is_never() ? Deadline::after(kWriteWait) : context.deadline;
    write_options.timed = context.timeout_sec.has_value();
    if (context.report) {
        const bool indexed = !target->schema().empty();
        for (const auto& operation : operations)
            context.report->add(shard::write_usage(operation, indexed));
    }
    const auto limits = StrictModeChecker(*target).growth_limits(operations);
    auto explained = explained_filter(operations, context);
    reply = delay_under_memory_pressure(operations, std::move(reply));
    if (limiter_) {
        if (auto capacity = limiter_->check_capacity(); !capacity.ok())
            return reply(std::move(capacity).error());
        reply = [limiter = limiter_, reply = std::move(reply)](Result<Results> results) mutable {
            reply(std::move(results));
            limiter->leave();
        };
    }
    auto sequence = std::make_shared<Sequence>(
        target, std::move(operations), std::move(context.keys), write_options, std::move(reply));
    Task begin = [sequence, limits] {
        limits ? sequence->start_within(*limits) : sequence->next();
    };
    if (explained) {
        begin = [sequence, filter = *std::move(explained),
                 stage = context.report->stage("delete")] {
            sequence->start_explained(filter, stage);
        };
    }
    if (!limiter_) return begin();
    limiter_->run(write_options.deadline, std::move(begin),
                  [sequence](Error error) { sequence->fail(std::move(error)); });
}

void LocalPointService::retrieve(const std::string& collection, model::RetrieveRequest request,
                                 ReadContext context, Reply<std::vector<model::Record>> reply) {
    const auto target = admit(registry_, collection, reply, [&](const auto& found) -> Status {
        QD_TRY(model::validate_vector_selector(found.config()->params, request.with_vector));
        return StrictModeChecker(found).check_timeout(context.timeout_sec);
    });
    if (!target) return;
    target->retrieve(std::move(request), options_of(*target, context, "points"),
                     offload_if_large(context.reservation, workers_, std::move(reply)));
}

void LocalPointService::scroll(const std::string& collection, model::ScrollRequest request,
                               ReadContext context, Reply<model::ScrollPage> reply) {
    const auto target = admit(registry_, collection, reply, [&](const auto& found) -> Status {
        QD_TRY(model::validate_vector_selector(found.config()->params, request.with_vector));
        return StrictModeChecker(found).check(request, context.timeout_sec);
    });
    if (!target) return;
    target->scroll(std::move(request), options_of(*target, context, "scroll"),
                   offload_if_large(context.reservation, workers_, std::move(reply)));
}

void LocalPointService::count(const std::string& collection, model::CountRequest request,
                              ReadContext context, Reply<std::uint64_t> reply) {
    const auto target = admit(registry_, collection, reply, [&](const auto& found) -> Status {
        if (context.is_internal) return {};
        return StrictModeChecker(found).check(request, context.timeout_sec);
    });
    if (!target) return;
    target->count(std::move(request), options_of(*target, context, "count"), std::move(reply));
}

void LocalPointService::clean_up(const std::string& collection, ShardId shard, WriteContext context,
                                 Reply<model::UpdateResult> reply) {
    const auto target = admit(registry_, collection, reply, [&](const auto& found) {
        return StrictModeChecker(found).check_timeout(context.timeout_sec);
    });
    if (!target) return;
    const auto deadline =
        context.deadline.is_never() ? Deadline::after(kWriteWait) : context.deadline;
    target->clean_up(shard, {context.wait, deadline, {}}, std::move(reply));
}

}  // namespace qdrantd::cluster
