// SPDX-License-Identifier: Apache-2.0
#include "cluster/routing/routed_write.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/shard/write_failure.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kFirstPause = std::chrono::milliseconds(5);
constexpr Duration kLongestPause = std::chrono::milliseconds(500);
constexpr Duration kGraceOfGone = std::chrono::seconds(1);
constexpr Duration kQuotaRemembered = std::chrono::seconds(10);
constexpr Duration kAnswerWay = std::chrono::milliseconds(200);

using Kind = shard::WriteFailure::Kind;

TimePoint now() { return SystemClock::instance().now(); }

/// Of a try that was sent, or may have been.
bool may_be_done(const Error& error) {
    if (const auto failure = shard::WriteFailure::of(error))
        return failure->kind == Kind::kUnknown || failure->kind == Kind::kNoMajority;
    if (error.code == ErrorCode::kTimeout) return true;
    return error.code == ErrorCode::kUnavailable && error.reason != ErrorReason::kNotSent;
}

}  // namespace

void RoutedWrite::start(std::shared_ptr<ReplicaRouter::Shared> shared,
                        model::UpdateOperation operation, collection::WriteOptions options,
                        Reply<model::UpdateResult> reply) {
    const auto pass = shared->enter();
    if (!pass) return reply(OpenRequests::stopping());
    if (options.id.origin == 0) options.id = shared->parts.next_id();
    reply = shared->parts.open->hold(std::move(reply));
    const auto write = std::make_shared<RoutedWrite>(std::move(shared), std::move(operation),
                                                     options, std::move(reply));
    write->watch();
    write->try_primary();
}

RoutedWrite::RoutedWrite(std::shared_ptr<ReplicaRouter::Shared> shared,
                         model::UpdateOperation operation, collection::WriteOptions options,
                         Reply<model::UpdateResult> reply)
    : shared_(std::move(shared)),
      operation_(std::move(operation)),
      options_(options),
      began_(now()),
      reply_(std::move(reply)),
      pause_(kFirstPause) {}

void RoutedWrite::try_primary() {
    const auto pass = shared_->enter();
    if (!pass) return finish(OpenRequests::stopping());
    const auto& parts = shared_->parts;
    const auto set = parts.set();
    std::uint64_t number = 0;
    {
        const std::lock_guard lock(mutex_);
        if (!reply_) return;
        number = ++tries_;
        tried_ = set->epoch;
    }
    const auto client =
        set->primary == replication::kNoPeer ? nullptr : parts.copy_on(set->primary);
    if (client == nullptr) {
        answered(number, Error{ErrorCode::kUnavailable, no_active_replica(parts).message});
        return;
    }
    if (is_silent(parts, set->primary)) {
        // It would find the write when it goes on, whatever the client was told.
        answered(number,
                 make_error(ErrorCode::kUnavailable, ErrorReason::kNotSent,
                            fmt::format("peer {} cannot be reached: it gives no sign of life",
                                        set->primary.value)));
        return;
    }
    {
        const std::lock_guard lock(mutex_);
        ++under_way_;
    }
    client->update(operation_, options_,
                   [self = shared_from_this(), number](Result<model::UpdateResult> result) {
                       self->note_end_of_try(result);
                       self->answered(number, std::move(result));
                   });
}

void RoutedWrite::note_end_of_try(const Result<model::UpdateResult>& result) {
    const std::lock_guard lock(mutex_);
    --under_way_;
    unsure_ = unsure_ || (!result.ok() && may_be_done(result.error()));
}

Error RoutedWrite::given_up(Error why) const {
    const std::lock_guard lock(mutex_);
    if (unsure_ || under_way_ > 0) why.message += "; the write may have been carried out";
    return why;
}

std::optional<Error> RoutedWrite::hopeless() const {
    const auto& parts = shared_->parts;
    const auto set = parts.set();
    const bool one_is_gone =
        std::any_of(set->copies.begin(), set->copies.end(), [&](const auto& copy) {
            return copy.in_sync && copy.peer != parts.self && parts.refuses(copy.peer);
        });
    if (one_is_gone && now() - began_ < kGraceOfGone) return std::nullopt;
    const auto is_lost = [&](const auto& copy) {
        return !copy.in_sync || parts.is_corrupt(copy.peer);
    };
    if (now() - began_ >= parts.corruption_confirmed && set->in_sync_count() > 0 &&
        std::all_of(set->copies.begin(), set->copies.end(), is_lost)) {
        return Error{
            ErrorCode::kInternal,
            fmt::format("every in-sync replica of shard {} is corrupt; `GET /cluster/health` "
                        "tells how to recover the shard",
                        parts.shard.value)};
    }
    return all_away(parts);
}

bool RoutedWrite::has_moved() const { return shared_->parts.set()->epoch != tried_; }

/// Who comes while others wait, or soon after, need not wait as long: a quota is often reached for
/// hours.
bool RoutedWrite::all_over_quota() const {
    const auto epoch = shared_->parts.set()->epoch;
    const auto time = now();
    auto known = shared_->over_quota.lock();
    if (known->epoch != epoch || time - known->last >= kQuotaRemembered) known->since = time;
    known->epoch = epoch;
    known->last = time;
    return time - known->since >= shared_->parts.room_elsewhere;
}

std::optional<Error> RoutedWrite::final_error(const Error& error) const {
    const auto failure = shard::WriteFailure::of(error);
    if (!failure && error.code != ErrorCode::kUnavailable) return error;
    // The primary's queue is full, and so is the queue for it: another try would only add to them.
    if (!failure && error.retry_after_sec) return error;
    const auto waited = now() - began_;
    if (failure && failure->kind == Kind::kCrowded && waited >= shared_->parts.held_up) {
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {}: {}", shared_->parts.shard.value, failure->why), 1};
    }
    if (failure && failure->kind == Kind::kCannotLog && waited >= shared_->parts.room_elsewhere)
        return Error{ErrorCode::kIo, failure->why};
    if (failure && failure->kind == Kind::kOverQuota &&
        (waited >= shared_->parts.room_elsewhere || all_over_quota()))
        return given_up({ErrorCode::kInsufficientStorage, failure->why});
    if (shared_->parts.set()->in_sync_count() == 0) return no_active_replica(shared_->parts);
    if (options_.deadline.passed()) return error;
    if (auto why = hopeless()) return given_up(std::move(*why));
    const bool no_majority = failure && failure->kind == Kind::kNoMajority;
    if (no_majority || !shared_->parts.majority()) return nobody_confirms(error, waited);
    return std::nullopt;
}

std::optional<Error> RoutedWrite::refused_alone() const {
    const auto& parts = shared_->parts;
    const auto why = parts.cut_off() ? parts.why_no_stand_in() : std::nullopt;
    if (!why || why->empty()) return std::nullopt;
    return Error{ErrorCode::kUnavailable,
                 fmt::format("shard {}: no majority of the cluster's peers is there, and {}",
                             parts.shard.value, *why)};
}

std::optional<Error> RoutedWrite::nobody_confirms(const Error& error, Duration waited) const {
    const auto& parts = shared_->parts;
    if (auto refused = refused_alone()) return given_up(std::move(*refused));
    const auto why = parts.why_no_stand_in();
    if (waited < parts.no_majority + (why ? Duration(0) : parts.stand_in)) return std::nullopt;
    return given_up(
        with_context(fmt::format("shard {}: no majority of the cluster's peers is there "
                                 "that could name another primary",
                                 parts.shard.value),
                     error));
}

void RoutedWrite::answered(std::uint64_t number, Result<model::UpdateResult> result) {
    if (result.ok()) {
        finish(std::move(result));
        return;
    }
    const auto pass = shared_->enter();
    if (!pass) return finish(OpenRequests::stopping());
    if (auto error = final_error(result.error())) {
        // Of an old try: another one is under way, which may do better.
        {
            const std::lock_guard lock(mutex_);
            if (number != tries_ && !options_.deadline.passed()) return;
        }
        finish(std::move(*error));
        return;
    }
    Duration pause{};
    {
        const std::lock_guard lock(mutex_);
        if (!reply_ || number != tries_) return;
        if (!has_moved()) {
            pause = pause_;
            pause_ = std::min(pause_ * 2, kLongestPause);
        }
    }
    again_after(pause);
}

void RoutedWrite::again_after(Duration pause) {
    const auto left = options_.deadline.left();
    Timer::instance().after(std::min(pause, left), [self = shared_from_this()] {
        const auto pass = self->shared_->enter();
        if (!pass) return self->finish(OpenRequests::stopping());
        {
            const std::lock_guard lock(self->mutex_);
            if (!self->reply_) return;
        }
        const auto posted = self->shared_->parts.retries->post([self] { self->try_primary(); });
        if (posted.ok()) return;
        const std::lock_guard lock(self->mutex_);
        self->refused_ = true;
    });
}

/// Looks now and then whether another one reigns: the one that was asked may never answer.
void RoutedWrite::watch() {
    const std::lock_guard lock(mutex_);
    if (!reply_) return;
    timer_ = Timer::instance().after(shared_->parts.write_watch, [held = weak_from_this()] {
        if (const auto self = held.lock()) self->on_watch();
    });
}

void RoutedWrite::on_watch() {
    const auto pass = shared_->enter();
    if (!pass) return finish(OpenRequests::stopping());
    bool again = false;
    {
        const std::lock_guard lock(mutex_);
        if (!reply_) return;
        again = std::exchange(refused_, false) || has_moved();
    }
    // Who was asked in time answers first.
    if (!options_.deadline.is_never() && now() >= options_.deadline.when() + kAnswerWay) {
        finish(given_up({ErrorCode::kTimeout, "the write was not acknowledged in time"}));
        return;
    }
    // Who was asked may never answer, nor may anybody else.
    if (auto why = hopeless()) return finish(given_up(std::move(*why)));
    if (auto why = refused_alone()) return finish(given_up(std::move(*why)));
    shared_->parts.unconfirmed();
    if (again) again_after(Duration(0));
    watch();
}

void RoutedWrite::finish(Result<model::UpdateResult> result) {
    Reply<model::UpdateResult> reply;
    Timer::Ticket timer;
    {
        const std::lock_guard lock(mutex_);
        const bool late = !result.ok() && options_.timed && options_.deadline.passed();
        // Spec cluster.md §5.4: the end of the client's own time is no failure.
        if (late && options_.wait && (unsure_ || under_way_ > 0))
            result = model::UpdateResult{std::nullopt, model::UpdateStatus::kWaitTimeout};
        reply = std::exchange(reply_, {});
        timer = timer_;
    }
    if (!reply) return;
    Timer::instance().cancel(timer);
    reply(std::move(result));
}

}  // namespace qdrantd::cluster
