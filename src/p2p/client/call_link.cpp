// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/call_link.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

#include "p2p/call_limits.hpp"
#include "p2p/error_wire.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

namespace {

std::uint64_t milliseconds_left(Deadline deadline) {
    if (deadline.is_never()) return 0;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline.left()).count();
    return static_cast<std::uint64_t>(std::max<std::int64_t>(left, 1));
}

Result<std::string> result_of(internal::CallResponse& response) {
    if (response.error() == 0) return std::move(*response.mutable_body());
    auto error = decode_error(error_code_from_wire(response.error()),
                              std::move(*response.mutable_text()), response.reason());
    if (response.retry_after() > 0) error.retry_after_sec = response.retry_after() - 1;
    return error;
}

}  // namespace

CallLink::CallLink(LinkContext context, PeerId peer, PeerUri uri, Opener opener)
    : Link(std::move(context), peer, std::move(uri)),
      opener_(std::move(opener)),
      last_heard_at_(SystemClock::instance().now()) {}

Error CallLink::unreachable_error() const {
    return make_error(ErrorCode::kUnavailable, ErrorReason::kNotSent,
                      fmt::format("peer {} at {} cannot be reached: {}", peer_.value, uri_text_,
                                  last_error_.message));
}

void CallLink::on_peer_heard() {
    last_heard_at_.store(SystemClock::instance().now(), std::memory_order_relaxed);
}

CallLink::HandshakeResult CallLink::handshake_result() const {
    const std::lock_guard lock(mutex_);
    if (stage_ == Stage::kOpen) return HandshakeResult::kAccepted;
    const bool removed = failing_ && last_error_.reason == ErrorReason::kCallerRemoved;
    return removed ? HandshakeResult::kRemoved : HandshakeResult::kUnknown;
}

/// Whether a call may wait for a connection attempt: the attempt must be quick, and not too
/// frequent.
bool CallLink::should_retry_now() const {
    if (!failing_) return true;
    return connection_refused_ &&
           (stage_ == Stage::kConnecting ||
            SystemClock::instance().now() - last_end_ >= context_.options.backoff_min);
}

std::optional<Error> CallLink::call_rejection(cluster::CallKind kind,
                                              const std::string& body) const {
    if (stage_ == Stage::kClosed) return Error{ErrorCode::kUnavailable, "this peer is stopping"};
    if (stage_ != Stage::kOpen && !should_retry_now()) return unreachable_error();
    if (body.size() > kRequestBytesMax) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("the request for peer {} has {} bytes, more than the {} that "
                                 "peers send each other",
                                 peer_.value, body.size(), kRequestBytesMax)};
    }
    const bool full = waiting_.size() >= kCallsMax || call_bytes_ + body.size() > kWaitingBytesMax;
    if (full && !is_urgent(kind)) {
        return Error{ErrorCode::kUnavailable,
                     fmt::format("too many requests ({}) are waiting for peer {}; retry later",
                                 waiting_.size(), peer_.value)};
    }
    return std::nullopt;
}

void CallLink::call(cluster::CallKind kind, std::string body, Deadline deadline,
                    Reply<std::string> reply) {
    Lock lock(mutex_);
    if (auto failure = call_rejection(kind, body)) {
        lock.unlock();
        reply(std::move(*failure));
        return;
    }
    const auto id = next_id_++;
    auto& waiting = waiting_[id];
    waiting.reply = std::move(reply);
    waiting.deadline = deadline;
    const auto on_expiry = [weak = std::weak_ptr(shared_from(this)), id] {
        if (const auto self = weak.lock()) self->expire(id);
    };
    if (!deadline.is_never()) waiting.timer = Timer::instance().at(deadline.when(), on_expiry);
    if (deadline.token().stop_possible()) {
        // The callback runs under the locks of whoever cancels, so the timer thread does the work.
        waiting.on_cancel = std::make_unique<OnCancel>(deadline.token(), [on_expiry] {
            Timer::instance().after(Duration::zero(), on_expiry);
        });
    }
    call_bytes_ += body.size();
    auto position = calls_.end();
    if (is_urgent(kind)) {
        position = std::find_if(calls_.begin(), position,
                                [](const auto& other) { return !is_urgent(other.kind); });
    }
    calls_.insert(position, {id, kind, std::move(body)});
    pump(std::move(lock));
}

void CallLink::send_message(std::string message) {
    Lock lock(mutex_);
    if (stage_ == Stage::kClosed || (stage_ != Stage::kOpen && !should_retry_now())) return;
    if (message.size() > kRequestBytesMax || messages_.size() >= kMessagesMax ||
        message_bytes_ + message.size() > kWaitingBytesMax) {
        static auto& dropped = counter(
            "qdrantd_p2p_messages_dropped_total",
            "Replication messages dropped for being too large or finding the send queue full.");
        dropped.add();
        return;
    }
    message_bytes_ += message.size();
    messages_.push_back(std::move(message));
    pump(std::move(lock));
}

void CallLink::expire(std::uint64_t id) {
    Lock lock(mutex_);
    const auto found = waiting_.find(id);
    if (found == waiting_.end()) return;
    auto waiting = std::move(found->second);
    waiting_.erase(found);
    // The peer knows the deadline, but it cannot know of a cancellation.
    if (waiting.sent && waiting.deadline.cancelled() && stage_ == Stage::kOpen) {
        cancelled_.push_back(id);
        pump(std::move(lock));
    } else {
        lock.unlock();
    }
    Timer::instance().cancel(waiting.timer);
    waiting.reply(
        Error{ErrorCode::kTimeout, fmt::format("peer {} did not respond in time", peer_.value)});
}

void CallLink::open_stream(Lock lock, Gate::Pass pass) {
    broken_ = false;
    writing_ = true;  // the hello
    attempt_started_at_ = SystemClock::instance().now();
    stream_ = opener_(uri_, context_.options.dial, context_.loop, route(), shared_from(this),
                      std::move(pass));
    lock.unlock();
}

void CallLink::cancel_stream(Error reason) {
    if (stream_) stream_->cancel(std::move(reason));
}

/// Moves queued items into the frame.
void CallLink::fill(internal::CallFrame& frame) {
    std::size_t bytes = 0;
    int items = 0;
    const auto fits = [&](std::size_t next) {
        if (items == kFrameItemsMax || (items > 0 && bytes + next > kFrameBytes)) return false;
        bytes += next;
        ++items;
        return true;
    };
    const auto add_call = [&] {
        auto& next = calls_.front();
        const auto waiting = waiting_.find(next.id);
        const bool pending = waiting != waiting_.end();  // false once the call has expired
        const auto size = next.body.size();
        if (pending && !fits(size)) return false;
        if (pending) {
            auto& call = *frame.add_calls();
            call.set_id(next.id);
            call.set_kind(static_cast<std::uint32_t>(next.kind));
            call.set_left_ms(milliseconds_left(waiting->second.deadline));
            *call.mutable_body() = std::move(next.body);
            waiting->second.sent = true;
        }
        call_bytes_ -= size;
        calls_.pop_front();
        return true;
    };
    while (!calls_.empty() && is_urgent(calls_.front().kind) && add_call()) {
    }
    // An older peer responds that the kind is unsupported. That response is ignored.
    while (!cancelled_.empty() && fits(0)) {
        auto& call = *frame.add_calls();
        call.set_id(cancelled_.front());
        call.set_kind(static_cast<std::uint32_t>(cluster::CallKind::kCancel));
        cancelled_.pop_front();
    }
    while (!messages_.empty() && fits(messages_.front().size())) {
        message_bytes_ -= messages_.front().size();
        *frame.add_messages() = std::move(messages_.front());
        messages_.pop_front();
    }
    while (!calls_.empty() && add_call()) {
    }
}

/// Takes no shared_ptr to the stream, because the last reference must be released on the event
/// loop.
void CallLink::pump(Lock lock) {
    if (is_disconnected()) {
        lock.unlock();
        return dial();
    }
    if (stage_ != Stage::kOpen || writing_) return;
    if (calls_.empty() && cancelled_.empty() && messages_.empty()) return;
    auto& stream = *stream_;
    writing_ = true;
    // The frame stays empty if all calls have expired, which is harmless.
    fill(stream.begin_write());
    lock.unlock();
    stream.write();
}

void CallLink::collect_chunks(const internal::CallFrame& frame) {
    for (const auto& response : frame.responses()) {
        if (!response.more()) continue;
        const std::lock_guard lock(mutex_);
        const auto found = waiting_.find(response.id());
        if (found != waiting_.end() && found->second.body.size() < kResponseBytesMax)
            found->second.body += response.body();
    }
}

void CallLink::on_frame(internal::CallFrame frame) {
    on_peer_heard();
    if (frame.has_hello()) {
        Lock lock(mutex_);
        if (stage_ != Stage::kConnecting) return;
        // The end of the stream may be reported before its first frame, and then nothing is
        // written.
        stage_ = broken_ ? Stage::kBroken : Stage::kOpen;
        log_debug("p2p", "rpc_connected", "peer={} uri={}", peer_.value, uri_text_);
        failing_ = false;
        unknown_since_.reset();
        reset_backoff();
        connection_refused_ = false;
        pump(std::move(lock));
        return;
    }
    for (auto& response : *frame.mutable_responses()) {
        if (response.more()) continue;
        PendingCall waiting;
        {
            const std::lock_guard lock(mutex_);
            const auto found = waiting_.find(response.id());
            if (found == waiting_.end()) continue;
            if (auto& body = found->second.body; !body.empty()) {
                body += response.body();
                response.set_body(std::move(body));
            }
            waiting = std::move(found->second);
            waiting_.erase(found);
        }
        if (!waiting.deadline.is_never()) Timer::instance().cancel(waiting.timer);
        waiting.reply(result_of(response));
    }
}

void CallLink::on_written(bool ok) {
    Lock lock(mutex_);
    writing_ = false;
    if (ok) pump(std::move(lock));
}

void CallLink::on_broken() {
    const std::lock_guard lock(mutex_);
    broken_ = true;
    if (stage_ == Stage::kOpen) stage_ = Stage::kBroken;
}

std::vector<Reply<std::string>> CallLink::remove_pending(bool keep_unsent) {
    std::unordered_map<std::uint64_t, PendingCall> kept;
    if (keep_unsent) {
        for (const auto& call : calls_) {
            if (auto unsent = waiting_.extract(call.id)) kept.insert(std::move(unsent));
        }
    } else {
        calls_.clear();
        call_bytes_ = 0;
    }
    std::vector<Reply<std::string>> replies;
    for (auto& [id, waiting] : waiting_) {
        if (!waiting.deadline.is_never()) Timer::instance().cancel(waiting.timer);
        replies.push_back(std::move(waiting.reply));
    }
    waiting_ = std::move(kept);
    cancelled_.clear();
    messages_.clear();
    message_bytes_ = 0;
    return replies;
}

bool CallLink::is_join_race(const Error& rejection) {
    if (rejection.reason != ErrorReason::kCallerUnknown) return false;
    const auto now = SystemClock::instance().now();
    if (!unknown_since_) unknown_since_ = now;
    return now - *unknown_since_ < kCallerUnknownWaitMax;
}

/// Runs on the event loop.
void CallLink::on_ended(Error error) {
    Lock lock(mutex_);
    stream_.reset();
    if (stage_ == Stage::kClosed) return;
    const bool was_open = stage_ == Stage::kBroken;
    const bool join_race = !was_open && is_join_race(error);
    stage_ = Stage::kBackoff;
    last_error_ = std::move(error);
    last_end_ = SystemClock::instance().now();
    const auto level = outage_.should_warn(last_end_) ? LogLevel::kWarn : LogLevel::kDebug;
    log_at(level, "p2p", was_open ? "rpc_connection_lost" : "rpc_connect_failed",
           "peer={} uri={} error={:?}", peer_.value, uri_text_, last_error_.message);
    failing_ = !was_open && !join_race;
    connection_refused_ = !was_open && last_error_.reason == ErrorReason::kConnectionRefused;
    refused_at_ = attempt_started_at_;  // the peer may have been heard from since
    auto replies = remove_pending(was_open || join_race);
    // If the stream was open, the calls that fail now have been sent and may have been executed.
    const auto failure = was_open ? Error{ErrorCode::kUnavailable,
                                          fmt::format("the connection to peer {} at {} broke: {}",
                                                      peer_.value, uri_text_, last_error_.message)}
                                  : unreachable_error();
    const bool was_refused = connection_refused_;
    const auto pause = was_open    ? Duration::zero()
                       : join_race ? context_.options.backoff_min
                                   : next_backoff();
    lock.unlock();
    if (was_refused) context_.options.on_connection_refused(peer_);
    for (auto& reply : replies)
        reply(failure);
    reconnect_after(pause);
}

void CallLink::close() {
    Lock lock(mutex_);
    stage_ = Stage::kClosed;
    auto replies = remove_pending(false);
    lock.unlock();
    for (auto& reply : replies) {
        reply(Error{ErrorCode::kUnavailable,
                    fmt::format("the connection to peer {} was closed", peer_.value)});
    }
    cancel_stream({ErrorCode::kCancelled, "the link was closed"});
}

}  // namespace qdrantd::p2p
