// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/cluster_usage_service.hpp"

#include <algorithm>
#include <iterator>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kUsageReportVersion = 1;
constexpr Duration kUsageReportTimeout = std::chrono::seconds(2);

enum class UsageRequest : std::uint8_t { kUnknown = 0, kGetReport = 1, kClearFields = 2 };
void serialize(WireCodec& codec, UsageRequest& request) { codec.u8(request); }

constexpr PeerMethod<UsageRequest, UsageReport> kUsageMethod{CallKind::kUsageStats};

/// Applies `request` to this peer.
UsageReport serve_usage_request(UsageTracker& tracker, UsageRequest request) {
    if (request == UsageRequest::kClearFields) tracker.clear_unindexed_fields();
    if (request != UsageRequest::kGetReport) return {};
    return {tracker.slow_requests(), tracker.unindexed_fields()};
}

/// Applies `request` to all peers, and concatenates their reports.
void collect_usage(const ClusterContext& cluster, UsageTracker& tracker, UsageRequest request,
                   UniqueFunction<void(UsageReport)> done) {
    auto local = serve_usage_request(tracker, request);
    for (auto& slow : local.requests) {
        if (cluster.calls != nullptr) slow.peer = cluster.self;
    }
    kUsageMethod.broadcast(
        cluster.calls, cluster.other_members(), request, Deadline::after(kUsageReportTimeout),
        [all = std::move(local), done = std::move(done)](auto responses) mutable {
            for (auto& [peer, report] : responses) {
                if (!report.ok()) continue;
                for (auto& slow : report->requests)
                    all.requests.emplace_back(std::move(slow)).peer = peer;
                std::ranges::move(report->fields, std::back_inserter(all.fields));
            }
            done(std::move(all));
        });
}

/// Keeps only the newest entry for each field.
void deduplicate_fields(std::vector<UnindexedField>& fields) {
    std::map<std::pair<std::string, model::JsonPath>, UnindexedField> merged;
    for (auto& field : fields) {
        auto& newest = merged[{field.collection, field.field}];
        if (newest.collection.empty() || newest.at < field.at) newest = std::move(field);
    }
    fields.clear();
    for (auto& [name, field] : merged)
        fields.push_back(std::move(field));
}

}  // namespace

void serialize(WireCodec& codec, UsageReport& report) {
    codec.constant(kUsageReportVersion);
    codec.list(report.requests, [&](SlowRequest& request) {
        codec.str(request.collection, request.name, request.body);
        codec.varint(request.took, request.at, request.count);
    });
    codec.list(report.fields, [&](UnindexedField& field) {
        codec.str(field.collection);
        codec.as_str(field.field, std::mem_fn(&model::JsonPath::to_string), model::JsonPath::parse);
        codec.varint(field.at);
        codec.list(field.choices, [&](model::FieldSchema& schema) {
            codec.as_str(schema, model::encode_field_schema, model::decode_field_schema);
        });
    });
}

void ClusterUsageService::register_handlers(CallTable& table) {
    kUsageMethod.serve_inline(table, [this](PeerId, UsageRequest request) {
        return serve_usage_request(tracker_, request);
    });
}

void ClusterUsageService::slow_requests(Reply<std::vector<SlowRequest>> reply) {
    collect_usage(cluster_, tracker_, UsageRequest::kGetReport,
                  [reply = std::move(reply)](UsageReport all) mutable {
                      std::ranges::stable_sort(all.requests, std::greater(), &SlowRequest::took);
                      reply(std::move(all.requests));
                  });
}

void ClusterUsageService::unindexed_fields(Reply<std::vector<UnindexedField>> reply) {
    collect_usage(cluster_, tracker_, UsageRequest::kGetReport,
                  [reply = std::move(reply)](UsageReport all) mutable {
                      deduplicate_fields(all.fields);
                      reply(std::move(all.fields));
                  });
}

void ClusterUsageService::clear_unindexed_fields(Reply<bool> reply) {
    collect_usage(cluster_, tracker_, UsageRequest::kClearFields,
                  [reply = std::move(reply)](const UsageReport&) mutable { reply(true); });
}

}  // namespace qdrantd::cluster
