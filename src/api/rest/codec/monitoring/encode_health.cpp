// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_health.hpp"

#include <fmt/format.h>

#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

using cluster::Finding;

void append_sentence(std::string& out, std::string_view name, std::string_view text) {
    out += fmt::format(R"(,"{}":)", name);
    if (text.empty()) {
        out += "null";
    } else {
        append_json_string(out, text);
    }
}

void append_finding(std::string& out, const Finding& finding) {
    out +=
        fmt::format(R"({{"kind":"{}","severity":"{}","since":)",
                    cluster::finding_name(finding.kind), cluster::severity_name(finding.severity));
    append_timestamp(out, finding.since);
    append_sentence(out, "message", finding.message);
    append_sentence(out, "next", finding.next);
    append_sentence(out, "action", finding.action);
    if (!finding.collection.empty()) append_sentence(out, "collection", finding.collection);
    if (finding.shard) out += fmt::format(R"(,"shard_id":{})", finding.shard->value);
    if (finding.peer) out += fmt::format(R"(,"peer_id":{})", finding.peer->value);
    if (finding.replicas) {
        out += fmt::format(R"(,"copies":{},"copies_wanted":{})", finding.replicas->there,
                           finding.replicas->wanted);
    }
    out.push_back('}');
}

}  // namespace

void append_health(std::string& out, const cluster::ClusterHealth& health) {
    out += fmt::format(R"({{"verdict":"{}")", cluster::verdict_name(health.verdict));
    append_sentence(out, "summary", health.summary);
    out += fmt::format(R"(,"peer_id":{},"checked_at":)", health.peer.value);
    append_timestamp(out, health.checked);
    out += fmt::format(R"(,"number_of_peers":{},"silent_peers":[)", health.peers);
    std::string_view comma;
    for (const auto peer : health.unresponsive) {
        out += fmt::format("{}{}", comma, peer.value);
        comma = ",";
    }
    out += fmt::format(R"(],"number_of_findings":{},"findings":[)", health.found());
    comma = "";
    for (const auto& finding : health.findings) {
        out += comma;
        append_finding(out, finding);
        comma = ",";
    }
    out += "]}";
}

}  // namespace qdrantd::rest
