// SPDX-License-Identifier: Apache-2.0
// Read index: linearizable reads without log entries (dissertation, section 6.4). A read may use
// the commit index at its arrival once a majority has acknowledged a heartbeat sent after that
// arrival. Each request opens a new round, and rounds restart in every term, so a late response
// never confirms a newer request. Request ids are unique across restarts of a peer.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include <qdrantd/raft/ready.hpp>

namespace qdrantd::raft {

/// The leader's queue of read requests from all peers, in arrival order.
class ReadQueue {
  public:
    struct Request {
        PeerId from;
        ReadId id;
        Index index = 0;
        std::uint64_t round = 0;  // 0 until the leader has committed an entry of its term.
    };

    std::size_t size() const { return requests_.size(); }
    std::uint64_t round() const { return round_; }
    /// The latest round that confirmed a request.
    std::uint64_t confirmed() const { return confirmed_; }

    /// Opens a round that confirms the request at commit index `index`.
    void add(PeerId from, ReadId id, Index index);
    /// Holds the request until release().
    void add_waiting(PeerId from, ReadId id);
    /// Assigns `index`, committed in the leader's term, to the held requests. Returns true if that
    /// opened a round.
    bool release(Index index);
    /// Removes and returns the requests that the rounds up to `round` confirm.
    std::vector<Request> take_confirmed(std::uint64_t round);
    /// Removes and returns all requests and restarts the rounds. Called when leadership changes.
    std::vector<Request> reset();

  private:
    std::deque<Request> requests_;
    std::uint64_t round_ = 0;
    std::uint64_t confirmed_ = 0;
};

/// The read requests that a follower has forwarded to the leader.
class ForwardedReads {
  public:
    std::size_t size() const { return ages_.size(); }
    void add(ReadId id) { ages_.emplace(id, 0); }
    /// Returns true at most once for each id.
    bool resolve(ReadId id) { return ages_.erase(id) > 0; }
    /// Ages all requests by one tick, then removes and returns those that are `limit` ticks old.
    std::vector<ReadId> tick(std::uint32_t limit);
    std::vector<ReadId> take_all();

  private:
    std::map<ReadId, std::uint32_t> ages_;
};

}  // namespace qdrantd::raft
