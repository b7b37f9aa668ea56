// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/replica_router.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

#include "cluster/routing/routed_read.hpp"
#include "cluster/routing/routed_write.hpp"

namespace qdrantd::cluster {

namespace {

using replication::ReplicaState;

constexpr Duration kSuspicionPeriod = std::chrono::seconds(3);

ReplicaRouter::Dependencies with_defaults(ReplicaRouter::Dependencies deps) {
    QD_ASSERT(deps.retries != nullptr);
    if (!deps.open) deps.open = std::make_shared<InFlightRequests>();
    return deps;
}

}  // namespace

std::vector<PeerId> plan_read(ReplicaRouter::Shared& shared, ReadPlan plan, std::uint64_t affinity,
                              TimePoint now) {
    const auto& deps = shared.deps;
    const auto set = deps.set();
    std::vector<PeerId> members;
    std::vector<PeerId> others;  // lagging replicas, the last resort
    for (const auto& replica : set->replicas) {
        if (replica.state == ReplicaState::kDropped || replica.state == ReplicaState::kListener)
            continue;
        (replica.in_sync ? members : others).push_back(replica.peer);
    }
    std::erase_if(members, [&](PeerId peer) { return is_unresponsive(deps, peer); });
    std::erase_if(others, [&](PeerId peer) { return is_unresponsive(deps, peer); });
    std::map<PeerId, TimePoint> suspects;
    if (set->replicas.size() > 1) suspects = *shared.suspects.read();
    const auto is_bad = [&](PeerId peer) {
        const auto entry = suspects.find(peer);
        return (entry != suspects.end() && entry->second > now) || deps.connection_refused(peer);
    };
    // A replica whose index is still catching up searches slowly.
    enum class Health : std::uint8_t { kGood, kSlow, kBad };
    using Rank = std::pair<Health, std::uint64_t>;
    const auto rank = [&](PeerId peer) -> Rank {
        auto health =
            set->find(peer)->state == ReplicaState::kActive ? Health::kGood : Health::kSlow;
        if (peer != deps.self && is_bad(peer)) health = Health::kBad;
        if (affinity != 0) return {health, checksum64(std::to_string(peer.value), affinity)};
        if (peer == deps.self) return {health, 0};
        return {health, peer == set->primary ? 1 : 2};
    };
    const auto by_rank = [&](PeerId a, PeerId b) { return rank(a) < rank(b); };
    std::stable_sort(members.begin(), members.end(), by_rank);
    if (plan == ReadPlan::kResponsiveInSync)
        std::erase_if(members, [&](PeerId peer) { return peer != deps.self && is_bad(peer); });
    if (plan != ReadPlan::kStale) return members;
    std::stable_sort(others.begin(), others.end(), by_rank);
    members.insert(members.end(), others.begin(), others.end());
    return members;
}

bool redirect_to_primary(ReplicaRouter::Shared& shared, std::vector<PeerId>& plan, TimePoint now) {
    const auto& deps = shared.deps;
    const auto set = deps.set();
    if (plan.size() < 2 || plan[0] != deps.self || plan[1] != set->primary) return false;
    // The primary may rank second only because no better replica exists.
    if (set->find(plan[1])->state != ReplicaState::kActive || deps.connection_refused(plan[1]))
        return false;
    {
        const auto suspects = shared.suspects.read();
        const auto entry = suspects->find(plan[1]);
        if (entry != suspects->end() && entry->second > now) return false;
    }
    const auto local = deps.replica_on(deps.self);
    if (!local || !local->has_unapplied_entries()) return false;
    if (++shared.redirected_reads > kRedirectedReadsMax) {
        --shared.redirected_reads;
        return false;
    }
    std::swap(plan[0], plan[1]);
    return true;
}

bool is_unresponsive(const ReplicaRouter::Dependencies& deps, PeerId peer) {
    return peer != deps.self && deps.unresponsive(peer) && !deps.connection_refused(peer);
}

bool is_unreachable(const ReplicaRouter::Dependencies& deps, PeerId peer) {
    return peer != deps.self && (deps.connection_refused(peer) || deps.unresponsive(peer));
}

std::optional<Error> all_unreachable_error(const ReplicaRouter::Dependencies& deps) {
    std::string peers;
    bool all_down = true;
    for (const auto& replica : deps.set()->replicas) {
        if (!replica.in_sync) continue;
        if (!is_unreachable(deps, replica.peer)) return std::nullopt;
        all_down = all_down && deps.connection_refused(replica.peer);
        peers += fmt::format("{}{}", peers.empty() ? "" : ", ", replica.peer.value);
    }
    if (peers.empty()) return no_active_replica(deps);
    return Error{ErrorCode::kUnavailable,
                 fmt::format("shard {} is on peer {}, which {}", deps.shard.value, peers,
                             all_down ? "is not running" : "is not responding")};
}

Error no_active_replica(const ReplicaRouter::Dependencies& deps) {
    return {ErrorCode::kInternal,
            fmt::format("The replica set for shard {} on peer {} has no active replica",
                        deps.shard.value, deps.self.value)};
}

bool is_replica_specific(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kIo || error.code == ErrorCode::kChecksum ||
           error.code == ErrorCode::kInternal || error.code == ErrorCode::kCancelled ||
           error.code == ErrorCode::kPreconditionFailed;
}

bool may_catch_up(const Error& error) { return error.code == ErrorCode::kPreconditionFailed; }

bool is_shard_moving(const Error& error) {
    return error.code == ErrorCode::kUnavailable &&
           (error.reason == ErrorReason::kShardNotOnPeer ||
            error.reason == ErrorReason::kCollectionClosing);
}

void record_unresponsive_peers(const ReplicaRouter::Dependencies& deps, ReadFailures& read) {
    for (const auto& replica : deps.set()->replicas) {
        if (!replica.in_sync || !is_unresponsive(deps, replica.peer)) continue;
        read.attempted.insert(replica.peer);
        read.failures[replica.peer] = "the peer is not responding";
        if (!read.last) read.last = Error{ErrorCode::kUnavailable, read.failures[replica.peer]};
    }
}

Error read_error(const ReplicaRouter::Shared& shared, const ReadFailures& read) {
    const auto& last = read.last;
    if (last && !may_catch_up(*last)) {
        auto error = *last;
        error.message = fmt::format("{} of {} read operations failed:", read.failures.size(),
                                    read.attempted.size());
        for (const auto& [peer, failure] : read.failures)
            error.message += fmt::format("\n  peer {}: {}", peer.value, failure);
        return error;
    }
    const auto& deps = shared.deps;
    if (last)
        return {ErrorCode::kUnavailable,
                fmt::format("shard {}: {}", deps.shard.value, last->message)};
    return {
        ErrorCode::kInternal,
        fmt::format("The replica set for shard {} on peer {} does not have enough active replicas",
                    deps.shard.value, deps.self.value)};
}

void suspect(ReplicaRouter::Shared& shared, PeerId peer, TimePoint now) {
    (*shared.suspects.lock())[peer] = now + kSuspicionPeriod;
}

ReplicaRouter::ReplicaRouter(Dependencies deps)
    : shared_(std::make_shared<Shared>(with_defaults(std::move(deps)))) {}

Status ReplicaRouter::usable() const {
    const auto pass = shared_->enter();
    if (!pass) return InFlightRequests::stopping();
    if (auto unreachable = all_unreachable_error(shared_->deps)) return std::move(*unreachable);
    return {};
}

void ReplicaRouter::update(model::UpdateOperation operation, collection::WriteOptions options,
                           Reply<model::UpdateResult> reply) {
    RoutedWrite::start(shared_, std::move(operation), options, std::move(reply));
}

namespace {

using collection::ShardClient;

template <typename Request, typename T>
void read(const std::shared_ptr<ReplicaRouter::Shared>& shared,
          void (ShardClient::*method)(Request, collection::ReadOptions, Reply<T>), Request request,
          const collection::ReadOptions& options, Reply<T> reply) {
    RoutedRead<T>::start(
        shared, options, StaleReadPolicy::kWhenPartitioned,
        [method, request = std::move(request)](auto& replica, auto read_options, auto on_result) {
            (replica.*method)(request, read_options, std::move(on_result));
        },
        std::move(reply));
}

}  // namespace

void ReplicaRouter::query(model::QueryRequest request, collection::ReadOptions options,
                          Reply<std::vector<model::ScoredPoint>> reply) {
    read(shared_, &ShardClient::query, std::move(request), options, std::move(reply));
}

void ReplicaRouter::term_statistics(model::QueryRequest request, collection::ReadOptions options,
                                    Reply<model::TermStatistics> reply) {
    read(shared_, &ShardClient::term_statistics, std::move(request), options, std::move(reply));
}

void ReplicaRouter::retrieve(model::RetrieveRequest request, collection::ReadOptions options,
                             Reply<std::vector<model::Record>> reply) {
    read(shared_, &ShardClient::retrieve, std::move(request), options, std::move(reply));
}

void ReplicaRouter::scroll(model::ScrollRequest request, collection::ReadOptions options,
                           Reply<model::ScrollPage> reply) {
    read(shared_, &ShardClient::scroll, std::move(request), options, std::move(reply));
}

void ReplicaRouter::count(model::CountRequest request, collection::ReadOptions options,
                          Reply<std::uint64_t> reply) {
    read(shared_, &ShardClient::count, std::move(request), options, std::move(reply));
}

void ReplicaRouter::facet(model::FacetRequest request, collection::ReadOptions options,
                          Reply<std::vector<model::FacetHit>> reply) {
    read(shared_, &ShardClient::facet, std::move(request), options, std::move(reply));
}

void ReplicaRouter::info(collection::ReadOptions options, Reply<shard::ShardInfo> reply) {
    // A stale replica still knows the approximate point count, so the info is returned with a
    // failure that says why requests for the points fail.
    auto add_failure = [shared = shared_,
                        reply = std::move(reply)](Result<shard::ShardInfo> info) mutable {
        const auto pass = shared->enter();
        if (pass && info.ok() && info->failure.empty()) {
            if (auto unreachable = all_unreachable_error(shared->deps))
                info->failure = std::move(unreachable->message);
        }
        reply(std::move(info));
    };
    RoutedRead<shard::ShardInfo>::start(
        shared_, options, StaleReadPolicy::kAfterFirstRound,
        [](auto& replica, auto read_options, auto on_result) {
            replica.info(read_options, std::move(on_result));
        },
        std::move(add_failure));
}

void ReplicaRouter::sizes(collection::ReadOptions options, Reply<model::StoredSizes> reply) {
    RoutedRead<model::StoredSizes>::start(
        shared_, options, StaleReadPolicy::kAfterFirstRound,
        [](auto& replica, auto read_options, auto on_result) {
            replica.sizes(read_options, std::move(on_result));
        },
        std::move(reply));
}

void ReplicaRouter::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                                 Deadline deadline, Reply<OpSeq> reply) {
    reply = shared_->deps.open->track(std::move(reply));
    const auto pass = shared_->enter();
    if (!pass) return reply(InFlightRequests::stopping());
    std::vector<std::pair<PeerId, std::shared_ptr<collection::ShardClient>>> replicas;
    const auto& deps = shared_->deps;
    for (const auto& replica : deps.set()->replicas) {
        if (!replica.in_sync ||
            (replica.peer != deps.self && deps.connection_refused(replica.peer)))
            continue;
        if (auto client = deps.replica_on(replica.peer))
            replicas.emplace_back(replica.peer, std::move(client));
    }
    auto gather = Gather<Result<OpSeq>>::make(
        replicas.size(),
        [reply = std::move(reply)](Result<std::vector<Result<OpSeq>>> results) mutable {
            Result<OpSeq> combined = OpSeq();
            for (auto& result : *results) {
                if (!result.ok() && !is_replica_specific(result.error()))
                    return reply(std::move(result));
                if (!result.ok()) {
                    combined = Error{ErrorCode::kTimeout,
                                     "a replica did not respond: " + result.error().message};
                } else if (combined.ok()) {
                    combined = std::max(*combined, *result);
                }
            }
            reply(std::move(combined));
        });
    std::size_t number = 0;
    for (const auto& [peer, replica] : replicas) {
        replica->when_indexed(
            path, schema, deadline,
            [part = gather->part(number++), shared = shared_,
             peer = peer](Result<OpSeq> indexed) mutable {
                // The peer went down meanwhile and will build the index when it
                // returns.
                const auto callback_pass = shared->enter();
                if (callback_pass && !indexed.ok() && is_replica_specific(indexed.error()) &&
                    peer != shared->deps.self && shared->deps.connection_refused(peer))
                    indexed = OpSeq();
                part(Result<Result<OpSeq>>(std::move(indexed)));
            });
    }
}

}  // namespace qdrantd::cluster
