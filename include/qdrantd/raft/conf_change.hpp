// SPDX-License-Identifier: Apache-2.0
// Single-server membership changes and their encoding in the log. Call
// RawNode::propose_conf_change() and read the outcome from the committed kConfig entries.
// Thread safety: pure functions.
// Errors: kBadInput if a change does not fit the membership; kFormat for malformed bytes.
// Invariants: each change affects one peer, so the majorities before and after it intersect. Only a
// learner can be promoted to voter, so a peer without a log never votes.
// Source: Ongaro's dissertation, chapter 4, with the correction of 2015 (see RawNode).
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/raft/message.hpp>

namespace qdrantd::raft {

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class ConfChangeKind : std::uint8_t {
    kAddLearner = 0,
    kPromote = 1,  // learner to voter
    kDemote = 2,   // voter to learner
    kRemove = 3,
};

struct ConfChange {
    ConfChangeKind kind = ConfChangeKind::kAddLearner;
    PeerId peer;
    std::string context;  // Opaque to Raft; for example, the peer's address.

    bool operator==(const ConfChange&) const = default;
};

inline constexpr std::size_t kConfContextBytesMax = 64 * 1024;

/// The payload of a kConfig entry: the change and the complete resulting membership. A peer uses
/// that membership as soon as the entry is in its log.
struct ConfEntry {
    ConfChange change;
    ConfState conf;

    bool operator==(const ConfEntry&) const = default;
};

/// Returns the membership after `change`. Rejects no-op changes and the removal of the last voter.
Result<ConfState> apply_conf_change(const ConfState& conf, const ConfChange& change);

/// Checks that both lists are sorted, disjoint and free of id 0, and that there is a voter.
bool valid_conf_state(const ConfState& conf);

std::string encode_conf_entry(const ConfEntry& entry);
Result<ConfEntry> decode_conf_entry(std::string_view bytes);

}  // namespace qdrantd::raft
