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

/// Where answers go; outlives the stream, for its sake.
class AnswerBox : public std::enable_shared_from_this<AnswerBox> {
  public:
    AnswerBox(const ServerOptions& options, CallReactor* reactor)
        : cluster_id_(options.cluster_id), self_(options.self), reactor_(reactor) {}

    /// What `frames` carry in front.
    void set_sender(PeerId sender) { sender_ = sender; }
    Reply<std::string> reply_of(std::uint64_t id);
    /// The token that cancel() and the end of the stream stop, until the call is answered.
    std::stop_token make_cancellable(std::uint64_t id);
    void cancel(std::uint64_t id);
    void answer(std::uint64_t id, Result<std::string> result);
    /// The first frame; the reactor calls it once.
    void greet();
    void written();
    void read_on();
    /// Whether so much waits that no more calls are taken. Messages of replicas come on the same
    /// stream, and go on: the calls may be waiting for them.
    [[nodiscard]] bool is_overloaded() {
        const std::lock_guard lock(mutex_);
        return waiting_bytes_ >= kQueuedResponseBytesMax || under_way_ >= kCallsMax;
    }
    void finish(grpc::Status status);

  private:
    /// Writes what waits, unless a write is under way; releases the lock.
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
        internal::CallAnswer answer;
        std::size_t sent = 0;  // of its body
    };
    const internal::CallAnswer& next_answer();
    /// Moves the next answer, or a part of it, into the frame.
    void take_next(internal::CallFrame& frame);
    /// Nobody reads them any more.
    CallReactor* let_go() {
        waiting_.clear();
        return std::exchange(reactor_, nullptr);
    }

    std::deque<Outgoing> waiting_;
    bool in_parts_ = false;  // one of them was sent in part
    std::size_t waiting_bytes_ = 0;
    std::size_t under_way_ = 0;
    std::unordered_map<std::uint64_t, std::stop_source> cancellable_;  // by the id of the call
    bool writing_ = false;
    std::optional<grpc::Status> end_;
};

class CallReactor final : public grpc::ServerBidiReactor<internal::CallFrame, internal::CallFrame> {
  public:
    CallReactor(InboundContext& incoming, grpc::CallbackServerContext* context)
        : incoming_(incoming),
          context_(context),
          box_(std::make_shared<AnswerBox>(incoming.options, this)) {
        // Before a stranger may send what takes memory.
        if (auto known = check_key(incoming_, *context_); known.ok()) {
            StartRead(&in_);
        } else {
            refuse(known.error());
        }
    }

    void OnReadDone(bool ok) override {
        if (!ok) return box_->finish(grpc::Status::OK);
        if (auto status = on_message(); !status.ok()) return refuse(status.error());
        box_->read_on();
    }
    void OnCancel() override { box_->finish(grpc::Status::CANCELLED); }
    void OnWriteDone(bool /*ok*/) override { box_->written(); }
    void OnDone() override {
        if (sender_ != PeerId()) incoming_.call_streams.remove(sender_, context_);
        delete this;
    }

    void read() {
        in_.Clear();
        StartRead(&in_);
    }
    /// Of the write that is under way, or comes next.
    internal::CallFrame& out() { return out_; }
    void write() { StartWrite(&out_); }

  private:
    void refuse(const Error& error) {
        // A new member that is not known here yet tries again.
        const bool later = error.code == ErrorCode::kUnavailable;
        log_at(later ? LogLevel::kDebug : LogLevel::kWarn, "p2p", "stream of calls refused",
               "caller={} error={}", context_->peer(), describe(error));
        box_->finish(to_grpc(error));
    }

    Status on_message() {
        QD_TRY(check_address(incoming_, in_.address()));
        const PeerId sender(in_.address().from());
        // A new member is known here a moment later: it tries again.
        if (incoming_.handler.membership_status(sender) != MembershipStatus::kMember) {
            return make_error(
                ErrorCode::kUnavailable, ErrorReason::kCallerUnknown,
                fmt::format("peer {} is not known as a member of the cluster", sender.value));
        }
        if (sender_ == PeerId()) return greet(sender);
        if (sender != sender_) return bad_input_error("another sender on the same stream");
        if (in_.has_hello()) return bad_input_error("a second hello");
        for (auto& message : *in_.mutable_messages())
            incoming_.calls->on_message(sender_, std::move(message));
        const bool overloaded = in_.calls_size() > 0 && box_->is_overloaded();
        for (auto& call : *in_.mutable_calls()) {
            const auto kind = static_cast<cluster::CallKind>(call.kind());
            if (kind == cluster::CallKind::kCancel) {
                box_->cancel(call.id());
                continue;
            }
            auto reply = box_->reply_of(call.id());
            if (overloaded && !is_urgent(kind)) {
                reply(Error{ErrorCode::kUnavailable,
                            fmt::format("too many requests of this peer are under way at peer {}",
                                        incoming_.options.self.value),
                            1});
                continue;
            }
            auto deadline = call.left_ms() == 0
                                ? Deadline::never()
                                : Deadline::after(std::chrono::milliseconds(std::min<std::uint64_t>(
                                      call.left_ms(), kCallTimeoutMax.count())));
            if (is_cancellable(kind))
                deadline = deadline.cancelled_by(box_->make_cancellable(call.id()));
            incoming_.calls->handle(sender_, kind, std::move(*call.mutable_body()), deadline,
                                    std::move(reply));
        }
        return {};
    }

    Status greet(PeerId sender) {
        if (!in_.has_hello()) return bad_input_error("the first frame carries no hello");
        QD_TRY(check_protocol(in_.hello().protocol()));
        if (incoming_.calls == nullptr) return refused("this peer takes no calls");
        sender_ = sender;
        box_->set_sender(sender);
        incoming_.call_streams.add(sender, context_);
        incoming_.handler.on_peer_heard(sender);
        box_->greet();
        return {};
    }

    InboundContext& incoming_;
    grpc::CallbackServerContext* const context_;
    const std::shared_ptr<AnswerBox> box_;
    internal::CallFrame in_;
    internal::CallFrame out_;
    PeerId sender_;
};

Reply<std::string> AnswerBox::reply_of(std::uint64_t id) {
    {
        const std::lock_guard lock(mutex_);
        ++under_way_;
    }
    return [self = shared_from_this(), id](Result<std::string> result) {
        self->answer(id, std::move(result));
    };
}

std::stop_token AnswerBox::make_cancellable(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    return cancellable_[id].get_token();
}

void AnswerBox::cancel(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    if (const auto found = cancellable_.find(id); found != cancellable_.end())
        found->second.request_stop();
}

void AnswerBox::answer(std::uint64_t id, Result<std::string> result) {
    if (result.ok() && result->size() > kResponseBytesMax) {
        result =
            Error{ErrorCode::kBadRequest,
                  fmt::format("the answer of peer {} has {} bytes, more than the {} that peers "
                              "send each other; ask for less at a time",
                              self_.value, result->size(), kResponseBytesMax)};
    }
    internal::CallAnswer answer;
    answer.set_id(id);
    if (result.ok()) {
        answer.set_body(std::move(*result));
    } else {
        const auto& error = result.error();
        answer.set_error(error_code_to_wire(error.code));
        auto wire = encode_error(error);
        answer.set_text(std::move(wire.text));
        answer.set_reason(std::move(wire.reason));
        if (error.retry_after_sec) answer.set_retry_after(*error.retry_after_sec + 1);
    }
    std::unique_lock lock(mutex_);
    --under_way_;
    cancellable_.erase(id);
    if (reactor_ == nullptr) return;
    waiting_bytes_ += answer.body().size();
    waiting_.push_back({std::move(answer)});
    pump(std::move(lock));
}

void AnswerBox::greet() {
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

/// Small answers go between the parts of a large one, and other large ones behind it: the caller
/// holds one in part at a time.
const internal::CallAnswer& AnswerBox::next_answer() {
    while (in_parts_ && waiting_.front().sent == 0 &&
           waiting_.front().answer.body().size() > kResponseChunkBytes) {
        waiting_.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
    }
    return waiting_.front().answer;
}

void AnswerBox::take_next(internal::CallFrame& frame) {
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    const auto& body = next.answer.body();
    const auto bytes = std::min(body.size() - next.sent, kResponseChunkBytes);
    if (next.sent + bytes == body.size()) waiting_bytes_ -= body.size();
    if (bytes == body.size()) {
        frame.mutable_answers()->Add(std::move(next.answer));
        return;
    }
    auto& part = *frame.add_answers();
    part.set_id(next.answer.id());
    part.set_body(body.data() + next.sent, bytes);
    next.sent += bytes;
    in_parts_ = next.sent < body.size();
    part.set_more(in_parts_);
    if (in_parts_) waiting_.push_back(std::move(next));
}

/// Begins reads and writes only while the reactor is not finished; one that has a write to begin
/// is not finished before its end. gRPC never calls back from within.
void AnswerBox::pump(std::unique_lock<std::mutex> lock) {
    auto* reactor = reactor_;
    if (writing_ || reactor == nullptr) return;
    internal::CallFrame* frame = nullptr;
    std::size_t bytes = 0;
    while (!waiting_.empty() && (frame == nullptr || frame->answers_size() < kFrameItemsMax)) {
        const auto next = next_answer().body().size();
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

void AnswerBox::written() {
    std::unique_lock lock(mutex_);
    writing_ = false;
    if (!end_) return pump(std::move(lock));
    auto* reactor = let_go();
    const auto end = *std::exchange(end_, std::nullopt);
    lock.unlock();
    if (reactor != nullptr) reactor->Finish(end);
}

void AnswerBox::read_on() {
    const std::lock_guard lock(mutex_);
    if (reactor_ != nullptr && !end_) reactor_->read();
}

void AnswerBox::finish(grpc::Status status) {
    std::unique_lock lock(mutex_);
    for (auto& [id, source] : cancellable_)
        source.request_stop();
    if (writing_) {
        end_ = std::move(status);
        return;
    }
    auto* reactor = let_go();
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
