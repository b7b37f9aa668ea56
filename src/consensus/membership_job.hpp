// SPDX-License-Identifier: Apache-2.0
// A wish about the membership that is under way. It is looked at again after each applied entry and
// takes the next step towards its goal, so that lost proposals and other leaders only delay it.
// Thread safety: none. Ownership: owns the replies.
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

    bool passed_barrier = false;          // this peer has seen all that was committed before the wish
    bool proposed = false;       // at least one step
    bool added = false;          // kAdmit: it asked for the peer to be taken in
    bool clearing = false;       // a proposal to forget who had the address is under way
    bool announced = false;      // its proposal about the address is under way
    std::uint64_t retry_tick = 0;  // tick

    void fail(const Error& error) {
        for (auto& reply : admitted)
            reply(error);
        if (removed) removed(error);
    }
};

}  // namespace qdrantd::consensus
