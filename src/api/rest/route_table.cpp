// SPDX-License-Identifier: Apache-2.0
#include "api/rest/route_table.hpp"

#include <algorithm>
#include <array>

namespace qdrantd::rest {

namespace {

using enum Method;
using enum access::Permission;

#define QD_COLLECTION "/collections/{collection_name}"
#define QD_SHARD QD_COLLECTION "/shards/{shard_id}"

constexpr std::array kServer{
    Route{kGet, "/", kOpen, ""},
    Route{kHead, "/", kOpen, ""},
    Route{kGet, "/healthz", kOpen, ""},
    Route{kHead, "/healthz", kOpen, ""},
    Route{kGet, "/livez", kOpen, ""},
    Route{kHead, "/livez", kOpen, ""},
    Route{kGet, "/readyz", kOpen, ""},
    Route{kHead, "/readyz", kOpen, ""},
    Route{kGet, "/dashboard", kOpen, ""},
    Route{kHead, "/dashboard", kOpen, ""},
    Route{kGet, "/openapi.json", kOpen, ""},
    Route{kGet, "/metrics", kReadAll, ""},
    Route{kHead, "/metrics", kReadAll, ""},
    Route{kGet, "/telemetry", kAny, ""},
    Route{kGet, "/issues", kAny, "list_issues"},
    Route{kDelete, "/issues", kManage, "clear_issues"},
    Route{kGet, "/logger", kReadAll, "get_logger"},
    Route{kPost, "/logger", kManage, "update_logger"},
    Route{kGet, "/debugger", kManage, "get_debugger"},
    Route{kPatch, "/debugger", kManage, "update_debugger"},
    Route{kGet, "/stacktrace", kManage, "get_stacktrace"},
    Route{kGet, "/profiler/slow_requests", kManage, "get_slow_requests"},
    Route{kPost, "/audit/logs", kManage, "query_audit_log"},
    Route{kGet, "/memory", kReadAll, "get_memory_budget"},
    Route{kGet, "/quotas", kReadAll, "get_quotas"},
    Route{kPut, "/quotas", kManage, "update_quotas"},
    Route{kGet, "/cluster", kReadAll, "get_cluster"},
    Route{kGet, "/cluster/telemetry", kAny, ""},
    Route{kGet, "/cluster/health", kReadAll, "get_cluster_health"},
    Route{kHead, "/cluster/health", kReadAll, "get_cluster_health"},
    Route{kGet, "/cluster/autopilot", kReadAll, "get_autopilot"},
    Route{kPost, "/cluster/autopilot", kManage, "update_autopilot"},
    Route{kPost, "/cluster/recover", kManage, "recover_cluster"},
    Route{kDelete, "/cluster/peer/{peer_id}", kManage, "remove_peer"},
    Route{kGet, "/cluster/peer/{peer_id}/drain", kReadAll, "get_drain"},
    Route{kPost, "/cluster/peer/{peer_id}/drain", kManage, "begin_drain"},
    Route{kDelete, "/cluster/peer/{peer_id}/drain", kManage, "end_drain"},
    Route{kGet, "/cluster/metadata/keys", kReadAll, "list_metadata_keys"},
    Route{kGet, "/cluster/metadata/keys/{key}", kReadAll, "get_metadata_key"},
    Route{kPut, "/cluster/metadata/keys/{key}", kManage, "update_metadata_key"},
    Route{kDelete, "/cluster/metadata/keys/{key}", kManage, "delete_metadata_key"},
    Route{kGet, "/backups", kReadAll, "list_backups"},
    Route{kPost, "/backups", kManage, "create_backup"},
    Route{kGet, "/backups/{backup_name}", kReadAll, "get_backup"},
    Route{kDelete, "/backups/{backup_name}", kManage, "delete_backup"},
    Route{kPost, "/backups/{backup_name}/verify", kManage, "verify_backup"},
    Route{kPost, "/backups/{backup_name}/restore", kManage, "restore_backup"},
    Route{kGet, "/snapshots", kReadAll, "list_snapshots"},
    Route{kPost, "/snapshots", kManage, "create_snapshot"},
    Route{kGet, "/snapshots/{snapshot_name}", kReadAll, "get_snapshot"},
    Route{kHead, "/snapshots/{snapshot_name}", kReadAll, "get_snapshot"},
    Route{kDelete, "/snapshots/{snapshot_name}", kManage, "delete_snapshot"},
    Route{kGet, "/collections", kAny, "list_collections"},
    Route{kGet, "/aliases", kAny, "list_aliases"},
    Route{kPost, "/collections/aliases", kManage, "change_aliases"},
};

constexpr std::array kCollection{
    Route{kGet, QD_COLLECTION, kRead, "get_collection"},
    Route{kPut, QD_COLLECTION, kManage, "create_collection"},
    Route{kPatch, QD_COLLECTION, kManage, "update_collection"},
    Route{kDelete, QD_COLLECTION, kManage, "delete_collection"},
    Route{kGet, QD_COLLECTION "/exists", kRead, "collection_exists"},
    Route{kGet, QD_COLLECTION "/aliases", kRead, "list_aliases"},
    Route{kGet, QD_COLLECTION "/cluster", kReadExtras, "get_collection_cluster"},
    Route{kPost, QD_COLLECTION "/cluster", kManage, "update_collection_cluster"},
    Route{kGet, QD_COLLECTION "/optimizations", kRead, "get_optimizations"},
    Route{kGet, QD_COLLECTION "/memory", kRead, "get_memory"},
    Route{kPost, QD_COLLECTION "/truncate_unapplied_wal", kManage, "truncate_unapplied_wal"},
    Route{kPut, QD_COLLECTION "/index", kWrite, "create_payload_index"},
    Route{kDelete, QD_COLLECTION "/index/{field_name}", kWrite, "drop_payload_index"},
    Route{kPut, QD_COLLECTION "/vectors/{vector_name}", kWrite, "create_named_vector"},
    Route{kDelete, QD_COLLECTION "/vectors/{vector_name}", kWrite, "delete_named_vector"},
    Route{kGet, QD_COLLECTION "/shards", kRead, "list_shard_keys"},
    Route{kPut, QD_COLLECTION "/shards", kManage, "create_shard_key"},
    Route{kPost, QD_COLLECTION "/shards/delete", kManage, "drop_shard_key"},
};

constexpr std::array kPoints{
    Route{kGet, QD_COLLECTION "/points/{id}", kRead, "retrieve"},
    Route{kPost, QD_COLLECTION "/points", kRead, "retrieve"},
    Route{kPut, QD_COLLECTION "/points", kWritePoints, "upsert_points"},
    Route{kPost, QD_COLLECTION "/points/delete", kWritePoints, "delete_points"},
    Route{kPut, QD_COLLECTION "/points/vectors", kWritePoints, "update_vectors"},
    Route{kPost, QD_COLLECTION "/points/vectors/delete", kWritePoints, "delete_vectors"},
    Route{kPost, QD_COLLECTION "/points/payload", kWritePoints, "set_payload"},
    Route{kPut, QD_COLLECTION "/points/payload", kWritePoints, "overwrite_payload"},
    Route{kPost, QD_COLLECTION "/points/payload/delete", kWritePoints, "delete_payload"},
    Route{kPost, QD_COLLECTION "/points/payload/clear", kWritePoints, "clear_payload"},
    Route{kPost, QD_COLLECTION "/points/batch", kWritePoints, "update_batch"},
    Route{kPost, QD_COLLECTION "/points/scroll", kRead, "scroll"},
    Route{kPost, QD_COLLECTION "/points/count", kRead, "count"},
    Route{kPost, QD_COLLECTION "/points/query", kRead, "query_batch"},
    Route{kPost, QD_COLLECTION "/points/query/batch", kRead, "query_batch"},
    Route{kPost, QD_COLLECTION "/points/query/groups", kRead, "group"},
    Route{kPost, QD_COLLECTION "/points/search", kRead, "core_search_batch"},
    Route{kPost, QD_COLLECTION "/points/search/batch", kRead, "core_search_batch"},
    Route{kPost, QD_COLLECTION "/points/search/groups", kRead, "group"},
    Route{kPost, QD_COLLECTION "/points/search/matrix/pairs", kRead, "search_points_matrix"},
    Route{kPost, QD_COLLECTION "/points/search/matrix/offsets", kRead, "search_points_matrix"},
    Route{kPost, QD_COLLECTION "/points/recommend", kRead, "recommend"},
    Route{kPost, QD_COLLECTION "/points/recommend/batch", kRead, "recommend_batch"},
    Route{kPost, QD_COLLECTION "/points/recommend/groups", kRead, "group"},
    Route{kPost, QD_COLLECTION "/points/discover", kRead, "discover"},
    Route{kPost, QD_COLLECTION "/points/discover/batch", kRead, "discover_batch"},
    Route{kPost, QD_COLLECTION "/facet", kRead, "facet"},
    Route{kPost, QD_SHARD "/points", kRead, "retrieve"},
    Route{kPost, QD_SHARD "/points/scroll", kRead, "scroll"},
    Route{kPost, QD_SHARD "/points/count", kRead, "count"},
    Route{kPost, QD_SHARD "/cleanup", kWritePoints, "cleanup_shard"},
};

constexpr std::array kSnapshots{
    Route{kGet, QD_COLLECTION "/snapshots", kReadExtras, "list_snapshots"},
    Route{kPost, QD_COLLECTION "/snapshots", kWrite, "create_snapshot"},
    Route{kGet, QD_COLLECTION "/snapshots/{snapshot_name}", kReadExtras, "get_snapshot"},
    Route{kHead, QD_COLLECTION "/snapshots/{snapshot_name}", kReadExtras, "get_snapshot"},
    Route{kDelete, QD_COLLECTION "/snapshots/{snapshot_name}", kWrite, "delete_snapshot"},
    Route{kPut, QD_COLLECTION "/snapshots/recover", kManage, "recover_snapshot"},
    Route{kPost, QD_COLLECTION "/snapshots/upload", kManage, "upload_snapshot"},
    Route{kGet, QD_SHARD "/snapshots", kReadExtras, "list_snapshots"},
    Route{kPost, QD_SHARD "/snapshots", kWrite, "create_snapshot"},
    Route{kGet, QD_SHARD "/snapshots/{snapshot_name}", kReadExtras, "get_snapshot"},
    Route{kHead, QD_SHARD "/snapshots/{snapshot_name}", kReadExtras, "get_snapshot"},
    Route{kDelete, QD_SHARD "/snapshots/{snapshot_name}", kWrite, "delete_snapshot"},
    Route{kPut, QD_SHARD "/snapshots/recover", kManage, "recover_snapshot"},
    Route{kPost, QD_SHARD "/snapshots/upload", kManage, "upload_snapshot"},
    Route{kGet, QD_SHARD "/snapshot", kWrite, "stream_snapshot"},
    Route{kGet, QD_SHARD "/snapshot/partial/manifest", kReadAll, "get_snapshot_manifest"},
    Route{kPost, QD_SHARD "/snapshot/partial/create", kWrite, "create_partial_snapshot"},
    Route{kPost, QD_SHARD "/snapshot/partial/recover", kManage, "recover_partial_snapshot"},
    Route{kPost, QD_SHARD "/snapshot/partial/recover_from", kManage, "recover_partial_snapshot"},
};

#undef QD_SHARD
#undef QD_COLLECTION

template <std::size_t... kSizes>
constexpr auto join(const std::array<Route, kSizes>&... parts) {
    std::array<Route, (kSizes + ...)> all{};
    auto* to = all.data();
    ((to = std::copy(parts.begin(), parts.end(), to)), ...);
    return all;
}

constexpr auto kRoutes = join(kServer, kCollection, kPoints, kSnapshots);

}  // namespace

std::span<const Route> all_routes() { return kRoutes; }

const Route* find_route(Method method, std::string_view pattern) {
    const auto* found = std::find_if(kRoutes.begin(), kRoutes.end(), [&](const Route& route) {
        return route.method == method && route.pattern == pattern;
    });
    return found == kRoutes.end() ? nullptr : &*found;
}

}  // namespace qdrantd::rest
