// SPDX-License-Identifier: Apache-2.0
// Registers each group of handlers with the router, and declares the helpers that they share.
// Ownership: the handlers borrow `services`, which must outlive the router.
#pragma once

#include <string>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/http/message.hpp"
#include "api/rest/http/query_params.hpp"
#include "api/rest/http/router.hpp"

namespace qdrantd::rest {

struct Services {
    cluster::PointService& points;
    cluster::QueryService& queries;
    cluster::CollectionService& collections;
    cluster::ClusterService& cluster;
    const Options& options;
    const ResponseBudget& response_budget;
    cluster::SnapshotService* snapshots = nullptr;
    cluster::HealthService* health = nullptr;
    cluster::BackupService* backups = nullptr;
    cluster::UsageService* usage_service = nullptr;
};

using ServiceHandler = void (*)(const Services&, Request&, Responder);

inline void add_route(Router& router, const Services& services, Method method,
                      std::string_view pattern, ServiceHandler handler) {
    router.add(method, pattern, [&services, handler](Request& request, Responder responder) {
        handler(services, request, std::move(responder));
    });
}

/// A handler that returns the error of a malformed request instead of responding. REQUIRES: it
/// returns success once it has used the responder.
using DecodingHandler = Status (*)(const Services&, Request&, Responder&);

inline void add_route(Router& router, const Services& services, Method method,
                      std::string_view pattern, DecodingHandler handler) {
    router.add(method, pattern, [&services, handler](Request& request, Responder responder) {
        const auto status = handler(services, request, responder);
        if (!status.ok()) responder.reject(status.error());
    });
}

void add_service_routes(Router& router, const Services& services);
void add_web_ui_routes(Router& router, const Services& services);
void add_metrics_routes(Router& router, const Services& services);
void add_telemetry_routes(Router& router, const Services& services);
void add_cluster_routes(Router& router, const Services& services);
void add_placement_routes(Router& router, const Services& services);
void add_collection_cluster_routes(Router& router, const Services& services);
void add_collection_routes(Router& router, const Services& services);
void add_optimization_routes(Router& router, const Services& services);
void add_truncate_routes(Router& router, const Services& services);
void add_memory_routes(Router& router, const Services& services);
void add_memory_budget_routes(Router& router, const Services& services);
void add_point_read_routes(Router& router, const Services& services);
void add_query_routes(Router& router, const Services& services);
void add_point_update_routes(Router& router, const Services& services);
/// REQUIRES: `services.snapshots` is not null.
void add_snapshot_routes(Router& router, const Services& services);
void add_partial_snapshot_routes(Router& router, const Services& services);
/// REQUIRES: `services.backups` is not null.
void add_backup_routes(Router& router, const Services& services);
/// REQUIRES: `services.usage_service` is not null.
void add_profiler_routes(Router& router, const Services& services);
/// REQUIRES: the cluster service has quotas.
void add_quota_routes(Router& router, const Services& services);
void add_audit_routes(Router& router, const Services& services);
void add_diagnostics_routes(Router& router, const Services& services);
/// Registers 501 responses for optional routes. A real handler that is added later replaces them.
void add_unimplemented_routes(Router& router);

Result<PeerId> parse_peer_id(const std::string& text);

/// Returns the deadline of a request that changes metadata, from its query string.
inline Result<Deadline> admin_deadline(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.admin_deadline();
}

inline Result<bool> query_flag(const Request& request, std::string_view name, bool fallback) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    return params.flag(name, fallback);
}

/// Creates the usage report and attaches it to the responder. The report is detailed if
/// `explain_requested` is set. Returns null if neither explain nor hardware reporting is on.
std::shared_ptr<model::RequestReport> report_of(const Services& services, bool explain_requested,
                                                Responder& responder);

/// Builds the context of a read from its query string and headers, and attaches the response's
/// memory reservation to the responder.
Result<cluster::ReadContext> read_context(const Services& services, const Request& request,
                                          Responder& responder);

/// Decodes the request body. Out-of-range values are returned as an error too.
template <typename T>
Result<T> decode_body(Request& request, Result<T> (*decode)(const JsonValue&)) {
    ValidationIssues issues;
    QD_ASSIGN(const JsonValue root, request.parser->parse(request.body, issues));
    auto decoded = decode(root);
    if (decoded.ok()) QD_TRY(issues.status());
    return decoded;
}

/// A decoded body, with the shard keys of each request in it.
template <typename T>
struct KeyedRequest {
    T body;
    std::vector<model::ShardKeySelector> keys;
    bool explain_requested = false;  // the body's `explain` flag
};
using ShardKeyDecoder = Result<std::vector<model::ShardKeySelector>> (*)(const JsonValue&);

template <typename T>
Result<KeyedRequest<T>> decode_keyed_request(Request& request,
                                             Result<T> (*decode)(const JsonValue&),
                                             ShardKeyDecoder decode_keys = shard_keys_of_request) {
    ValidationIssues issues;
    QD_ASSIGN(const JsonValue root, request.parser->parse(request.body, issues));
    QD_ASSIGN(auto body, decode(root));
    QD_TRY(issues.status());
    QD_ASSIGN(auto keys, decode_keys(root));
    QD_ASSIGN(const bool explain_requested, is_explain_requested(root));
    return KeyedRequest<T>{std::move(body), std::move(keys), explain_requested};
}

}  // namespace qdrantd::rest
