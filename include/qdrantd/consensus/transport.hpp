// SPDX-License-Identifier: Apache-2.0
// What the consensus floor needs of the network between peers; p2p implements it.
// Thread safety: all methods; none blocks. Ownership: borrowed by the Consensus that uses it.
// Errors: messages may be lost, repeated or reordered; a peer whose queue is full loses messages
// and is reported with Consensus::report_unreachable().
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::consensus {

/// Sending to one address has failed since the last success.
struct SendFailure {
    std::uint64_t count = 0;
    std::string latest_error;
    std::int64_t latest_error_unix_ms = 0;
};

/// What a peer tells others about itself.
struct PeerReport {
    PeerId id;
    std::string version;
    std::uint64_t term = 0, commit = 0, applied = 0;
    std::string role;  // as in GET /cluster
    bool is_voter = false;
    std::string lane = "working";  // or `stopped`, `stopped_with_err`, as in GET /cluster
    std::string lane_error;
    std::int64_t last_update_unix_ms = 0;
    std::uint64_t state_hash = 0;      // of meta::State at `applied`
    std::uint32_t metadata_level = 0;  // that it reads (meta/metadata_level.hpp)
};

class Transport {
  public:
    virtual ~Transport() = default;

    /// Peers and their addresses from now on, this peer included; messages to others are dropped.
    virtual void set_peers(const std::map<PeerId, std::string>& uris) = 0;
    /// A kSnapshot message without a snapshot is a request for one and must be carried, too.
    virtual void send(raft::Message message) = 0;

    /// Asks another peer about itself.
    virtual void request_report(PeerId peer, Deadline deadline, Reply<PeerReport> reply) = 0;
    /// Replies once `peer` has applied `index`, with its applied index.
    virtual void wait_applied(PeerId peer, std::uint64_t index, Deadline deadline,
                              Reply<std::uint64_t> reply) = 0;

    /// By address; an entry goes with the next success.
    [[nodiscard]] virtual std::map<std::string, SendFailure> send_failures() const = 0;

    /// Whether members refuse this peer as one that was removed, and none takes its calls.
    [[nodiscard]] virtual bool rejected_as_removed() const { return false; }
};

}  // namespace qdrantd::consensus
