// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/shard_call.hpp>

#include <array>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

using collection::ShardRequest;
using collection::ShardResponse;

constexpr std::uint8_t kVersion = 1;
// Flags of a read.
constexpr int kStaleAllowed = 1;
constexpr int kIncludeDeferred = 2;  // set only for collections that defer points
constexpr int kReported = 4;         // older peers ignore this flag and send no report
constexpr int kDetailed = 8;         // only together with kReported
/// The first byte of a response with a report. Other responses begin with kVersion.
constexpr std::uint8_t kReportTag = 2;
// Tags the optional field at the end of an encoded ShardInfo.
constexpr std::uint8_t kDeferredPointsTag = 1;

Error corrupt() {
    return {ErrorCode::kFormat, "malformed shard request or response from another peer"};
}

/// Removes the prefix of `bytes` that `in` has read.
Status advance_past(const ByteReader& in, std::string_view& bytes) {
    if (!in.ok()) return corrupt();
    bytes.remove_prefix(bytes.size() - in.left());
    return {};
}

void serialize_address(WireCodec& codec, ShardAddress& address) {
    codec.constant(kVersion);
    codec.varint(address.uid);
    codec.u64(address.incarnation);
    std::uint64_t shard = address.shard.value;
    codec.varint(shard);
    codec.require(shard <= UINT32_MAX);
    if (codec.decoding()) address.shard = ShardId(static_cast<std::uint32_t>(shard));
}

void serialize_path(WireCodec& codec, model::JsonPath& path) {
    codec.as_str(
        path, [](const auto& value) { return value.to_string(); },
        [](const auto& text) { return model::JsonPath::parse(text); });
}

struct InfoResponse {
    shard::ShardInfo info;
};

void serialize(WireCodec& codec, InfoResponse& response) {
    auto& info = response.info;
    codec.constant(kVersion);
    codec.varint(info.points, info.slots, info.indexed_vectors, info.pending_vectors, info.segments,
                 info.queue_length, info.applied, info.disk_bytes, info.memory_bytes);
    codec.u8(info.optimizing);
    codec.str(info.failure);
    codec.map(info.indexed_payloads, [&](auto& path, auto& points) {
        serialize_path(codec, path);
        codec.varint(points);
    });
    codec.map(info.failed_indexes, [&](auto& path, auto& reason) {
        serialize_path(codec, path);
        codec.str(reason);
    });
    // The field is omitted when zero: peers that do not know it have no collections that defer
    // points.
    if (codec.decoding() ? codec.has_more() : info.deferred_points > 0) {
        codec.constant(kDeferredPointsTag);
        codec.varint(info.deferred_points);
    }
    codec.require_end();
}

/// Appends an alternative of ShardRequest or ShardResponse.
struct AppendValue {
    std::string& out;

    void operator()(collection::InfoRequest /*request*/) const {}
    void operator()(collection::SizesRequest /*request*/) const {}
    void operator()(const collection::TermStatisticsRequest& request) const {
        (*this)(request.query);
    }
    void operator()(std::uint64_t count) const { out += to_wire(NumberResponse{count}); }
    void operator()(const shard::ShardInfo& info) const { out += to_wire(InfoResponse{info}); }
    void operator()(const auto& value) const { model::append_wire(value, out); }
};

template <typename Variant, typename T>
Result<Variant> decode_value(std::string_view bytes) {
    QD_ASSIGN(auto value, model::read_wire<T>(bytes));
    return Variant(std::move(value));
}

}  // namespace

void append_address(const ShardAddress& address, std::string& out) {
    WireCodec codec(out);
    auto fields = address;
    serialize_address(codec, fields);
}

Result<ShardAddress> consume_address(std::string_view& bytes) {
    ByteReader in(bytes);
    const auto version = in.u8();
    ShardAddress address;
    address.uid = in.varint();
    address.incarnation = in.u64();
    const auto shard = in.varint();
    if (version != kVersion || shard > UINT32_MAX) return corrupt();
    address.shard = ShardId(static_cast<std::uint32_t>(shard));
    QD_TRY(advance_past(in, bytes));
    return address;
}

void append_write_options(const collection::WriteOptions& options, std::string& out) {
    ByteWriter writer(out);
    writer.u8(options.wait ? 1 : 0);
    writer.u64(options.id.origin);
    writer.varint(options.id.counter);
    writer.varint(options.routing_version);
    writer.u8(options.deadline.is_never() ? 0 : 1);
    if (options.deadline.is_never()) return;
    const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(options.deadline.left());
    writer.varint(static_cast<std::uint64_t>(left_ms.count()));
}

Result<collection::WriteOptions> consume_write_options(std::string_view& bytes, Deadline call) {
    constexpr std::uint64_t kTimeoutMsMax = 365ULL * 24 * 3600 * 1000;
    ByteReader in(bytes);
    collection::WriteOptions options;
    options.wait = in.u8() != 0;
    options.id.origin = in.u64();
    options.id.counter = in.varint();
    options.routing_version = in.varint();
    if (in.u8() != 0) {
        const auto left_ms = std::min(in.varint(), kTimeoutMsMax);
        options.deadline =
            Deadline::after(std::chrono::milliseconds(static_cast<std::int64_t>(left_ms)));
    }
    if (!call.is_never()) {
        options.deadline =
            Deadline::at(std::min(options.deadline.when(), call.when() - kWriteGrace));
    }
    QD_TRY(advance_past(in, bytes));
    return options;
}

void append_read_options(const collection::ReadOptions& options, std::string& out) {
    int flags = (options.stale_allowed ? kStaleAllowed : 0) |
                (options.include_deferred ? kIncludeDeferred : 0);
    if (options.report) flags |= kReported | (options.report->detailed() ? kDetailed : 0);
    ByteWriter(out).u8(static_cast<std::uint8_t>(flags));
}

Result<collection::ReadOptions> consume_read_options(std::string_view& bytes, Deadline deadline) {
    ByteReader in(bytes);
    const auto flags = in.u8();
    collection::ReadOptions options{deadline, (flags & kStaleAllowed) != 0,
                                    (flags & kIncludeDeferred) != 0};
    if ((flags & kReported) != 0) {
        options.report =
            std::make_shared<model::StageReport>(std::string(), 0, (flags & kDetailed) != 0);
    }
    QD_TRY(advance_past(in, bytes));
    return options;
}

CallKind read_kind_of(const ShardRequest& request) {
    using enum CallKind;
    constexpr std::array<CallKind, std::variant_size_v<ShardRequest>> kKinds{
        kQuery, kTermStatistics, kRetrieve, kScroll, kCount, kFacet, kShardInfo, kSizes};
    // An older peer rejects the unknown kind as unsupported, whereas it would mistake the
    // statistics in an ordinary query for a corrupt message.
    const auto* query = std::get_if<model::QueryRequest>(&request);
    return query != nullptr && query->statistics ? kQueryWithStatistics
                                                 : kKinds.at(request.index());
}

void append_read_request(const ShardRequest& request, std::string& out) {
    std::visit(AppendValue{out}, request);
}

Result<ShardRequest> decode_read_request(CallKind kind, std::string_view bytes) {
    using enum CallKind;
    if (kind == kRetrieve) return decode_value<ShardRequest, model::RetrieveRequest>(bytes);
    if (kind == kScroll) return decode_value<ShardRequest, model::ScrollRequest>(bytes);
    if (kind == kCount) return decode_value<ShardRequest, model::CountRequest>(bytes);
    if (kind == kFacet) return decode_value<ShardRequest, model::FacetRequest>(bytes);
    if (kind == kShardInfo) return ShardRequest(collection::InfoRequest());
    if (kind == kSizes) return ShardRequest(collection::SizesRequest());
    QD_ASSIGN(auto query, model::read_wire<model::QueryRequest>(bytes));
    if (kind != kTermStatistics) return ShardRequest(std::move(query));
    return ShardRequest(collection::TermStatisticsRequest{std::move(query)});
}

std::string encode_read_response(const ShardResponse& response, const model::ReadReport* report) {
    std::string out;
    if (report != nullptr) {
        std::string encoded_report;
        model::append_report(*report, encoded_report);
        ByteWriter writer(out);
        writer.u8(kReportTag);
        writer.str(encoded_report);
    }
    std::visit(AppendValue{out}, response);
    return out;
}

Result<std::optional<model::ReadReport>> consume_read_report(std::string_view& bytes) {
    ByteReader in(bytes);
    if (in.u8() != kReportTag) return std::optional<model::ReadReport>();
    const auto encoded_report = in.str();
    QD_TRY(advance_past(in, bytes));
    QD_ASSIGN(auto report, model::read_report(encoded_report));
    return std::optional(std::move(report));
}

Result<ShardResponse> decode_read_response(CallKind kind, std::string_view bytes) {
    using enum CallKind;
    if (kind == kRetrieve) return decode_value<ShardResponse, std::vector<model::Record>>(bytes);
    if (kind == kScroll) return decode_value<ShardResponse, model::ScrollPage>(bytes);
    if (kind == kFacet) return decode_value<ShardResponse, std::vector<model::FacetHit>>(bytes);
    if (kind == kSizes) return decode_value<ShardResponse, model::StoredSizes>(bytes);
    if (kind == kTermStatistics) return decode_value<ShardResponse, model::TermStatistics>(bytes);
    if (kind == kCount) {
        QD_ASSIGN(const auto count, from_wire<NumberResponse>(bytes));
        return ShardResponse(count.value);
    }
    if (kind == kShardInfo) {
        QD_ASSIGN(auto response, from_wire<InfoResponse>(bytes));
        return ShardResponse(std::move(response.info));
    }
    return decode_value<ShardResponse, std::vector<model::ScoredPoint>>(bytes);
}

void serialize(WireCodec& codec, NumberResponse& response) {
    codec.constant(kVersion);
    codec.u64(response.value);
    codec.require_end();
}

void serialize(WireCodec& codec, WaitIndexedRequest& request) {
    serialize_address(codec, request.address);
    codec.varint(request.applied);
    serialize_path(codec, request.path);
    codec.as_str(request.schema, model::encode_field_schema, model::decode_field_schema);
    codec.require_end();
}

void serialize(WireCodec& codec, WritesDrainedRequest& request) {
    serialize_address(codec, request.address);
    codec.varint(request.applied, request.keys_version);
    codec.require_end();
}

}  // namespace qdrantd::cluster
