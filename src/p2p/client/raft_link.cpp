// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/raft_link.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

#include "p2p/raft_codec.hpp"

namespace qdrantd::p2p {

namespace {

constexpr std::size_t kBatchMessages = 64;
constexpr std::size_t kBatchBytes = 1U << 20;

}  // namespace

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

std::string RaftLink::drop_reason(const raft::Message& message, std::size_t bytes) const {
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
    if (waiting_.size() >= options.queue_messages || waiting_bytes_ + bytes > options.queue_bytes) {
        return fmt::format("{} messages of {} bytes are already queued", waiting_.size(),
                           waiting_bytes_);
    }
    return {};
}

void RaftLink::count_failure(std::uint64_t lost, std::string error) {
    if (!failure_) failure_.emplace();
    failure_->count += lost;
    failure_->latest_error = std::move(error);
    failure_->latest_error_unix_ms = SystemClock::instance().wall_micros() / 1000;
}

void RaftLink::push(raft::Message message) {
    const auto bytes = message_bytes(message);
    bool report = false;
    bool post = false;
    {
        const std::lock_guard lock(mutex_);
        if (stage_ == Stage::kClosed) return;
        if (auto reason = drop_reason(message, bytes); !reason.empty()) {
            count_failure(1, std::move(reason));
            report = !std::exchange(full_reported_, true);
        } else if (message.snapshot) {
            // Retained even while the peer is down, because Raft will not resend it for a long
            // time.
            new_snapshot_ = std::move(message);
            post = !std::exchange(pump_posted_, true);
        } else if (stage_ == Stage::kBackoff) {
            // The loss was already reported when the backoff began.
            if (failure_) ++failure_->count;
        } else {
            waiting_bytes_ += bytes;
            waiting_.push_back(std::move(message));
            post = !std::exchange(pump_posted_, true);
        }
    }
    if (post) context_.loop.post([self = shared_from(this)] { self->pump(); });
    if (report) {
        context_.loop.post(
            [self = shared_from(this)] { self->context_.options.unreachable(self->peer_); });
    }
}

std::optional<consensus::SendFailure> RaftLink::failure() const {
    const std::lock_guard lock(mutex_);
    return failure_;
}

std::vector<raft::Message> RaftLink::next_batch() {
    std::vector<raft::Message> batch;
    std::size_t bytes = 0;
    const std::lock_guard lock(mutex_);
    while (!waiting_.empty() && batch.size() < kBatchMessages) {
        const auto next = message_bytes(waiting_.front());
        if (!batch.empty() && bytes + next > kBatchBytes) break;
        bytes += next;
        waiting_bytes_ -= next;
        batch.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
    }
    if (waiting_.size() <= context_.options.queue_messages / 2) {
        full_reported_ = false;
    }
    return batch;
}

void RaftLink::pump() {
    Lock lock(mutex_);
    pump_posted_ = false;
    auto fresh = std::exchange(new_snapshot_, std::nullopt);
    lock.unlock();
    if (fresh) {
        const bool same =
            snapshot_ && snapshot_->snapshot == fresh->snapshot && snapshot_->term == fresh->term;
        snapshot_ = std::move(fresh);
        if (stage_ == Stage::kOpen && !same) stream_->start_snapshot(*snapshot_);
    }
    if (stage_ == Stage::kIdle) connect();
    if (stage_ != Stage::kOpen || writing_) return;
    // Messages and snapshot parts alternate, so that neither starves the other.
    const bool part = stream_->has_snapshot() && snapshot_part_next_;
    snapshot_part_next_ = !snapshot_part_next_;
    if (!part) {
        if (auto batch = next_batch(); !batch.empty()) {
            writing_ = true;
            stream_->write(std::move(batch));
            return;
        }
        if (!stream_->has_snapshot()) return;
    }
    writing_ = true;
    stream_->write_snapshot_part();
}

void RaftLink::open_stream(Lock lock, Gate::Pass pass) {
    const bool failed = has_failed_before();
    lock.unlock();  // creating a channel must not delay push()
    // A new channel does not inherit the backoff or the resolved addresses of the old one.
    if (failed) client_.reset();
    stream_ =
        client().open_stream(route(), context_.identity.uri, shared_from(this), std::move(pass));
}

void RaftLink::cancel_stream(Error reason) {
    if (stream_) stream_->cancel(std::move(reason));
}

void RaftLink::on_accepted() {
    if (stage_ == Stage::kClosed) return;
    {
        const std::lock_guard lock(mutex_);
        stage_ = Stage::kOpen;
        failure_.reset();
        reset_backoff();
    }
    log_info("p2p", "peer_connected", "peer={} uri={}", peer_.value, uri_text_);
    on_connected_();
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
        if (!full_reported_) failure_.reset();
    }
    pump();
}

void RaftLink::on_ended(Error error) {
    stream_.reset();
    if (stage_ == Stage::kClosed) return;
    Lock lock(mutex_);
    const bool was_open = std::exchange(stage_, Stage::kBackoff) == Stage::kOpen;
    count_failure(std::max<std::size_t>(1, waiting_.size()), describe(error));
    waiting_.clear();
    waiting_bytes_ = 0;
    const auto level = outage_.should_warn(SystemClock::instance().now()) ? LogLevel::kWarn
                       : was_open                                         ? LogLevel::kInfo
                                                                          : LogLevel::kDebug;
    const auto pause = next_backoff();
    lock.unlock();
    log_at(level, "p2p", was_open ? "peer_disconnected" : "peer_unreachable",
           "peer={} uri={} error={:?}", peer_.value, uri_text_, describe(error));
    context_.options.unreachable(peer_);
    reconnect_after(pause);
}

void RaftLink::reconnect_now() {
    if (stage_ == Stage::kBackoff) connect();
}

void RaftLink::close() {
    {
        const std::lock_guard lock(mutex_);
        stage_ = Stage::kClosed;
        waiting_.clear();
        waiting_bytes_ = 0;
        new_snapshot_.reset();
    }
    snapshot_.reset();
    client_.reset();
    cancel_stream({ErrorCode::kCancelled, "the link was closed"});
}

}  // namespace qdrantd::p2p
