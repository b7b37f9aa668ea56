// SPDX-License-Identifier: Apache-2.0
#include "index/payload/value_codec.hpp"

#include <bit>
#include <cmath>

namespace qdrantd::index {

namespace {

using ViewKind = model::ValueView::Kind;

constexpr std::uint8_t kValueRecordVersion = 1;

enum class ValueTag : std::uint8_t {
    kNull = 0,
    kFalse = 1,
    kTrue = 2,
    kInteger = 3,
    kUnsigned = 4,
    kFloat = 5,
    kString = 6,
    kArray = 7,
    kObject = 8,
    kGeoPoint = 9,
    kMissing = 10,
    kSeveral = 11,
};  // on disk: do not renumber

void put_tag(ValueTag tag, ByteWriter& out) { out.u8(static_cast<std::uint8_t>(tag)); }
void put_double(double value, ByteWriter& out) { out.u64(std::bit_cast<std::uint64_t>(value)); }
double take_double(ByteReader& in) { return std::bit_cast<double>(in.u64()); }

/// Zigzag encoding gives numbers near zero short varints, whatever their sign.
std::uint64_t to_zigzag(std::int64_t value) {
    const auto doubled = static_cast<std::uint64_t>(value) << 1;
    return value < 0 ? ~doubled : doubled;
}
std::int64_t from_zigzag(std::uint64_t bits) {
    return static_cast<std::int64_t>((bits & 1) != 0 ? ~(bits >> 1) : bits >> 1);
}

void encode_view(const model::ValueView& value, ByteWriter& out) {
    switch (value.kind) {
        case ViewKind::kNull:
            return put_tag(ValueTag::kNull, out);
        case ViewKind::kBool:
            return put_tag(value.boolean ? ValueTag::kTrue : ValueTag::kFalse, out);
        case ViewKind::kInteger:
            put_tag(ValueTag::kInteger, out);
            return out.varint(to_zigzag(value.integer));
        case ViewKind::kUnsigned:
            put_tag(ValueTag::kUnsigned, out);
            return out.u64(value.large);
        case ViewKind::kFloat:
            put_tag(ValueTag::kFloat, out);
            return put_double(value.number, out);
        case ViewKind::kString:
            put_tag(ValueTag::kString, out);
            return out.str(value.string);
        case ViewKind::kArray:
            return put_tag(ValueTag::kArray, out);
        case ViewKind::kObject:
            break;
    }
    if (!value.place) return put_tag(ValueTag::kObject, out);
    put_tag(ValueTag::kGeoPoint, out);
    put_double(value.place->lon, out);
    put_double(value.place->lat, out);
}

/// REQUIRES: `value` is default-constructed.
bool decode_view(ValueTag tag, ByteReader& in, model::ValueView& value) {
    switch (tag) {
        case ValueTag::kNull:
            return true;
        case ValueTag::kFalse:
        case ValueTag::kTrue:
            value.kind = ViewKind::kBool;
            value.boolean = tag == ValueTag::kTrue;
            return true;
        case ValueTag::kInteger:
            value.kind = ViewKind::kInteger;
            value.integer = from_zigzag(in.varint());
            value.number = static_cast<double>(value.integer);
            return true;
        case ValueTag::kUnsigned:
            value.kind = ViewKind::kUnsigned;
            value.large = in.u64();
            value.number = static_cast<double>(value.large);
            return true;
        case ValueTag::kFloat:
            value.kind = ViewKind::kFloat;
            value.number = take_double(in);
            return std::isfinite(value.number);
        case ValueTag::kString:
            value.kind = ViewKind::kString;
            value.string = in.str();
            return true;
        case ValueTag::kArray:
        case ValueTag::kObject:
            value.kind = tag == ValueTag::kArray ? ViewKind::kArray : ViewKind::kObject;
            return true;
        case ValueTag::kGeoPoint:
            value.kind = ViewKind::kObject;
            value.place = model::GeoPoint{.lon = take_double(in), .lat = take_double(in)};
            return std::abs(value.place->lon) <= 180 && std::abs(value.place->lat) <= 90;
        default:
            return false;
    }
}

}  // namespace

std::string value_record_prefix(const SavedField& field) {
    std::string prefix;
    ByteWriter out(prefix);
    out.u8(kValueRecordVersion);
    out.str(field.path.to_string());
    out.str(field.nested ? field.nested->to_string() : std::string());
    return prefix;
}

void encode_path_values(const model::PathValues& values, ByteWriter& out) {
    if (values.counts.empty()) return put_tag(ValueTag::kMissing, out);
    if (values.counts.size() == 1 && values.counts.front() == 1 && values.elements.size() == 1)
        return encode_view(values.elements.front(), out);
    put_tag(ValueTag::kSeveral, out);
    out.varint(values.counts.size());
    for (const auto count : values.counts)
        out.varint(count);
    out.varint(values.elements.size());
    for (const auto& element : values.elements)
        encode_view(element, out);
}

bool decode_path_values(ByteReader& in, model::PathValues& out) {
    out.clear();
    const auto tag = static_cast<ValueTag>(in.u8());
    if (tag == ValueTag::kMissing) return true;
    if (tag != ValueTag::kSeveral) {
        out.counts.push_back(1);
        return decode_view(tag, in, out.elements.emplace_back()) && in.ok();
    }
    for (auto left = in.varint(); left > 0 && in.ok(); --left)
        out.counts.push_back(in.varint());
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        if (!decode_view(static_cast<ValueTag>(in.u8()), in, out.elements.emplace_back()))
            return false;
    }
    return in.ok();
}

}  // namespace qdrantd::index
