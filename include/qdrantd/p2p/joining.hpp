// SPDX-License-Identifier: Apache-2.0
// The calls that a starting peer makes before its own consensus runs.
// How to use: a new member calls join(). A restarted member calls is_duplicate_running(), and
// announce() if its address has changed. All functions block until they finish or a stop is
// requested.
// Errors: the error of the last attempt; kCancelled if a stop was requested.
#pragma once

#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/consensus/consensus.hpp>
#include <qdrantd/p2p/channels.hpp>

namespace qdrantd::p2p {

struct JoiningPeer {
    PeerId peer;
    std::string uri;         // if empty, the member infers it from this peer's address and `port`
    std::uint16_t port = 0;  // the port of this peer's p2p server
};

struct JoinOptions {
    DialOptions dial;
    Duration timeout = std::chrono::seconds(15);
    Duration pause = std::chrono::milliseconds(500);  // between rounds over all addresses
    std::stop_token stop;
};

/// Asks the members at `bootstrap` in turn to admit this peer, and retries until the timeout. The
/// address book in the result includes this peer. Fails immediately on kPreconditionFailed,
/// kBadInput, kForbidden, kUnauthenticated and kUnsupported, which a retry would not change.
Result<consensus::JoinResult> join(const std::vector<std::string>& bootstrap,
                                   const JoiningPeer& joiner, const JoinOptions& options);

struct AnnounceOptions {
    DialOptions dial;
    Duration call_timeout = std::chrono::seconds(10);
    /// One entry per round over all known peers: the pause after that round. The last is skipped.
    std::vector<Duration> pauses = {std::chrono::seconds(1), std::chrono::seconds(2),
                                    std::chrono::seconds(3)};
    std::stop_token stop;
};

/// Announces this peer's new address (`self.uri`) to the first known peer that accepts it. Fails
/// with kUnavailable if none does.
Status announce(const std::map<PeerId, std::string>& known, const consensus::Identity& self,
                const AnnounceOptions& options);

/// Finds the members that respond, and where. Each is tried at its address in `known` first. The
/// missing ones are then tried at the remaining addresses of `known` and `candidates`; a peer
/// rejects calls that are meant for another peer or cluster. Each of the two steps takes at most
/// `timeout`.
std::map<PeerId, std::string> locate(const std::map<PeerId, std::string>& known,
                                     const std::vector<std::string>& candidates,
                                     const consensus::Identity& self, const DialOptions& dial,
                                     Duration timeout, const std::stop_token& stop);

/// Whether another process responds at `self.uri` with this peer's id, which means that the storage
/// directory was copied. Returns false if no response arrives within `timeout`.
bool is_duplicate_running(const consensus::Identity& self, DialOptions dial, Duration timeout,
                          const std::stop_token& stop);

}  // namespace qdrantd::p2p
