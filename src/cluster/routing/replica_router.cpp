// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/replica_router.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/gather.hpp>

#include "cluster/routing/routed_read.hpp"
#include "cluster/routing/routed_write.hpp"

namespace qdrantd::cluster {

namespace {

ReplicaRouter::Dependencies with_defaults(ReplicaRouter::Dependencies deps) {
    QD_ASSERT(deps.retries != nullptr);
    if (!deps.in_flight) deps.in_flight = std::make_shared<InFlightRequests>();
    return deps;
}

/// A stale replica still knows the approximate point count, so the info is returned with a failure
/// that says why requests for the points fail.
Reply<collection::ShardResponse> adding_failure(std::shared_ptr<ReplicaRouter::Shared> shared,
                                                Reply<collection::ShardResponse> reply) {
    return [shared = std::move(shared),
            reply = std::move(reply)](Result<collection::ShardResponse> response) mutable {
        const auto pass = shared->enter();
        auto* info = response.ok() ? &std::get<shard::ShardInfo>(*response) : nullptr;
        if (pass && info != nullptr && info->failure.empty()) {
            if (auto unreachable = all_unreachable_error(shared->deps))
                info->failure = std::move(unreachable->message);
        }
        reply(std::move(response));
    };
}

}  // namespace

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

ReplicaRouter::ReplicaRouter(Dependencies deps)
    : shared_(std::make_shared<Shared>(with_defaults(std::move(deps)))) {}

Status ReplicaRouter::usable() const {
    const auto pass = shared_->enter();
    if (!pass) return InFlightRequests::stopping();
    if (auto unreachable = all_unreachable_error(shared_->deps)) return std::move(*unreachable);
    return {};
}

void ReplicaRouter::update(model::WriteBatch batch, collection::WriteOptions options,
                           Reply<model::UpdateResult> reply) {
    RoutedWrite::start(shared_, std::move(batch), options, std::move(reply));
}

void ReplicaRouter::read(collection::SharedRequest request, collection::ReadOptions options,
                         Reply<collection::ShardResponse> reply) {
    if (std::holds_alternative<collection::InfoRequest>(*request))
        reply = adding_failure(shared_, std::move(reply));
    route_read(shared_, std::move(request), std::move(options), std::move(reply));
}

void ReplicaRouter::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                                 Deadline deadline, Reply<OpSeq> reply) {
    reply = shared_->deps.in_flight->track(std::move(reply));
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
                // The peer went down meanwhile and will build the index when it returns.
                const auto callback_pass = shared->enter();
                if (callback_pass && !indexed.ok() && is_replica_specific(indexed.error()) &&
                    peer != shared->deps.self && shared->deps.connection_refused(peer))
                    indexed = OpSeq();
                part(Result<Result<OpSeq>>(std::move(indexed)));
            });
    }
}

}  // namespace qdrantd::cluster
