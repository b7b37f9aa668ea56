// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/raft_link.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd::p2p {

namespace {

constexpr std::size_t kBatchMessages = 64;
constexpr std::size_t kBatchBytes = 1U << 20;
constexpr std::size_t kQueuedMessageOverheadBytes = 96;

std::size_t weight(const raft::Message& message) {
    std::size_t bytes = kQueuedMessageOverheadBytes;
    for (const auto& entry : message.entries)
        bytes += raft::entry_bytes(entry);
    return bytes;
}

}  // namespace

RaftLink::RaftLink(LinkContext context, PeerId peer, PeerUri uri,
                   std::function<void()> on_connected)
    : context_(std::move(context)),
      peer_(peer),
      uri_(std::move(uri)),
      uri_text_(uri_.text()),
      on_connected_(std::move(on_connected)) {}

Route RaftLink::route() const {
    return {context_.identity.cluster_id, context_.identity.peer, peer_};
}

PeerClient& RaftLink::client() {
    // A gRPC channel reconnects by itself, with the credentials that it was created with. Streams
    // and calls in flight keep the old channel alive until they end.
    const auto& certificates = context_.options.dial.certificates;
    auto current = certificates ? certificates->texts() : nullptr;
    if (!client_ || current != client_certificates_) {
        client_certificates_ = std::move(current);
        client_ = PeerClient::make(uri_, context_.options.dial, context_.loop, context_.calls);
    }
    return *client_;
}

std::string RaftLink::drop_reason(const Shared& shared, const raft::Message& message,
                                  std::size_t bytes) const {
    const auto& options = context_.options;
    if (message.snapshot) {
        const auto size = message.snapshot->data.size();
        if (size <= options.snapshot_bytes) return {};
        return fmt::format("a snapshot of {} bytes is above the limit of {}", size,
                           options.snapshot_bytes);
    }
    if (bytes > options.message_bytes) {
        return fmt::format("a message of {} bytes is above the limit of {}", bytes,
                           options.message_bytes);
    }
    if (shared.waiting.size() >= options.queue_messages ||
        shared.waiting_bytes + bytes > options.queue_bytes) {
        return fmt::format("{} messages of {} bytes are already queued", shared.waiting.size(),
                           shared.waiting_bytes);
    }
    return {};
}

void RaftLink::count_failure(Shared& shared, std::uint64_t lost, std::string error) {
    if (!shared.failure) shared.failure.emplace();
    shared.failure->count += lost;
    shared.failure->latest_error = std::move(error);
    shared.failure->latest_error_unix_ms = SystemClock::instance().wall_micros() / 1000;
}

void RaftLink::push(raft::Message message) {
    const auto bytes = weight(message);
    bool report = false;
    bool post = false;
    {
        const std::lock_guard lock(mutex_);
        if (shared_.closed) return;
        if (auto reason = drop_reason(shared_, message, bytes); !reason.empty()) {
            count_failure(shared_, 1, std::move(reason));
            report = !std::exchange(shared_.full_reported, true);
        } else if (message.snapshot) {
            // Retained even while the peer is down, because Raft will not resend it for a long
            // time.
            shared_.new_snapshot = std::move(message);
            post = !std::exchange(shared_.pump_posted, true);
        } else if (shared_.rejecting) {
            // The loss was already reported when the backoff began.
            if (shared_.failure) ++shared_.failure->count;
        } else {
            shared_.waiting_bytes += bytes;
            shared_.waiting.push_back(std::move(message));
            post = !std::exchange(shared_.pump_posted, true);
        }
    }
    if (post) context_.loop.post([self = shared_from_this()] { self->pump(); });
    if (report) {
        context_.loop.post(
            [self = shared_from_this()] { self->context_.options.unreachable(self->peer_); });
    }
}

std::optional<consensus::SendFailure> RaftLink::failure() const {
    const std::lock_guard lock(mutex_);
    return shared_.failure;
}

void RaftLink::take_new_snapshot() {
    std::optional<raft::Message> fresh;
    {
        const std::lock_guard lock(mutex_);
        fresh = std::exchange(shared_.new_snapshot, std::nullopt);
    }
    if (!fresh) return;
    const bool same = snapshot_ && snapshot_->snapshot == fresh->snapshot &&
                      snapshot_->term == fresh->term && stage_ == Stage::kOpen;
    snapshot_ = std::move(fresh);
    if (stage_ == Stage::kOpen && !same) stream_->start_snapshot(*snapshot_);
}

std::vector<raft::Message> RaftLink::take_batch() {
    std::vector<raft::Message> batch;
    std::size_t bytes = 0;
    const std::lock_guard lock(mutex_);
    while (!shared_.waiting.empty() && batch.size() < kBatchMessages) {
        const auto next = weight(shared_.waiting.front());
        if (!batch.empty() && bytes + next > kBatchBytes) break;
        bytes += next;
        shared_.waiting_bytes -= next;
        batch.push_back(std::move(shared_.waiting.front()));
        shared_.waiting.pop_front();
    }
    if (shared_.waiting.size() <= context_.options.queue_messages / 2) {
        shared_.full_reported = false;
    }
    return batch;
}

void RaftLink::pump() {
    {
        const std::lock_guard lock(mutex_);
        shared_.pump_posted = false;
        if (shared_.closed) return;
    }
    take_new_snapshot();
    if (stage_ == Stage::kIdle) connect();
    if (stage_ != Stage::kOpen || writing_) return;
    // Messages and snapshot parts alternate, so that neither starves the other.
    const bool part = stream_->has_snapshot() && snapshot_part_next_;
    snapshot_part_next_ = !snapshot_part_next_;
    if (!part) {
        if (auto batch = take_batch(); !batch.empty()) {
            writing_ = true;
            stream_->write(std::move(batch));
            return;
        }
        if (!stream_->has_snapshot()) return;
    }
    writing_ = true;
    stream_->write_snapshot_part();
}

void RaftLink::dial() {
    if (stage_ == Stage::kIdle) connect();
}

void RaftLink::connect() {
    if (context_.identity.cluster_id == 0) return;
    auto pass = context_.gate.enter();
    if (!pass) return;
    stage_ = Stage::kConnecting;
    ++attempt_;
    // A new channel does not inherit the backoff or the resolved addresses of the old one.
    if (consecutive_failures_ > 0) client_.reset();
    stream_ =
        client().open_stream(route(), context_.identity.uri, shared_from_this(), std::move(pass));
    const auto limit = context_.options.dial.connection_timeout;
    context_.loop.after(limit, [weak = weak_from_this(), attempt = attempt_, limit] {
        const auto self = weak.lock();
        if (!self || self->attempt_ != attempt || self->stage_ != Stage::kConnecting) return;
        const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
        self->stream_->cancel(
            {ErrorCode::kUnavailable, fmt::format("no response within {} ms", ms)});
    });
}

void RaftLink::on_accepted() {
    {
        const std::lock_guard lock(mutex_);
        if (shared_.closed) return;
        shared_.failure.reset();
    }
    outage_.end();
    log_info("p2p", "peer_connected", "peer={} uri={}", peer_.value, uri_text_);
    on_connected_();
    stage_ = Stage::kOpen;
    consecutive_failures_ = 0;
    writing_ = false;
    if (snapshot_) stream_->start_snapshot(*snapshot_);
    pump();
    context_.options.on_connected(peer_);
}

void RaftLink::on_written() {
    writing_ = false;
    if (snapshot_ && !stream_->has_snapshot()) snapshot_.reset();
    {
        const std::lock_guard lock(mutex_);
        if (!shared_.closed && !shared_.full_reported) shared_.failure.reset();
    }
    pump();
}

Duration LinkContext::backoff_after(unsigned failures) const {
    auto pause = options.backoff_min;
    for (unsigned i = 0; i < failures && pause < options.backoff_max; ++i)
        pause *= 2;
    const auto half = std::min(pause, options.backoff_max).count() / 2;
    return Duration(half + random.between(0, half));
}

void RaftLink::on_ended(Error error) {
    stream_.reset();
    const bool was_open = std::exchange(stage_, Stage::kBackoff) == Stage::kOpen;
    {
        const std::lock_guard lock(mutex_);
        if (shared_.closed) return;
        count_failure(shared_, std::max<std::size_t>(1, shared_.waiting.size()), describe(error));
        shared_.waiting.clear();
        shared_.waiting_bytes = 0;
        shared_.rejecting = true;
    }
    const auto level = outage_.should_warn(SystemClock::instance().now()) ? LogLevel::kWarn
                       : was_open                                         ? LogLevel::kInfo
                                                                          : LogLevel::kDebug;
    log_at(level, "p2p", was_open ? "peer_disconnected" : "peer_unreachable",
           "peer={} uri={} error={:?}", peer_.value, uri_text_, describe(error));
    context_.options.unreachable(peer_);
    context_.loop.after(context_.backoff_after(consecutive_failures_++),
                        [weak = weak_from_this(), attempt = attempt_] {
                            const auto self = weak.lock();
                            if (self && self->attempt_ == attempt) self->reconnect_now();
                        });
}

void RaftLink::reconnect_now() {
    if (stage_ != Stage::kBackoff) return;
    {
        const std::lock_guard lock(mutex_);
        if (shared_.closed) return;
        shared_.rejecting = false;
    }
    stage_ = Stage::kIdle;
    connect();
}

void RaftLink::close() {
    {
        const std::lock_guard lock(mutex_);
        shared_.closed = true;
        shared_.waiting.clear();
        shared_.waiting_bytes = 0;
        shared_.new_snapshot.reset();
    }
    snapshot_.reset();
    client_.reset();
    if (stream_) stream_->cancel({ErrorCode::kCancelled, "the link was closed"});
}

}  // namespace qdrantd::p2p
