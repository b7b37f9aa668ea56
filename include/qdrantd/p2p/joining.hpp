// SPDX-License-Identifier: Apache-2.0
// What a starting peer asks of others before its own consensus runs (spec of the cluster, §1.4).
// How to use: join() for a new member; is_duplicate_running() for one that was restarted, and announce()
// where its address is a new one. All block the caller, for a start has nothing else to do, until
// they are told to stop.
// Thread safety: free functions. Errors: that of the last attempt; kCancelled when told to stop.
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
    std::string uri;         // empty: the member composes one from this peer's address and `port`
    std::uint16_t port = 0;  // of this peer's p2p server
};

struct JoinOptions {
    DialOptions dial;
    Duration timeout = std::chrono::seconds(15);
    Duration pause = std::chrono::milliseconds(500);  // after a round over all addresses
    std::stop_token stop;
};

/// Asks the members at `bootstrap` in turn, again and again until the timeout, to take this peer
/// in. The answer's address book has this peer's own address. Ends at once with
/// kPreconditionFailed, kBadInput, kForbidden, kUnauthenticated or kUnsupported, which another try
/// would not change.
Result<consensus::JoinResult> join(const std::vector<std::string>& bootstrap, const JoiningPeer& joiner,
                                   const JoinOptions& options);

struct AnnounceOptions {
    DialOptions dial;
    Duration call_timeout = std::chrono::seconds(10);
    /// After each round over all known peers but the last; as many rounds as pauses.
    std::vector<Duration> pauses = {std::chrono::seconds(1), std::chrono::seconds(2),
                                    std::chrono::seconds(3)};
    std::stop_token stop;
};

/// Tells any of the known peers the new address of this one (`self.uri`). kUnavailable "Failed to
/// recover from any known peers".
Status announce(const std::map<PeerId, std::string>& known, const consensus::Identity& self,
                const AnnounceOptions& options);

/// Finds the members that respond, and where. Each is tried at its address in `known` first. The
/// missing ones are then tried at the remaining addresses of `known` and `candidates`; a peer
/// rejects calls that are meant for another peer or cluster. Each of the two steps takes at most
/// `patience`.
std::map<PeerId, std::string> locate(const std::map<PeerId, std::string>& known,
                                     const std::vector<std::string>& candidates,
                                     const consensus::Identity& self, const DialOptions& dial,
                                     Duration patience, const std::stop_token& stop);

/// Whether another process answers as this very peer where `self.uri` says: then this one has a
/// copy of its folder. Asks for `patience` at most; false where nobody tells.
bool is_duplicate_running(const consensus::Identity& self, DialOptions dial, Duration patience,
                    const std::stop_token& stop);

}  // namespace qdrantd::p2p
