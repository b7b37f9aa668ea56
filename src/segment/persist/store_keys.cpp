// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/store_keys.hpp"

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::segment {
namespace {

constexpr std::uint8_t kPointValueVersion = 1;

Error corrupt_record(std::string_view problem) {
    return {ErrorCode::kFormat, "segment store: " + std::string(problem)};
}

}  // namespace

std::string segment_begin(std::uint32_t number) {
    std::string out;
    ByteWriter(out).u32_be(number);
    return out;
}

std::string segment_end(std::uint32_t number) { return segment_begin(number + 1); }

std::string point_key(std::uint32_t number, const model::PointId& id) {
    auto out = segment_begin(number);
    id.append_key(out);
    return out;
}

std::string slot_key(std::uint32_t number, Slot slot) {
    auto out = segment_begin(number);
    ByteWriter(out).u32_be(slot);
    return out;
}

Result<model::PointId> point_of_key(std::string_view key) {
    if (key.size() < 4) return corrupt_record("short point key");
    key.remove_prefix(4);
    QD_ASSIGN(const auto id, model::PointId::take_key(key));
    if (!key.empty()) return corrupt_record("long point key");
    return id;
}

Result<Slot> slot_of_key(std::string_view key) {
    if (key.size() != 8) return corrupt_record("slot key has the wrong size");
    ByteReader r(key);
    r.u32_be();
    return r.u32_be();
}

std::string encode_point_value(const PointValue& value) {
    std::string out;
    ByteWriter w(out);
    w.u8(kPointValueVersion);
    w.u32(value.slot);
    w.u64(value.version);
    w.varint(value.vectors.size());
    for (const auto& name : value.vectors)
        w.str(name);
    return out;
}

Result<PointRow> view_point_value(std::string_view bytes) {
    ByteReader r(bytes);
    if (r.u8() != kPointValueVersion) return corrupt_record("point value has an unknown version");
    PointRow row;
    row.slot = r.u32();
    row.version = r.u64();
    row.vectors = r.take(r.left());
    if (!r.ok()) return corrupt_record("malformed point value");
    return row;
}

Result<std::vector<std::string>> decode_vector_names(std::string_view bytes) {
    ByteReader r(bytes);
    std::vector<std::string> names;
    const auto count = r.varint();
    for (std::uint64_t i = 0; i < count && r.ok(); ++i)
        names.emplace_back(r.str());
    if (!r.ok() || !r.at_end()) return corrupt_record("malformed point value");
    return names;
}

}  // namespace qdrantd::segment
