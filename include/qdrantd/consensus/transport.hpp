// SPDX-License-Identifier: Apache-2.0
// The peer network as the consensus layer needs it. The p2p module implements it.
// Thread safety: all methods are thread-safe and non-blocking.
// Ownership: must outlive the Consensus that uses it.
// Errors: messages may be lost, duplicated or reordered. If a peer's queue is full, messages are
// dropped and the peer is reported to Consensus::report_unreachable().
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::consensus {

/// The failures to send to one address since the last success.
struct SendFailure {
    std::uint64_t count = 0;
    std::string latest_error;
    std::int64_t latest_error_unix_ms = 0;
};

/// The status that a peer reports to other peers.
struct PeerReport {
    PeerId id;
    std::string version;
    std::uint64_t term = 0, commit = 0, applied = 0;
    std::string role;  // As in GET /cluster.
    bool is_voter = false;
    // The state of the consensus thread as in GET /cluster: working, stopped or stopped_with_err.
    std::string thread_state = "working";
    std::string thread_error;
    std::int64_t last_update_unix_ms = 0;
    std::uint64_t state_hash = 0;       // The hash of meta::State at `applied`.
    std::uint32_t feature_version = 0;  // The supported version (meta/feature_version.hpp).
};

class Transport {
  public:
    virtual ~Transport() = default;

    /// Sets the addresses of all peers, including this one. Messages to other peers are dropped.
    virtual void set_peers(const std::map<PeerId, std::string>& uris) = 0;
    /// Must also carry a kSnapshot message without a snapshot, which is a request for one.
    virtual void send(raft::Message message) = 0;

    /// Requests another peer's status.
    virtual void request_report(PeerId peer, Deadline deadline, Reply<PeerReport> reply) = 0;
    /// Replies with the applied index of `peer` once it has reached `index`.
    virtual void wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;

    /// Returns the failures by address. The next successful send clears an entry.
    [[nodiscard]] virtual std::map<std::string, SendFailure> send_failures() const = 0;

    /// Returns whether members reject this peer as removed and none accepts its calls.
    [[nodiscard]] virtual bool rejected_as_removed() const { return false; }
};

}  // namespace qdrantd::consensus
