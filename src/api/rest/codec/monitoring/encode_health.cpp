// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_health.hpp"

namespace qdrantd::rest {

namespace {

void append_finding(JsonWriter& out, const cluster::Finding& finding) {
    out.begin_object({{"kind", cluster::finding_name(finding.kind)},
                      {"severity", cluster::severity_name(finding.severity)},
                      {"since", JsonTimestamp{finding.since}},
                      {"message", or_null(unless_empty(finding.message))},
                      {"next", or_null(unless_empty(finding.next))},
                      {"action", or_null(unless_empty(finding.action))},
                      {"collection", unless_empty(finding.collection)},
                      {"shard_id", finding.shard},
                      {"peer_id", finding.peer}});
    if (const auto& replicas = finding.replicas)
        out.members({{"copies", replicas->serving}, {"copies_wanted", replicas->desired}});
    out.end_object();
}

}  // namespace

void append_health(JsonWriter& out, const cluster::ClusterHealth& health) {
    out.begin_object({{"verdict", cluster::verdict_name(health.verdict)},
                      {"summary", or_null(unless_empty(health.summary))},
                      {"peer_id", health.peer},
                      {"checked_at", JsonTimestamp{health.checked}},
                      {"number_of_peers", health.peers}});
    out.key("silent_peers").array(health.unresponsive);
    out.member("number_of_findings", health.found());
    out.key("findings").array(health.findings, append_finding);
    out.end_object();
}

}  // namespace qdrantd::rest
