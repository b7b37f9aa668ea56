// SPDX-License-Identifier: Apache-2.0
// Handlers for GET /telemetry and GET /cluster/telemetry. The parts that a level requires are
// fetched concurrently.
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

constexpr std::uint64_t kCollectionsLevel = 1;
/// From this level on, telemetry includes what other peers report about themselves.
constexpr std::uint64_t kPeersLevel = 3;
constexpr std::uint64_t kOptimizationsLevel = 4;

/// Returns the identity of this process, which never changes.
const ProcessIdentity& this_process() {
    static const ProcessIdentity process = [] {
        // A random UUID of version 4 (RFC 9562).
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
void retain_visible(const access::Caller& caller, std::map<std::string, Value>& by_collection) {
    std::erase_if(by_collection,
                  [&](const auto& entry) { return !access::can_see(caller, entry.first); });
}

Result<TelemetryRequest> parse_telemetry_request(const Request& request,
                                                 const QueryParams& params) {
    TelemetryRequest selection;
    QD_ASSIGN(selection.level, params.details_level());
    QD_ASSIGN(selection.anonymize, params.flag("anonymize", false));
    QD_ASSIGN(selection.per_collection, params.flag("per_collection", false));
    selection.caller = request.caller;
    return selection;
}

/// The state of one request. Each part of `data` is filled in separately, on any thread.
struct TelemetryState {
    const Services& services;
    const TelemetryRequest selection;
    const Deadline deadline;
    TelemetryData data;
};
using TelemetryStatePtr = std::shared_ptr<TelemetryState>;
using TelemetryFetches = std::vector<UniqueFunction<void(Reply<std::monostate>)>>;

/// Returns a callback that stores its value in `target`. A failed part is omitted, because the rest
/// is still useful.
template <typename Target, typename Value>
Reply<Value> store_in(TelemetryStatePtr state, Target& target, Reply<std::monostate> done) {
    return
        [state = std::move(state), &target, done = std::move(done)](Result<Value> value) mutable {
            if (value.ok()) target = *std::move(value);
            done(std::monostate());
        };
}

void fetch_collections(const TelemetryStatePtr& state, TelemetryFetches& fetches) {
    using cluster::CollectionClusterInfo;
    using cluster::CollectionInfo;
    using Infos = std::vector<cluster::ShardOptimizationInfo>;
    auto& service = state->services.collections;
    for (auto& entry : state->data.collections) {
        fetches.emplace_back([state, &entry, &service](Reply<std::monostate> done) {
            service.get(entry.name, store_in<std::optional<CollectionInfo>, CollectionInfo>(
                                        state, entry.info, std::move(done)));
        });
        fetches.emplace_back([state, &entry, &service](Reply<std::monostate> done) {
            service.cluster_info(
                entry.name, false, state->deadline,
                store_in<std::optional<CollectionClusterInfo>, CollectionClusterInfo>(
                    state, entry.replicas, std::move(done)));
        });
        if (state->selection.level < kOptimizationsLevel) continue;
        fetches.emplace_back([state, &entry, &service](Reply<std::monostate> done) {
            service.shard_optimizations(
                entry.name, state->deadline,
                store_in<Infos, Infos>(state, entry.optimization_info, std::move(done)));
        });
    }
}

/// Fetches the user-defined keys of the cluster metadata.
void fetch_metadata_keys(const TelemetryStatePtr& state, Reply<std::monostate> done) {
    state->services.cluster.list_keys(
        [state, done = std::move(done)](Result<std::vector<std::string>> keys) mutable {
            if (!keys.ok()) return done(std::monostate());
            auto gather = Gather<std::optional<std::string>>::make(
                keys->size(), [state, keys = *keys, done = std::move(done)](
                                  Result<std::vector<std::optional<std::string>>> values) mutable {
                    for (std::size_t i = 0; values.ok() && i < keys.size(); ++i) {
                        if ((*values)[i]) state->data.keys.emplace(keys[i], *(*values)[i]);
                    }
                    done(std::monostate());
                });
            std::size_t index = 0;
            for (const auto& key : *keys)
                state->services.cluster.get_key(key, gather->part(index++));
        });
}

void fetch_cluster(const TelemetryStatePtr& state, TelemetryFetches& fetches) {
    fetches.emplace_back(
        [state](Reply<std::monostate> done) { fetch_metadata_keys(state, std::move(done)); });
    if (state->selection.level < kPeersLevel) return;
    fetches.emplace_back([state](Reply<std::monostate> done) {
        state->services.cluster.peers_health(state->deadline,
                                             store_in<std::optional<PeersHealth>, PeersHealth>(
                                                 state, state->data.health, std::move(done)));
    });
}

/// Fills in the data that is available locally without waiting.
void fill_local_telemetry(TelemetryState& state) {
    auto& data = state.data;
    const auto& services = state.services;
    data.process = this_process();
    data.cluster = services.cluster.info();
    if (services.snapshots != nullptr) data.snapshots = services.snapshots->counts();
    if (services.usage_service != nullptr) data.usage = services.usage_service->usage();
    retain_visible(*state.selection.caller, data.snapshots);
    retain_visible(*state.selection.caller, data.usage);
    data.memory = metrics::read_allocator_statistics();
    if (auto* quotas = services.cluster.quotas()) data.quotas = quotas->here();
    const auto& statistics = *services.options.statistics;
    data.rest = statistics.rest.read();
    data.grpc = statistics.grpc.read();
    if (!state.selection.per_collection) return;
    data.rest_by_collection = statistics.rest.read_by_collection();
    data.grpc_by_collection = statistics.grpc.read_by_collection();
}

void gather_telemetry(const TelemetryStatePtr& state, Responder responder) {
    TelemetryFetches fetches;
    const bool sees_cluster =
        state->data.cluster.enabled &&
        state->selection.caller->global_access != access::GlobalAccess::kListed;
    if (state->selection.level >= kCollectionsLevel) {
        fetch_collections(state, fetches);
        if (sees_cluster) fetch_cluster(state, fetches);
    }
    auto gather = Gather<std::monostate>::make(
        fetches.size(), [state, responder = std::move(responder)](
                            const Result<std::vector<std::monostate>>&) mutable {
            if (state->selection.anonymize) anonymize_telemetry(state->data);
            responder.ok([&](JsonWriter& out) {
                append_telemetry(out, state->services.options, state->selection, state->data);
            });
        });
    for (std::size_t i = 0; i < fetches.size(); ++i)
        fetches[i](gather->part(i));
}

void telemetry(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto selection = parse_telemetry_request(request, *params);
    if (!selection.ok()) return responder.reject(selection.error());
    const auto context = params->read_context(services.options.read_timeout);
    if (!context.ok()) return responder.reject(context.error());
    const auto state = std::make_shared<TelemetryState>(
        TelemetryState{services, *selection, context->deadline, {}});
    services.collections.list([state, responder = std::move(responder)](
                                  const Result<std::vector<std::string>>& names) mutable {
        if (!names.ok()) return responder.error(names.error());
        for (const auto& name : *names) {
            if (access::can_see(*state->selection.caller, name))
                state->data.collections.push_back({name, {}, {}, {}});
        }
        fill_local_telemetry(*state);
        gather_telemetry(state, std::move(responder));
    });
}

void distributed_telemetry(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    // The level is only validated. The lowest level, 2, already includes everything.
    if (const auto level = params->details_level(); !level.ok()) {
        return responder.reject(level.error());
    }
    const auto context = params->read_context(services.options.read_timeout);
    if (!context.ok()) return responder.reject(context.error());
    const auto cluster_error = [] {
        return Error{ErrorCode::kInternal, "Could not get telemetry from cluster"};
    };
    if (!services.cluster.info().enabled) return responder.error(cluster_error());
    services.cluster.peers_health(
        context->deadline,
        [&services, cluster_error, deadline = context->deadline, caller = request.caller,
         responder = std::move(responder)](Result<PeersHealth> health) mutable {
            if (!health.ok()) return responder.error(health.error());
            const bool any = std::any_of(health->begin(), health->end(),
                                         [](const auto& peer) { return peer.second.responsive; });
            if (!any) return responder.error(cluster_error());
            fetch_all_replicas(
                services.collections, true, deadline,
                [responder = std::move(responder), caller = std::move(caller),
                 peers = *std::move(health)](Result<ReplicasByCollection> replicas) mutable {
                    if (!replicas.ok()) return responder.error(replicas.error());
                    retain_visible(*caller, *replicas);
                    const bool all = caller->global_access != access::GlobalAccess::kListed;
                    responder.ok([&](JsonWriter& out) {
                        append_distributed_telemetry(out, *replicas, all ? &peers : nullptr);
                    });
                });
        });
}

}  // namespace

void add_telemetry_routes(Router& router, const Services& services) {
    static_cast<void>(this_process());  // records the start time
    add_route(router, services, Method::kGet, "/telemetry", telemetry);
    add_route(router, services, Method::kGet, "/cluster/telemetry", distributed_telemetry);
}

}  // namespace qdrantd::rest
