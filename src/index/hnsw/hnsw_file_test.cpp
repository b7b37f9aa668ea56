// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/index/hnsw_index.hpp>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

namespace fs = std::filesystem;
using model::Distance;
using test::TestVectors;

std::string read_file(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

void write_file(const std::string& path, const std::string& bytes) {
    std::ofstream(path, std::ios::binary) << bytes;
}

std::string hex(const std::string& bytes) {
    std::string text;
    for (std::size_t i = 0; i < bytes.size(); ++i)
        text += fmt::format("{:02x}{}", static_cast<unsigned char>(bytes[i]),
                            i % 32 == 31 || i + 1 == bytes.size() ? "\n" : "");
    return text;
}

class HnswFile : public testing::Test {
  protected:
    void SetUp() override {
        directory_ =
            fs::temp_directory_path() / fmt::format("hnsw_file_test_{:x}", Random::entropy());
        fs::create_directory(directory_);
    }
    void TearDown() override { fs::remove_all(directory_); }
    [[nodiscard]] std::string path(const std::string& name) const {
        return (directory_ / name).string();
    }

    fs::path directory_;
};

/// Adds 40 points of a small lattice. All distances are exact, so the graph is the same on any CPU.
void fill_lattice(TestVectors& data) {
    for (int i = 0; i < 40; ++i) {
        data.append([i](float* row) {
            row[0] = static_cast<float>(i * i % 41);
            row[1] = static_cast<float>(i * 7 % 13);
            row[2] = static_cast<float>(i % 5);
        });
    }
}

HnswOptions lattice_options() {
    HnswOptions options;
    options.m = 4;
    options.ef_construct = 16;
    options.distance = Distance::kEuclid;
    options.seed = 7;
    return options;
}

TEST_F(HnswFile, LoadedGraphReturnsTheSameResults) {
    for (const Slot count : {0U, 1U, 300U, 2500U}) {
        TestVectors data(48, Distance::kCosine, 21);
        data.append_random(count);
        HnswIndex index({}, data.rows());
        for (Slot slot = 0; slot < count; ++slot)
            index.insert(slot);
        ASSERT_TRUE(index.save(path("graph")).ok());
        auto loaded = HnswIndex::load({}, data.rows(), path("graph"));
        ASSERT_TRUE(loaded.ok()) << describe(loaded.error());
        EXPECT_EQ((*loaded)->size(), count);
        for (int i = 0; i < 20; ++i) {
            const float* query = data.query();
            const auto expected = index.search(query, 10, 50, {});
            const auto actual = (*loaded)->search(query, 10, 50, {});
            ASSERT_EQ(actual.size(), expected.size());
            for (std::size_t j = 0; j < actual.size(); ++j) {
                EXPECT_EQ(actual[j].slot, expected[j].slot);
                EXPECT_EQ(actual[j].raw, expected[j].raw);
            }
        }
        // A loaded graph accepts further inserts.
        const Slot next = data.append_random();
        (*loaded)->insert(next);
        EXPECT_TRUE((*loaded)->contains(next));
    }
}

TEST_F(HnswFile, RemovesThePartialFileWhenTheDiskIsFull) {
    TestVectors data(3, Distance::kEuclid, 1);
    fill_lattice(data);
    HnswIndex index(lattice_options(), data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        index.insert(slot);
    // /dev/full always reports ENOSPC. Only the symbolic link to it is removed.
    fs::create_symlink("/dev/full", path("graph"));
    const auto saved = index.save(path("graph"));
    ASSERT_FALSE(saved.ok());
    EXPECT_EQ(saved.error().code, ErrorCode::kInsufficientStorage);
    EXPECT_FALSE(fs::is_symlink(path("graph")));
    EXPECT_TRUE(fs::is_empty(directory_));
    ASSERT_TRUE(index.save(path("graph")).ok());
}

TEST_F(HnswFile, MatchesTheGoldenFile) {
    TestVectors data(3, Distance::kEuclid, 1);
    fill_lattice(data);
    HnswIndex index(lattice_options(), data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        if (slot != 11) index.insert(slot);
    ASSERT_TRUE(index.save(path("graph")).ok());
    const fs::path golden = fs::path(QD_GOLDEN_DIR) / "hnsw_graph.txt";
    const std::string written = read_file(path("graph"));
    EXPECT_EQ(hex(written), read_file(golden.string()));
    write_file(path("copy"), written);
    EXPECT_TRUE(HnswIndex::load(lattice_options(), data.rows(), path("copy")).ok());
}

TEST_F(HnswFile, DetectsEveryCorruptByte) {
    TestVectors data(3, Distance::kEuclid, 1);
    fill_lattice(data);
    HnswIndex index(lattice_options(), data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        index.insert(slot);
    ASSERT_TRUE(index.save(path("graph")).ok());
    const std::string intact = read_file(path("graph"));
    for (std::size_t i = 0; i < intact.size(); ++i) {
        std::string bytes = intact;
        bytes[i] = static_cast<char>(bytes[i] ^ (1 << (i % 8)));
        write_file(path("corrupt"), bytes);
        EXPECT_FALSE(HnswIndex::load(lattice_options(), data.rows(), path("corrupt")).ok())
            << "flipped a bit of byte " << i;
    }
    for (std::size_t size = 0; size < intact.size(); size += 7) {
        write_file(path("corrupt"), intact.substr(0, size));
        EXPECT_FALSE(HnswIndex::load(lattice_options(), data.rows(), path("corrupt")).ok())
            << "truncated to " << size;
    }
    write_file(path("corrupt"), intact + '\0');
    EXPECT_FALSE(HnswIndex::load(lattice_options(), data.rows(), path("corrupt")).ok());
    EXPECT_FALSE(HnswIndex::load(lattice_options(), data.rows(), path("missing")).ok());
}

/// Recomputes both checksums, to simulate a bug in the writer.
std::string sealed(std::string bytes) {
    const auto put = [&](std::size_t at, std::uint64_t value) {
        bytes.replace(at, 8, reinterpret_cast<const char*>(&value), 8);
    };
    put(68, checksum64(std::string_view(bytes).substr(76), 1));
    put(56, checksum64(std::string_view(bytes).substr(0, 56)));
    return bytes;
}

TEST_F(HnswFile, SurvivesInvalidContentWithValidChecksums) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    Random random(seed);
    TestVectors data(3, Distance::kEuclid, 1);
    fill_lattice(data);
    HnswIndex index(lattice_options(), data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        index.insert(slot);
    ASSERT_TRUE(index.save(path("graph")).ok());
    const std::string intact = read_file(path("graph"));
    ASSERT_EQ(sealed(intact), intact) << "the graph fits one block";
    int rejected = 0;
    for (int i = 0; i < 600; ++i) {
        std::string bytes = intact;
        for (std::uint64_t n = 1 + random.below(3); n > 0; --n)
            bytes[random.below(bytes.size())] = static_cast<char>(random.below(256));
        write_file(path("wrong"), sealed(bytes));
        auto loaded = HnswIndex::load(lattice_options(), data.rows(), path("wrong"));
        if (!loaded.ok()) {
            ++rejected;
            continue;
        }
        // A file that passes all checks is a valid graph, though not the one that was saved.
        for (const ScoredSlot& hit : (*loaded)->search(data.rows().row(5), 10, 20, {}))
            EXPECT_LT(hit.slot, data.size());
    }
    EXPECT_GT(rejected, 300);
}

TEST_F(HnswFile, RejectsDifferentParameters) {
    TestVectors data(3, Distance::kEuclid, 1);
    fill_lattice(data);
    HnswIndex index(lattice_options(), data.rows());
    for (Slot slot = 0; slot < data.size(); ++slot)
        index.insert(slot);
    ASSERT_TRUE(index.save(path("graph")).ok());
    HnswOptions other = lattice_options();
    other.m = 5;
    const auto load = [&](const HnswOptions& options, const vec::VectorStorage& rows) {
        auto result = HnswIndex::load(options, rows, path("graph"));
        return result.ok() ? ErrorCode::kInternal : result.error().code;
    };
    EXPECT_EQ(load(other, data.rows()), ErrorCode::kFormat);
    other = lattice_options();
    other.distance = Distance::kManhattan;
    EXPECT_EQ(load(other, data.rows()), ErrorCode::kFormat);
    other = lattice_options();
    other.seed = 8;
    EXPECT_EQ(load(other, data.rows()), ErrorCode::kFormat);
    const vec::VectorStorage no_rows(3, vec::make_anonymous_chunks());
    EXPECT_EQ(load(lattice_options(), no_rows), ErrorCode::kFormat);
}

/// Keeps pages in memory and counts the reads.
class InMemoryPages final : public SavedQuantizedPages {
  public:
    InMemoryPages(const QuantizedPages& pages, std::size_t count) : pages_(count) {
        for (std::size_t i = 0; i < count; ++i) {
            pages_[i].resize(QuantizedPages::kBytes);
            pages.write(i, pages_[i]);
        }
    }
    [[nodiscard]] std::size_t count() const override { return pages_.size(); }
    [[nodiscard]] bool read(std::size_t number, std::span<std::byte> page) const override {
        if (pages_[number].empty()) return false;
        ++reads;
        std::copy(pages_[number].begin(), pages_[number].end(), page.begin());
        return true;
    }
    void lose(std::size_t number) { pages_[number].clear(); }

    mutable std::atomic<std::size_t> reads{0};

  private:
    std::vector<std::vector<std::byte>> pages_;
};

TEST_F(HnswFile, ReusesSavedQuantizedPages) {
    constexpr Slot kRows = 16000;
    constexpr std::size_t kPages = 3;  // The last page ends after slot 14,000.
    for (const Distance distance : {Distance::kCosine, Distance::kManhattan}) {
        TestVectors data(96, distance, 5);
        data.append_random(kRows);
        HnswOptions options;
        options.m = 4;
        options.ef_construct = 4;
        options.distance = distance;
        options.codes = QuantizationOptions::of({model::ScalarQuantization{0.99}, {}, {}});
        HnswIndex index(options, data.rows());
        for (Slot slot = 0; slot < kRows; ++slot)
            index.insert(slot);
        ASSERT_TRUE(index.save(path("graph")).ok());
        ASSERT_TRUE(index.quantized_pages().has_value());
        EXPECT_EQ(index.quantized_pages()->complete_pages(kRows), kPages);
        const auto expect_same = [&](const std::shared_ptr<InMemoryPages>& saved,
                                     std::size_t reads) {
            const auto loaded = HnswIndex::load(options, data.rows(), path("graph"), saved).value();
            EXPECT_FALSE(loaded->quantized_pages().has_value());
            while (loaded->quantize_some(1000) > 0) {
            }
            EXPECT_EQ(saved->reads, reads);
            ASSERT_TRUE(loaded->quantized_pages().has_value());
            std::vector<std::byte> before(QuantizedPages::kBytes);
            std::vector<std::byte> after(QuantizedPages::kBytes);
            for (std::size_t page = 0; page < kPages; ++page) {
                index.quantized_pages()->write(page, before);
                loaded->quantized_pages()->write(page, after);
                EXPECT_TRUE(before == after) << page;
            }
        };
        auto saved = std::make_shared<InMemoryPages>(*index.quantized_pages(), kPages);
        expect_same(saved, kPages);
        saved = std::make_shared<InMemoryPages>(*index.quantized_pages(), kPages);
        saved->lose(1);
        expect_same(saved, kPages - 1);
        // If the quantization differs, only the first page is read.
        saved = std::make_shared<InMemoryPages>(*index.quantized_pages(), kPages);
        options.codes.quantile = 1;
        const auto other = HnswIndex::load(options, data.rows(), path("graph"), saved).value();
        while (other->quantize_some(1000) > 0) {
        }
        EXPECT_EQ(saved->reads, 1U);
        EXPECT_TRUE(other->quantized_pages().has_value());
    }
}

TEST_F(HnswFile, FailsToSaveIntoAMissingDirectory) {
    TestVectors data(3, Distance::kEuclid, 1);
    const HnswIndex index({}, data.rows());
    const Status status = index.save(path("no/such/directory"));
    ASSERT_FALSE(status.ok());
    EXPECT_EQ(status.error().code, ErrorCode::kIo);
}

}  // namespace
}  // namespace qdrantd::index
