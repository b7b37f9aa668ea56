// SPDX-License-Identifier: Apache-2.0
// Tracks client updates and merges on their way through a replica. Each is proposed under a ticket,
// resolved into mutations either immediately or when the replica requests it, and completed by a
// WriteResponse.
// Usage: take() an update, resolve() the ticket in Ready::resolve, and respond() to each
// WriteResponse. Call fail_all() when the replica is closed.
// Thread safety: only the writer's strand may use it.
// Ownership: owns the waiters.
// Errors: go to the waiters. resolve() returns those after which the shard must be reopened.
#pragma once

#include <map>
#include <memory>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/write_failure.hpp>

#include "shard/shard_data.hpp"
#include "shard/write/segment_state.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

class ReplicatedUpdates {
  public:
    using Params = std::shared_ptr<const model::CollectionParams>;
    explicit ReplicatedUpdates(const MutationLimits& limits);

    void take(PendingUpdate update, replication::Replica& replica, const ShardData& data,
              const Params& params);
    /// Writes that another replica accepted without quorum (see Shard::merge()).
    struct Merge {
        std::vector<replication::Entry> entries;
        OperationId id;
        std::shared_ptr<MergeOutcome> outcome;  // filled in before the waiter completes
        std::shared_ptr<UpdateWaiter> waiter;
    };
    void take(Merge merge, replication::Replica& replica, const ShardData& data);
    Status resolve(std::uint64_t ticket, replication::Replica& replica, const ShardData& data,
                   const Params& params);
    void respond(const replication::WriteResponse& response);
    void fail_all(const WriteFailure& failure);

  private:
    /// The progress of an operation whose mutations depend on the state of the shard.
    struct Resolving {
        Params params;
        SegmentState state;
        std::optional<Resolution> resolution;  // borrows `params` and `state`
        bool logged = false;                   // whether any mutation has been appended
        bool only_error_left = false;          // whether only a client error remains
    };
    struct InFlightUpdate {
        std::shared_ptr<UpdateWaiter> waiter;
        ByteBudget::Reservation held;
        std::optional<Error> client_error;
        std::optional<model::UpdateOperation> operation;  // until resolution starts
        std::unique_ptr<Resolving> resolving;
        std::optional<Merge> merge;
    };
    struct Step {
        replication::Mutation mutation;  // null if there is nothing to append
        bool more = false;
    };

    Result<std::vector<replication::Mutation>> resolve_now(
        model::UpdateOperation operation, const model::CollectionParams& params,
        std::optional<Error>& client_error) const;
    void propose(replication::Operation operation, InFlightUpdate in_flight,
                 replication::Replica& replica);
    [[nodiscard]] static Result<std::vector<replication::MergedEntry>> decide(
        Merge& merge, const ShardData& data);
    Result<Step> next_step(InFlightUpdate& in_flight, const ShardData& data,
                           const Params& params) const;

    const MutationLimits limits_;
    const std::uint64_t origin_;  // for the operation ids generated here
    std::uint64_t operations_ = 0;
    std::uint64_t next_ticket_ = 1;
    std::map<std::uint64_t, InFlightUpdate> in_flight_;
};

}  // namespace qdrantd::shard
