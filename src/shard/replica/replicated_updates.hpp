// SPDX-License-Identifier: Apache-2.0
// Tracks client updates and merges on their way through a replica. Each is proposed under a ticket,
// resolved into mutations either immediately or when the replica requests it, and completed by a
// WriteResponse.
// Usage: propose() an update, resolve() the ticket in Ready::resolve, and respond() to each
// WriteResponse. Call fail_all() when the replica is closed.
// Thread safety: only the writer's strand may use it.
// Ownership: owns the waiters.
// Errors: go to the waiters. resolve() returns those after which the shard must be reopened.
#pragma once

#include <map>
#include <memory>

#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/write_failure.hpp>

#include "shard/shard_state.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

class ReplicatedUpdates {
  public:
    /// Writes that another replica accepted without quorum (see Shard::merge()).
    struct Merge {
        std::vector<replication::Entry> entries;
        std::shared_ptr<MergeOutcome> outcome;  // filled in before the waiter completes
    };

    explicit ReplicatedUpdates(const ShardHost& shard) : shard_(shard) {}

    void propose(PendingUpdate update, replication::Replica& replica, const ShardData& data);
    void propose(Merge merge, OperationId id, std::shared_ptr<UpdateWaiter> waiter,
                 replication::Replica& replica, const ShardData& data);
    Status resolve(std::uint64_t ticket, replication::Replica& replica, const ShardData& data);
    void respond(const replication::WriteResponse& response);
    void fail_all(const WriteFailure& failure);

  private:
    struct InFlight {
        std::shared_ptr<UpdateWaiter> waiter;
        ByteBudget::Reservation held = {};
        std::optional<Resolution> resolution = {};  // until it is exhausted
        std::optional<Merge> merge = {};
        std::optional<Error> client_error = {};
        bool has_entries = false;  // whether any mutation has been appended
    };
    struct Step {
        replication::Mutation mutation;  // null if there is nothing to append
        bool more = false;
    };

    Status propose(OperationId id, InFlight& update, replication::Replica& replica,
                   const ShardData& data);
    Status resolve_now(InFlight& update, replication::Operation& operation) const;
    Result<Step> resolve_next(InFlight& update, const ShardData& data) const;
    Result<replication::Mutation> next_mutation(InFlight& update, const PointsState* state) const;

    const ShardHost& shard_;
    OperationId last_id_{Random::entropy() | 1, 0};  // for updates without an id
    std::uint64_t next_ticket_ = 1;
    std::map<std::uint64_t, InFlight> in_flight_;
};

}  // namespace qdrantd::shard
