// SPDX-License-Identifier: Apache-2.0
// Golden tests for vector chunks (docs/formats/vector-chunks.md), vector records
// (docs/formats/vector-records.md) and the points file (docs/formats/segment.md).
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

#include "segment/testing/golden_file.hpp"
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

/// Writes two vectors of three floats, which take 64 bytes each.
void put_rows(SegmentFixture& segment) {
    segment.put(model::PointId(1), {1.0F, -2.5F, 0.125F});
    segment.put(model::PointId(2), {0.0F, 1e10F, -0.0F});
    segment.checkpoint();
}

TEST(VectorChunks, BytesMatchTheGoldenFile) {
    SegmentFixture segment(config_of(3, model::Distance::kDot));
    put_rows(segment);
    const auto bytes = storage::read_file(segment.directory() + "/vec-0-0").value();
    ASSERT_EQ(bytes.size(), 128U);
    const auto* file = segment.manifest().find_file("vec-0-0");
    ASSERT_NE(file, nullptr);
    EXPECT_EQ(file->bytes, 128U);
    const std::string_view view(bytes);
    auto text = hex_of("row0", view.substr(0, 64)) + hex_of("row1", view.substr(64));
    for (const auto checksum : file->checksums)
        text += fmt::format("block_checksum {:016x}\n", checksum);
    expect_golden("vector_chunks.txt", text);
}

TEST(VectorRecords, BytesMatchTheGoldenFile) {
    model::CollectionConfig config;
    auto& rows = config.params.vectors.by_name["m"];
    rows.size = 3;
    rows.distance = model::Distance::kDot;
    rows.multivector = true;
    config.params.sparse_vectors["s"] = {};
    SegmentFixture segment(config);
    const auto put = [&](std::uint64_t id, model::NamedVectors vectors) {
        segment.apply(PutPoints{{{model::PointId(id), std::move(vectors), {}}}});
    };
    put(1, {{"s", model::SparseVector{{1, 70000}, {0.5F, -2.0F}}}});
    put(2, {{"m", model::MultiVector{3, {1, 2, 3, 4, 5, 6}}}});
    put(3, {{"s", model::SparseVector{}}});
    segment.checkpoint();
    const auto multi = storage::read_file(segment.directory() + "/rec-0-0").value();
    const auto sparse = storage::read_file(segment.directory() + "/rec-1-0").value();
    expect_golden("vector_records.txt", hex_of("multi", multi) + hex_of("sparse", sparse));
}

TEST(PointsFile, BytesMatchTheGoldenFile) {
    SegmentFixture segment(config_of(1, model::Distance::kDot));
    const auto uuid = model::PointId::parse("00112233-4455-6677-8899-aabbccddeeff").value();
    segment.put(uuid, {1.0F});
    segment.put(model::PointId(7), {1.0F});
    segment.put(model::PointId(3), {1.0F});
    segment.put(model::PointId(7), {2.0F});
    segment.apply(PutPoints{{{model::PointId(9), {}, {}}}});
    segment.apply(RemovePoints{{model::PointId(3)}});
    segment.checkpoint();
    const auto bytes = storage::read_file(segment.directory() + "/points-1").value();
    const std::string_view view(bytes);
    ASSERT_EQ(view.size(), 15U + 2 * 22 + 30);
    expect_golden("points_file.txt",
                  hex_of("head", view.substr(0, 15)) + hex_of("number", view.substr(15, 22)) +
                      hex_of("number", view.substr(37, 22)) + hex_of("uuid", view.substr(59)));
}

TEST(VectorChunks, AMappedFileHoldsTheSameRowsAtFullLength) {
    SegmentFixture resident(config_of(3, model::Distance::kDot));
    put_rows(resident);
    auto config = config_of(3, model::Distance::kDot);
    config.params.vectors.by_name.at("").on_disk = true;
    SegmentFixture mapped(config);
    put_rows(mapped);
    const auto rows = storage::read_file(resident.directory() + "/vec-0-0").value();
    const auto mapped_bytes = storage::read_file(mapped.directory() + "/vec-0-0").value();
    EXPECT_EQ(mapped_bytes.size(), 4U << 20);
    EXPECT_EQ(mapped_bytes.substr(0, rows.size()), rows);
    EXPECT_EQ(*mapped.manifest().find_file("vec-0-0"), *resident.manifest().find_file("vec-0-0"));
}

}  // namespace
}  // namespace qdrantd::segment
