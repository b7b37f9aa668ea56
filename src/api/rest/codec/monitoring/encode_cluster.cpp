// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_cluster.hpp"

#include <ctime>

#include <fmt/format.h>

#include <qdrantd/consensus/report.hpp>

namespace qdrantd::rest {

namespace {

using consensus::ConsensusStatus;

/// Returns an RFC 3339 timestamp with millisecond precision.
std::string format_unix_ms(std::int64_t unix_ms) {
    const std::time_t seconds = unix_ms / 1000;
    std::tm utc{};
    gmtime_r(&seconds, &utc);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", utc.tm_year + 1900,
                       utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec,
                       unix_ms % 1000);
}

/// The state's tag has the same name as the field that contains it.
void append_thread_status(JsonWriter& out, std::string_view thread_state,
                          std::int64_t last_update_unix_ms, std::string_view error) {
    out.member(
        "consensus_thread_status",
        {{"consensus_thread_status", thread_state},
         {"last_update", only_if(thread_state == "working", format_unix_ms(last_update_unix_ms))},
         {"err", only_if(thread_state == "stopped_with_err", error)}});
}

void append_thread_status(JsonWriter& out, const ConsensusStatus& status) {
    append_thread_status(out, consensus::thread_state_name(status.thread_state),
                         status.last_update_unix_ms, status.thread_error);
}

/// The role is null until the first one is known.
model::JsonLiteral role_of(const ConsensusStatus& status) {
    if (!status.role) return nullptr;
    return consensus::role_name(*status.role);
}

/// A qdrantd extension. Peers at the same index have the same hash, which is a string because
/// JavaScript rounds large numbers.
void append_metadata_state(JsonWriter& out, std::uint64_t applied, std::uint64_t hash) {
    out.member("metadata_state", {{"index", applied}, {"hash", fmt::format("{:016x}", hash)}});
}

void append_peers(JsonWriter& out, const std::map<PeerId, std::string>& peers) {
    out.key("peers").begin_object();
    for (const auto& [id, uri] : peers)
        out.member(std::to_string(id.value), {{"uri", uri}});
    out.end_object();
}

void append_status(JsonWriter& out, const cluster::ClusterInfo& info) {
    const auto& status = info.consensus;
    out.begin_object({{"number_of_peers", info.peers.size()},
                      {"term", status.term},
                      {"commit", status.commit},
                      {"pending_operations", status.pending},
                      {"role", role_of(status)},
                      {"is_voter", status.is_voter},
                      {"peer_id", status.identity.peer}});
    append_thread_status(out, status);
    append_metadata_state(out, status.applied, status.state_hash);
    out.end_object();
}

void append_peer_details(JsonWriter& out, const consensus::PeerReport& report) {
    out.begin_object(
        {{"version", report.version},
         {"role", or_null(unless_empty(report.role))},
         {"is_voter", report.is_voter},
         {"term", report.term},
         {"commit", report.commit},
         {"num_pending_operations", report.commit - std::min(report.commit, report.applied)}});
    append_thread_status(out, report.thread_state, report.last_update_unix_ms, report.thread_error);
    append_metadata_state(out, report.applied, report.state_hash);
    out.end_object();
}

}  // namespace

void append_cluster_info(JsonWriter& out, const cluster::ClusterInfo& info) {
    if (!info.enabled) return out.value({{"status", "disabled"}});
    const auto& status = info.consensus;
    out.begin_object({{"status", "enabled"}, {"peer_id", status.identity.peer}});
    append_peers(out, info.peers);
    out.member("raft_info", {{"term", status.term},
                             {"commit", status.commit},
                             {"pending_operations", status.pending},
                             {"leader", or_null(only_if(status.role.has_value(), status.leader))},
                             {"role", role_of(status)},
                             {"is_voter", status.is_voter}});
    append_thread_status(out, status);
    out.key("message_send_failures").begin_object();
    for (const auto& [uri, failure] : info.send_failures) {
        out.member(uri, {{"count", failure.count},
                         {"latest_error", failure.latest_error},
                         {"latest_error_timestamp", format_unix_ms(failure.latest_error_unix_ms)}});
    }
    out.end_object();
    out.end_object();
}

void append_cluster_telemetry(JsonWriter& out, const cluster::ClusterInfo& info,
                              const ReportedClusterSettings& settings, std::uint64_t level,
                              const PeersHealth* health,
                              const std::map<std::string, std::string>& keys) {
    out.begin_object({{"enabled", info.enabled},
                      {"resharding_enabled", info.enabled && settings.resharding_enabled}});
    if (info.enabled && level >= 1) {
        append_status(out.key("status"), info);
        out.key("metadata").begin_object();
        for (const auto& [key, json] : keys)
            out.member(key, RawJson{json});
        out.end_object();
    }
    if (info.enabled && level >= 2) {
        out.member("config", {{"grpc_timeout_ms", settings.grpc_timeout_ms},
                              {"p2p", {{"connection_pool_size", settings.connection_pool_size}}},
                              {"consensus",
                               {{"max_message_queue_size", settings.max_message_queue_size},
                                {"tick_period_ms", settings.tick_period_ms},
                                {"bootstrap_timeout_sec", settings.bootstrap_timeout_sec}}}});
        append_peers(out, info.peers);
    }
    if (info.enabled && level >= 3 && health != nullptr) {
        out.key("peer_metadata").begin_object();
        for (const auto& [id, peer] : *health) {
            if (peer.responsive)
                out.member(std::to_string(id.value), {{"version", peer.report.version}});
        }
        out.end_object();
    }
    out.end_object();
}

void append_distributed_telemetry(JsonWriter& out, const ReplicasByCollection& collections,
                                  const PeersHealth* health) {
    out.begin_object();
    out.key("collections").begin_object();
    for (const auto& [name, replicas] : collections)
        append_replicas(out.key(name), name, replicas);
    out.end_object();
    if (health != nullptr) {
        out.key("cluster").begin_object({{"enabled", true}, {"number_of_peers", health->size()}});
        out.key("peers").begin_object();
        for (const auto& [id, peer] : *health) {
            out.key(std::to_string(id.value))
                .begin_object({{"uri", peer.uri}, {"responsive", peer.responsive}});
            if (peer.responsive) append_peer_details(out.key("details"), peer.report);
            out.end_object();
        }
        out.end_object();
        out.end_object();
    }
    out.end_object();
}

}  // namespace qdrantd::rest
