// SPDX-License-Identifier: Apache-2.0
// The way to one peer for calls: what waits to be written, what waits for an answer, and the stream
// that carries both. A broken stream is opened again at once, then with pauses; calls under way
// when it broke are answered kUnavailable. While a peer is away calls are refused at once, unless
// a try to reach it is quick: its port refused the last one. A peer that does not know this one as
// a member yet will in a moment: calls wait for that, for kCallerUnknownWaitMax.
//
//   idle, pausing --dial--> connecting --accepted--> open --broken--> broken
//     connecting, broken --stream ended--> pausing
//   A stream that ends right after it was accepted may tell its end first: it is broken at once.
//
// Thread safety: all methods; what says so, on the loop. Ownership: kept alive by its owner and its
// stream. Replies run on gRPC's threads, the timer's, or the caller's own. Bounds: call_limits.hpp.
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

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

#include "p2p/client/call_stream.hpp"
#include "p2p/client/raft_link.hpp"

namespace qdrantd::p2p {

class CallLink final : public CallStreamOwner, public std::enable_shared_from_this<CallLink> {
  public:
    /// Opens a stream, as CallStream::open does; another one in tests.
    using Opener = std::function<decltype(CallStream::open)>;
    CallLink(LinkContext context, PeerId peer, PeerUri uri, Opener opener = CallStream::open);

    void call(cluster::CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply);
    void send_message(std::string message);
    /// Not where it has given a sign of life since: it has just been started.
    [[nodiscard]] bool connection_refused() const {
        return connection_refused_.load() && last_heard_at() <= refused_at_.load();
    }
    /// When the peer gave its last sign of life, as far as this link was told; at first its making.
    [[nodiscard]] TimePoint last_heard_at() const { return last_heard_at_.load(std::memory_order_relaxed); }
    void on_peer_heard();
    /// What became of the last try to open a stream.
    enum class MembershipStatus : std::uint8_t { kUnknown, kAccepted, kRemoved };
    [[nodiscard]] MembershipStatus membership_status() const;
    /// Dials, unless it is at it or done: the peer is thought to be there.
    void dial();
    /// Ends the stream and answers all; nothing is sent any more. On the loop.
    void close();

    void collect_chunks(const internal::CallFrame& frame) override;
    void on_frame(internal::CallFrame frame) override;
    void on_written(bool ok) override;
    void on_broken() override;
    void on_ended(Error error) override;  // on the loop

  private:
    enum class Stage : std::uint8_t { kIdle, kConnecting, kOpen, kBroken, kBackoff, kClosed };
    using Lock = std::unique_lock<std::mutex>;
    using OnCancel = std::stop_callback<std::function<void()>>;
    struct Waiting {
        Reply<std::string> reply;
        Timer::Ticket timer{};
        Deadline deadline = Deadline::never();
        std::string body;                     // what came of it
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
    /// Writes what waits, unless a write is under way; releases the lock.
    void pump(Lock lock);
    void fill(internal::CallFrame& frame);
    void connect();
    /// Ends a call whose deadline has passed or was cancelled.
    void expire(std::uint64_t id);
    /// Forgets what waits, unless it was not sent yet and is to be kept.
    std::vector<Reply<std::string>> take_replies(bool keep_unsent);
    /// This peer joined a moment ago, and the refusal says that the other one has yet to learn it.
    bool is_join_race(const Error& rejection);

    const LinkContext context_;
    const PeerId peer_;
    const PeerUri uri_;
    const std::string uri_text_;
    const Opener opener_;
    std::atomic<bool> connection_refused_{false};
    std::atomic<TimePoint> last_heard_at_;
    std::atomic<TimePoint> refused_at_{TimePoint{}};

    mutable std::mutex mutex_;  // guards what follows
    Stage stage_ = Stage::kIdle;
    bool dialling_ = false;  // connect() is posted
    bool broken_ = false;    // the stream must not be written to; also while connecting
    bool writing_ = false;
    bool failing_ = false;  // since the last stream that was accepted
    Error last_error_;      // why the last stream ended
    TimePoint attempt_started_at_{};     // the last try
    TimePoint last_end_{};
    std::optional<TimePoint> unknown_since_;  // until a stream is accepted
    std::uint64_t next_id_ = 1;
    std::unordered_map<std::uint64_t, Waiting> waiting_;
    std::deque<Outgoing> calls_;           // urgent ones in front
    std::deque<std::uint64_t> cancelled_;  // sent calls that the peer has yet to be told to stop
    std::deque<std::string> messages_;
    std::size_t call_bytes_ = 0;
    std::size_t message_bytes_ = 0;
    std::shared_ptr<CallStream> stream_;
    std::uint64_t attempt_ = 0;
    unsigned consecutive_failures_ = 0;
    OutageTracker outage_;
};

}  // namespace qdrantd::p2p
