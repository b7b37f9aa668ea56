// SPDX-License-Identifier: Apache-2.0
// The serving lease, which each peer requests from the consensus leader every
// kLeaseRenewalInterval. Without it, a replica cannot know that it is still in sync. Each peer owns
// a LeaseHolder, and each newly elected leader creates a LeaseGrantor.
// Thread safety: none.
// Units: the local monotonic clock, which for a holder must keep running during suspend. Clocks
// need not agree, but their rates must be within 20 % of each other.
// Invariants: a lease lasts kLeaseDuration on the holder's clock from the time of the request.
// After a removal, a peer is granted nothing until it has applied that removal.
// Source: docs/internals/replication.md; Gray and Cheriton, "Leases" (1989).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::replication {

inline constexpr Duration kLeaseDuration = std::chrono::seconds(1);
// The longest that a lease can last on any other peer's clock.
inline constexpr Duration kLeaseDurationWithDrift = std::chrono::milliseconds(1200);
inline constexpr Duration kLeaseRenewalInterval = std::chrono::milliseconds(250);

struct LeaseRequest {
    PeerId peer;
    std::uint64_t number = 0;   // Unique within this run of the process.
    std::uint64_t applied = 0;  // The consensus index that the peer has applied.
};
struct LeaseGrant {
    std::uint64_t number = 0;  // The number of the request.
    std::uint64_t commit = 0;  // The lease is valid only once this consensus index is applied.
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
    /// All grants that may be unexpired. Under constant metadata changes, the latest grant may
    /// require an index that is not applied yet, while an older grant is still valid.
    std::vector<Granted> granted_;
};

class LeaseGrantor {
  public:
    /// `term_start_index` is the first entry of this leader's term.
    LeaseGrantor(TimePoint elected, std::uint64_t term_start_index)
        : elected_(elected), term_start_index_(term_start_index) {}

    /// Call this after a majority has acknowledged a heartbeat round that began after the request
    /// arrived.
    std::optional<LeaseGrant> on_request(const LeaseRequest& request, TimePoint now,
                                         std::uint64_t commit, std::uint64_t applied);
    /// Call this before appending an entry that removes `peer` from an in-sync set. Returns how
    /// long its lease may still last. The peer is granted nothing until on_removal_resolved() is
    /// called and the peer has applied the entry.
    std::uint32_t on_removal(PeerId peer, TimePoint now);
    /// Reports the log index of the removal, or nullopt if it will never be in the log.
    void on_removal_resolved(PeerId peer, std::optional<std::uint64_t> index);

  private:
    struct Barrier {
        std::uint32_t pending = 0;  // The number of removals whose outcome is unknown.
        std::uint64_t index = 0;    // The index that the peer must have applied.
    };
    TimePoint elected_;
    std::uint64_t term_start_index_;
    std::map<PeerId, TimePoint> granted_;
    std::map<PeerId, Barrier> barriers_;
};

}  // namespace qdrantd::replication
