// SPDX-License-Identifier: Apache-2.0
// Applies committed entries to the replicated tables and the membership, identically on every peer.
// Initialize an AppliedBatch from the store, call apply_entry() in log order, and write the result.
// Thread safety: none.
// Errors: kFormat or kChecksum, naming the entry. An error must stop the applier; an entry is never
// skipped.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/meta/state.hpp>
#include <qdrantd/raft/conf_change.hpp>

#include "consensus/record.hpp"

namespace qdrantd::consensus {

/// The effect of a membership change on the tables, carried in ConfChange::context.
struct ConfContext {
    /// The tables stay unchanged, because the peer will rejoin under the same id.
    bool membership_only = false;
    std::string uri;  // The address of a peer that is admitted.
    bool operator==(const ConfContext&) const = default;
};
std::string encode(const ConfContext& context);
Result<ConfContext> decode_conf_context(std::string_view bytes);

struct AppliedBatch {
    raft::Index index = 0;
    meta::State state;
    IndexedMembership membership;

    std::vector<meta::Delta> deltas;
    std::vector<std::pair<meta::ProposalId, Result<bool>>> results;
    /// The members that these entries removed.
    std::set<PeerId> left;
    bool membership_changed = false;
};

Status apply_entry(const raft::Entry& entry, AppliedBatch& batch);

}  // namespace qdrantd::consensus
