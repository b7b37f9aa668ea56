// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_updates.hpp"

#include <fmt/format.h>

#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/degraded/divergent_log_merge.hpp"
#include "shard/write/segment_state.hpp"

namespace qdrantd::shard {

namespace {

using FailureKind = WriteFailure::Kind;

/// The largest log record that replication messages can carry.
constexpr std::size_t kRecordBytesMax = 60U << 20;

/// Looks up the last writes for a merge in the applied state.
class StoredWrites final : public LastWrites {
  public:
    explicit StoredWrites(const ShardData& data) : data_(data), segment_(data.segment()) {}

    [[nodiscard]] Result<std::optional<LastWrite>> of(const model::PointId& id) override {
        if (const auto seq = segment_->last_write_seq(id)) {
            QD_ASSIGN(const auto time, time_of(*seq));
            return std::optional(LastWrite{time, false});
        }
        QD_ASSIGN(const auto removed, data_.times().of_removal(id));
        return removed ? std::optional(LastWrite{*removed, true}) : std::nullopt;
    }

    [[nodiscard]] Result<model::Point> point(const model::PointId& id) override {
        QD_ASSIGN(auto vectors, segment_->vectors_of(id));
        QD_ASSIGN(auto payload, segment_->payload_of(id));
        return model::Point{id, std::move(vectors), std::move(payload)};
    }

  private:
    /// Caches the times, because one operation often wrote many of the points.
    Result<WriteTime> time_of(OpSeq seq) {
        const auto cached = times_.find(seq);
        if (cached != times_.end()) return cached->second;
        QD_ASSIGN(const auto time, data_.times().of(seq));
        times_.emplace(seq, time);
        return time;
    }

    const ShardData& data_;
    const std::shared_ptr<segment::Segment> segment_;
    std::map<OpSeq, WriteTime> times_;
};

Result<std::vector<replication::MergedEntry>> merged_entries(ReplicatedUpdates::Merge& merge,
                                                             const ShardData& data) {
    StoredWrites local(data);
    QD_ASSIGN(auto decision, decide_merge(merge.entries, data.log().epoch_history(), local));
    merge.entries.clear();
    *merge.outcome = std::move(decision.outcome);
    for (auto& entry : decision.entries) {
        // The same operation was also executed here, so its id is already taken.
        if (data.log().find(entry.id)) entry.id = {};
    }
    return std::move(decision.entries);
}

WriteFailure rejection_of(const Error& error, PeerId primary) {
    const auto kind = error.code == ErrorCode::kInsufficientStorage ? FailureKind::kCannotLog
                      : error.retry_after_sec                       ? FailureKind::kBackpressure
                                                                    : FailureKind::kRejected;
    return {kind, primary, error.message};
}

WriteFailure failure_of(const replication::WriteResponse& response) {
    const auto primary = response.primary;
    switch (response.kind) {
        case replication::WriteStatus::kRejected:
            return {FailureKind::kRejected, primary, "this replica stopped being the primary"};
        case replication::WriteStatus::kNoMajority:
            return {FailureKind::kNoMajority, primary,
                    "replicas are unresponsive, and there is no quorum to change the replica set"};
        case replication::WriteStatus::kCannotLog:
            return {FailureKind::kCannotLog, primary, "the disk of the primary is full"};
        default:
            return {FailureKind::kUnknown, primary, "the primary changed meanwhile"};
    }
}

}  // namespace

void ReplicatedUpdates::propose(PendingUpdate update, replication::Replica& replica,
                                const ShardData& data) {
    if (update.id.origin == 0) update.id = {last_id_.origin, ++last_id_.counter};
    InFlight in_flight{update.waiter, std::move(update.held), std::move(update.resolution)};
    if (auto proposed = propose(update.id, in_flight, replica, data); !proposed.ok())
        update.waiter->respond(std::move(proposed).error());
}

void ReplicatedUpdates::propose(Merge merge, OperationId id, std::shared_ptr<UpdateWaiter> waiter,
                                replication::Replica& replica, const ShardData& data) {
    InFlight in_flight{.waiter = std::move(waiter), .merge = std::move(merge)};
    if (auto proposed = propose(id, in_flight, replica, data); !proposed.ok())
        in_flight.waiter->respond(std::move(proposed).error());
}

/// Takes `update` only if it succeeds.
Status ReplicatedUpdates::propose(OperationId id, InFlight& update, replication::Replica& replica,
                                  const ShardData& data) {
    const auto primary = replica.set().primary;
    if (replica.role() != replication::Role::kPrimary)
        return WriteFailure{FailureKind::kRejected, primary, "this replica is not the primary"}
            .to_error();
    const auto ticket = next_ticket_++;
    replication::Operation operation{ticket, id, {}, update.waiter->waits(), data.log().find(id)};
    if (!operation.existing_seq && update.resolution && !update.resolution->depends_on_state())
        QD_TRY(catch_out_of_memory([&] { return resolve_now(update, operation); }));
    if (const auto proposed = replica.propose(std::move(operation)); !proposed.ok())
        return rejection_of(proposed.error(), primary).to_error();
    in_flight_.emplace(ticket, std::move(update));
    return {};
}

/// Drops the resolution once it is exhausted. Returns null if that happened without a mutation.
Result<replication::Mutation> ReplicatedUpdates::next_mutation(InFlight& update,
                                                               const PointsState* state) const {
    QD_ASSIGN(auto mutation, update.resolution->next(shard_.state().params(), state));
    if (mutation && mutation->size() > kRecordBytesMax) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("one point takes {} bytes, more than the {} that the replicas of "
                                 "a shard can exchange",
                                 mutation->size(), kRecordBytesMax)};
    }
    if (!mutation || update.resolution->finished()) {
        update.client_error = update.resolution->client_error();
        update.resolution.reset();
    }
    return mutation;
}

Status ReplicatedUpdates::resolve_now(InFlight& update, replication::Operation& operation) const {
    while (update.resolution) {
        QD_ASSIGN(auto mutation, next_mutation(update, nullptr));
        if (!mutation) break;
        if (operation.mutation) operation.before.push_back(std::move(operation.mutation));
        operation.mutation = std::move(mutation);
    }
    if (operation.mutation) return {};
    if (update.client_error && update.waiter->waits()) return *update.client_error;
    operation.mutation = no_op_mutation();
    return {};
}

Result<ReplicatedUpdates::Step> ReplicatedUpdates::resolve_next(InFlight& update,
                                                                const ShardData& data) const {
    if (!update.resolution) return Step{};  // only the client error is left
    const SegmentState state(data.segment());
    QD_ASSIGN(auto mutation, next_mutation(update, &state));
    if (mutation) {
        update.has_entries = true;
        return Step{std::move(mutation), update.resolution.has_value()};
    }
    // A client error reveals state, so it is returned only once a committed entry proves that this
    // replica is still the primary. That entry has no id, so a retry elsewhere is evaluated again.
    const bool only_error = !update.has_entries && update.client_error && update.waiter->waits();
    return Step{no_op_mutation(), only_error};
}

Status ReplicatedUpdates::resolve(std::uint64_t ticket, replication::Replica& replica,
                                  const ShardData& data) {
    const auto found = in_flight_.find(ticket);
    if (found == in_flight_.end()) {
        replica.resolved(ticket, nullptr);
        return {};
    }
    auto& update = found->second;
    const auto abandon = [&](const Error& error) {
        update.client_error = error;
        replica.resolved(ticket, nullptr);
        return error.code == ErrorCode::kChecksum ? Status(error) : Status();
    };
    if (update.merge) {
        auto entries = catch_out_of_memory([&] { return merged_entries(*update.merge, data); });
        if (!entries.ok()) return abandon(entries.error());
        replica.merged(ticket, *std::move(entries));
    } else {
        auto step = catch_out_of_memory([&] { return resolve_next(update, data); });
        if (!step.ok()) return abandon(step.error());
        replica.resolved(ticket, std::move(step->mutation), step->more);
    }
    return {};
}

void ReplicatedUpdates::respond(const replication::WriteResponse& response) {
    auto node = in_flight_.extract(response.ticket);
    if (node.empty()) return;
    const auto& update = node.mapped();
    if (response.kind == replication::WriteStatus::kDone)
        return update.waiter->respond_done(response.seq, update.client_error);
    if (response.kind == replication::WriteStatus::kNothingToLog && update.client_error)
        return update.waiter->respond(*update.client_error);
    update.waiter->respond(failure_of(response).to_error());
}

void ReplicatedUpdates::fail_all(const WriteFailure& failure) {
    for (auto& [ticket, update] : std::exchange(in_flight_, {}))
        update.waiter->respond(failure.to_error());
}

}  // namespace qdrantd::shard
