// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/vector_storage.hpp>

#include <array>
#include <bit>
#include <cstdint>
#include <fstream>
#include <string>

#include <unistd.h>

#include <gtest/gtest.h>

namespace qdrantd::vec {
namespace {

std::size_t resident_bytes() {
    std::ifstream statm("/proc/self/statm");
    std::size_t total = 0;
    std::size_t resident = 0;
    statm >> total >> resident;
    return resident * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

VectorCodec floats_of(std::uint32_t dimension) { return {dimension, model::Distance::kDot}; }

TEST(VectorStorage, RowsPerChunkIsAPowerOfTwoNearFourMebibytes) {
    for (const std::uint32_t dimension : {1U, 3U, 16U, 17U, 128U, 384U, 1536U, 4096U, 65536U}) {
        const std::size_t rows = VectorStorage::vectors_per_chunk(floats_of(dimension));
        EXPECT_TRUE(std::has_single_bit(rows));
        EXPECT_GE(rows, 64U);
        if (rows > 64) {
            EXPECT_LE(rows * dimension * sizeof(float), std::size_t{4} << 20);
        }
    }
    // Part of the disk format: do not change.
    EXPECT_EQ(VectorStorage::vectors_per_chunk(floats_of(384)), 2048U);
    EXPECT_EQ(VectorStorage::vectors_per_chunk(floats_of(1)), 65536U);
    const VectorCodec turbo8(384, model::Distance::kCosine, model::Datatype::kTurbo8);
    EXPECT_EQ(VectorStorage::vectors_per_chunk(turbo8), 8192U);
}

TEST(VectorStorage, RowsAreAlignedPaddedAndStayInPlace) {
    VectorStorage rows(21, make_anonymous_chunks());
    EXPECT_EQ(rows.stride(), 32U);
    const auto per_chunk = static_cast<Slot>(VectorStorage::vectors_per_chunk(floats_of(21)));
    ASSERT_TRUE(rows.reserve(0).ok());
    const float* first = rows.row(0);
    for (Slot slot = 0; slot < 3 * per_chunk; slot += per_chunk / 2) {
        ASSERT_TRUE(rows.reserve(slot).ok());
        float* row = rows.mutable_row(slot);
        EXPECT_EQ(reinterpret_cast<std::uintptr_t>(row) % 64, 0U);
        for (std::size_t i = 21; i < rows.stride(); ++i)
            EXPECT_EQ(row[i], 0.0F);
        row[0] = static_cast<float>(slot);
    }
    EXPECT_EQ(rows.row(0), first);
    for (Slot slot = 0; slot < 3 * per_chunk; slot += per_chunk / 2)
        EXPECT_EQ(rows.row(slot)[0], static_cast<float>(slot));
    EXPECT_EQ(rows.chunk_count(), 3U);
    EXPECT_EQ(rows.bytes(), 3U * per_chunk * 32 * sizeof(float));
    EXPECT_TRUE(rows.has_chunk(3 * per_chunk - 1));
    EXPECT_FALSE(rows.has_chunk(3 * per_chunk));
    EXPECT_FALSE(rows.has_chunk(kNoSlot));
}

TEST(VectorStorage, IndirectStorageReadsVectorsInPlace) {
    const VectorCodec codec(2, model::Distance::kDot);
    VectorStorage rows(codec);
    std::vector<std::byte> memory(3 * codec.encoded_bytes());
    const std::array<Slot, 3> slots{0, 1, 100000};
    for (std::size_t i = 0; i < slots.size(); ++i) {
        auto* row = memory.data() + i * codec.encoded_bytes();
        const std::array<float, 2> vector{static_cast<float>(i), 1};
        codec.encode(vector.data(), row);
        ASSERT_TRUE(rows.reserve(slots[i]).ok());
        rows.place(slots[i], row);
    }
    for (std::size_t i = 0; i < slots.size(); ++i) {
        EXPECT_EQ(rows.encoded(slots[i]), memory.data() + i * codec.encoded_bytes());
        EXPECT_EQ(rows.row(slots[i])[0], static_cast<float>(i));
    }
    ASSERT_TRUE(rows.reserve(kNoSlot - 1).ok());
}

TEST(VectorStorage, RejectsSlotPastTheLastChunk) {
    VectorStorage rows(65536, make_anonymous_chunks());
    const Status status = rows.reserve(kNoSlot - 1);
    ASSERT_FALSE(status.ok());
    EXPECT_EQ(status.error().code, ErrorCode::kInsufficientStorage);
}

TEST(VectorStorage, AFewRowsCostLittleMemory) {
    constexpr std::size_t kOwners = 64;
    std::vector<std::unique_ptr<VectorStorage>> owners;
    const std::size_t before = resident_bytes();
    for (std::size_t i = 0; i < kOwners; ++i) {
        owners.push_back(std::make_unique<VectorStorage>(384, make_anonymous_chunks()));
        ASSERT_TRUE(owners.back()->reserve(0).ok());
        for (Slot slot = 0; slot < 10; ++slot)
            owners.back()->mutable_row(slot)[0] = 1.0F;
    }
    const std::size_t after = resident_bytes();
    // Ten vectors take 15 KiB. The sanitizers' shadow memory may double that.
    EXPECT_LT(after - std::min(before, after), kOwners * (std::size_t{96} << 10));
}

}  // namespace
}  // namespace qdrantd::vec
