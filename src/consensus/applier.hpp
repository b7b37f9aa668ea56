// SPDX-License-Identifier: Apache-2.0
// What committed entries do to the replicated tables and the membership: equal on every peer.
// How to use: begin with what is on the disk, apply() entries in order, write what came of it.
// Thread safety: none. Ownership: values.
// Errors: kFormat or kChecksum naming the entry; it must stop application and is never skipped.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/meta/state.hpp>
#include <qdrantd/raft/conf_change.hpp>

#include "consensus/record.hpp"

namespace qdrantd::consensus {

/// What a membership change means for the tables; travels as ConfChange::context.
struct ConfContext {
    /// The tables stay as they are: the peer comes again under its id.
    bool membership_only = false;
    std::string uri;  // of a peer that is taken in
    bool operator==(const ConfContext&) const = default;
};
std::string encode(const ConfContext& context);
Result<ConfContext> decode_conf_context(std::string_view bytes);

struct AppliedBatch {
    raft::Index index = 0;
    meta::State state;
    IndexedMembership membership;

    std::vector<meta::Delta> deltas;
    std::vector<std::pair<meta::ProposalId, Result<bool>>> answers;
    /// Members that these entries took out.
    std::set<PeerId> left;
    bool membership_changed = false;
};

Status apply_entry(const raft::Entry& entry, AppliedBatch& batch);

}  // namespace qdrantd::consensus
