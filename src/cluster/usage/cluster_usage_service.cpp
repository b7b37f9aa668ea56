// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/cluster_usage_service.hpp"

#include <algorithm>
#include <iterator>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kVersion = 1;

Error corrupt() { return {ErrorCode::kFormat, "what another peer tells of costs is damaged"}; }

/// One for each field, with the time of the newest.
void merge(std::vector<UnindexedField>& fields) {
    std::map<std::pair<std::string, model::JsonPath>, UnindexedField> merged;
    for (auto& field : fields) {
        auto& known = merged[{field.collection, field.field}];
        if (known.collection.empty() || known.at < field.at) known = std::move(field);
    }
    fields.clear();
    for (auto& [name, field] : merged)
        fields.push_back(std::move(field));
}

}  // namespace

std::string encode(const UsageReport& told) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kVersion);
    out.varint(told.requests.size());
    for (const auto& request : told.requests) {
        for (const auto* text : {&request.collection, &request.name, &request.body})
            out.str(*text);
        out.varint(static_cast<std::uint64_t>(request.took.count()));
        out.varint(static_cast<std::uint64_t>(request.at));
        out.varint(request.count);
    }
    out.varint(told.fields.size());
    for (const auto& field : told.fields) {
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
    if (in.u8() != kVersion) return corrupt();
    UsageReport told;
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        SlowRequest request;
        for (auto* text : {&request.collection, &request.name, &request.body})
            *text = in.str();
        request.took = Duration(static_cast<std::int64_t>(in.varint()));
        request.at = static_cast<std::int64_t>(in.varint());
        request.count = in.varint();
        told.requests.push_back(std::move(request));
    }
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        UnindexedField field;
        field.collection = in.str();
        QD_ASSIGN(field.field, model::JsonPath::parse(in.str()));
        field.at = static_cast<std::int64_t>(in.varint());
        for (auto choices = in.varint(); choices > 0 && in.ok(); --choices) {
            QD_ASSIGN(auto schema, model::decode_field_schema(in.str()));
            field.choices.push_back(std::move(schema));
        }
        told.fields.push_back(std::move(field));
    }
    if (!in.ok()) return corrupt();
    return told;
}

void ClusterUsageService::register_handlers(CallTable& table) {
    table.serve(CallKind::kUsageStats, [this](PeerId, const std::string& body, Deadline,
                                         Reply<std::string> reply) {
        ByteReader in(body);
        const auto ask = static_cast<RequestKind>(in.u8());
        if (ask == RequestKind::kClearFields) deps_.tracker->clear_unindexed_fields();
        reply(encode(ask == RequestKind::kGetReport
                         ? UsageReport{deps_.tracker->slow_requests(), deps_.tracker->unindexed_fields()}
                         : UsageReport()));
    });
}

void ClusterUsageService::request_from_peers(RequestKind ask, Reply<std::vector<UsageReport>> reply) const {
    const auto others = deps_.calls != nullptr ? deps_.others() : std::vector<PeerId>();
    const auto gather = Gather<UsageReport>::make(others.size(), std::move(reply));
    const std::string body(1, static_cast<char>(ask));
    const auto deadline = Deadline::after(kPeerTimeout);
    std::size_t place = 0;
    for (const auto peer : others) {
        deps_.calls->call(
            peer, CallKind::kUsageStats, body, deadline,
            [peer, part = gather->part(place++)](const Result<std::string>& answer) mutable {
                // Older versions tell nothing.
                auto told =
                    answer.ok() ? decode_usage_report(*answer) : Result<UsageReport>(answer.error());
                if (!told.ok()) return part(UsageReport());
                for (auto& request : told->requests)
                    request.peer = peer;
                part(*std::move(told));
            });
    }
}

void ClusterUsageService::slow_requests(Reply<std::vector<SlowRequest>> reply) {
    auto own = deps_.tracker->slow_requests();
    if (deps_.calls != nullptr) {
        for (auto& request : own)
            request.peer = deps_.self;
    }
    request_from_peers(RequestKind::kGetReport, [own = std::move(own), reply = std::move(reply)](
                               Result<std::vector<UsageReport>> others) mutable {
        if (!others.ok()) return reply(std::move(others).error());
        for (auto& told : *others)
            std::move(told.requests.begin(), told.requests.end(), std::back_inserter(own));
        std::stable_sort(own.begin(), own.end(),
                         [](const auto& a, const auto& b) { return a.took > b.took; });
        reply(std::move(own));
    });
}

void ClusterUsageService::unindexed_fields(Reply<std::vector<UnindexedField>> reply) {
    request_from_peers(RequestKind::kGetReport, [own = deps_.tracker->unindexed_fields(), reply = std::move(reply)](
                               Result<std::vector<UsageReport>> others) mutable {
        if (!others.ok()) return reply(std::move(others).error());
        for (auto& told : *others)
            std::move(told.fields.begin(), told.fields.end(), std::back_inserter(own));
        merge(own);
        reply(std::move(own));
    });
}

void ClusterUsageService::clear_unindexed_fields(Reply<bool> reply) {
    deps_.tracker->clear_unindexed_fields();
    request_from_peers(RequestKind::kClearFields,
               [reply = std::move(reply)](const Result<std::vector<UsageReport>>& others) mutable {
                   if (!others.ok()) return reply(others.error());
                   reply(true);
               });
}

}  // namespace qdrantd::cluster
