// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_updates.hpp"

#include <fmt/format.h>

#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>

#include "shard/degraded/divergent_log_merge.hpp"

namespace qdrantd::shard {

namespace {

using Kind = WriteFailure::Kind;

/// Every point exists, and nothing else is known: removing one that does not changes nothing.
class AnyState final : public PointsState {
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

/// What it does is known without the shard's state.
bool resolvable_now(const model::UpdateOperation& operation) {
    if (const auto* put = std::get_if<model::UpsertPoints>(&operation))
        return !put->update_filter && put->mode == model::UpdateMode::kUpsert;
    const auto* remove = std::get_if<model::DeletePoints>(&operation);
    return remove != nullptr && !std::holds_alternative<model::Filter>(remove->selector);
}

/// What a record of the log may have for the messages of copies to carry it.
constexpr std::size_t kRecordBytesMax = 60U << 20;

Result<replication::Mutation> encoded(const segment::Mutation& mutation) {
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

replication::Mutation no_effect() {
    std::string bytes;
    segment::encode_mutation(segment::NoOp{}, bytes);
    return std::make_shared<const std::string>(std::move(bytes));
}

/// What a merge asks, of the applied state.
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
    /// An operation often wrote many of the points.
    Result<WriteTime> time_of(OpSeq seq) {
        const auto existing_seq = times_.find(seq);
        if (existing_seq != times_.end()) return existing_seq->second;
        QD_ASSIGN(const auto time, data_.times().of(seq));
        times_.emplace(seq, time);
        return time;
    }

    const ShardData& data_;
    const std::shared_ptr<segment::Segment> segment_;
    std::map<OpSeq, WriteTime> times_;
};

Error not_primary(PeerId primary) {
    return WriteFailure{Kind::kRejected, primary, "this replica is not the primary"}.to_error();
}

WriteFailure refused(const Error& error, PeerId primary) {
    const bool disk = error.code == ErrorCode::kInsufficientStorage;
    const auto kind = disk                    ? Kind::kCannotLog
                      : error.retry_after_sec ? Kind::kBackpressure
                                              : Kind::kRejected;
    return {kind, primary, error.message};
}

WriteFailure failure_of(const replication::WriteResponse& answer) {
    using replication::WriteStatus;
    switch (answer.kind) {
        case WriteStatus::kRejected:
            return {Kind::kRejected, answer.primary, "this replica stopped being the primary"};
        case WriteStatus::kNoMajority:
            return {Kind::kNoMajority, answer.primary,
                    "replicas do not answer, and no majority of peers can change the set"};
        case WriteStatus::kCannotLog:
            return {Kind::kCannotLog, answer.primary, "the disk of the primary is full"};
        default:
            return {Kind::kUnknown, answer.primary, "the primary changed meanwhile"};
    }
}

}  // namespace

ReplicatedUpdates::ReplicatedUpdates(const MutationLimits& limits)
    : limits_(limits), origin_(Random::entropy() | 1) {}

Result<std::vector<replication::Mutation>> ReplicatedUpdates::resolve_now(
    model::UpdateOperation operation, const model::CollectionParams& params,
    std::optional<Error>& client_error) const {
    const AnyState state;
    std::vector<replication::Mutation> mutations;
    QD_ASSIGN(auto resolution, Resolution::start(std::move(operation), params, state, limits_));
    while (true) {
        QD_ASSIGN(const auto mutation, resolution.next());
        if (!mutation) break;
        QD_ASSIGN(auto record, encoded(*mutation));
        mutations.push_back(std::move(record));
    }
    client_error = std::move(resolution.client_error());
    return mutations;
}

void ReplicatedUpdates::take(PendingUpdate update, replication::Replica& replica,
                             const ShardData& data, const Params& params) {
    const auto waiter = update.waiter;
    if (replica.role() != replication::Role::kPrimary)
        return waiter->answer(not_primary(replica.set().primary));
    replication::Operation operation;
    operation.id = update.id.origin != 0 ? update.id : OperationId{origin_, ++operations_};
    operation.wait = waiter->waits();
    operation.existing_seq = data.log().find(operation.id);
    InFlightUpdate kept;
    kept.waiter = waiter;
    kept.held = std::move(update.held);
    if (!operation.existing_seq && resolvable_now(update.operation)) {
        auto mutations = catch_out_of_memory(
            [&] { return resolve_now(std::move(update.operation), *params, kept.client_error); });
        if (!mutations.ok()) return waiter->answer(std::move(mutations).error());
        if (mutations->empty() && kept.client_error && waiter->waits())
            return waiter->answer(std::move(*kept.client_error));
        if (mutations->empty()) mutations->push_back(no_effect());
        operation.mutation = std::move(mutations->back());
        mutations->pop_back();
        operation.before = std::move(*mutations);
    } else {
        kept.operation = std::move(update.operation);
    }
    propose(std::move(operation), std::move(kept), replica);
}

void ReplicatedUpdates::take(Merge merge, replication::Replica& replica, const ShardData& data) {
    if (replica.role() != replication::Role::kPrimary)
        return merge.waiter->answer(not_primary(replica.set().primary));
    replication::Operation operation;
    operation.id = merge.id;
    operation.existing_seq = data.log().find(merge.id);
    InFlightUpdate kept;
    kept.waiter = merge.waiter;
    kept.merge = std::move(merge);
    propose(std::move(operation), std::move(kept), replica);
}

void ReplicatedUpdates::propose(replication::Operation operation, InFlightUpdate kept,
                                replication::Replica& replica) {
    const auto ticket = next_ticket_++;
    operation.ticket = ticket;
    const auto primary = replica.set().primary;
    if (auto proposed = replica.propose(std::move(operation)); !proposed.ok())
        return kept.waiter->answer(refused(proposed.error(), primary).to_error());
    in_flight_.emplace(ticket, std::move(kept));
}

Result<std::vector<replication::MergedEntry>> ReplicatedUpdates::decide(Merge& merge,
                                                                        const ShardData& data) {
    StoredWrites here(data);
    QD_ASSIGN(auto decision, decide_merge(merge.entries, data.log().epoch_history(), here));
    merge.entries.clear();
    *merge.outcome = std::move(decision.outcome);
    for (auto& entry : decision.entries) {
        // The same operation was carried out here, too.
        if (data.log().find(entry.id)) entry.id = {};
    }
    return std::move(decision.entries);
}

Result<ReplicatedUpdates::Step> ReplicatedUpdates::next_step(InFlightUpdate& kept, const ShardData& data,
                                                             const Params& params) const {
    if (!kept.resolving) {
        kept.resolving = std::make_unique<Resolving>(
            Resolving{params, SegmentState(data.segment()), {}, false, false});
        auto& resolving = *kept.resolving;
        QD_ASSIGN(auto started, Resolution::start(std::move(*kept.operation), *resolving.params,
                                                  resolving.state, limits_));
        resolving.resolution.emplace(std::move(started));
        kept.operation.reset();
    }
    auto& resolving = *kept.resolving;
    if (resolving.only_error_left) return Step{};
    // It may have been rebuilt since the effect before.
    resolving.state.rebind(data.segment());
    QD_ASSIGN(const auto mutation, resolving.resolution->next());
    if (mutation && !resolving.resolution->finished()) {
        resolving.logged = true;
        QD_ASSIGN(auto record, encoded(*mutation));
        return Step{std::move(record), true};
    }
    if (mutation) {
        QD_ASSIGN(const auto none, resolving.resolution->next());
        if (none) return Error{ErrorCode::kInternal, "an update went on behind its end"};
    }
    kept.client_error = std::move(resolving.resolution->client_error());
    if (mutation) {
        QD_ASSIGN(auto record, encoded(*mutation));
        return Step{std::move(record), false};
    }
    if (!resolving.logged && kept.client_error && kept.waiter->waits()) {
        // It tells of the state, so it is told once an entry shows that this copy still reigns.
        // That has no id: a retry elsewhere is evaluated anew.
        resolving.only_error_left = true;
        return Step{no_effect(), true};
    }
    return Step{no_effect(), false};
}

Status ReplicatedUpdates::resolve(std::uint64_t ticket, replication::Replica& replica,
                                  const ShardData& data, const Params& params) {
    const auto at = in_flight_.find(ticket);
    if (at == in_flight_.end()) {
        replica.resolved(ticket, nullptr);
        return {};
    }
    if (auto& merge = at->second.merge) {
        auto entries = catch_out_of_memory([&] { return decide(*merge, data); });
        if (entries.ok()) {
            replica.merged(ticket, std::move(*entries));
            return {};
        }
        at->second.client_error = entries.error();
        replica.resolved(ticket, nullptr);
        return entries.error().code == ErrorCode::kChecksum ? Status(std::move(entries).error())
                                                            : Status();
    }
    auto step = catch_out_of_memory([&] { return next_step(at->second, data, params); });
    if (step.ok()) {
        replica.resolved(ticket, std::move(step->mutation), step->more);
        return {};
    }
    at->second.client_error = step.error();
    replica.resolved(ticket, nullptr);
    return step.error().code == ErrorCode::kChecksum ? Status(std::move(step).error()) : Status();
}

void ReplicatedUpdates::answer(const replication::WriteResponse& answer) {
    auto node = in_flight_.extract(answer.ticket);
    if (node.empty()) return;
    auto& kept = node.mapped();
    if (answer.kind == replication::WriteStatus::kDone) {
        kept.waiter->answer_done(answer.seq, std::move(kept.client_error));
    } else if (answer.kind == replication::WriteStatus::kNothingToLog && kept.client_error) {
        kept.waiter->answer(std::move(*kept.client_error));
    } else {
        kept.waiter->answer(failure_of(answer).to_error());
    }
}

void ReplicatedUpdates::fail_all(const WriteFailure& failure) {
    for (auto& [ticket, kept] : std::exchange(in_flight_, {}))
        kept.waiter->answer(failure.to_error());
}

}  // namespace qdrantd::shard
