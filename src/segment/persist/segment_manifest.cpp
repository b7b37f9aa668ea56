// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/segment_manifest.hpp>

#include <algorithm>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>

namespace qdrantd::segment {
namespace {

/// Version 1 can describe only dense float32 vectors that exist since the collection was created,
/// in the order of their file numbers.
constexpr std::uint8_t kManifestV1 = 1;
constexpr std::uint8_t kManifestV2 = 2;

Error corrupt_manifest(const char* problem) {
    return {ErrorCode::kChecksum, std::string("segment manifest is corrupt: ") + problem};
}

bool fits_version_1(const std::vector<SegmentManifest::Vector>& vectors) {
    for (std::size_t i = 0; i < vectors.size(); ++i) {
        const auto& vector = vectors[i];
        if (vector.file_number != i || vector.first != 0 ||
            vector.kind != SegmentManifest::Kind::kDense ||
            vector.datatype != model::Datatype::kFloat32 ||
            vector.distance != model::Distance::kCosine)  // set only for vectors added later
            return false;
    }
    return true;
}

void write_vector(const SegmentManifest::Vector& vector, std::uint8_t version, ByteWriter& w) {
    w.str(vector.name);
    w.u32(vector.dimension);
    w.str(vector.graph_file);
    w.u32(vector.graph_covers);
    w.u32(vector.m);
    w.u32(vector.ef_construct);
    if (version == kManifestV1) return;
    w.u32(vector.file_number);
    w.u32(vector.first);
    w.u8(static_cast<std::uint8_t>(vector.kind));
    w.u8(static_cast<std::uint8_t>(vector.datatype));
    w.u8(static_cast<std::uint8_t>(vector.distance));
}

template <typename E>
E read_enum(ByteReader& r, E last, bool& known) {
    const auto number = r.u8();
    known = known && number <= static_cast<std::uint8_t>(last);
    return known ? static_cast<E>(number) : last;
}

/// Returns false if the entry has an enum value from a newer build.
bool read_vector(ByteReader& r, std::uint8_t version, SegmentManifest::Vector& vector) {
    vector.name = std::string(r.str());
    vector.dimension = r.u32();
    vector.graph_file = std::string(r.str());
    vector.graph_covers = r.u32();
    vector.m = r.u32();
    vector.ef_construct = r.u32();
    if (version == kManifestV1) return true;
    bool known = true;
    vector.file_number = r.u32();
    vector.first = r.u32();
    vector.kind = read_enum(r, SegmentManifest::Kind::kUnconfigured, known);
    vector.datatype = read_enum(r, model::Datatype::kTurbo16, known);
    vector.distance = read_enum(r, model::Distance::kManhattan, known);
    return known;
}

}  // namespace

const SegmentManifest::File* SegmentManifest::find_file(const std::string& name) const {
    const auto found = std::find_if(files.begin(), files.end(),
                                    [&](const File& file) { return file.name == name; });
    return found == files.end() ? nullptr : &*found;
}

const SegmentManifest::Vector* SegmentManifest::find_vector(const std::string& name) const {
    const auto found = std::find_if(vectors.begin(), vectors.end(),
                                    [&](const Vector& vector) { return vector.name == name; });
    return found == vectors.end() ? nullptr : &*found;
}

std::string SegmentManifest::encode() const {
    const auto version = fits_version_1(vectors) ? kManifestV1 : kManifestV2;
    std::string out;
    ByteWriter w(out);
    w.u8(version);
    w.u32(number);
    w.u64(covered.value);
    w.u32(slots);
    w.varint(vectors.size());
    for (const auto& vector : vectors)
        write_vector(vector, version, w);
    w.varint(files.size());
    for (const auto& file : files) {
        w.str(file.name);
        w.u64(file.bytes);
        w.varint(file.checksums.size());
        for (const auto sum : file.checksums)
            w.u64(sum);
    }
    w.u64(checksum64(out));
    return out;
}

Result<SegmentManifest> SegmentManifest::decode(std::string_view bytes) {
    const Error unknown{ErrorCode::kFormat, "segment manifest has an unknown version"};
    if (bytes.size() < 9) return corrupt_manifest("too short");
    const auto version = static_cast<std::uint8_t>(bytes[0]);
    if (version != kManifestV1 && version != kManifestV2) return unknown;
    const auto body = bytes.substr(0, bytes.size() - 8);
    if (ByteReader(bytes.substr(body.size())).u64() != checksum64(body)) {
        return corrupt_manifest("wrong checksum");
    }
    ByteReader r(body);
    r.u8();
    SegmentManifest out;
    out.number = r.u32();
    out.covered = OpSeq(r.u64());
    out.slots = r.u32();
    const auto vectors = r.varint();
    for (std::uint64_t i = 0; i < vectors && r.ok(); ++i) {
        auto& vector = out.vectors.emplace_back();
        vector.file_number = static_cast<std::uint32_t>(i);
        if (!read_vector(r, version, vector)) return unknown;
    }
    const auto files = r.varint();
    for (std::uint64_t i = 0; i < files && r.ok(); ++i) {
        auto& file = out.files.emplace_back();
        file.name = std::string(r.str());
        file.bytes = r.u64();
        const auto sums = r.varint();
        for (std::uint64_t k = 0; k < sums && r.ok(); ++k)
            file.checksums.push_back(r.u64());
    }
    if (!r.ok() || !r.at_end()) return corrupt_manifest("malformed");
    return out;
}

}  // namespace qdrantd::segment
