// SPDX-License-Identifier: Apache-2.0
#include "p2p/server/call_service.hpp"

#include <deque>
#include <mutex>
#include <optional>
#include <stop_token>
#include <unordered_map>

#include <grpcpp/support/server_callback.h>

#include <qdrantd/base/log.hpp>

#include "internal/calls.grpc.pb.h"
#include "p2p/call_limits.hpp"
#include "p2p/client/peer_client.hpp"
#include "p2p/error_wire.hpp"
#include "p2p/status_map.hpp"

namespace qdrantd::p2p {

namespace {

class CallReactor;

/// Queues the responses of one stream. It outlives the stream, because replies may arrive late.
class ResponseQueue : public std::enable_shared_from_this<ResponseQueue> {
  public:
    ResponseQueue(const ServerOptions& options, CallReactor* reactor)
        : cluster_id_(options.cluster_id), self_(options.self), reactor_(reactor) {}

    /// Sets the peer to which frames are addressed.
    void set_sender(PeerId sender) { sender_ = sender; }
    Reply<std::string> reply_of(std::uint64_t id);
    /// Returns a token that cancel() or the end of the stream stops while the call is in flight.
    std::stop_token make_cancellable(std::uint64_t id);
    void cancel(std::uint64_t id);
    void respond(std::uint64_t id, Result<std::string> result);
    /// Sends the hello frame. The reactor calls it once.
    void greet();
    void written();
    void read_next();
    /// Whether new calls must be rejected. Replication messages on the same stream are still
    /// delivered, because the calls in flight may be waiting for them.
    [[nodiscard]] bool is_overloaded() {
        const std::lock_guard lock(mutex_);
        return waiting_bytes_ >= kQueuedResponseBytesMax || in_flight_ >= kCallsMax;
    }
    void finish(grpc::Status status);

  private:
    /// Writes queued responses unless a write is in flight, and releases the lock.
    void pump(std::unique_lock<std::mutex> lock);
    void begin(internal::CallFrame& frame) const {
        frame.Clear();
        auto& address = *frame.mutable_address();
        address.set_cluster(cluster_id_);
        address.set_from(self_.value);
        address.set_to(sender_.value);
    }

    const std::uint64_t cluster_id_;
    const PeerId self_;
    PeerId sender_;
    std::mutex mutex_;
    CallReactor* reactor_;  // null once it is finished
    struct Outgoing {
        internal::CallResponse response;
        std::size_t sent = 0;  // bytes of the body sent so far
    };
    const internal::CallResponse& next_response();
    /// Moves the next response, or a chunk of it, into the frame.
    void take_next(internal::CallFrame& frame);
    /// Also drops the queued responses, which can no longer be delivered.
    CallReactor* detach_reactor() {
        waiting_.clear();
        return std::exchange(reactor_, nullptr);
    }

    std::deque<Outgoing> waiting_;
    bool chunking_ = false;  // a response has been partly sent
    std::size_t waiting_bytes_ = 0;
    std::size_t in_flight_ = 0;
    std::unordered_map<std::uint64_t, std::stop_source> cancellable_;  // by the id of the call
    bool writing_ = false;
    std::optional<grpc::Status> end_;
};

class CallReactor final : public grpc::ServerBidiReactor<internal::CallFrame, internal::CallFrame> {
  public:
    CallReactor(InboundContext& incoming, grpc::CallbackServerContext* context)
        : incoming_(incoming),
          context_(context),
          responses_(std::make_shared<ResponseQueue>(incoming.options, this)) {
        // Authenticate before reading, so that an unknown client cannot make us allocate memory.
        if (auto authenticated = check_key(incoming_, *context_); authenticated.ok()) {
            StartRead(&in_);
        } else {
            reject(authenticated.error());
        }
    }

    void OnReadDone(bool ok) override {
        if (!ok) return responses_->finish(grpc::Status::OK);
        if (auto status = on_message(); !status.ok()) return reject(status.error());
        responses_->read_next();
    }
    void OnCancel() override { responses_->finish(grpc::Status::CANCELLED); }
    void OnWriteDone(bool /*ok*/) override { responses_->written(); }
    void OnDone() override {
        if (sender_ != PeerId()) incoming_.call_streams.remove(sender_, context_);
        delete this;
    }

    void read() {
        in_.Clear();
        StartRead(&in_);
    }
    /// The frame of the current or next write.
    internal::CallFrame& out() { return out_; }
    void write() { StartWrite(&out_); }

  private:
    void reject(const Error& error) {
        // A new member that is not known here yet will retry, so that needs no warning.
        const bool transient = error.code == ErrorCode::kUnavailable;
        log_at(transient ? LogLevel::kDebug : LogLevel::kWarn, "p2p", "rpc_stream_rejected",
               "caller={} error={}", context_->peer(), describe(error));
        responses_->finish(to_grpc(error));
    }

    Status on_message() {
        QD_TRY(check_address(incoming_, in_.address()));
        const PeerId sender(in_.address().from());
        // This peer may not have learned of a new member yet. The sender will retry.
        if (incoming_.handler.membership_status(sender) != MembershipStatus::kMember) {
            return make_error(
                ErrorCode::kUnavailable, ErrorReason::kCallerUnknown,
                fmt::format("peer {} is not known as a member of the cluster", sender.value));
        }
        if (sender_ == PeerId()) return greet(sender);
        if (sender != sender_) return bad_input_error("the sender changed within a stream");
        if (in_.has_hello()) return bad_input_error("received a second hello on the same stream");
        for (auto& message : *in_.mutable_messages())
            incoming_.calls->on_message(sender_, std::move(message));
        const bool overloaded = in_.calls_size() > 0 && responses_->is_overloaded();
        for (auto& call : *in_.mutable_calls()) {
            const auto kind = static_cast<cluster::CallKind>(call.kind());
            if (kind == cluster::CallKind::kCancel) {
                responses_->cancel(call.id());
                continue;
            }
            auto reply = responses_->reply_of(call.id());
            if (overloaded && !is_urgent(kind)) {
                reply(Error{ErrorCode::kUnavailable,
                            fmt::format("too many requests from this peer are in flight at peer {}",
                                        incoming_.options.self.value),
                            1});
                continue;
            }
            auto deadline = call.left_ms() == 0
                                ? Deadline::never()
                                : Deadline::after(std::chrono::milliseconds(std::min<std::uint64_t>(
                                      call.left_ms(), kCallTimeoutMax.count())));
            if (is_cancellable(kind))
                deadline = deadline.cancelled_by(responses_->make_cancellable(call.id()));
            incoming_.calls->handle(sender_, kind, std::move(*call.mutable_body()), deadline,
                                    std::move(reply));
        }
        return {};
    }

    Status greet(PeerId sender) {
        if (!in_.has_hello()) return bad_input_error("the first frame carries no hello");
        QD_TRY(check_protocol(in_.hello().protocol()));
        if (incoming_.calls == nullptr)
            return precondition_failed_error("this peer does not accept calls");
        sender_ = sender;
        responses_->set_sender(sender);
        incoming_.call_streams.add(sender, context_);
        incoming_.handler.on_peer_heard(sender);
        responses_->greet();
        return {};
    }

    InboundContext& incoming_;
    grpc::CallbackServerContext* const context_;
    const std::shared_ptr<ResponseQueue> responses_;
    internal::CallFrame in_;
    internal::CallFrame out_;
    PeerId sender_;
};

Reply<std::string> ResponseQueue::reply_of(std::uint64_t id) {
    {
        const std::lock_guard lock(mutex_);
        ++in_flight_;
    }
    return [self = shared_from_this(), id](Result<std::string> result) {
        self->respond(id, std::move(result));
    };
}

std::stop_token ResponseQueue::make_cancellable(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    return cancellable_[id].get_token();
}

void ResponseQueue::cancel(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    if (const auto found = cancellable_.find(id); found != cancellable_.end())
        found->second.request_stop();
}

void ResponseQueue::respond(std::uint64_t id, Result<std::string> result) {
    if (result.ok() && result->size() > kResponseBytesMax) {
        result =
            Error{ErrorCode::kBadRequest,
                  fmt::format("the response of peer {} has {} bytes, more than the {} that peers "
                              "send each other; request less data at a time",
                              self_.value, result->size(), kResponseBytesMax)};
    }
    internal::CallResponse response;
    response.set_id(id);
    if (result.ok()) {
        response.set_body(std::move(*result));
    } else {
        const auto& error = result.error();
        response.set_error(error_code_to_wire(error.code));
        auto wire = encode_error(error);
        response.set_text(std::move(wire.text));
        response.set_reason(std::move(wire.reason));
        if (error.retry_after_sec) response.set_retry_after(*error.retry_after_sec + 1);
    }
    std::unique_lock lock(mutex_);
    --in_flight_;
    cancellable_.erase(id);
    if (reactor_ == nullptr) return;
    waiting_bytes_ += response.body().size();
    waiting_.push_back({std::move(response)});
    pump(std::move(lock));
}

void ResponseQueue::greet() {
    std::unique_lock lock(mutex_);
    if (reactor_ == nullptr) return;
    writing_ = true;
    auto& frame = reactor_->out();
    begin(frame);
    frame.mutable_hello()->set_protocol(kProtocolVersion);
    auto* reactor = reactor_;
    lock.unlock();
    reactor->write();
}

/// Small responses are interleaved with the chunks of a large one. Other large responses wait, so
/// that the caller buffers only one incomplete response at a time.
const internal::CallResponse& ResponseQueue::next_response() {
    while (chunking_ && waiting_.front().sent == 0 &&
           waiting_.front().response.body().size() > kResponseChunkBytes) {
        waiting_.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
    }
    return waiting_.front().response;
}

void ResponseQueue::take_next(internal::CallFrame& frame) {
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    const auto& body = next.response.body();
    const auto bytes = std::min(body.size() - next.sent, kResponseChunkBytes);
    if (next.sent + bytes == body.size()) waiting_bytes_ -= body.size();
    if (bytes == body.size()) {
        frame.mutable_responses()->Add(std::move(next.response));
        return;
    }
    auto& part = *frame.add_responses();
    part.set_id(next.response.id());
    part.set_body(body.data() + next.sent, bytes);
    next.sent += bytes;
    chunking_ = next.sent < body.size();
    part.set_more(chunking_);
    if (chunking_) waiting_.push_back(std::move(next));
}

/// A write starts only while the reactor is unfinished, and `writing_` defers Finish() until the
/// write has completed. gRPC never invokes a callback inline.
void ResponseQueue::pump(std::unique_lock<std::mutex> lock) {
    auto* reactor = reactor_;
    if (writing_ || reactor == nullptr) return;
    internal::CallFrame* frame = nullptr;
    std::size_t bytes = 0;
    while (!waiting_.empty() && (frame == nullptr || frame->responses_size() < kFrameItemsMax)) {
        const auto next = next_response().body().size();
        if (frame != nullptr && bytes + next > kFrameBytes) break;
        if (frame == nullptr) begin(*(frame = &reactor->out()));
        bytes += next;
        take_next(*frame);
    }
    if (frame == nullptr) return;
    writing_ = true;
    lock.unlock();
    reactor->write();
}

void ResponseQueue::written() {
    std::unique_lock lock(mutex_);
    writing_ = false;
    if (!end_) return pump(std::move(lock));
    auto* reactor = detach_reactor();
    const auto end = *std::exchange(end_, std::nullopt);
    lock.unlock();
    if (reactor != nullptr) reactor->Finish(end);
}

void ResponseQueue::read_next() {
    const std::lock_guard lock(mutex_);
    if (reactor_ != nullptr && !end_) reactor_->read();
}

void ResponseQueue::finish(grpc::Status status) {
    std::unique_lock lock(mutex_);
    for (auto& [id, source] : cancellable_)
        source.request_stop();
    if (writing_) {
        end_ = std::move(status);
        return;
    }
    auto* reactor = detach_reactor();
    lock.unlock();
    if (reactor != nullptr) reactor->Finish(status);
}

class CallService final : public internal::Calls::CallbackService {
  public:
    explicit CallService(InboundContext& incoming) : incoming_(incoming) {}

    grpc::ServerBidiReactor<internal::CallFrame, internal::CallFrame>* Exchange(
        grpc::CallbackServerContext* context) override {
        return new CallReactor(incoming_, context);
    }

  private:
    InboundContext& incoming_;
};

}  // namespace

std::unique_ptr<grpc::Service> make_call_service(InboundContext& incoming) {
    return std::make_unique<CallService>(incoming);
}

}  // namespace qdrantd::p2p
