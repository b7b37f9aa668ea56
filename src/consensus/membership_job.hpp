// SPDX-License-Identifier: Apache-2.0
// A membership request in progress. The job is re-evaluated after each applied entry and takes the
// next step towards its goal, so lost proposals and leader changes only delay it.
// Thread safety: none.
// Ownership: owns the replies.
#pragma once

#include <vector>

#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::consensus {

struct MembershipJob {
    enum class Kind : std::uint8_t { kAdmit, kRemove };

    Kind kind = Kind::kAdmit;
    PeerId peer;
    std::string uri;       // kAdmit
    bool has_log = false;  // kAdmit
    bool force = false;    // kRemove
    Deadline deadline = Deadline::never();
    std::int64_t seconds = 0;
    std::vector<Reply<JoinResult>> admitted;  // kAdmit
    Reply<bool> removed;                      // kRemove

    bool passed_barrier = false;  // This peer has applied everything committed before the request.
    bool proposed = false;        // At least one step has been proposed.
    bool added = false;           // kAdmit: the peer was added during this job.
    bool clearing = false;        // The removal of the address's previous owner is proposed.
    bool announced = false;       // The job's own metadata command is proposed.
    std::uint64_t retry_tick = 0;

    void fail(const Error& error) {
        for (auto& reply : admitted)
            reply(error);
        if (removed) removed(error);
    }
};

}  // namespace qdrantd::consensus
