// SPDX-License-Identifier: Apache-2.0
// Clients' updates on their way through a replica: each is proposed under a ticket, resolved at
// once or when the replica asks for it, and answered when the replica says so; merges of another
// copy's branch, too. How to use: take()
// an update, resolve() what Ready::resolve names, answer() each Answer; fail_all() when the replica
// is given up. Thread safety: the writer's lane. Ownership: owns the waiters. Errors: answered;
// resolve() gives those after which the data must be opened anew.
#pragma once

#include <map>
#include <memory>

#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/write_failure.hpp>

#include "shard/write/segment_state.hpp"
#include "shard/shard_data.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

class ReplicatedUpdates {
  public:
    using Params = std::shared_ptr<const model::CollectionParams>;
    explicit ReplicatedUpdates(const MutationLimits& limits);

    void take(PendingUpdate update, replication::Replica& replica, const ShardData& data,
              const Params& params);
    /// Operations that another copy took alone (Shard::merge()).
    struct Merge {
        std::vector<replication::Entry> entries;
        OperationId id;
        std::shared_ptr<MergeOutcome> outcome;  // filled before the waiter is told that it is done
        std::shared_ptr<UpdateWaiter> waiter;
    };
    void take(Merge merge, replication::Replica& replica, const ShardData& data);
    Status resolve(std::uint64_t ticket, replication::Replica& replica, const ShardData& data,
                   const Params& params);
    void answer(const replication::WriteResponse& answer);
    void fail_all(const WriteFailure& failure);

  private:
    /// An operation that depends on the state, between its effects.
    struct Resolving {
        Params params;
        SegmentState state;
        std::optional<Resolution> resolution;  // borrows the two
        bool logged = false;                   // a part of it is
        bool only_error_left = false;                 // nothing but a mistake is left to be told
    };
    struct InFlightUpdate {
        std::shared_ptr<UpdateWaiter> waiter;
        ByteBudget::Reservation held;
        std::optional<Error> client_error;
        std::optional<model::UpdateOperation> operation;  // until it is being resolved
        std::unique_ptr<Resolving> resolving;
        std::optional<Merge> merge;
    };
    struct Step {
        replication::Mutation mutation;  // null: nothing to log
        bool more = false;
    };

    Result<std::vector<replication::Mutation>> resolve_now(model::UpdateOperation operation,
                                                         const model::CollectionParams& params,
                                                         std::optional<Error>& client_error) const;
    void propose(replication::Operation operation, InFlightUpdate kept, replication::Replica& replica);
    [[nodiscard]] static Result<std::vector<replication::MergedEntry>> decide(
        Merge& merge, const ShardData& data);
    Result<Step> next_step(InFlightUpdate& kept, const ShardData& data, const Params& params) const;

    const MutationLimits limits_;
    const std::uint64_t origin_;  // of the ids given here
    std::uint64_t operations_ = 0;
    std::uint64_t next_ticket_ = 1;
    std::map<std::uint64_t, InFlightUpdate> in_flight_;
};

}  // namespace qdrantd::shard
