// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/shard_call.hpp>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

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

template <typename Value, typename Put>
void put_table(const std::map<model::JsonPath, Value>& table, ByteWriter& out, Put put) {
    out.varint(table.size());
    for (const auto& [path, value] : table) {
        out.str(path.to_string());
        put(value);
    }
}

template <typename Value, typename Take>
Status take_table(std::map<model::JsonPath, Value>& table, ByteReader& in, Take take) {
    const auto count = in.varint();
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
        const auto path = model::JsonPath::parse(in.str());
        if (!path.ok()) return corrupt();
        table[*path] = take();
    }
    return {};
}

}  // namespace

void append_address(const ShardAddress& address, std::string& out) {
    ByteWriter writer(out);
    writer.u8(kVersion);
    writer.varint(address.uid);
    writer.u64(address.incarnation);
    writer.varint(address.shard.value);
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

std::string prepend_read_report(const model::ReadReport& report, std::string_view response) {
    std::string encoded_report;
    model::append_report(report, encoded_report);
    std::string out;
    out.reserve(1 + 10 + encoded_report.size() + response.size());
    ByteWriter writer(out);
    writer.u8(kReportTag);
    writer.str(encoded_report);
    out.append(response);
    return out;
}

Result<std::optional<model::ReadReport>> consume_read_report(std::string& response) {
    ByteReader in(response);
    if (in.u8() != kReportTag) return std::optional<model::ReadReport>();
    const auto encoded_report = in.str();
    if (!in.ok()) return corrupt();
    QD_ASSIGN(auto report, model::read_report(encoded_report));
    response.erase(0, response.size() - in.left());
    return std::optional(std::move(report));
}

void append_wait_indexed_request(const WaitIndexedRequest& index, std::string& out) {
    ByteWriter writer(out);
    writer.varint(index.applied);
    writer.str(index.path.to_string());
    writer.str(model::encode_field_schema(index.schema));
}

Result<WaitIndexedRequest> decode_wait_indexed_request(std::string_view bytes) {
    ByteReader in(bytes);
    WaitIndexedRequest index;
    index.applied = in.varint();
    QD_ASSIGN(index.path, model::JsonPath::parse(in.str()));
    QD_ASSIGN(index.schema, model::decode_field_schema(in.str()));
    if (!in.ok() || !in.at_end()) return corrupt();
    return index;
}

void append_writes_drained_request(const WritesDrainedRequest& request, std::string& out) {
    ByteWriter writer(out);
    writer.varint(request.applied);
    writer.varint(request.keys_version);
}

Result<WritesDrainedRequest> decode_writes_drained_request(std::string_view bytes) {
    ByteReader in(bytes);
    WritesDrainedRequest request;
    request.applied = in.varint();
    request.keys_version = in.varint();
    if (!in.ok() || !in.at_end()) return corrupt();
    return request;
}

std::string encode_changed_points(const shard::ChangedPoints& changed) {
    std::string out;
    ByteWriter(out).varint(changed.until.value);
    model::append_wire(model::RetrieveRequest{changed.ids, {}, {}}, out);
    return out;
}

Result<shard::ChangedPoints> decode_changed_points(std::string_view bytes) {
    ByteReader in(bytes);
    shard::ChangedPoints changed;
    changed.until = OpSeq(in.varint());
    QD_TRY(advance_past(in, bytes));
    QD_ASSIGN(auto points, model::read_wire<model::RetrieveRequest>(bytes));
    changed.ids = std::move(points.ids);
    return changed;
}

std::string encode_routing_versions(const collection::Collection::RoutingVersions& keys) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kVersion);
    writer.varint(keys.newest);
    writer.varint(keys.oldest);
    return out;
}

Result<collection::Collection::RoutingVersions> decode_routing_versions(std::string_view bytes) {
    ByteReader in(bytes);
    const auto version = in.u8();
    collection::Collection::RoutingVersions keys;
    keys.newest = in.varint();
    keys.oldest = in.varint();
    if (!in.ok() || !in.at_end() || version != kVersion) return corrupt();
    return keys;
}

std::string encode_number_response(std::uint64_t number) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kVersion);
    writer.u64(number);
    return out;
}

Result<std::uint64_t> decode_number_response(std::string_view bytes) {
    ByteReader in(bytes);
    const auto version = in.u8();
    const auto number = in.u64();
    if (!in.ok() || !in.at_end() || version != kVersion) return corrupt();
    return number;
}

std::string encode_shard_info(const shard::ShardInfo& info) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kVersion);
    for (const auto number :
         {info.points, info.slots, info.indexed_vectors, info.pending_vectors, info.segments,
          info.queue_length, info.applied.value, info.disk_bytes, info.memory_bytes})
        writer.varint(number);
    writer.u8(info.optimizing ? 1 : 0);
    writer.str(info.failure);
    put_table(info.indexed_payloads, writer, [&](auto points) { writer.varint(points); });
    put_table(info.failed_indexes, writer, [&](const auto& reason) { writer.str(reason); });
    // The field is omitted when zero: peers that do not know it have no collections that defer
    // points.
    if (info.deferred_points > 0) {
        writer.u8(kDeferredPointsTag);
        writer.varint(info.deferred_points);
    }
    return out;
}

Result<shard::ShardInfo> decode_shard_info(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kVersion) return corrupt();
    shard::ShardInfo info;
    for (auto* number :
         {&info.points, &info.slots, &info.indexed_vectors, &info.pending_vectors, &info.segments,
          &info.queue_length, &info.applied.value, &info.disk_bytes, &info.memory_bytes})
        *number = in.varint();
    info.optimizing = in.u8() != 0;
    info.failure = in.str();
    QD_TRY(take_table(info.indexed_payloads, in, [&] { return in.varint(); }));
    QD_TRY(take_table(info.failed_indexes, in, [&] { return std::string(in.str()); }));
    if (in.ok() && !in.at_end()) {
        if (in.u8() != kDeferredPointsTag) return corrupt();
        info.deferred_points = in.varint();
    }
    if (!in.ok() || !in.at_end()) return corrupt();
    return info;
}

}  // namespace qdrantd::cluster
