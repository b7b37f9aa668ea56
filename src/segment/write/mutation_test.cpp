// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/mutation.hpp>

#include <gtest/gtest.h>

#include <qdrantd/segment/segment.hpp>

#include "segment/persist/store_keys.hpp"
#include "segment/testing/golden_file.hpp"

namespace qdrantd::segment {
namespace {

model::PointId uuid() {
    return model::PointId::parse_uuid("550e8400-e29b-41d4-a716-446655440000").value();
}

model::Payload payload(const char* json) { return model::Payload::trusted(json); }

std::vector<std::pair<std::string, Mutation>> examples() {
    PutPoints put;
    put.points.push_back(
        {model::PointId(7), {{"", model::DenseVector{1.0F, -2.5F}}}, payload(R"({"a":1})")});
    put.points.push_back({uuid(),
                          {{"sparse", model::SparseVector{{1, 70000}, {0.5F, 2.0F}}},
                           {"multi", model::MultiVector{2, {1, 2, 3, 4}}}},
                          {}});
    PutVectors vectors;
    vectors.points.push_back({model::PointId(9), {{"title", model::DenseVector{0.25F}}}});
    PatchPayload merge_at;
    merge_at.kind = PatchPayload::Kind::kMergeAt;
    merge_at.ids = {model::PointId(1), uuid()};
    merge_at.payload = payload(R"({"b":[true,null]})");
    merge_at.keys = {model::JsonPath::parse("a.b[]").value()};
    PatchPayload remove;
    remove.kind = PatchPayload::Kind::kRemoveKeys;
    remove.ids = {model::PointId(1)};
    remove.keys = {model::JsonPath::parse("x").value(), model::JsonPath::parse("y.z").value()};
    return {{"none", NoOp{}},         {"put_points", put},
            {"put_vectors", vectors}, {"remove_points", RemovePoints{{model::PointId(3), uuid()}}},
            {"merge_at", merge_at},   {"remove_keys", remove}};
}

std::string encoded(const Mutation& mutation) {
    std::string out;
    encode_mutation(mutation, out);
    return out;
}

TEST(Mutation, DecodesWhatItEncoded) {
    for (const auto& [name, mutation] : examples()) {
        const auto bytes = encoded(mutation);
        const auto decoded = decode_mutation(bytes);
        ASSERT_TRUE(decoded.ok()) << name << ": " << describe(decoded.error());
        EXPECT_EQ(decoded->index(), mutation.index());
        EXPECT_EQ(encoded(*decoded), bytes) << name;
    }
    const auto decoded = decode_mutation(encoded(examples()[1].second)).value();
    const auto& put = std::get<PutPoints>(decoded);
    ASSERT_EQ(put.points.size(), 2U);
    EXPECT_EQ(put.points[0].payload.json(), R"({"a":1})");
    EXPECT_EQ(std::get<model::DenseVector>(put.points[0].vectors[0].value),
              (model::DenseVector{1.0F, -2.5F}));
    EXPECT_EQ(put.points[1].id, uuid());
    EXPECT_EQ(std::get<model::SparseVector>(put.points[1].vectors[0].value).indices[1], 70000U);
    EXPECT_EQ(slots_needed(decoded), 2U);
    EXPECT_EQ(slots_needed(examples()[2].second), 1U);
    EXPECT_EQ(slots_needed(examples()[3].second), 0U);
}

TEST(Mutation, DecodingInPlaceLeavesNothingOfThePreviousMutation) {
    auto all = examples();
    all.emplace_back("one", PutPoints{{{model::PointId(3), {{"x", model::DenseVector{7}}}, {}}}});
    all.emplace_back("bare", PutPoints{{{model::PointId(4), {}, {}}}});
    for (const auto& previous : all) {
        for (const auto& [name, mutation] : all) {
            auto target = previous.second;
            ASSERT_TRUE(decode_mutation(encoded(mutation), target).ok()) << name;
            EXPECT_EQ(encoded(target), encoded(mutation)) << name << " after " << previous.first;
        }
    }
}

TEST(Mutation, CanonicalBytesSortTheVectorsByName) {
    const model::NamedVector a{"a", model::DenseVector{1}};
    const model::NamedVector b{"b", model::DenseVector{2}};
    EXPECT_EQ(canonical_bytes({model::PointId(1), {b, a}, {}}),
              encoded(PutPoints{{{model::PointId(1), {a, b}, {}}}}));
}

TEST(Mutation, BytesMatchTheGoldenFile) {
    std::string text;
    for (const auto& [name, mutation] : examples())
        text += hex_of(name, encoded(mutation));
    expect_golden("effect.txt", text);
}

TEST(Mutation, RejectsEveryTruncation) {
    for (const auto& [name, mutation] : examples()) {
        const auto bytes = encoded(mutation);
        for (std::size_t n = 0; n < bytes.size(); ++n) {
            const auto truncated = decode_mutation(bytes.substr(0, n));
            ASSERT_FALSE(truncated.ok()) << name << " cut to " << n;
            EXPECT_EQ(truncated.error().code, ErrorCode::kFormat) << name << " cut to " << n;
        }
        EXPECT_FALSE(decode_mutation(bytes + "x").ok()) << name;
    }
}

TEST(Mutation, RejectsUnknownVersionsKindsAndHugeCounts) {
    EXPECT_FALSE(decode_mutation(std::string("\x02\x00", 2)).ok());
    EXPECT_FALSE(decode_mutation(std::string("\x01\x05", 2)).ok());
    // A vector that claims 2^60 floats must be rejected before memory is allocated for it.
    std::string bytes("\x01\x01\x01", 3);
    model::PointId(1).append_key(bytes);
    bytes += std::string("\x01\x00\x00", 3);
    bytes += "\x80\x80\x80\x80\x80\x80\x80\x80\x10";
    EXPECT_EQ(decode_mutation(bytes).error().code, ErrorCode::kFormat);
    // So must a list that claims 2^60 points.
    std::string list("\x01\x03", 2);
    list += "\x80\x80\x80\x80\x80\x80\x80\x80\x10";
    EXPECT_EQ(decode_mutation(list).error().code, ErrorCode::kFormat);
}

SegmentManifest example_manifest() {
    SegmentManifest manifest;
    manifest.number = 3;
    manifest.covered = OpSeq(258);
    manifest.slots = 70;
    manifest.vectors = {{"", 4, "graph-0-2", 60, 16, 100}, {"title", 2, "", 0, 0, 0, 1}};
    manifest.files = {{"vec-0-0", 4480, {0x1122334455667788}}, {"graph-0-2", 1100000, {1, 2}}};
    return manifest;
}

/// A manifest that needs format version 2.
SegmentManifest later_manifest() {
    using Kind = SegmentManifest::Kind;
    auto manifest = example_manifest();
    manifest.vectors = {
        {"", 4, "graph-0-2", 60, 16, 100},
        {"multi", 2, "", 0, 0, 0, 2, 0, Kind::kMulti, model::Datatype::kFloat16},
        {"new\x1f"
         "3",
         8, "", 0, 0, 0, 4, 33, Kind::kDense, model::Datatype::kFloat32, model::Distance::kEuclid},
        {"sparse", 0, "", 0, 0, 0, 5, 0, Kind::kSparse}};
    return manifest;
}

TEST(SegmentFormats, BytesMatchTheGoldenFile) {
    std::string text;
    text += hex_of("point_key", point_key(3, model::PointId(7)));
    text += hex_of("point_key_uuid", point_key(3, uuid()));
    text += hex_of("point_value", encode_point_value({70, 258, {"", "title"}}));
    text += hex_of("slot_key", slot_key(3, 70));
    text += hex_of("manifest", example_manifest().encode());
    text += hex_of("later_manifest", later_manifest().encode());
    expect_golden("segment.txt", text);
}

TEST(SegmentFormats, ManifestDetectsCorruptionInEveryByte) {
    EXPECT_EQ(SegmentManifest::decode(later_manifest().encode()).value(), later_manifest());
    const auto manifest = example_manifest();
    auto bytes = manifest.encode();
    EXPECT_EQ(SegmentManifest::decode(bytes).value(), manifest);
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        bytes[i] = static_cast<char>(bytes[i] ^ 0x20);
        EXPECT_FALSE(SegmentManifest::decode(bytes).ok()) << i;
        EXPECT_FALSE(SegmentManifest::decode(std::string_view(bytes).substr(0, i)).ok()) << i;
        bytes[i] = static_cast<char>(bytes[i] ^ 0x20);
    }
    EXPECT_NE(manifest.find_file("graph-0-2"), nullptr);
    EXPECT_EQ(manifest.find_file("graph-0-1"), nullptr);
}

TEST(SegmentFormats, ManifestKeepsTheDistanceOfANameAddedBeforeAnyPoint) {
    SegmentManifest manifest;
    manifest.vectors = {
        {"new\x1f"
         "1",
         4, "", 0, 0, 0, 0, 0, SegmentManifest::Kind::kDense, model::Datatype::kFloat32,
         model::Distance::kDot}};
    EXPECT_EQ(SegmentManifest::decode(manifest.encode()).value(), manifest);
}

TEST(SegmentFormats, KeysAndValuesRoundTrip) {
    EXPECT_EQ(point_of_key(point_key(9, uuid())).value(), uuid());
    EXPECT_EQ(slot_of_key(slot_key(9, 123456)).value(), 123456U);
    EXPECT_FALSE(point_of_key("abc").ok());
    EXPECT_FALSE(point_of_key(point_key(9, uuid()) + "x").ok());
    EXPECT_FALSE(slot_of_key("abc").ok());
    const auto bytes = encode_point_value({5, 6, {"a"}});
    const auto value = view_point_value(bytes).value();
    EXPECT_EQ(value.slot, 5U);
    EXPECT_EQ(value.version, 6U);
    EXPECT_EQ(decode_vector_names(value.vectors).value(), std::vector<std::string>{"a"});
    EXPECT_FALSE(view_point_value("").ok());
    const auto longer = bytes + "x";
    EXPECT_FALSE(decode_vector_names(view_point_value(longer).value().vectors).ok());
    // Keys sort by segment, then by id.
    EXPECT_LT(point_key(1, uuid()), point_key(2, model::PointId(0)));
    EXPECT_LT(point_key(1, model::PointId(255)), point_key(1, model::PointId(256)));
    EXPECT_LT(segment_begin(1), point_key(1, model::PointId(0)));
    EXPECT_LT(point_key(1, uuid()), segment_end(1));
}

}  // namespace
}  // namespace qdrantd::segment
