// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/read_report.hpp>

#include <algorithm>
#include <array>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::model {

namespace {

constexpr std::uint8_t kReportVersion = 1;

constexpr std::array<std::string_view, 14> kStrategyNames{
    "none",           "by_id",          "scan",         "filtered_scan", "graph",
    "filtered_graph", "inverted_lists", "id_order",     "value_order",   "payload_index",
    "payloads",       "estimate",       "tenant_graph", "disk_index"};

Error malformed_report() { return {ErrorCode::kFormat, "malformed read report from a peer"}; }

/// Returns the counters in wire order.
auto counts_of(auto& report) {
    return std::array{&report.points_scored,    &report.vectors_read,   &report.payloads_read,
                      &report.payloads_checked, &report.compared_bytes, &report.vector_bytes,
                      &report.payload_bytes,    &report.index_bytes,    &report.points,
                      &report.matched,          &report.microseconds};
}

}  // namespace

HardwareUsage& HardwareUsage::operator+=(const HardwareUsage& other) {
    cpu += other.cpu;
    payload_io_read += other.payload_io_read;
    payload_io_write += other.payload_io_write;
    payload_index_io_read += other.payload_index_io_read;
    payload_index_io_write += other.payload_index_io_write;
    vector_io_read += other.vector_io_read;
    vector_io_write += other.vector_io_write;
    return *this;
}

std::string_view name_of(ReadStrategy strategy) {
    const auto number = static_cast<std::size_t>(strategy);
    return number < kStrategyNames.size() ? kStrategyNames[number] : "unknown";
}

HardwareUsage ReadReport::usage() const {
    HardwareUsage usage;
    usage.cpu = compared_bytes;
    usage.payload_io_read = payload_bytes;
    usage.payload_index_io_read = index_bytes;
    usage.vector_io_read = vector_bytes;
    return usage;
}

void ReadReport::add_index(UsedIndex index) {
    if (std::find(indexes.begin(), indexes.end(), index) == indexes.end())
        indexes.push_back(std::move(index));
}

void ReadReport::add_missing(std::string field) {
    if (std::find(missing.begin(), missing.end(), field) == missing.end())
        missing.push_back(std::move(field));
}

void append_report(const ReadReport& report, std::string& out) {
    ByteWriter writer(out);
    writer.u8(kReportVersion);
    writer.u8(static_cast<std::uint8_t>(report.strategy));
    for (const auto* count : counts_of(report))
        writer.varint(*count);
    writer.u8(report.matched_all ? 1 : 0);
    writer.u8(report.estimated ? 1 : 0);
    writer.varint(report.estimated.value_or(0));
    writer.varint(report.indexes.size());
    for (const auto& index : report.indexes) {
        writer.str(index.field);
        writer.str(index.type);
    }
    writer.varint(report.missing.size());
    for (const auto& field : report.missing)
        writer.str(field);
    writer.varint(report.hnsw_ef);
}

Result<ReadReport> read_report(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kReportVersion) return malformed_report();
    ReadReport report;
    report.strategy = static_cast<ReadStrategy>(in.u8());
    for (auto* count : counts_of(report))
        *count = in.varint();
    report.matched_all = in.u8() != 0;
    const bool is_estimated = in.u8() != 0;
    const auto estimated = in.varint();
    if (is_estimated) report.estimated = estimated;
    // These loops stop at the end of the input, whatever count was read.
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        ReadReport::UsedIndex index;
        index.field = in.str();
        index.type = in.str();
        report.indexes.push_back(std::move(index));
    }
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining)
        report.missing.emplace_back(in.str());
    // The reports of older peers end here.
    if (in.ok() && !in.at_end()) report.hnsw_ef = in.varint();
    if (!in.ok()) return malformed_report();
    return report;
}

}  // namespace qdrantd::model
