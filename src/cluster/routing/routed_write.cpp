// SPDX-License-Identifier: Apache-2.0
#include "cluster/routing/routed_write.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/shard/write_failure.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kWriteBackoffMin = std::chrono::milliseconds(5);
constexpr Duration kWriteBackoffMax = std::chrono::milliseconds(500);
constexpr Duration kPeerRestartGrace = std::chrono::seconds(1);
constexpr Duration kOverQuotaMemory = std::chrono::seconds(10);
constexpr Duration kResponseTransitTime = std::chrono::milliseconds(200);

using Kind = shard::WriteFailure::Kind;

TimePoint now() { return SystemClock::instance().now(); }

/// Whether an attempt that failed with `error` may have been applied nevertheless.
bool may_have_been_applied(const Error& error) {
    if (const auto failure = shard::WriteFailure::of(error))
        return failure->kind == Kind::kUnknown || failure->kind == Kind::kNoMajority;
    if (error.code == ErrorCode::kTimeout) return true;
    return error.code == ErrorCode::kUnavailable && error.reason != ErrorReason::kNotSent;
}

}  // namespace

void RoutedWrite::start(std::shared_ptr<ReplicaRouter::Shared> shared, model::WriteBatch batch,
                        collection::WriteOptions options, Reply<model::UpdateResult> reply) {
    const auto pass = shared->enter();
    if (!pass) return reply(InFlightRequests::stopping());
    if (options.id.origin == 0) options.id = shared->deps.next_id();
    reply = shared->deps.in_flight->track(std::move(reply));
    const auto write = std::make_shared<RoutedWrite>(std::move(shared), std::move(batch), options,
                                                     std::move(reply));
    write->arm_check_timer();
    write->try_primary();
}

RoutedWrite::RoutedWrite(std::shared_ptr<ReplicaRouter::Shared> shared, model::WriteBatch batch,
                         collection::WriteOptions options, Reply<model::UpdateResult> reply)
    : shared_(std::move(shared)),
      batch_(std::move(batch)),
      options_(options),
      started_at_(now()),
      reply_(std::move(reply)),
      backoff_(kWriteBackoffMin) {}

void RoutedWrite::try_primary() {
    const auto pass = shared_->enter();
    if (!pass) return finish(InFlightRequests::stopping());
    const auto& deps = shared_->deps;
    const auto set = deps.set();
    std::uint64_t number = 0;
    {
        const std::lock_guard lock(mutex_);
        if (!reply_) return;
        number = ++attempts_;
        attempt_epoch_ = set->epoch;
    }
    const auto client =
        set->primary == replication::kNoPeer ? nullptr : deps.replica_on(set->primary);
    if (client == nullptr) {
        on_response(number, Error{ErrorCode::kUnavailable, no_active_replica(deps).message});
        return;
    }
    if (is_unresponsive(deps, set->primary)) {
        // A paused peer would apply the write when it resumes, even if the client saw an error.
        on_response(number,
                    make_error(ErrorCode::kUnavailable, ErrorReason::kNotSent,
                               fmt::format("peer {} cannot be reached: it is not responding",
                                           set->primary.value)));
        return;
    }
    {
        const std::lock_guard lock(mutex_);
        ++in_flight_;
    }
    client->update(batch_, options_,
                   [self = shared_from_this(), number](Result<model::UpdateResult> result) {
                       self->record_attempt_result(result);
                       self->on_response(number, std::move(result));
                   });
}

void RoutedWrite::record_attempt_result(const Result<model::UpdateResult>& result) {
    const std::lock_guard lock(mutex_);
    --in_flight_;
    outcome_unknown_ = outcome_unknown_ || (!result.ok() && may_have_been_applied(result.error()));
}

Error RoutedWrite::give_up_error(Error error) const {
    const std::lock_guard lock(mutex_);
    if (outcome_unknown_ || in_flight_ > 0)
        error.message += "; the write may have been carried out";
    return error;
}

std::optional<Error> RoutedWrite::unrecoverable_error() const {
    const auto& deps = shared_->deps;
    const auto set = deps.set();
    const bool any_down =
        std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& replica) {
            return replica.in_sync && replica.peer != deps.self &&
                   deps.connection_refused(replica.peer);
        });
    if (any_down && now() - started_at_ < kPeerRestartGrace) return std::nullopt;
    const auto is_lost = [&](const auto& replica) {
        return !replica.in_sync || deps.is_corrupt(replica.peer);
    };
    if (now() - started_at_ >= deps.corruption_report_interval && set->in_sync_count() > 0 &&
        std::all_of(set->replicas.begin(), set->replicas.end(), is_lost)) {
        return Error{
            ErrorCode::kInternal,
            fmt::format("every in-sync replica of shard {} is corrupt; `GET /cluster/health` "
                        "explains how to recover the shard",
                        deps.shard.value)};
    }
    return all_unreachable_error(deps);
}

bool RoutedWrite::primary_changed() const { return shared_->deps.set()->epoch != attempt_epoch_; }

/// The waiting time is shared between writes that overlap or follow closely, because a quota often
/// stays exceeded for hours and only the first writes should wait for a failover.
bool RoutedWrite::all_over_quota() const {
    const auto epoch = shared_->deps.set()->epoch;
    const auto time = now();
    auto over_quota = shared_->over_quota.lock();
    if (over_quota->epoch != epoch || time - over_quota->last >= kOverQuotaMemory)
        over_quota->since = time;
    over_quota->epoch = epoch;
    over_quota->last = time;
    return time - over_quota->since >= shared_->deps.disk_full_failover_timeout;
}

std::optional<Error> RoutedWrite::final_error(const Error& error) const {
    const auto failure = shard::WriteFailure::of(error);
    if (!failure && error.code != ErrorCode::kUnavailable) return error;
    // The primary's queue, or the queue of calls to it, is full. A retry would only add load.
    if (!failure && error.retry_after_sec) return error;
    const auto waited = now() - started_at_;
    if (failure && failure->kind == Kind::kBackpressure &&
        waited >= shared_->deps.lagging_replica_timeout) {
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {}: {}", shared_->deps.shard.value, failure->why), 1};
    }
    if (failure && failure->kind == Kind::kCannotLog &&
        waited >= shared_->deps.disk_full_failover_timeout)
        return Error{ErrorCode::kIo, failure->why};
    if (failure && failure->kind == Kind::kOverQuota &&
        (waited >= shared_->deps.disk_full_failover_timeout || all_over_quota()))
        return give_up_error({ErrorCode::kInsufficientStorage, failure->why});
    if (shared_->deps.set()->in_sync_count() == 0) return no_active_replica(shared_->deps);
    if (options_.deadline.passed()) return error;
    if (auto cause = unrecoverable_error()) return give_up_error(std::move(*cause));
    const bool no_quorum = failure && failure->kind == Kind::kNoMajority;
    if (no_quorum || !shared_->deps.majority()) return no_quorum_error(error, waited);
    return std::nullopt;
}

std::optional<Error> RoutedWrite::partitioned_error() const {
    const auto& deps = shared_->deps;
    const auto reason = deps.is_partitioned() ? deps.why_no_degraded_primary() : std::nullopt;
    if (!reason || reason->empty()) return std::nullopt;
    return Error{ErrorCode::kUnavailable,
                 fmt::format("shard {}: no majority of the cluster's peers is reachable, and {}",
                             deps.shard.value, *reason)};
}

std::optional<Error> RoutedWrite::no_quorum_error(const Error& error, Duration waited) const {
    const auto& deps = shared_->deps;
    if (auto partitioned = partitioned_error()) return give_up_error(std::move(*partitioned));
    const auto reason = deps.why_no_degraded_primary();
    if (waited < deps.no_quorum_timeout + (reason ? Duration(0) : deps.degraded_primary_timeout))
        return std::nullopt;
    return give_up_error(
        with_context(fmt::format("shard {}: no majority of the cluster's peers is reachable "
                                 "to appoint another primary",
                                 deps.shard.value),
                     error));
}

void RoutedWrite::on_response(std::uint64_t number, Result<model::UpdateResult> result) {
    if (result.ok()) {
        finish(std::move(result));
        return;
    }
    const auto pass = shared_->enter();
    if (!pass) return finish(InFlightRequests::stopping());
    if (auto error = final_error(result.error())) {
        // Ignore the failure of an old attempt, because a newer one may still succeed.
        {
            const std::lock_guard lock(mutex_);
            if (number != attempts_ && !options_.deadline.passed()) return;
        }
        finish(std::move(*error));
        return;
    }
    Duration delay{};
    {
        const std::lock_guard lock(mutex_);
        if (!reply_ || number != attempts_) return;
        if (!primary_changed()) {
            delay = backoff_;
            backoff_ = std::min(backoff_ * 2, kWriteBackoffMax);
        }
    }
    retry_after_delay(delay);
}

void RoutedWrite::retry_after_delay(Duration delay) {
    const auto left = options_.deadline.left();
    Timer::instance().after(std::min(delay, left), [self = shared_from_this()] {
        const auto pass = self->shared_->enter();
        if (!pass) return self->finish(InFlightRequests::stopping());
        {
            const std::lock_guard lock(self->mutex_);
            if (!self->reply_) return;
        }
        const auto posted = self->shared_->deps.retries->post([self] { self->try_primary(); });
        if (posted.ok()) return;
        const std::lock_guard lock(self->mutex_);
        self->retry_rejected_ = true;
    });
}

/// Checks periodically for a failover, because the old primary may never respond.
void RoutedWrite::arm_check_timer() {
    const std::lock_guard lock(mutex_);
    if (!reply_) return;
    timer_ = Timer::instance().after(shared_->deps.write_check_interval, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->on_check_timer();
    });
}

void RoutedWrite::on_check_timer() {
    const auto pass = shared_->enter();
    if (!pass) return finish(InFlightRequests::stopping());
    bool retry = false;
    {
        const std::lock_guard lock(mutex_);
        if (!reply_) return;
        retry = std::exchange(retry_rejected_, false) || primary_changed();
    }
    // Give a primary that received the write in time the chance to respond first.
    if (!options_.deadline.is_never() && now() >= options_.deadline.when() + kResponseTransitTime) {
        finish(give_up_error({ErrorCode::kTimeout, "the write was not acknowledged in time"}));
        return;
    }
    // Fail early if neither the primary nor any other replica can respond.
    if (auto error = unrecoverable_error()) return finish(give_up_error(std::move(*error)));
    if (auto error = partitioned_error()) return finish(give_up_error(std::move(*error)));
    shared_->deps.on_commit_stalled();
    if (retry) retry_after_delay(Duration(0));
    arm_check_timer();
}

void RoutedWrite::finish(Result<model::UpdateResult> result) {
    Reply<model::UpdateResult> reply;
    Timer::Ticket timer;
    {
        const std::lock_guard lock(mutex_);
        const bool late = !result.ok() && options_.timed && options_.deadline.passed();
        // As in Qdrant, reaching the client's own timeout yields `wait_timeout`, not an error.
        if (late && options_.wait && (outcome_unknown_ || in_flight_ > 0))
            result = model::UpdateResult{std::nullopt, model::UpdateStatus::kWaitTimeout};
        reply = std::exchange(reply_, {});
        timer = timer_;
    }
    if (!reply) return;
    Timer::instance().cancel(timer);
    reply(std::move(result));
}

}  // namespace qdrantd::cluster
