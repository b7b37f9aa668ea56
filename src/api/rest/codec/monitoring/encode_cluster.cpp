// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_cluster.hpp"

#include <ctime>

#include <fmt/format.h>

#include <qdrantd/consensus/report.hpp>

#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

using consensus::ConsensusStatus;

/// Appends a quoted RFC 3339 timestamp with millisecond precision.
void append_time(std::string& out, std::int64_t unix_ms) {
    const std::time_t seconds = unix_ms / 1000;
    std::tm utc{};
    gmtime_r(&seconds, &utc);
    out += fmt::format(R"("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z")", utc.tm_year + 1900,
                       utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec,
                       unix_ms % 1000);
}

/// The state's tag has the same name as the field that contains it.
void append_thread_status(std::string& out, std::string_view thread_state,
                          std::int64_t last_update_unix_ms, std::string_view error) {
    out += R"("consensus_thread_status":{"consensus_thread_status":)";
    append_json_string(out, thread_state);
    if (thread_state == "working") {
        out += R"(,"last_update":)";
        append_time(out, last_update_unix_ms);
    } else if (thread_state == "stopped_with_err") {
        out += R"(,"err":)";
        append_json_string(out, error);
    }
    out.push_back('}');
}

void append_thread_status(std::string& out, const ConsensusStatus& status) {
    append_thread_status(out, consensus::thread_state_name(status.lane), status.last_update_unix_ms,
                         status.lane_error);
}

/// Appends `"role":"Leader"` or the like, with null until the first role is known.
void append_role(std::string& out, const ConsensusStatus& status) {
    out += R"("role":)";
    if (status.role) {
        append_json_string(out, consensus::role_name(*status.role));
    } else {
        out += "null";
    }
}

void append_peers(std::string& out, const std::map<PeerId, std::string>& peers) {
    out += R"("peers":{)";
    std::string_view comma;
    for (const auto& [id, uri] : peers) {
        out += fmt::format(R"({}"{}":{{"uri":)", comma, id.value);
        append_json_string(out, uri);
        out.push_back('}');
        comma = ",";
    }
    out.push_back('}');
}

void append_raft_info(std::string& out, const ConsensusStatus& status) {
    out += fmt::format(R"("raft_info":{{"term":{},"commit":{},"pending_operations":{},"leader":)",
                       status.term, status.commit, status.pending);
    if (status.role) {
        append_int(out, status.leader.value);
    } else {
        out += "null";
    }
    out.push_back(',');
    append_role(out, status);
    out += status.is_voter ? R"(,"is_voter":true})" : R"(,"is_voter":false})";
}

void append_send_failures(std::string& out,
                          const std::map<std::string, consensus::SendFailure>& failures) {
    out += R"("message_send_failures":{)";
    std::string_view comma;
    for (const auto& [uri, failure] : failures) {
        out += comma;
        append_json_string(out, uri);
        out += fmt::format(R"(:{{"count":{},"latest_error":)", failure.count);
        append_json_string(out, failure.latest_error);
        out += R"(,"latest_error_timestamp":)";
        append_time(out, failure.latest_error_unix_ms);
        out.push_back('}');
        comma = ",";
    }
    out.push_back('}');
}

void append_status(std::string& out, const cluster::ClusterInfo& info) {
    const auto& status = info.consensus;
    out += fmt::format(
        R"("status":{{"number_of_peers":{},"term":{},"commit":{},"pending_operations":{},)",
        info.peers.size(), status.term, status.commit, status.pending);
    append_role(out, status);
    out +=
        fmt::format(R"(,"is_voter":{},"peer_id":{},)", status.is_voter, status.identity.peer.value);
    append_thread_status(out, status);
    // A qdrantd extension. Peers at the same index have the same hash, which is a string because
    // JavaScript rounds large numbers.
    out += fmt::format(R"(,"metadata_state":{{"index":{},"hash":"{:016x}"}}}})", status.applied,
                       status.state_hash);
}

void append_config(std::string& out, const ReportedClusterSettings& settings) {
    out += fmt::format(R"("config":{{"grpc_timeout_ms":{},"p2p":{{"connection_pool_size":{}}},)"
                       R"("consensus":{{"max_message_queue_size":{},"tick_period_ms":{},)"
                       R"("bootstrap_timeout_sec":{}}}}})",
                       settings.grpc_timeout_ms, settings.connection_pool_size,
                       settings.max_message_queue_size, settings.tick_period_ms,
                       settings.bootstrap_timeout_sec);
}

void append_peer_details(std::string& out, const consensus::PeerReport& report) {
    out += R"(,"details":{"version":)";
    append_json_string(out, report.version);
    out += R"(,"role":)";
    if (report.role.empty()) {
        out += "null";
    } else {
        append_json_string(out, report.role);
    }
    const auto pending = report.commit - std::min(report.commit, report.applied);
    out += fmt::format(R"(,"is_voter":{},"term":{},"commit":{},"num_pending_operations":{},)",
                       report.is_voter, report.term, report.commit, pending);
    append_thread_status(out, report.lane, report.last_update_unix_ms, report.lane_error);
    out += fmt::format(R"(,"metadata_state":{{"index":{},"hash":"{:016x}"}}}})", report.applied,
                       report.state_hash);
}

}  // namespace

void append_cluster_info(std::string& out, const cluster::ClusterInfo& info) {
    if (!info.enabled) {
        out += R"({"status":"disabled"})";
        return;
    }
    out += fmt::format(R"({{"status":"enabled","peer_id":{},)", info.consensus.identity.peer.value);
    append_peers(out, info.peers);
    out.push_back(',');
    append_raft_info(out, info.consensus);
    out.push_back(',');
    append_thread_status(out, info.consensus);
    out.push_back(',');
    append_send_failures(out, info.send_failures);
    out.push_back('}');
}

void append_cluster_telemetry(std::string& out, const cluster::ClusterInfo& info,
                              const ReportedClusterSettings& settings, std::uint64_t level,
                              const PeersHealth* health,
                              const std::map<std::string, std::string>& keys) {
    out += fmt::format(R"({{"enabled":{},"resharding_enabled":{})", info.enabled,
                       info.enabled && settings.resharding_enabled);
    if (info.enabled && level >= 1) {
        out.push_back(',');
        append_status(out, info);
        out += R"(,"metadata":{)";
        std::string_view comma;
        for (const auto& [key, json] : keys) {
            out += comma;
            append_json_string(out, key);
            out += ":" + json;
            comma = ",";
        }
        out.push_back('}');
    }
    if (info.enabled && level >= 2) {
        out.push_back(',');
        append_config(out, settings);
        out.push_back(',');
        append_peers(out, info.peers);
    }
    if (info.enabled && level >= 3 && health != nullptr) {
        out += R"(,"peer_metadata":{)";
        std::string_view comma;
        for (const auto& [id, peer] : *health) {
            if (!peer.responsive) continue;
            out += fmt::format(R"({}"{}":{{"version":)", comma, id.value);
            append_json_string(out, peer.report.version);
            out.push_back('}');
            comma = ",";
        }
        out.push_back('}');
    }
    out.push_back('}');
}

void append_distributed_telemetry(std::string& out, const ReplicasByCollection& collections,
                                  const PeersHealth* health) {
    out += R"({"collections":{)";
    std::string_view comma;
    for (const auto& [name, replicas] : collections) {
        out += comma;
        append_json_string(out, name);
        out.push_back(':');
        append_replicas(out, name, replicas);
        comma = ",";
    }
    out.push_back('}');
    if (health == nullptr) {
        out.push_back('}');
        return;
    }
    out += fmt::format(R"(,"cluster":{{"enabled":true,"number_of_peers":{},"peers":{{)",
                       health->size());
    comma = "";
    for (const auto& [id, peer] : *health) {
        out += fmt::format(R"({}"{}":{{"uri":)", comma, id.value);
        append_json_string(out, peer.uri);
        out += peer.responsive ? R"(,"responsive":true)" : R"(,"responsive":false)";
        if (peer.responsive) append_peer_details(out, peer.report);
        out.push_back('}');
        comma = ",";
    }
    out += "}}}";
}

}  // namespace qdrantd::rest
