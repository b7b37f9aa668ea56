// SPDX-License-Identifier: Apache-2.0
// Tests the components of BulkBuild, each against a naive implementation.
#include <algorithm>
#include <atomic>
#include <cfloat>
#include <functional>
#include <limits>
#include <new>
#include <numeric>
#include <set>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "index/hnsw/bulk/candidate_table.hpp"
#include "index/hnsw/bulk/group_neighbours.hpp"
#include "index/hnsw/bulk/partitioner.hpp"
#include "index/hnsw/bulk/principal_components.hpp"
#include "index/hnsw/bulk/select_nearest.hpp"
#include "index/hnsw/bulk/staged_job.hpp"
#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index::hnsw {
namespace {

TEST(StagedJob, RunsStagesInOrder) {
    constexpr std::size_t kParts = 40;
    StagedJob work;
    std::atomic<std::size_t> done{0};
    std::atomic<bool> in_order{true};
    for (std::size_t stage = 0; stage < 4; ++stage) {
        const std::size_t parts = stage == 2 ? 0 : kParts;
        const std::size_t before = std::min<std::size_t>(stage, 2) * kParts;
        work.add({[&, parts, before] {
                      if (done != before) in_order = false;
                      return parts;
                  },
                  [&, before](std::size_t part) {
                      if (part >= kParts || done < before) in_order = false;
                      ++done;
                  }});
    }
    std::atomic<int> shares{0};
    {
        std::vector<std::jthread> threads;
        for (int i = 0; i < 3; ++i) {
            threads.emplace_back([&] {
                while (const auto share = work.work())
                    shares += static_cast<int>(std::lround(*share * 4 * kParts));
            });
        }
    }
    EXPECT_TRUE(in_order);
    EXPECT_EQ(done, 3 * kParts);
    EXPECT_EQ(shares, 3 * kParts);
    EXPECT_FALSE(work.failed());
    EXPECT_EQ(work.work(), std::nullopt);
}

TEST(StagedJob, StopsWhenOutOfMemory) {
    StagedJob work;
    bool next_stage_ran = false;
    work.add({[] { return 3; },
              [](std::size_t part) {
                  if (part == 1) throw std::bad_alloc();
              }});
    work.add({[&] {
                  next_stage_ran = true;
                  return 1;
              },
              [](std::size_t) {}});
    while (work.work()) {
    }
    EXPECT_TRUE(work.failed());
    EXPECT_FALSE(next_stage_ran);
}

TEST(FindNearest, AgreesWithSorting) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    Random random(seed);
    for (const std::size_t k : {1U, 4U, 7U, 16U, 90U}) {
        for (const std::size_t count : {1U, 3U, 64U, 163U, 1000U}) {
            std::vector<float> values((count + 3) / 4 * 4, std::numeric_limits<float>::max());
            std::vector<float> sorted;
            for (std::size_t i = 0; i < count; ++i) {
                values[i] = random.chance(0.1) ? std::numeric_limits<float>::quiet_NaN()
                                               : static_cast<float>(random.unit() * 4 - 2);
                if (values[i] == values[i]) sorted.push_back(values[i]);
            }
            std::sort(sorted.begin(), sorted.end(), std::greater<>());
            std::vector<Neighbour> near(k);
            const std::size_t found = find_nearest(values.data(), count, k, near.data());
            ASSERT_EQ(found, std::min(k, sorted.size())) << k << " of " << count;
            std::set<std::uint32_t> positions;
            for (std::size_t i = 0; i < found; ++i) {
                EXPECT_NEAR(near[i].similarity, sorted[i], 1e-3F);
                EXPECT_EQ(near[i].similarity, values[near[i].other]);
                positions.insert(near[i].other);
            }
            EXPECT_EQ(positions.size(), found);
        }
    }
    const std::vector<float> values = {-std::numeric_limits<float>::max(),
                                       std::numeric_limits<float>::infinity(), 1, 2};
    std::vector<Neighbour> near(4);
    ASSERT_EQ(find_nearest(values.data(), 4, 4, near.data()), 3U);
    EXPECT_EQ(near[0].other, 1U);
}

/// Appends vectors that vary widely in a quarter of their dimensions and slightly in the others.
void append_flat(test::TestVectors& data, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
        data.append([&](float* row) {
            for (std::size_t at = 0; at < data.rows().dimension(); ++at) {
                const double amplitude = at % 4 == 0 ? 1 : 0.02;
                row[at] = static_cast<float>((data.random().unit() * 2 - 1) * amplitude);
            }
        });
    }
}

/// Quantizes all vectors of `data`, and appends their slots to `slots`.
std::unique_ptr<QuantizedVectors> quantize_all(const test::TestVectors& data,
                                               std::vector<Slot>& slots) {
    const vec::VectorCodec codec(data.rows().dimension(), model::Distance::kCosine,
                                 model::Datatype::kFloat32);
    auto rows = std::make_unique<QuantizedVectors>(QuantizationOptions(), codec, data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        slots.push_back(slot);
    rows->calibrate(slots);
    for (const Slot slot : slots)
        rows->encode(slot);
    return rows;
}

std::vector<std::uint32_t> numbers_below(std::size_t count) {
    std::vector<std::uint32_t> numbers(count);
    std::iota(numbers.begin(), numbers.end(), 0U);
    return numbers;
}

TEST(GroupNeighbours, FindsNearestAndReverseNeighbours) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    GroupNeighbours pairs;
    for (const Slot count : {2U, 61U, 203U}) {
        test::TestVectors data(72, model::Distance::kCosine, seed);
        data.append_random(count);
        std::vector<Slot> slots;
        const auto quantized = quantize_all(data, slots);
        const ProjectedVectors rows(*quantized, slots);
        BlockCodes codes(rows.bytes());
        rows.gather(numbers_below(count), codes);
        codes.build_tiles();
        for (const Slot new_count : {count, count / 2}) {
            pairs.find(codes, new_count);
            Slot reciprocated = 0;
            for (Slot row = 0; row < count; ++row) {
                const auto exact = [&](Slot other) {
                    return data.similarity(data.rows().row(slots[row]), slots[other]);
                };
                const auto near = pairs.candidates(row);
                ASSERT_GE(near.size(), std::min<std::size_t>(vec::CodeBlock::kNearest, count - 1));
                for (Slot other = 0; other < (row < new_count ? count : new_count); ++other)
                    EXPECT_TRUE(other == row || near[0].similarity > exact(other) - 0.05F);
                std::size_t random_candidates = 0;
                for (const Neighbour neighbour : near) {
                    ASSERT_LT(neighbour.other, count);
                    EXPECT_NE(neighbour.other, row);
                    if (neighbour.similarity == -FLT_MAX) {
                        ++random_candidates;
                    } else {
                        EXPECT_NEAR(neighbour.similarity, exact(neighbour.other), 0.05F);
                    }
                }
                EXPECT_EQ(random_candidates, row < new_count ? 1U : 0U);
                const auto theirs = pairs.candidates(near[0].other);
                reciprocated += std::any_of(theirs.begin(), theirs.end(), [&](Neighbour neighbour) {
                    return neighbour.other == row;
                });
            }
            EXPECT_GE(reciprocated, count * 3 / 4)
                << "a vector is a candidate of its nearest neighbour";
        }
    }
}

TEST(CandidateTable, KeepsTheNearestDistinctCandidates) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    Random random(seed);
    const std::vector<Slot> slots = numbers_below(1000);
    // Lower slots are nearer, and similarities have both signs. The last slot doubles as the random
    // candidate.
    std::vector<Neighbour> offers;
    for (std::uint32_t other = 0; other < 2000; ++other)
        offers.push_back({static_cast<float>(3 - static_cast<int>(other % 1000)), other % 1000});
    std::shuffle(offers.begin(), offers.end(), random);
    const Neighbour random_candidate{-FLT_MAX, 999};
    CandidateTable table(3, 64);
    table.offer(0, offers, slots.data());
    table.offer(2, std::span(&random_candidate, 1), slots.data());
    std::vector<Slot> kept;
    table.read(0, kept);
    std::sort(kept.begin(), kept.end());
    ASSERT_EQ(kept.size(), 64U);
    EXPECT_EQ(std::adjacent_find(kept.begin(), kept.end()), kept.end());
    EXPECT_EQ(kept[47], 47U);
    EXPECT_LT(kept.back(), 100U);
    table.read(1, kept);
    EXPECT_EQ(kept, std::vector<Slot>());
    table.read(2, kept);
    EXPECT_EQ(kept, std::vector<Slot>{999});
}

class Projection : public testing::Test {
  protected:
    static constexpr std::size_t kSize = 256;
    static constexpr std::size_t kCount = 8200;

    /// Projects all vectors, and compares some estimates with the exact similarities.
    void project(bool stays_projected) {
        std::vector<Slot> slots;
        const auto quantized = quantize_all(data_, slots);
        ProjectedVectors rows(*quantized, slots);
        ASSERT_TRUE(rows.is_projected());
        EXPECT_LE(rows.bytes(), kSize / 2);
        const auto numbers = numbers_below(slots.size());
        for (std::size_t begin = 0; begin < numbers.size(); begin += 500)
            rows.project(std::span(numbers).subspan(
                begin, std::min<std::size_t>(500, numbers.size() - begin)));
        rows.validate_projection();
        EXPECT_EQ(rows.is_projected(), stays_projected);
        EXPECT_EQ(rows.bytes() == kSize, !stays_projected);
        BlockCodes codes(rows.bytes());
        rows.gather(std::span(numbers).last(100), codes);
        std::vector<float> similarities(4 * codes.padded_size());
        codes.build_tiles();
        codes.compare(96, codes, similarities.data());
        const Slot first = slots[slots.size() - 100];
        for (Slot q = 0; q < 4; ++q) {
            for (Slot r = 0; r < 100; ++r) {
                EXPECT_NEAR(similarities[q * codes.padded_size() + r],
                            data_.similarity(data_.rows().row(first + 96 + q), first + r), 0.06F);
            }
        }
    }

    const std::uint64_t seed_ = test::test_seed();
    const testing::ScopedTrace trace_{__FILE__, __LINE__, test::replay(seed_)};
    test::TestVectors data_{kSize, model::Distance::kCosine, seed_};
};

TEST_F(Projection, PreservesSimilarities) {
    append_flat(data_, kCount);
    project(true);
}

TEST_F(Projection, IsAbandonedForAFewOutliers) {
    append_flat(data_, kCount);
    for (int i = 0; i < 8; ++i) {
        data_.append([&](float* row) {
            for (std::size_t at = 0; at < kSize; ++at)
                row[at] = at % 4 == 1 ? static_cast<float>(data_.random().unit() * 2 - 1) : 0;
        });
    }
    project(false);
}

TEST(PrincipalComponents, SpanTheDirectionsOfVariance) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    constexpr std::size_t kSize = 192;
    constexpr std::size_t kCount = 512;
    Random random(seed);
    // Each vector is a random combination of 20 basis vectors.
    std::vector<float> parts(20 * kSize);
    for (float& number : parts)
        number = static_cast<float>(random.unit() - 0.5);
    std::vector<float> rows(kCount * kSize);
    for (std::size_t i = 0; i < rows.size(); i += kSize) {
        for (std::size_t part = 0; part < 20; ++part) {
            const auto size = static_cast<float>(random.unit() - 0.5);
            for (std::size_t at = 0; at < kSize; ++at)
                rows[i + at] += size * parts[part * kSize + at];
        }
    }
    const auto found = find_principal_components(rows, kSize, 128, 0.99);
    ASSERT_EQ(found.count, 64U);
    for (std::size_t i = 0; i < rows.size(); i += kSize) {
        const float* const row = rows.data() + i;
        float kept = 0;
        for (std::size_t at = 0; at < found.count; ++at) {
            const float coordinate =
                vec::kernels().dot(row, found.basis.data() + at * kSize, kSize);
            kept += coordinate * coordinate;
        }
        const float length = vec::kernels().dot(row, row, kSize);
        EXPECT_NEAR(kept, length, 1e-3F * length);
    }
    for (float& number : rows)
        number = static_cast<float>(random.unit() - 0.5);
    EXPECT_EQ(find_principal_components(rows, kSize, 128, 0.9).count, 0U)
        << "the vectors vary in all directions";
    // Nearly all variance is between clusters, and none of it distinguishes near neighbours.
    std::vector<float> centres(20 * kSize);
    for (float& number : centres)
        number = 10 * static_cast<float>(random.unit() - 0.5);
    for (std::size_t i = 0; i < rows.size(); ++i)
        rows[i] += centres[i / kSize % 20 * kSize + i % kSize];
    EXPECT_EQ(find_principal_components(rows, kSize, 64, 0.8).count, 0U) << "clusters";
}

TEST(Partitioner, PutsEveryVectorIntoSmallGroups) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    test::TestVectors data(72, model::Distance::kCosine, seed);
    data.append_random(3000);
    // No split can separate these duplicates.
    const std::vector<float> duplicate(data.rows().row(0), data.rows().row(0) + 72);
    for (int i = 0; i < 2000; ++i)
        data.append([&](float* row) { std::copy(duplicate.begin(), duplicate.end(), row); });
    std::vector<Slot> slots;
    const auto quantized = quantize_all(data, slots);
    const ProjectedVectors rows(*quantized, slots);
    Partitioner partitioner(rows, 4, seed);
    BlockCodes codes(rows.bytes());
    rows.gather(numbers_below(slots.size()), codes);
    partitioner.assign(0, codes);
    auto order = partitioner.locality_order();
    std::sort(order.begin(), order.end());
    EXPECT_EQ(order, numbers_below(slots.size()));
    std::vector<int> times(slots.size());
    const std::size_t groups = partitioner.groups();
    for (std::size_t i = 0; i < groups; ++i) {
        partitioner.group(i, [&](std::span<const std::uint32_t> group) {
            EXPECT_LE(group.size(), Partitioner::kBlockVectorsMax);
            EXPECT_TRUE(std::is_sorted(group.begin(), group.end()));
            EXPECT_EQ(std::adjacent_find(group.begin(), group.end()), group.end());
            for (const std::uint32_t row : group)
                ++times[row];
        });
    }
    EXPECT_GE(*std::min_element(times.begin(), times.end()), 1);
}

}  // namespace
}  // namespace qdrantd::index::hnsw
