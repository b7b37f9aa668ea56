// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/ivf_index.hpp>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <set>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index::ivf {
namespace {

using model::Distance;
using test::TestVectors;
using Predicate = std::function<bool(Slot)>;

constexpr std::size_t kEf = IvfReader::kDefaultEf;

bool any_slot(Slot /*slot*/) { return true; }

SlotFilter filter_of(const Predicate& accepts, double selectivity) {
    return {[](const void* context, Slot slot) noexcept {
                return (*static_cast<const Predicate*>(context))(slot);
            },
            &accepts, selectivity};
}

void index_all(IvfIndex& index, Slot end, const Predicate& is_indexable = any_slot) {
    while (index.pending(end) > 0) {
        const auto done = index.index_pending(128, end, is_indexable);
        ASSERT_TRUE(done.ok()) << done.error().message;
    }
}

/// Also checks that the hits are distinct, accepted, ordered and exactly scored.
double recall_of(const IvfIndex& index, TestVectors& data, const Predicate& accepts = any_slot,
                 double selectivity = 1) {
    std::size_t correct = 0;
    std::size_t total = 0;
    for (int i = 0; i < 30; ++i) {
        const float* query = data.query();
        const auto hits =
            index.reader().search(query, 10, kEf, filter_of(accepts, selectivity)).value();
        vec::VectorScorer scorer(data.rows().codec());
        scorer.set_vector(query);
        std::set<Slot> seen;
        for (const ScoredSlot& hit : hits) {
            EXPECT_TRUE(accepts(hit.slot) && seen.insert(hit.slot).second);
            EXPECT_EQ(hit.raw, scorer.raw(data.rows().encoded(hit.slot)));
        }
        EXPECT_TRUE(std::is_sorted(hits.begin(), hits.end(),
                                   [](const auto& a, const auto& b) { return a.raw > b.raw; }));
        const auto exact = data.exact(query, 10, accepts);
        correct += test::count_correct(hits, exact);
        total += exact.size();
    }
    return static_cast<double>(correct) / static_cast<double>(total);
}

/// Vectors of any datatype. TestVectors only stores float32, and under the Dot metric.
struct Rows {
    Rows(std::uint32_t dimension, Distance distance,
         model::Datatype datatype = model::Datatype::kFloat32)
        : storage(vec::VectorCodec(dimension, distance, datatype), vec::make_anonymous_chunks()) {}
    void append(const float* vector) {
        QD_ASSERT(storage.reserve(size).ok());
        storage.write(size++, vector);
    }
    vec::VectorStorage storage;
    Slot size = 0;
};

class IvfTest : public testing::Test {
  protected:
    void SetUp() override {
        options_.directory = std::filesystem::temp_directory_path() /
                             ("ivf_index_test_" + std::to_string(Random::entropy()));
        std::filesystem::create_directory(options_.directory);
    }
    void TearDown() override {
        storage::install_file_observer(nullptr);
        std::filesystem::remove_all(options_.directory);
    }
    [[nodiscard]] std::string path(const IvfFile& file) const {
        return options_.directory + "/" + file.name;
    }
    [[nodiscard]] std::set<std::string> files_on_disk() const {
        std::set<std::string> names;
        for (const auto& entry : std::filesystem::directory_iterator(options_.directory))
            names.insert(entry.path().filename());
        return names;
    }
    void flip_byte(const IvfFile& file, std::uint64_t offset) const {
        std::fstream stream(path(file), std::ios::in | std::ios::out | std::ios::binary);
        const auto byte = stream.seekg(static_cast<std::streamoff>(offset)).get();
        stream.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 0x10));
    }
    Result<std::unique_ptr<IvfIndex>> load(const std::vector<IvfFile>& files) const {
        return IvfIndex::load(options_, data_.rows(), data_.size(), files);
    }

    const testing::ScopedTrace trace_{__FILE__, __LINE__, test::replay(test::test_seed())};
    IvfOptions options_;
    TestVectors data_{24, Distance::kDot, test::test_seed()};
};

TEST_F(IvfTest, ReachesTheRecallTargetForEveryDistanceAndCodeWidth) {
    for (const auto distance : {Distance::kCosine, Distance::kDot, Distance::kEuclid}) {
        for (const std::uint32_t dimension : {20U, 400U}) {
            TestVectors data(dimension, distance, test::test_seed());
            data.append_random(dimension == 20 ? 4000 : 1500);
            Rows rows(dimension, distance);
            while (rows.size < data.size())
                rows.append(data.rows().row(rows.size));
            IvfIndex index(options_, rows.storage);
            index_all(index, rows.size);
            std::size_t correct = 0;
            IvfSearchCost cost;
            for (int i = 0; i < 30; ++i) {
                const float* query = data.query();
                const auto hits = index.reader().search(query, 10, kEf, {}, {}, &cost);
                correct += test::count_correct(*hits, data.exact(query, 10));
            }
            SCOPED_TRACE(testing::Message() << static_cast<int>(distance) << " " << dimension);
            EXPECT_GE(correct, 285U);
            EXPECT_LT(cost.rows, 30U * 100);
            EXPECT_LT(cost.lists, 30 * index.stats().lists);
        }
    }
}

TEST_F(IvfTest, FindsStoredVectorsOfEveryDatatype) {
    for (const auto datatype : {model::Datatype::kFloat16, model::Datatype::kUint8}) {
        for (const auto distance : {Distance::kCosine, Distance::kEuclid}) {
            Rows rows(17, distance, datatype);
            std::vector<float> vector(17);
            while (rows.size < 600) {
                for (float& value : vector)
                    value = static_cast<float>(data_.random().below(256));
                if (distance == Distance::kCosine) vec::scale_for_cosine(vector, datatype);
                rows.append(vector.data());
            }
            IvfIndex index(options_, rows.storage);
            index_all(index, rows.size);
            for (Slot slot = 0; slot < rows.size; slot += 20) {
                rows.storage.codec().decode(rows.storage.encoded(slot), vector.data());
                EXPECT_EQ(index.reader().search(vector.data(), 1, kEf, {})->at(0).slot, slot);
            }
        }
    }
}

TEST_F(IvfTest, RoutesThroughSeveralGroups) {
    options_.vectors_per_list = 3;
    data_.append_random(4500);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    EXPECT_GT(index.stats().lists, 1400U);
    EXPECT_GE(recall_of(index, data_), 0.95);
}

TEST_F(IvfTest, FindsVeryLongVectorsInEveryDirection) {
    data_.append_random(3000);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    for (int i = 0; i < 8; ++i)
        data_.append(
            [&](float* row) { std::generate_n(row, 24, [&] { return 1000 * data_.normal(); }); });
    index_all(index, data_.size());
    EXPECT_GE(recall_of(index, data_), 0.95);
}

TEST_F(IvfTest, ProbesMoreListsForSelectiveAndCorrelatedFilters) {
    data_.append_random(4000);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    EXPECT_GE(recall_of(
                  index, data_, [](Slot slot) { return slot % 2 == 0; }, 0.5),
              0.95);
    EXPECT_GE(recall_of(
                  index, data_, [](Slot slot) { return slot % 50 == 0; }, 0.02),
              0.95);
    EXPECT_GE(recall_of(
                  index, data_, [&](Slot slot) { return data_.rows().row(slot)[0] > 1; }, 0.5),
              0.95);
    EXPECT_EQ(recall_of(
                  index, data_, [](Slot slot) { return slot < 3; }, 1),
              1.0);
}

TEST_F(IvfTest, HonoursTheLimitsAndOptionsOfASearch) {
    data_.append_random(2000);
    IvfIndex index(options_, data_.rows());
    const float* query = data_.query();
    EXPECT_TRUE(index.reader().search(query, 10, kEf, {})->empty());
    index_all(index, data_.size());
    const IvfReader reader = index.reader();
    EXPECT_TRUE(reader.search(query, 0, kEf, {})->empty());
    EXPECT_EQ(reader.search(query, SIZE_MAX, SIZE_MAX, {})->size(), 2000U);
    EXPECT_TRUE(reader.search(query, 10, kEf, {.work_limit = 20})->empty());
    const auto cost_of = [&](std::size_t ef, SlotFilter filter, const ScoringOptions& scoring) {
        IvfSearchCost cost;
        EXPECT_TRUE(reader.search(query, 10, ef, filter, scoring, &cost).ok());
        return cost;
    };
    EXPECT_EQ(cost_of(kEf, {.is_cancelled = [](const void*) noexcept { return true; }}, {}).lists,
              0U);
    EXPECT_GT(cost_of(2 * kEf, {}, {}).lists, cost_of(kEf, {}, {}).lists);
    EXPECT_EQ(cost_of(kEf, {}, {.rescored = false}).rows, 0U);
    EXPECT_GE(cost_of(kEf, {}, {.oversampling = 12}).rows, 120U);
}

TEST_F(IvfTest, HandlesEmptyEqualZeroAndHugeVectors) {
    for (const auto distance : {Distance::kCosine, Distance::kDot, Distance::kEuclid}) {
        Rows rows(3, distance);
        const float equal[] = {0, 1, 0};
        const float zero[] = {0, 0, 0};
        const float huge[] = {3e38F, -3e38F, 3e38F};
        rows.append(zero);
        IvfIndex index(options_, rows.storage);
        index_all(index, 1, [](Slot) { return false; });
        EXPECT_TRUE(index.reader().search(equal, 5, kEf, {})->empty());
        // The equal vectors fill one list beyond a single extent.
        while (rows.size < 9000)
            rows.append(rows.size % 1000 == 1 ? zero : rows.size % 1000 == 2 ? huge : equal);
        index_all(index, rows.size);
        const auto loaded = IvfIndex::load(options_, rows.storage, rows.size, *index.save(true));
        ASSERT_TRUE(loaded.ok());
        index_all(**loaded, rows.size);
        for (const float* query : {equal, zero, huge})
            EXPECT_EQ((*loaded)->reader().search(query, 5, kEf, {})->size(), 5U);
        EXPECT_EQ((*loaded)->reader().search(equal, 9000, kEf, {})->size(), 9000U);
    }
}

TEST_F(IvfTest, MergesRunsAndRetrainsAsItGrows) {
    IvfIndex index(options_, data_.rows());
    while (data_.size() < 8000) {
        data_.append_random(250);
        const Slot indexed_end = index.reader().indexed_end();
        while (index.pending(data_.size()) > 0) {
            ASSERT_TRUE(index.index_pending(1, data_.size(), any_slot).ok());
            ASSERT_GE(index.reader().indexed_end(), indexed_end);
        }
        ASSERT_LE(index.stats().runs, 3U);
        ASSERT_EQ(files_on_disk().size(), 1 + index.stats().runs);
    }
    EXPECT_GT(index.stats().lists, 8000U / 3 / 32);
    EXPECT_GE(recall_of(index, data_), 0.95);
}

TEST_F(IvfTest, DropsDeletedSlotsWhenItMerges) {
    data_.append_random(1000);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    data_.append_random(1100);
    const Predicate is_live = [](Slot slot) { return slot >= 1000; };
    index_all(index, data_.size(), is_live);
    ASSERT_TRUE(index.save(true).ok());
    data_.append_random(300);
    index_all(index, data_.size(), is_live);
    ASSERT_TRUE(index.save(true).ok());
    index_all(index, data_.size(), is_live);
    EXPECT_EQ(index.reader().search(data_.query(), 2400, kEf, {})->size(), 1400U);
    EXPECT_GE(recall_of(index, data_, is_live), 0.95);
}

TEST_F(IvfTest, LeavesNoFilesWhenItIsCancelled) {
    data_.append_random(3000);
    {
        IvfIndex index(options_, data_.rows());
        while (index.stats().runs < 2)
            ASSERT_TRUE(index.index_pending(1, data_.size(), any_slot).ok());
        for (const auto& name : files_on_disk())
            EXPECT_TRUE(index.may_use(name));
    }
    EXPECT_TRUE(files_on_disk().empty());
}

TEST_F(IvfTest, ResumesFromSavedFilesThatNeverChange) {
    data_.append_random(2500);
    auto index = std::make_unique<IvfIndex>(options_, data_.rows());
    index_all(*index, data_.size());
    const auto first = *index->save(false);
    EXPECT_EQ(*index->save(false), first);
    const std::size_t probes = index->stats().probes;
    data_.append_random(1500);
    index_all(*index, data_.size());
    index.reset();
    for (const IvfFile& file : first)
        EXPECT_EQ(std::vector{checksum64(*storage::read_file(path(file)))}, file.checksums);

    index = load({first.rbegin(), first.rend()}).value();
    EXPECT_EQ(index->reader().indexed_end(), 2048U);
    EXPECT_EQ(index->stats().probes, probes);
    index_all(*index, data_.size());
    const IvfReader reader = index->reader();
    const auto second = *index->save(true);
    for (const auto& name : files_on_disk()) {
        if (!index->may_use(name)) std::filesystem::remove(path({name}));
    }
    EXPECT_EQ(files_on_disk().size(), second.size());
    EXPECT_EQ(reader.search(data_.query(), 10, kEf, {})->size(), 10U);
    index = load(second).value();
    EXPECT_EQ(index->reader().indexed_end(), data_.size());
    EXPECT_GE(recall_of(*index, data_), 0.95);
}

TEST_F(IvfTest, RejectsFilesThatDoNotBelongTogether) {
    data_.append_random(300);
    IvfIndex index(options_, data_.rows());
    index_all(index, 200);
    const auto files = *index.save(true);
    IvfIndex other(options_, data_.rows());
    index_all(other, 300);
    const auto other_files = *other.save(true);
    EXPECT_FALSE(IvfIndex::load(options_, data_.rows(), 199, files).ok());
    EXPECT_FALSE(IvfIndex::load(options_, Rows(24, Distance::kEuclid).storage, 300, files).ok());
    for (std::size_t i = 0; i < files.size(); ++i) {
        auto changed = files;
        changed[i] = other_files[i];
        EXPECT_FALSE(load(changed).ok());
        changed.erase(changed.begin() + static_cast<std::ptrdiff_t>(i));
        EXPECT_FALSE(load(changed).ok());
    }
    std::filesystem::resize_file(path(files.back()), files.back().bytes - 1);
    EXPECT_EQ(load(files).error().code, ErrorCode::kChecksum);
    std::filesystem::remove(path(files.back()));
    EXPECT_EQ(load(files).error().code, ErrorCode::kChecksum);
}

TEST_F(IvfTest, DetectsEveryCorruptByte) {
    options_.vectors_per_list = 4;
    data_.append_random(12);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    const auto files = *index.save(true);
    for (const IvfFile& file : files) {
        for (std::uint64_t offset = 0; offset < file.bytes; ++offset) {
            flip_byte(file, offset);
            const auto loaded = load(files);
            ASSERT_FALSE(loaded.ok() && (*loaded)->reader().search(data_.query(), 12, kEf, {}).ok())
                << file.name << " at " << offset;
            flip_byte(file, offset);
        }
    }
}

TEST_F(IvfTest, RebuildsAfterASearchFindsCorruption) {
    data_.append_random(900);
    IvfIndex index(options_, data_.rows());
    index_all(index, data_.size());
    const IvfFile run = index.save(true)->back();
    flip_byte(run, 100);
    EXPECT_EQ(index.reader().search(data_.query(), 900, kEf, {}).error().code,
              ErrorCode::kChecksum);
    EXPECT_EQ(index.reader().indexed_end(), 0U);
    EXPECT_TRUE(index.save(true)->empty());
    index_all(index, data_.size());
    EXPECT_FALSE(index.may_use(run.name));
    EXPECT_GE(recall_of(index, data_), 0.95);
}

TEST_F(IvfTest, RetriesAfterAnyWriteFails) {
    /// Fails every seventh file operation, except removals.
    struct FullDisk final : storage::FileObserver {
        int before(storage::FileStep step, const std::string& /*path*/) override {
            return step != storage::FileStep::kRemove && ++steps % 7 == 0 ? ENOSPC : 0;
        }
        void after(storage::FileStep /*step*/, const std::string& /*path*/) override {}
        int steps = 0;
    } disk;
    data_.append_random(3500);
    for (int phase = 0; phase < 7; ++phase) {
        disk.steps = phase;
        storage::install_file_observer(&disk);
        IvfIndex index(options_, data_.rows());
        while (index.pending(data_.size()) > 0) {
            const auto done = index.index_pending(128, data_.size(), any_slot);
            ASSERT_TRUE(done.ok() || done.error().code == ErrorCode::kInsufficientStorage);
        }
        EXPECT_EQ(files_on_disk().size(), 1 + index.stats().runs);
        EXPECT_EQ(index.reader().search(data_.query(), 3500, kEf, {})->size(), 3500U);
    }
}

TEST_F(IvfTest, SearchesFindEveryIndexedSlotDuringInserts) {
    Rows rows(24, Distance::kEuclid);
    while (rows.size < 5000)
        rows.append(data_.query());
    IvfIndex index(options_, rows.storage);
    std::atomic<bool> is_done{false};
    std::thread searcher([&] {
        while (!is_done) {
            const IvfReader reader = index.reader();
            if (reader.indexed_end() == 0) continue;
            const Slot newest = reader.indexed_end() - 1;
            const auto hits = reader.search(rows.storage.row(newest), 1, kEf, {});
            ASSERT_TRUE(hits.ok() && hits->size() == 1 && hits->front().slot == newest);
        }
    });
    const auto work = [&] {
        for (Slot end = 500; end <= rows.size; end += 500) {
            index_all(index, end);
            EXPECT_TRUE(index.save(end % 1500 == 0).ok());
        }
    };
    std::thread second_indexer(work);
    work();
    second_indexer.join();
    is_done = true;
    searcher.join();
}

}  // namespace
}  // namespace qdrantd::index::ivf
