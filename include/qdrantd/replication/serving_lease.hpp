// SPDX-License-Identifier: Apache-2.0
// The serving lease: one per peer, asked of the consensus leader, without which a replica does not
// know that it still counts. How to use: a peer owns a LeaseHolder, the leader a LeaseGrantor made
// anew at each election. Ask every kLeaseRenewalInterval. Thread safety: none. Errors: none. Units: times of
// the own monotonic clock, which for a holder runs on in suspend; clocks need not agree, their
// rates must within a fifth. Invariants: a lease runs kLeaseDuration by the peer's clock from when
// it was asked for; after a removal nothing is granted until the peer has applied it. Source:
// docs/replication.md; Gray and Cheriton, "Leases" (1989).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::replication {

inline constexpr Duration kLeaseDuration = std::chrono::seconds(1);
inline constexpr Duration kLeaseDurationWithDrift = std::chrono::milliseconds(1200);  // by any other clock
inline constexpr Duration kLeaseRenewalInterval = std::chrono::milliseconds(250);

struct LeaseRequest {
    PeerId peer;
    std::uint64_t number = 0;   // of this process start
    std::uint64_t applied = 0;  // consensus index applied at the peer
};
struct LeaseGrant {
    std::uint64_t number = 0;  // of the request
    std::uint64_t commit = 0;  // consensus index that must be applied before the lease counts
};

class LeaseHolder {
  public:
    LeaseRequest make_request(PeerId self, TimePoint now, std::uint64_t applied);
    void on_grant(const LeaseGrant& grant, TimePoint now);
    [[nodiscard]] bool valid(TimePoint now, std::uint64_t applied) const;

  private:
    static constexpr std::size_t kPendingRequestsMax = 16;
    std::uint64_t next_number_ = 1;
    std::map<std::uint64_t, TimePoint> requested_at_;
    struct Granted {
        TimePoint until;
        std::uint64_t commit = 0;
    };
    /// All that may still run: while the metadata changes all the time, a newer one asks for more
    /// than is applied here yet, and an older one holds.
    std::vector<Granted> granted_;
};

class LeaseGrantor {
  public:
    /// `own_index`: the first entry of this leader's term.
    LeaseGrantor(TimePoint elected, std::uint64_t own_index)
        : elected_(elected), term_start_index_(own_index) {}

    /// Call after a heartbeat round that a majority answered and that began after the request came.
    std::optional<LeaseGrant> on_request(const LeaseRequest& request, TimePoint now,
                                         std::uint64_t commit, std::uint64_t applied);
    /// An entry that takes `peer` out of a set is about to be appended: how long its lease may
    /// still run. It is granted nothing from now on, until on_removal_resolved() and it has applied
    /// that.
    std::uint32_t on_removal(PeerId peer, TimePoint now);
    /// The entry stands at `index` of the log, or (nothing) will never be there.
    void on_removal_resolved(PeerId peer, std::optional<std::uint64_t> index);

  private:
    struct Barrier {
        std::uint32_t pending = 0;  // removals of unknown outcome
        std::uint64_t index = 0;    // must be applied by the peer
    };
    TimePoint elected_;
    std::uint64_t term_start_index_;
    std::map<PeerId, TimePoint> granted_;
    std::map<PeerId, Barrier> barriers_;
};

}  // namespace qdrantd::replication
