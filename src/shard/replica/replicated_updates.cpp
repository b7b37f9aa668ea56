// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_updates.hpp"

#include <fmt/format.h>

#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>

#include "shard/degraded/divergent_log_merge.hpp"

namespace qdrantd::shard {

namespace {

/// Pretends that every point exists, which is safe for deletes: deleting a missing point is a
/// no-op.
class AllPointsExist final : public PointsState {
  public:
    [[nodiscard]] bool exists(const model::PointId& /*id*/) const override { return true; }
    [[nodiscard]] Result<model::NamedVectors> vectors_of(
        const model::PointId& /*id*/) const override {
        return unknown();
    }
    [[nodiscard]] Result<std::size_t> payload_bytes(const model::PointId& /*id*/) const override {
        return unknown();
    }
    [[nodiscard]] Result<std::unique_ptr<SelectedPoints>> matching(
        const model::Filter& /*filter*/) const override {
        return unknown();
    }
    [[nodiscard]] Result<bool> matches(const model::PointId& /*id*/,
                                       const model::Filter& /*filter*/) const override {
        return unknown();
    }

  private:
    static Error unknown() { return {ErrorCode::kInternal, "an update depends on the state"}; }
};

/// Returns whether the operation's mutations are independent of the shard's state.
bool resolvable_now(const model::UpdateOperation& operation) {
    if (const auto* put = std::get_if<model::UpsertPoints>(&operation))
        return !put->update_filter && put->mode == model::UpdateMode::kUpsert;
    const auto* remove = std::get_if<model::DeletePoints>(&operation);
    return remove != nullptr && !std::holds_alternative<model::Filter>(remove->selector);
}

/// The largest log record that replication messages can carry.
constexpr std::size_t kRecordBytesMax = 60U << 20;

Result<replication::Mutation> encode_bounded(const segment::Mutation& mutation) {
    std::string bytes;
    segment::encode_mutation(mutation, bytes);
    if (bytes.size() > kRecordBytesMax) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("one point takes {} bytes, more than the {} that the replicas of "
                                 "a shard can exchange",
                                 bytes.size(), kRecordBytesMax)};
    }
    return std::make_shared<const std::string>(std::move(bytes));
}

replication::Mutation no_op_mutation() {
    std::string bytes;
    segment::encode_mutation(segment::NoOp{}, bytes);
    return std::make_shared<const std::string>(std::move(bytes));
}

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

Error not_primary(PeerId primary) {
    return WriteFailure{WriteFailure::Kind::kRejected, primary, "this replica is not the primary"}
        .to_error();
}

WriteFailure rejection_of(const Error& error, PeerId primary) {
    const bool disk = error.code == ErrorCode::kInsufficientStorage;
    const auto kind = disk                    ? WriteFailure::Kind::kCannotLog
                      : error.retry_after_sec ? WriteFailure::Kind::kBackpressure
                                              : WriteFailure::Kind::kRejected;
    return {kind, primary, error.message};
}

WriteFailure failure_of(const replication::WriteResponse& response) {
    using replication::WriteStatus;
    switch (response.kind) {
        case WriteStatus::kRejected:
            return {WriteFailure::Kind::kRejected, response.primary,
                    "this replica stopped being the primary"};
        case WriteStatus::kNoMajority:
            return {WriteFailure::Kind::kNoMajority, response.primary,
                    "replicas are unresponsive, and there is no quorum to change the replica set"};
        case WriteStatus::kCannotLog:
            return {WriteFailure::Kind::kCannotLog, response.primary,
                    "the disk of the primary is full"};
        default:
            return {WriteFailure::Kind::kUnknown, response.primary,
                    "the primary changed meanwhile"};
    }
}

}  // namespace

ReplicatedUpdates::ReplicatedUpdates(const MutationLimits& limits)
    : limits_(limits), origin_(Random::entropy() | 1) {}

Result<std::vector<replication::Mutation>> ReplicatedUpdates::resolve_now(
    model::UpdateOperation operation, const model::CollectionParams& params,
    std::optional<Error>& client_error) const {
    const AllPointsExist state;
    std::vector<replication::Mutation> mutations;
    QD_ASSIGN(auto resolution, Resolution::start(std::move(operation), params, state, limits_));
    while (true) {
        QD_ASSIGN(const auto mutation, resolution.next());
        if (!mutation) break;
        QD_ASSIGN(auto record, encode_bounded(*mutation));
        mutations.push_back(std::move(record));
    }
    client_error = std::move(resolution.client_error());
    return mutations;
}

void ReplicatedUpdates::take(PendingUpdate update, replication::Replica& replica,
                             const ShardData& data, const Params& params) {
    const auto waiter = update.waiter;
    if (replica.role() != replication::Role::kPrimary)
        return waiter->respond(not_primary(replica.set().primary));
    replication::Operation operation;
    operation.id = update.id.origin != 0 ? update.id : OperationId{origin_, ++operations_};
    operation.wait = waiter->waits();
    operation.existing_seq = data.log().find(operation.id);
    InFlightUpdate in_flight;
    in_flight.waiter = waiter;
    in_flight.held = std::move(update.held);
    if (!operation.existing_seq && resolvable_now(update.operation)) {
        auto mutations = catch_out_of_memory([&] {
            return resolve_now(std::move(update.operation), *params, in_flight.client_error);
        });
        if (!mutations.ok()) return waiter->respond(std::move(mutations).error());
        if (mutations->empty() && in_flight.client_error && waiter->waits())
            return waiter->respond(std::move(*in_flight.client_error));
        if (mutations->empty()) mutations->push_back(no_op_mutation());
        operation.mutation = std::move(mutations->back());
        mutations->pop_back();
        operation.before = std::move(*mutations);
    } else {
        in_flight.operation = std::move(update.operation);
    }
    propose(std::move(operation), std::move(in_flight), replica);
}

void ReplicatedUpdates::take(Merge merge, replication::Replica& replica, const ShardData& data) {
    if (replica.role() != replication::Role::kPrimary)
        return merge.waiter->respond(not_primary(replica.set().primary));
    replication::Operation operation;
    operation.id = merge.id;
    operation.existing_seq = data.log().find(merge.id);
    InFlightUpdate in_flight;
    in_flight.waiter = merge.waiter;
    in_flight.merge = std::move(merge);
    propose(std::move(operation), std::move(in_flight), replica);
}

void ReplicatedUpdates::propose(replication::Operation operation, InFlightUpdate in_flight,
                                replication::Replica& replica) {
    const auto ticket = next_ticket_++;
    operation.ticket = ticket;
    const auto primary = replica.set().primary;
    if (auto proposed = replica.propose(std::move(operation)); !proposed.ok())
        return in_flight.waiter->respond(rejection_of(proposed.error(), primary).to_error());
    in_flight_.emplace(ticket, std::move(in_flight));
}

Result<std::vector<replication::MergedEntry>> ReplicatedUpdates::decide(Merge& merge,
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

Result<ReplicatedUpdates::Step> ReplicatedUpdates::next_step(InFlightUpdate& in_flight,
                                                             const ShardData& data,
                                                             const Params& params) const {
    if (!in_flight.resolving) {
        in_flight.resolving = std::make_unique<Resolving>(
            Resolving{params, SegmentState(data.segment()), {}, false, false});
        auto& resolving = *in_flight.resolving;
        QD_ASSIGN(auto started, Resolution::start(std::move(*in_flight.operation),
                                                  *resolving.params, resolving.state, limits_));
        resolving.resolution.emplace(std::move(started));
        in_flight.operation.reset();
    }
    auto& resolving = *in_flight.resolving;
    if (resolving.only_error_left) return Step{};
    // A vacuum may have replaced the segment since the previous mutation.
    resolving.state.rebind(data.segment());
    QD_ASSIGN(const auto mutation, resolving.resolution->next());
    if (mutation && !resolving.resolution->finished()) {
        resolving.logged = true;
        QD_ASSIGN(auto record, encode_bounded(*mutation));
        return Step{std::move(record), true};
    }
    if (mutation) {
        QD_ASSIGN(const auto extra, resolving.resolution->next());
        if (extra)
            return Error{ErrorCode::kInternal, "a finished update produced another mutation"};
    }
    in_flight.client_error = std::move(resolving.resolution->client_error());
    if (mutation) {
        QD_ASSIGN(auto record, encode_bounded(*mutation));
        return Step{std::move(record), false};
    }
    if (!resolving.logged && in_flight.client_error && in_flight.waiter->waits()) {
        // The error reveals state, so return it only once a committed entry proves that this
        // replica is still the primary. The entry has no id, so a retry elsewhere is evaluated
        // again.
        resolving.only_error_left = true;
        return Step{no_op_mutation(), true};
    }
    return Step{no_op_mutation(), false};
}

Status ReplicatedUpdates::resolve(std::uint64_t ticket, replication::Replica& replica,
                                  const ShardData& data, const Params& params) {
    const auto found = in_flight_.find(ticket);
    if (found == in_flight_.end()) {
        replica.resolved(ticket, nullptr);
        return {};
    }
    if (auto& merge = found->second.merge) {
        auto entries = catch_out_of_memory([&] { return decide(*merge, data); });
        if (entries.ok()) {
            replica.merged(ticket, std::move(*entries));
            return {};
        }
        found->second.client_error = entries.error();
        replica.resolved(ticket, nullptr);
        return entries.error().code == ErrorCode::kChecksum ? Status(std::move(entries).error())
                                                            : Status();
    }
    auto step = catch_out_of_memory([&] { return next_step(found->second, data, params); });
    if (step.ok()) {
        replica.resolved(ticket, std::move(step->mutation), step->more);
        return {};
    }
    found->second.client_error = step.error();
    replica.resolved(ticket, nullptr);
    return step.error().code == ErrorCode::kChecksum ? Status(std::move(step).error()) : Status();
}

void ReplicatedUpdates::respond(const replication::WriteResponse& response) {
    auto node = in_flight_.extract(response.ticket);
    if (node.empty()) return;
    auto& in_flight = node.mapped();
    if (response.kind == replication::WriteStatus::kDone) {
        in_flight.waiter->respond_done(response.seq, std::move(in_flight.client_error));
    } else if (response.kind == replication::WriteStatus::kNothingToLog && in_flight.client_error) {
        in_flight.waiter->respond(std::move(*in_flight.client_error));
    } else {
        in_flight.waiter->respond(failure_of(response).to_error());
    }
}

void ReplicatedUpdates::fail_all(const WriteFailure& failure) {
    for (auto& [ticket, in_flight] : std::exchange(in_flight_, {}))
        in_flight.waiter->respond(failure.to_error());
}

}  // namespace qdrantd::shard
