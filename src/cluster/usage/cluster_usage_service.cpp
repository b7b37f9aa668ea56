// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/cluster_usage_service.hpp"

#include <algorithm>
#include <iterator>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kUsageReportVersion = 1;

Error malformed_usage_report() {
    return {ErrorCode::kFormat, "malformed usage report from another peer"};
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

std::string encode(const UsageReport& report) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kUsageReportVersion);
    out.varint(report.requests.size());
    for (const auto& request : report.requests) {
        for (const auto* text : {&request.collection, &request.name, &request.body})
            out.str(*text);
        out.varint(static_cast<std::uint64_t>(request.took.count()));
        out.varint(static_cast<std::uint64_t>(request.at));
        out.varint(request.count);
    }
    out.varint(report.fields.size());
    for (const auto& field : report.fields) {
        out.str(field.collection);
        out.str(field.field.to_string());
        out.varint(static_cast<std::uint64_t>(field.at));
        out.varint(field.choices.size());
        for (const auto& schema : field.choices)
            out.str(model::encode_field_schema(schema));
    }
    return bytes;
}

Result<UsageReport> decode_usage_report(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kUsageReportVersion) return malformed_usage_report();
    UsageReport report;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        SlowRequest request;
        for (auto* text : {&request.collection, &request.name, &request.body})
            *text = in.str();
        request.took = Duration(static_cast<std::int64_t>(in.varint()));
        request.at = static_cast<std::int64_t>(in.varint());
        request.count = in.varint();
        report.requests.push_back(std::move(request));
    }
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        UnindexedField field;
        field.collection = in.str();
        QD_ASSIGN(field.field, model::JsonPath::parse(in.str()));
        field.at = static_cast<std::int64_t>(in.varint());
        for (auto choices = in.varint(); choices > 0 && in.ok(); --choices) {
            QD_ASSIGN(auto schema, model::decode_field_schema(in.str()));
            field.choices.push_back(std::move(schema));
        }
        report.fields.push_back(std::move(field));
    }
    if (!in.ok()) return malformed_usage_report();
    return report;
}

void ClusterUsageService::register_handlers(CallTable& table) {
    table.serve(CallKind::kUsageStats,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    ByteReader in(body);
                    const auto kind = static_cast<RequestKind>(in.u8());
                    if (kind == RequestKind::kClearFields) deps_.tracker->clear_unindexed_fields();
                    reply(encode(kind == RequestKind::kGetReport
                                     ? UsageReport{deps_.tracker->slow_requests(),
                                                   deps_.tracker->unindexed_fields()}
                                     : UsageReport()));
                });
}

void ClusterUsageService::request_from_peers(RequestKind kind,
                                             Reply<std::vector<UsageReport>> reply) const {
    const auto others = deps_.calls != nullptr ? deps_.others() : std::vector<PeerId>();
    const auto gather = Gather<UsageReport>::make(others.size(), std::move(reply));
    const std::string body(1, static_cast<char>(kind));
    const auto deadline = Deadline::after(kPeerTimeout);
    std::size_t part_index = 0;
    for (const auto peer : others) {
        deps_.calls->call(
            peer, CallKind::kUsageStats, body, deadline,
            [peer, part = gather->part(part_index++)](const Result<std::string>& response) mutable {
                // Older versions send no report.
                auto report = response.ok() ? decode_usage_report(*response)
                                            : Result<UsageReport>(response.error());
                if (!report.ok()) return part(UsageReport());
                for (auto& request : report->requests)
                    request.peer = peer;
                part(*std::move(report));
            });
    }
}

void ClusterUsageService::slow_requests(Reply<std::vector<SlowRequest>> reply) {
    auto local = deps_.tracker->slow_requests();
    if (deps_.calls != nullptr) {
        for (auto& request : local)
            request.peer = deps_.self;
    }
    request_from_peers(
        RequestKind::kGetReport, [local = std::move(local), reply = std::move(reply)](
                                     Result<std::vector<UsageReport>> others) mutable {
            if (!others.ok()) return reply(std::move(others).error());
            for (auto& report : *others)
                std::move(report.requests.begin(), report.requests.end(),
                          std::back_inserter(local));
            std::stable_sort(local.begin(), local.end(),
                             [](const auto& a, const auto& b) { return a.took > b.took; });
            reply(std::move(local));
        });
}

void ClusterUsageService::unindexed_fields(Reply<std::vector<UnindexedField>> reply) {
    request_from_peers(RequestKind::kGetReport,
                       [local = deps_.tracker->unindexed_fields(),
                        reply = std::move(reply)](Result<std::vector<UsageReport>> others) mutable {
                           if (!others.ok()) return reply(std::move(others).error());
                           for (auto& report : *others)
                               std::move(report.fields.begin(), report.fields.end(),
                                         std::back_inserter(local));
                           deduplicate_fields(local);
                           reply(std::move(local));
                       });
}

void ClusterUsageService::clear_unindexed_fields(Reply<bool> reply) {
    deps_.tracker->clear_unindexed_fields();
    request_from_peers(
        RequestKind::kClearFields,
        [reply = std::move(reply)](const Result<std::vector<UsageReport>>& others) mutable {
            if (!others.ok()) return reply(others.error());
            reply(true);
        });
}

}  // namespace qdrantd::cluster
