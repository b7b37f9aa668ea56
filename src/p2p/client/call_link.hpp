// SPDX-License-Identifier: Apache-2.0
// The client side of calls to one peer: the send queue, the calls that await a response, and the
// stream that carries them. A broken stream is reopened immediately, and then with backoff. Calls
// that were in flight fail with kUnavailable. While the peer is down, new calls fail immediately,
// unless the last connection was refused, which makes another attempt cheap. If the peer does not
// know this one as a member yet, calls wait for up to kCallerUnknownWaitMax.
// Thread safety: all methods, except those that are marked as running on the event loop. Replies
// run on a gRPC thread, the timer thread or the caller's thread.
// Bounds: see call_limits.hpp.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <unordered_map>
#include <vector>

#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>

#include "p2p/client/call_stream.hpp"
#include "p2p/client/link.hpp"

namespace qdrantd::p2p {

class CallLink final : public Link, public CallStreamOwner {
  public:
    /// Opens a stream. Tests substitute their own function for CallStream::open.
    using Opener = std::function<decltype(CallStream::open)>;
    CallLink(LinkContext context, PeerId peer, PeerUri uri, Opener opener = CallStream::open);

    void call(cluster::CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply);
    void send_message(std::string message);
    /// Whether the last connection was refused, and the peer has not been heard from since.
    [[nodiscard]] bool connection_refused() const {
        return connection_refused_.load() && last_heard_at() <= refused_at_.load();
    }
    /// When the peer was last heard from. Initially this is the creation time of the link.
    [[nodiscard]] TimePoint last_heard_at() const {
        return last_heard_at_.load(std::memory_order_relaxed);
    }
    void on_peer_heard();
    /// The outcome of the last attempt to open a stream.
    enum class HandshakeResult : std::uint8_t { kUnknown, kAccepted, kRemoved };
    [[nodiscard]] HandshakeResult handshake_result() const;
    /// Ends the stream for good and fails all calls. Runs on the event loop.
    void close();

    void collect_chunks(const internal::CallFrame& frame) override;
    void on_frame(internal::CallFrame frame) override;
    void on_written(bool ok) override;
    void on_broken() override;
    void on_ended(Error error) override;  // runs on the event loop

  private:
    using OnCancel = std::stop_callback<std::function<void()>>;
    struct PendingCall {
        Reply<std::string> reply;
        Timer::Ticket timer{};
        Deadline deadline = Deadline::never();
        std::string body;                     // the chunks of the response so far
        std::unique_ptr<OnCancel> on_cancel;  // null if the deadline cannot be cancelled
        bool sent = false;
    };
    struct Outgoing {
        std::uint64_t id = 0;
        cluster::CallKind kind = cluster::CallKind::kUpdate;
        std::string body;
    };

    [[nodiscard]] std::optional<Error> call_rejection(cluster::CallKind kind,
                                                      const std::string& body) const;
    [[nodiscard]] bool should_retry_now() const;
    [[nodiscard]] Error unreachable_error() const;
    /// Writes queued items unless a write is in flight, and releases the lock.
    void pump(Lock lock);
    void fill(internal::CallFrame& frame);
    void open_stream(Lock lock, Gate::Pass pass) override;
    void cancel_stream(Error reason) override;
    /// Ends a call whose deadline has passed or was cancelled.
    void expire(std::uint64_t id);
    /// Removes the pending calls and returns their replies. With `keep_unsent`, unsent calls stay.
    std::vector<Reply<std::string>> remove_pending(bool keep_unsent);
    /// Whether the rejection means that the peer has not yet learned that this one just joined.
    bool is_join_race(const Error& rejection);

    const Opener opener_;
    std::atomic<bool> connection_refused_{false};
    std::atomic<TimePoint> last_heard_at_;
    std::atomic<TimePoint> refused_at_{TimePoint{}};

    // Guarded by `mutex_`.
    bool broken_ = false;  // the stream must not be written to; also while connecting
    bool writing_ = false;
    bool failing_ = false;  // no stream has been accepted since an attempt failed
    Error last_error_;      // why the last stream ended
    TimePoint attempt_started_at_{};
    TimePoint last_end_{};
    std::optional<TimePoint> unknown_since_;  // reset when a stream is accepted
    std::uint64_t next_id_ = 1;
    std::unordered_map<std::uint64_t, PendingCall> waiting_;
    std::deque<Outgoing> calls_;           // urgent calls first
    std::deque<std::uint64_t> cancelled_;  // sent calls whose cancellation is still to be sent
    std::deque<std::string> messages_;
    std::size_t call_bytes_ = 0;
    std::size_t message_bytes_ = 0;
    std::shared_ptr<CallStream> stream_;  // changes only on the event loop
};

}  // namespace qdrantd::p2p
