// SPDX-License-Identifier: Apache-2.0
// The data that Raft peers exchange and persist: entries, hard state, snapshots and messages. The
// transport may reorder, drop and duplicate messages.
// Ownership: values; snapshots are shared and immutable.
// Units: indexes and terms start at 1; 0 means none.
// Source: Ongaro, "Consensus: Bridging Theory and Practice" (2014), chapters 3, 4, 6 and 9.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::raft {

using Index = std::uint64_t;
using Term = std::uint64_t;

/// Stands for "no vote cast" and "no known leader".
inline constexpr PeerId kNoPeer{};

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class EntryKind : std::uint8_t {
    kNoop = 0,    // The empty entry with which a leader starts its term.
    kData = 1,    // Opaque data from the driver.
    kConfig = 2,  // The result of encode_conf_entry().
};

struct Entry {
    Index index = 0;
    Term term = 0;
    EntryKind kind = EntryKind::kData;
    std::string data;

    bool operator==(const Entry&) const = default;
};

/// The fixed size that each entry adds towards the byte limits in Config.
inline constexpr std::size_t kEntryOverheadBytes = 32;
inline std::size_t entry_bytes(const Entry& entry) {
    return entry.data.size() + kEntryOverheadBytes;
}

/// State that must be durable before any message that depends on it is sent.
struct HardState {
    Term term = 0;
    PeerId vote = kNoPeer;  // The candidate that this peer voted for in `term`.
    Index commit = 0;       // A hint for restarts; never exceeds the durable log's last index.
    /// True while a peer that started empty has not yet, as a learner, caught up with its leader's
    /// commit index. A joining peer takes no part in elections: it may have voted under the same id
    /// before, and the memberships that it replays may be obsolete. RawNode::create() sets the flag
    /// for a peer without a membership, and it is persisted from then on.
    bool joining = false;

    bool operator==(const HardState&) const = default;
};

/// A membership. The lists are sorted and disjoint. A peer that was never configured has no voters.
struct ConfState {
    std::vector<PeerId> voters;    // Count towards elections and commits.
    std::vector<PeerId> learners;  // Only receive the log.

    bool is_voter(PeerId peer) const;
    bool is_learner(PeerId peer) const;
    bool contains(PeerId peer) const { return is_voter(peer) || is_learner(peer); }
    bool operator==(const ConfState&) const = default;
};

/// The state machine up to `index`, in the driver's format.
struct Snapshot {
    Index index = 0;  // The last entry that the snapshot covers.
    Term term = 0;    // The term of that entry.
    ConfState conf;   // The latest membership at or below `index`.
    std::string data;
};

/// These values are sent on the wire. Do not renumber them.
enum class MessageKind : std::uint8_t {
    kPreVote = 0,
    kPreVoteResponse = 1,
    kVote = 2,
    kVoteResponse = 3,
    kAppend = 4,
    kAppendResponse = 5,
    kHeartbeat = 6,
    kHeartbeatResponse = 7,
    kSnapshot = 8,
    kPropose = 9,     // A follower forwards proposals to the leader.
    kReadIndex = 10,  // A follower requests a read index.
    kReadIndexResponse = 11,
    kTransferLeader = 12,  // A follower asks the leader to transfer leadership to `target`.
    kTimeoutNow = 13,      // The leader tells a voter to campaign immediately.
};
inline constexpr std::uint8_t kMessageKinds = 14;

/// Uniquely identifies a read request: `nonce` changes with every restart of a peer, and `sequence`
/// counts the requests since.
struct ReadId {
    std::uint64_t nonce = 0;
    std::uint64_t sequence = 0;
    constexpr auto operator<=>(const ReadId&) const = default;
};

/// One flat record for all message kinds. Fields that a kind does not use are zero.
struct Message {
    MessageKind kind = MessageKind::kHeartbeat;
    PeerId from;
    PeerId to;
    /// The sender's term. A pre-vote and its grant carry the candidate's prospective term instead.
    Term term = 0;
    /// kVote, kPreVote: the candidate's last index.
    /// kAppend: the index that precedes the entries.
    /// kAppendResponse: the last matching index or the rejected index; 0 to report only the term.
    /// kReadIndexResponse: the read index.
    Index index = 0;
    /// kVote, kPreVote: term of the candidate's last entry. kAppend: term of the entry at `index`.
    Term log_term = 0;
    /// kAppend, kHeartbeat: the leader's commit index, capped at the match index in a heartbeat.
    Index commit = 0;
    /// Responses: the request was rejected.
    bool reject = false;
    /// Responses to a leader: the sender's HardState::joining.
    /// kAppend: the receiver is a learner, so this message may complete its joining. A voter that
    /// lost its disk must not complete it.
    bool joining = false;
    /// kVote: the leader requested this election, so voters ignore the leader lease.
    bool force = false;
    /// Rejected appends: the last position at which the logs may still match.
    Index hint_index = 0;
    Term hint_term = 0;
    /// kHeartbeat and its response: the read round, which restarts from 0 in every term.
    std::uint64_t round = 0;
    ReadId read;    // kReadIndex and its response
    PeerId target;  // kTransferLeader
    std::vector<Entry> entries;
    std::shared_ptr<const Snapshot> snapshot;
};

}  // namespace qdrantd::raft
