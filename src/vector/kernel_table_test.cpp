// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/kernel_table.hpp>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/vector/distance.hpp>

#include "vector/kernels.hpp"

namespace qdrantd::vec {
namespace {

constexpr std::size_t kSizes[] = {16, 32, 48, 64, 80, 112, 128, 144, 384, 400, 768, 1536, 4112};

std::uint64_t test_seed() {
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : Random::entropy();
}

std::string replay(std::uint64_t seed) {
    return "replay: QDRANTD_SEED=" + std::to_string(seed) + " ./vector_test";
}

std::vector<float> random_floats(Random& random, std::size_t n) {
    std::vector<float> values(n);
    for (float& value : values)
        value = static_cast<float>(random.unit() * 2 - 1);
    return values;
}

class KernelLevel : public testing::TestWithParam<SimdLevel> {
  protected:
    void SetUp() override {
        table_ = kernels_of(GetParam());
        if (table_ == nullptr && GetParam() == SimdLevel::kAvxVnni) emulate();
        if (table_ == nullptr) GTEST_SKIP() << "this CPU lacks " << simd_level_name(GetParam());
    }
    /// Builds the AVX-VNNI table with the missing instruction emulated.
    void emulate() {
        const KernelTable* avx2 = kernels_of(SimdLevel::kAvx2);
        if (avx2 == nullptr) return;
        emulated_ = *avx2;
        QD_INSTALL_PRODUCT_KERNELS(emulated_, emulated, 127);
        table_ = &emulated_;
    }
    KernelTable emulated_{};
    const KernelTable* table_ = nullptr;
};

TEST_P(KernelLevel, FloatKernelsMatchReferenceAtAnyAlignment) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::size_t n : kSizes) {
        for (const std::size_t shift : {std::size_t{0}, std::size_t{1}, std::size_t{5}}) {
            const std::vector<float> a = random_floats(random, n + shift);
            const std::vector<float> b = random_floats(random, n + 2 * shift);
            const float* x = a.data() + shift;
            const float* y = b.data() + 2 * shift;
            const float tolerance = 2e-6F * static_cast<float>(n);
            EXPECT_NEAR(table_->dot(x, y, n), reference_dot(x, y, n), tolerance);
            EXPECT_NEAR(table_->negative_squared_euclid(x, y, n),
                        -reference_squared_euclid(x, y, n), tolerance);
            EXPECT_NEAR(table_->negative_manhattan(x, y, n), -reference_manhattan(x, y, n),
                        tolerance);
        }
    }
}

TEST_P(KernelLevel, BatchKernelsMatchSingleKernels) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::size_t n : {std::size_t{16}, std::size_t{80}, std::size_t{384}}) {
        const std::vector<float> query = random_floats(random, n);
        std::vector<std::vector<float>> rows;
        std::vector<const float*> pointers;
        for (std::size_t count = 0; count <= 9; ++count) {
            std::vector<float> out(count + 1, 77.0F);
            for (const auto distance : {model::Distance::kDot, model::Distance::kEuclid,
                                        model::Distance::kManhattan, model::Distance::kCosine}) {
                table_->similarity_many(distance)(query.data(), pointers.data(), count, n,
                                                  out.data());
                for (std::size_t i = 0; i < count; ++i) {
                    EXPECT_EQ(out[i], table_->similarity(distance)(query.data(), pointers[i], n))
                        << "batch and single scores must be identical";
                }
                EXPECT_EQ(out[count], 77.0F) << "wrote past the last result";
            }
            rows.push_back(random_floats(random, n));
            pointers.push_back(rows.back().data());
        }
    }
}

TEST_P(KernelLevel, SumsThatOverflowStayFiniteAndOrdered) {
    constexpr std::size_t n = 16;
    constexpr float huge = 3e38F;
    const auto score = [&](model::Distance distance, float a0, float a1, float b0, float b1) {
        std::vector<float> a(n);
        std::vector<float> b(n);
        a[0] = a0;
        a[1] = a1;
        b[0] = b0;
        b[1] = b1;
        const float* row = b.data();
        float batched = 0;
        table_->similarity_many(distance)(a.data(), &row, 1, n, &batched);
        const float single = table_->similarity(distance)(a.data(), b.data(), n);
        EXPECT_EQ(single, batched);
        return single;
    };
    using model::Distance;
    // inf - inf is NaN, which ranks last.
    EXPECT_EQ(score(Distance::kDot, 2, 2, huge, -huge), -FLT_MAX);
    EXPECT_EQ(score(Distance::kCosine, 2, 2, -huge, huge), -FLT_MAX);
    EXPECT_EQ(score(Distance::kDot, 2, 2, huge, huge), FLT_MAX);
    EXPECT_EQ(score(Distance::kDot, 2, 2, -huge, -huge), -FLT_MAX);
    EXPECT_EQ(score(Distance::kEuclid, huge, 0, -huge, 0), -FLT_MAX);
    EXPECT_EQ(score(Distance::kManhattan, huge, huge, -huge, -huge), -FLT_MAX);
    for (const auto distance : {Distance::kDot, Distance::kEuclid, Distance::kManhattan})
        EXPECT_TRUE(std::isfinite(score_from_raw(distance, -FLT_MAX)));
}

TEST(Distance, ClampsRawSimilarities) {
    EXPECT_EQ(clamp_similarity(std::numeric_limits<float>::quiet_NaN()), -FLT_MAX);
    EXPECT_EQ(clamp_similarity(std::numeric_limits<float>::infinity()), FLT_MAX);
    EXPECT_EQ(clamp_similarity(-std::numeric_limits<float>::infinity()), -FLT_MAX);
    EXPECT_EQ(clamp_similarity(-1.5F), -1.5F);
}

TEST_P(KernelLevel, CodeKernelIsExactAtRandomAndExtremeCodes) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::size_t n : {std::size_t{64}, std::size_t{128}, std::size_t{192},
                                std::size_t{384}, std::size_t{1536}, std::size_t{65536}}) {
        for (const bool extreme : {false, true}) {
            std::vector<std::int8_t> query(n + 3);
            for (auto& code : query)
                code = static_cast<std::int8_t>(extreme ? (random.chance(0.9) ? 127 : -127)
                                                        : random.between(-127, 127));
            std::vector<std::vector<std::uint8_t>> rows(7, std::vector<std::uint8_t>(n + 3));
            std::vector<const std::uint8_t*> pointers;
            for (auto& row : rows) {
                for (auto& code : row)
                    code = static_cast<std::uint8_t>(extreme ? 255 : random.below(256));
                pointers.push_back(row.data() + 3);
            }
            std::vector<std::int32_t> out(rows.size());
            table_->dot_s8_u8_many(query.data() + 1, pointers.data(), rows.size(), n, out.data());
            for (std::size_t r = 0; r < rows.size(); ++r) {
                std::int64_t expected = 0;
                for (std::size_t i = 0; i < n; ++i)
                    expected += std::int64_t{query[i + 1]} * pointers[r][i];
                EXPECT_EQ(out[r], expected) << "row " << r << " of length " << n;
            }
        }
    }
}

TEST_P(KernelLevel, SmallCodeKernelIsExactUpToItsLimit) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    const int code_max = table_->small_code_max;
    for (const std::size_t n : {std::size_t{64}, std::size_t{384}, std::size_t{65536}}) {
        for (const bool extreme : {false, true}) {
            std::vector<std::int8_t> query(n);
            for (auto& code : query)
                code = static_cast<std::int8_t>(extreme ? (n % 128 == 0 ? code_max : -code_max)
                                                        : random.between(-code_max, code_max));
            std::vector<std::vector<std::uint8_t>> rows(7, std::vector<std::uint8_t>(n));
            std::vector<const std::uint8_t*> pointers;
            for (auto& row : rows) {
                for (auto& code : row)
                    code = static_cast<std::uint8_t>(extreme ? 255 : random.below(256));
                pointers.push_back(row.data());
            }
            std::vector<std::int32_t> out(rows.size());
            table_->dot_small_u8_many(query.data(), pointers.data(), rows.size(), n, out.data());
            for (std::size_t r = 0; r < rows.size(); ++r) {
                std::int64_t expected = 0;
                for (std::size_t i = 0; i < n; ++i)
                    expected += std::int64_t{query[i]} * pointers[r][i];
                EXPECT_EQ(out[r], expected) << "row " << r << " of length " << n;
            }
        }
    }
}

/// Vectors with random codes, padded to a whole number of tiles.
class TestBlock {
  public:
    TestBlock(Random& random, std::size_t rows, std::size_t n, bool extreme)
        : size_((rows + kTileSize - 1) / kTileSize * kTileSize),
          n_(n),
          tiles_(size_ * n),
          sums_(size_) {
        constexpr int kLimit = CodeBlock::kCodeMax;
        const int edge = random.chance(0.5) ? kLimit : -kLimit;
        for (std::size_t i = 0; i < size_ * n; ++i) {
            codes_.push_back(
                static_cast<std::int8_t>(extreme ? edge : random.between(-kLimit, kLimit)));
            const std::size_t row = i / n;
            const std::size_t at = i % n;
            tiles_[(row / kTileSize * n + at / 4 * 4) * kTileSize + row % kTileSize * 4 + at % 4] =
                static_cast<std::uint8_t>(codes_[i] + kLimit);
            sums_[row] += codes_[i];
        }
        for (std::size_t row = 0; row < size_; ++row) {
            scales_.push_back(static_cast<float>(1 + random.below(16)) / 8);
            biases_.push_back(row < rows ? static_cast<float>(random.below(16)) / 8 : NAN);
        }
    }
    [[nodiscard]] CodeBlock block() const {
        return {size_,         n_, codes_.data(), tiles_.data(), sums_.data(), scales_.data(),
                biases_.data()};
    }
    [[nodiscard]] double similarity(std::size_t row, const TestBlock& others,
                                    std::size_t other) const {
        std::int64_t product = 0;
        for (std::size_t at = 0; at < n_; ++at)
            product += std::int64_t{codes_[row * n_ + at]} * others.codes_[other * n_ + at];
        return static_cast<double>(scales_[row] * others.scales_[other]) *
                   static_cast<double>(product) +
               static_cast<double>(biases_[row] + others.biases_[other]);
    }

    static constexpr std::size_t kTileSize = CodeBlock::kTileSize;

  private:
    std::size_t size_, n_;
    std::vector<std::int8_t> codes_;
    std::vector<std::uint8_t> tiles_;
    std::vector<std::int32_t> sums_;
    std::vector<float> scales_, biases_;
};

TEST_P(KernelLevel, BlockKernelComparesAllPairs) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::size_t n : {64U, 192U, 65536U}) {
        for (const std::size_t count : {16U, 32U, 48U}) {
            const bool extreme = random.chance(0.5);
            const TestBlock rows(random, 8, n, extreme);
            const TestBlock others(random, count, n, extreme);
            std::vector<float> out(4 * count + 1, -1);
            table_->compare_block(rows.block(), 4, others.block(), out.data());
            EXPECT_EQ(out.back(), -1) << "wrote past the last result";
            for (std::size_t i = 0; i < 4 * count; ++i) {
                const double expected = rows.similarity(4 + i / count, others, i % count);
                EXPECT_NEAR(out[i], expected, 1e-6 * (1 + std::abs(expected)))
                    << "pair " << i << " of " << count << " rows of length " << n;
            }
        }
    }
}

/// The expected result of find_nearest_in_block() for a row: the nearest of each bucket, sorted.
std::vector<double> nearest_per_bucket(const TestBlock& rows, std::size_t count,
                                       std::size_t compared, std::size_t row) {
    constexpr std::size_t kTileSize = TestBlock::kTileSize;
    std::vector<double> buckets(2 * kTileSize, -FLT_MAX);
    for (std::size_t other = 0; other < count; ++other) {
        if (other == row || std::min(row, other) / kTileSize * kTileSize >= compared) continue;
        double& bucket =
            buckets[other % kTileSize + (other / kTileSize < row / kTileSize ? 0 : kTileSize)];
        bucket = std::max(bucket, rows.similarity(row, rows, other));
    }
    std::sort(buckets.rbegin(), buckets.rend());
    return buckets;
}

TEST_P(KernelLevel, FindsNearestNeighboursInBlock) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::size_t count : {1U, 3U, 16U, 45U, 512U}) {
        const TestBlock rows(random, count, 64, false);
        const std::size_t size = rows.block().size;
        std::vector<float> scratch(size * CodeBlock::kScratchPerVector);
        std::vector<float> out(size * CodeBlock::kNearest);
        for (const std::size_t compared : {count, count / 3}) {
            table_->find_nearest_in_block(rows.block(), compared, scratch.data(), out.data());
            for (std::size_t row = 0; row < count; ++row) {
                SCOPED_TRACE(std::to_string(row) + " of " + std::to_string(count));
                const auto expected = nearest_per_bucket(rows, count, compared, row);
                for (std::size_t i = 0; i < CodeBlock::kNearest; ++i) {
                    const float actual = out[i * size + row];
                    const double slack = 2e-4 * (1 + std::abs(expected[i]));
                    ASSERT_NEAR(actual, expected[i], slack);
                    if (actual == -FLT_MAX) continue;
                    const std::size_t other =
                        std::bit_cast<std::uint32_t>(actual) % CodeBlock::kBlockVectorsMax;
                    ASSERT_LT(other, count);
                    ASSERT_NE(other, row);
                    ASSERT_NEAR(actual, rows.similarity(row, rows, other), slack);
                }
            }
        }
    }
}

TEST_P(KernelLevel, OverflowingSimilaritiesRankNearest) {
    Random random(1);
    const TestBlock rows(random, 3, 64, true);
    const std::vector<float> scales(CodeBlock::kTileSize, 1e19F);
    CodeBlock block = rows.block();
    block.scales = scales.data();
    std::vector<float> scratch(block.size * CodeBlock::kScratchPerVector);
    std::vector<float> out(block.size * CodeBlock::kNearest);
    table_->find_nearest_in_block(block, 3, scratch.data(), out.data());
    EXPECT_GT(out[0], 1e38F);
    EXPECT_GT(out[block.size], 1e38F);
    EXPECT_EQ(out[2 * block.size], -FLT_MAX);
}

TEST_P(KernelLevel, TableLookupsSaturateAt255) {
    if (table_->add_table_lookups == nullptr) {
        EXPECT_EQ(GetParam(), SimdLevel::kSse2);
        return;
    }
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    constexpr std::size_t kBytes = 704;
    const auto draw = [&](std::size_t count, std::uint64_t below) {
        std::vector<std::uint8_t> bytes(count);
        for (auto& byte : bytes)
            byte = static_cast<std::uint8_t>(random.below(below));
        return bytes;
    };
    const auto codes = draw(4 * kBytes, 256);
    const auto tables = draw(64, 100);
    const auto before = draw(2 * kBytes, 100);
    const std::uint8_t* const columns[] = {codes.data(), &codes[kBytes], &codes[2 * kBytes],
                                           &codes[3 * kBytes]};
    auto sums = before;
    table_->add_table_lookups(columns, tables.data(), kBytes, sums.data());
    for (std::size_t i = 0; i < sums.size(); ++i) {
        int expected = before[i];
        for (std::size_t c = 0; c < 4; ++c)
            expected += tables[16 * c + (columns[c][i % kBytes] >> (i / kBytes * 4) & 15U)];
        ASSERT_EQ(sums[i], std::min(expected, 255)) << i;
    }
}

// The storage format depends on these exact bits.
TEST_P(KernelLevel, HadamardIsBitIdenticalToReference) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (std::size_t n = 16; n <= 8192; n *= 2) {
        std::vector<float> values = random_floats(random, n);
        std::vector<float> expected = values;
        for (std::size_t half = 1; half < n; half *= 2) {
            for (std::size_t i = 0; i < n; ++i) {
                if ((i & half) != 0) continue;
                const float sum = expected[i] + expected[i + half];
                expected[i + half] = expected[i] - expected[i + half];
                expected[i] = sum;
            }
        }
        for (float& value : expected)
            value *= 1.0F / std::sqrt(static_cast<float>(n));
        table_->hadamard(values.data(), n);
        EXPECT_EQ(values, expected) << n;
    }
}

TEST_P(KernelLevel, DoubleSumsAreIdenticalOnEveryLevel) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    const KernelTable& baseline = *kernels_of(SimdLevel::kSse2);
    for (const std::size_t n : kSizes) {
        const std::vector<float> components = random_floats(random, n);
        std::vector<std::int16_t> values;
        double squared = 0;
        double product = 0;
        for (const double component : components) {
            values.push_back(static_cast<std::int16_t>(random.between(-127, 127)));
            squared += component * component;
            product += component * values.back();
        }
        EXPECT_NEAR(table_->squared_length(components.data(), n), squared, 1e-9);
        EXPECT_NEAR(table_->dot_f32_i16(components.data(), values.data(), n), product, 1e-7);
        EXPECT_EQ(table_->squared_length(components.data(), n),
                  baseline.squared_length(components.data(), n));
        EXPECT_EQ(table_->dot_f32_i16(components.data(), values.data(), n),
                  baseline.dot_f32_i16(components.data(), values.data(), n));
    }
}

TEST_P(KernelLevel, SubByteKernelsAreExact) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    for (const std::uint32_t bits : {1U, 2U, 4U}) {
        for (const std::size_t bytes : {std::size_t{16}, std::size_t{32}, std::size_t{48},
                                        std::size_t{80}, std::size_t{192}, std::size_t{8192}}) {
            const std::size_t n = bytes * 8 / bits;
            const bool extreme = random.chance(0.3);
            std::vector<std::int8_t> query(n);
            for (auto& code : query)
                code = static_cast<std::int8_t>(extreme ? 127 : random.between(-127, 127));
            std::vector<std::vector<std::uint8_t>> rows(1 + random.below(9),
                                                        std::vector<std::uint8_t>(bytes));
            std::vector<const std::uint8_t*> pointers;
            for (auto& row : rows) {
                for (auto& code : row)
                    code = static_cast<std::uint8_t>(extreme ? 255 : random.below(256));
                pointers.push_back(row.data());
            }
            std::vector<std::int32_t> out(rows.size());
            table_->dot_codes_many(bits)(query.data(), pointers.data(), rows.size(), bytes,
                                         out.data());
            for (std::size_t r = 0; r < rows.size(); ++r) {
                std::int64_t expected = 0;
                for (std::size_t i = 0; i < n; ++i) {
                    const auto component =
                        static_cast<unsigned>(rows[r][i % bytes]) >> (i / bytes * bits) &
                        ((1U << bits) - 1);
                    expected += std::int64_t{query[i]} * component;
                }
                EXPECT_EQ(out[r], expected) << bits << " bits, row " << r << " of " << bytes;
            }
        }
    }
}

/// Reference decoding of component i of a packed row.
float packed_component(Packing packing, const std::vector<std::byte>& row, std::size_t i,
                       std::size_t n) {
    const auto byte = [&](std::size_t at) { return std::to_integer<unsigned>(row[at]); };
    const auto pair = [&] { return byte(2 * i) | byte(2 * i + 1) << 8; };
    switch (packing) {
        case Packing::kHalf: {
            const int exponent = static_cast<int>(pair() >> 10 & 31);
            const auto mantissa = static_cast<float>(pair() & 1023);
            const float size = exponent == 0 ? std::ldexp(mantissa, -24)
                                             : std::ldexp(1024 + mantissa, exponent - 25);
            return (pair() & 0x8000) != 0 ? -size : size;
        }
        case Packing::kByte:
            return static_cast<float>(byte(i));
        case Packing::kCode4:
            return kCode4Values[i < n / 2 ? byte(i) & 15 : byte(i - n / 2) >> 4];
        case Packing::kCode8:
            return static_cast<float>(byte(i)) - 128;
        case Packing::kCode16:
            return static_cast<std::int16_t>(pair());
    }
    return 0;
}

TEST_P(KernelLevel, PackedKernelsAgreeWithReference) {
    const std::uint64_t seed = test_seed();
    SCOPED_TRACE(replay(seed));
    Random random(seed);
    constexpr std::size_t kRows = 5;
    for (std::size_t p = 0; p < kPackings; ++p) {
        const auto packing = static_cast<Packing>(p);
        for (const std::size_t n : {std::size_t{32}, std::size_t{64}, std::size_t{96},
                                    std::size_t{384}, std::size_t{1536}}) {
            const std::vector<float> query = random_floats(random, n);
            std::vector<std::vector<std::byte>> rows(kRows, std::vector<std::byte>(2 * n + 3));
            std::vector<std::vector<float>> components(kRows, std::vector<float>(n));
            std::vector<const std::byte*> pointers;
            float largest = 1;
            for (std::size_t r = 0; r < kRows; ++r) {
                for (std::size_t i = 0; i < rows[r].size(); ++i) {
                    // A half with all exponent bits set is infinite or NaN, which rows never hold.
                    const bool is_high = packing == Packing::kHalf && i % 2 == 1;
                    rows[r][i] =
                        static_cast<std::byte>(random.below(256) & (is_high ? 0xbf : 0xff));
                }
                for (std::size_t i = 0; i < n; ++i) {
                    components[r][i] = packed_component(packing, rows[r], i, n);
                    largest = std::max(largest, std::fabs(components[r][i]));
                }
                pointers.push_back(rows[r].data());
            }
            for (const auto distance :
                 {model::Distance::kDot, model::Distance::kEuclid, model::Distance::kManhattan}) {
                const auto kernel = table_->packed_many(packing, distance);
                if (kernel == nullptr) continue;
                std::vector<float> out(kRows);
                kernel(query.data(), pointers.data(), kRows, n, out.data());
                for (std::size_t r = 0; r < kRows; ++r) {
                    const float expected =
                        table_->similarity(distance)(query.data(), components[r].data(), n);
                    const float scale = distance == model::Distance::kEuclid ? largest : 1.0F;
                    EXPECT_NEAR(out[r], expected, 1e-6F * static_cast<float>(n) * largest * scale)
                        << "packing " << p << " of length " << n;
                }
            }
        }
    }
}

INSTANTIATE_TEST_SUITE_P(Levels, KernelLevel, testing::ValuesIn(kSimdLevels),
                         [](const auto& level) {
                             return std::string(simd_level_name(level.param));
                         });

TEST(KernelTable, SelectsSupportedLevel) {
    EXPECT_EQ(&kernels(), kernels_of(kernels().level));
    const char* limit = std::getenv("QDRANTD_SIMD");
    if (limit != nullptr && std::string(limit) == "sse2") {
        EXPECT_EQ(kernels().level, SimdLevel::kSse2);
    }
}

TEST(Distance, ScoresConvertBothWays) {
    EXPECT_FLOAT_EQ(score_from_raw(model::Distance::kEuclid, -9.0F), 3.0F);
    EXPECT_FLOAT_EQ(score_from_raw(model::Distance::kManhattan, -4.5F), 4.5F);
    EXPECT_FLOAT_EQ(score_from_raw(model::Distance::kCosine, 0.25F), 0.25F);
    EXPECT_FLOAT_EQ(score_from_raw(model::Distance::kEuclid, 0.0F), 0.0F);
    EXPECT_TRUE(larger_is_better(model::Distance::kDot));
    EXPECT_FALSE(larger_is_better(model::Distance::kManhattan));
}

}  // namespace
}  // namespace qdrantd::vec
