// SPDX-License-Identifier: Apache-2.0
// GET /telemetry and GET /cluster/telemetry. What a level wants is asked for side by side.
#include <algorithm>
#include <memory>
#include <variant>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/random.hpp>

#include "api/rest/codec/monitoring/encode_telemetry.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::uint64_t kLevelOfCollections = 1;
/// From this level on telemetry tells what other peers say of themselves.
constexpr std::uint64_t kLevelOfPeers = 3;
constexpr std::uint64_t kLevelOfWork = 4;

/// The same for all answers of this process.
const ProcessIdentity& this_process() {
    static const ProcessIdentity process = [] {
        // Random, as RFC 9562 wants it of version 4.
        const auto high = (Random::entropy() & ~std::uint64_t{0xf000}) | 0x4000;
        const auto low = (Random::entropy() >> 2) | (std::uint64_t{1} << 63);
        return ProcessIdentity{
            fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32, (high >> 16) & 0xffff,
                        high & 0xffff, low >> 48, low & 0xffffffffffff),
            SystemClock::instance().wall_micros()};
    }();
    return process;
}

template <typename Value>
void keep_seen(const access::Caller& caller, std::map<std::string, Value>& by_collection) {
    std::erase_if(by_collection, [&](const auto& one) { return !access::can_see(caller, one.first); });
}

Result<TelemetryRequest> wish_of(const Request& request, const QueryParams& params) {
    TelemetryRequest wish;
    QD_ASSIGN(wish.level, params.details_level());
    QD_ASSIGN(wish.anonymize, params.flag("anonymize", false));
    QD_ASSIGN(wish.per_collection, params.flag("per_collection", false));
    wish.caller = request.caller;
    return wish;
}

/// What was asked for, with room for each part of it: parts come on any thread.
struct AskedTelemetry {
    const Services& services;
    const TelemetryRequest wish;
    const Deadline deadline;
    TelemetryData told;
};
using AskedPtr = std::shared_ptr<AskedTelemetry>;
using PartsAsked = std::vector<UniqueFunction<void(Reply<std::monostate>)>>;

/// Keeps what comes in `place`; what fails is left out, for all else is worth telling.
template <typename Place, typename Value>
Reply<Value> keep_in(AskedPtr asked, Place& place, Reply<std::monostate> done) {
    return [asked = std::move(asked), &place, done = std::move(done)](Result<Value> value) mutable {
        if (value.ok()) place = *std::move(value);
        done(std::monostate());
    };
}

void ask_of_collections(const AskedPtr& asked, PartsAsked& parts) {
    using cluster::CollectionClusterInfo;
    using cluster::CollectionInfo;
    using Works = std::vector<cluster::ShardOptimizationInfo>;
    auto& service = asked->services.collections;
    for (auto& one : asked->told.collections) {
        parts.emplace_back([asked, &one, &service](Reply<std::monostate> done) {
            service.get(one.name, keep_in<std::optional<CollectionInfo>, CollectionInfo>(
                                      asked, one.info, std::move(done)));
        });
        parts.emplace_back([asked, &one, &service](Reply<std::monostate> done) {
            service.cluster_info(
                one.name, false, asked->deadline,
                keep_in<std::optional<CollectionClusterInfo>, CollectionClusterInfo>(
                    asked, one.replicas, std::move(done)));
        });
        if (asked->wish.level < kLevelOfWork) continue;
        parts.emplace_back([asked, &one, &service](Reply<std::monostate> done) {
            service.shard_optimizations(one.name, asked->deadline,
                               keep_in<Works, Works>(asked, one.optimization_info, std::move(done)));
        });
    }
}

/// The keys that users keep in the cluster's metadata.
void ask_of_keys(const AskedPtr& asked, Reply<std::monostate> done) {
    asked->services.cluster.list_keys(
        [asked, done = std::move(done)](Result<std::vector<std::string>> keys) mutable {
            if (!keys.ok()) return done(std::monostate());
            auto gather = Gather<std::optional<std::string>>::make(
                keys->size(), [asked, keys = *keys, done = std::move(done)](
                                  Result<std::vector<std::optional<std::string>>> values) mutable {
                    for (std::size_t i = 0; values.ok() && i < keys.size(); ++i) {
                        if ((*values)[i]) asked->told.keys.emplace(keys[i], *(*values)[i]);
                    }
                    done(std::monostate());
                });
            std::size_t place = 0;
            for (const auto& key : *keys)
                asked->services.cluster.get_key(key, gather->part(place++));
        });
}

void ask_of_cluster(const AskedPtr& asked, PartsAsked& parts) {
    parts.emplace_back(
        [asked](Reply<std::monostate> done) { ask_of_keys(asked, std::move(done)); });
    if (asked->wish.level < kLevelOfPeers) return;
    parts.emplace_back([asked](Reply<std::monostate> done) {
        asked->services.cluster.peers_health(asked->deadline,
                                             keep_in<std::optional<PeersHealth>, PeersHealth>(
                                                 asked, asked->told.health, std::move(done)));
    });
}

/// What is known here without asking.
void tell_at_once(AskedTelemetry& asked) {
    auto& told = asked.told;
    const auto& services = asked.services;
    told.process = this_process();
    told.cluster = services.cluster.info();
    if (services.snapshots != nullptr) told.snapshots = services.snapshots->counts();
    if (services.costs != nullptr) told.usage = services.costs->usage();
    keep_seen(*asked.wish.caller, told.snapshots);
    keep_seen(*asked.wish.caller, told.usage);
    told.memory = metrics::read_allocator_statistics();
    if (auto* quotas = services.cluster.quotas()) told.quotas = quotas->here();
    const auto& served = *services.options.served;
    told.rest = served.rest.read();
    told.grpc = served.grpc.read();
    if (!asked.wish.per_collection) return;
    told.rest_by_collection = served.rest.read_by_collection();
    told.grpc_by_collection = served.grpc.read_by_collection();
}

void gather_telemetry(const AskedPtr& asked, Responder responder) {
    PartsAsked parts;
    const bool sees_cluster =
        asked->told.cluster.enabled && asked->wish.caller->global_access != access::GlobalAccess::kListed;
    if (asked->wish.level >= kLevelOfCollections) {
        ask_of_collections(asked, parts);
        if (sees_cluster) ask_of_cluster(asked, parts);
    }
    auto gather = Gather<std::monostate>::make(
        parts.size(), [asked, responder = std::move(responder)](
                          const Result<std::vector<std::monostate>>&) mutable {
            if (asked->wish.anonymize) anonymize_telemetry(asked->told);
            responder.ok([&](std::string& out) {
                append_telemetry(out, asked->services.options, asked->wish, asked->told);
            });
        });
    for (std::size_t i = 0; i < parts.size(); ++i)
        parts[i](gather->part(i));
}

void telemetry(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto wish = wish_of(request, *params);
    if (!wish.ok()) return responder.reject(wish.error());
    const auto context = params->read_context(services.options.read_timeout);
    if (!context.ok()) return responder.reject(context.error());
    const auto asked =
        std::make_shared<AskedTelemetry>(AskedTelemetry{services, *wish, context->deadline, {}});
    services.collections.list([asked, responder = std::move(responder)](
                                  const Result<std::vector<std::string>>& names) mutable {
        if (!names.ok()) return responder.error(names.error());
        for (const auto& name : *names) {
            if (access::can_see(*asked->wish.caller, name))
                asked->told.collections.push_back({name, {}, {}, {}});
        }
        tell_at_once(*asked);
        gather_telemetry(asked, std::move(responder));
    });
}

void distributed_telemetry(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    // The level is checked only: everything there is to tell is told at the lowest, which is 2.
    if (const auto level = params->details_level(); !level.ok()) {
        return responder.reject(level.error());
    }
    const auto context = params->read_context(services.options.read_timeout);
    if (!context.ok()) return responder.reject(context.error());
    const auto unresponsive = [] {
        return Error{ErrorCode::kInternal, "Could not get telemetry from cluster"};
    };
    if (!services.cluster.info().enabled) return responder.error(unresponsive());
    services.cluster.peers_health(
        context->deadline,
        [&services, unresponsive, deadline = context->deadline, caller = request.caller,
         responder = std::move(responder)](Result<PeersHealth> health) mutable {
            if (!health.ok()) return responder.error(health.error());
            const bool any = std::any_of(health->begin(), health->end(),
                                         [](const auto& peer) { return peer.second.responsive; });
            if (!any) return responder.error(unresponsive());
            fetch_all_replicas(services.collections, true, deadline,
                              [responder = std::move(responder), caller = std::move(caller),
                               peers = *std::move(health)](Result<ReplicasByCollection> replicas) mutable {
                                  if (!replicas.ok()) return responder.error(replicas.error());
                                  keep_seen(*caller, *replicas);
                                  const bool all = caller->global_access != access::GlobalAccess::kListed;
                                  responder.ok([&](std::string& out) {
                                      append_distributed_telemetry(out, *replicas,
                                                                   all ? &peers : nullptr);
                                  });
                              });
        });
}

}  // namespace

void add_telemetry_routes(Router& router, const Services& services) {
    static_cast<void>(this_process());  // it begins now
    add_route(router, services, Method::kGet, "/telemetry", telemetry);
    add_route(router, services, Method::kGet, "/cluster/telemetry", distributed_telemetry);
}

}  // namespace qdrantd::rest
