// SPDX-License-Identifier: Apache-2.0
// Searches among many multivectors by their graph and by codes, against comparing all of them.
#include <algorithm>
#include <cmath>

#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::MultiVector;
using model::PointId;

constexpr std::uint32_t kNumbers = 40;  // enough for codes
constexpr std::uint64_t kDocuments = 4000;
constexpr std::size_t kRowsEach = 4;

/// Documents have rows about two of some topics; so have questions.
class MultiSearchTest : public ::testing::TestWithParam<Distance> {
  protected:
    MultiSearchTest() : seed_(run_seed()), random_(seed_) {
        auto& rows = config_.params.vectors.by_name["rows"];
        rows.size = kNumbers;
        rows.distance = GetParam();
        rows.multivector = true;
        config_.optimizers.indexing_threshold = 1;
        config_.hnsw.full_scan_threshold = 10;
        config_.hnsw.ef_construct = 64;
    }

    MultiVector some_rows(std::size_t count) {
        const std::array<std::uint64_t, 2> topics{random_.below(40), random_.below(40)};
        MultiVector out{kNumbers, {}};
        for (std::size_t row = 0; row < count; ++row) {
            Random centre(topics[random_.below(2)]);
            for (std::uint32_t i = 0; i < kNumbers; ++i) {
                out.values.push_back(
                    static_cast<float>(centre.unit() - 0.5 + 0.4 * (random_.unit() - 0.5)));
            }
        }
        return out;
    }
    void fill(SegmentFixture& s) {
        PutPoints put;
        for (std::uint64_t n = 0; n < kDocuments; ++n) {
            put.points.push_back({PointId(n),
                                  {{"rows", some_rows(1 + n % (2 * kRowsEach - 1))}},
                                  payload_of_json(n % 2 == 0 ? R"({"k":"even"})" : "{}")});
        }
        s.apply(put);
    }
    static std::vector<model::ScoredPoint> ask(SegmentFixture& s, const MultiVector& query,
                                               const model::SearchParams& params,
                                               std::optional<model::Filter> filter = {}) {
        model::QueryRequest request;
        request.using_vector = "rows";
        request.nearest = model::NearestQuery{query};
        request.limit = 10;
        request.params = params;
        request.params.hnsw_ef = 16;  // so few that walks are worth it here
        request.filter = std::move(filter);
        return s->query(request, Deadline::never()).value();
    }
    struct Compared {
        double recall = 0;
        double score_error = 0;  // the largest, of points that both found
    };
    Compared compare(SegmentFixture& s, const model::SearchParams& params = {},
                     const std::optional<model::Filter>& filter = {}) {
        Compared out;
        constexpr int kQuestions = 20;
        for (int i = 0; i < kQuestions; ++i) {
            const auto query = some_rows(3);
            model::SearchParams exact;
            exact.exact = true;
            const auto wanted = ask(s, query, exact, filter);
            const auto found = ask(s, query, params, filter);
            EXPECT_EQ(found.size(), wanted.size());
            for (const auto& point : found) {
                const auto same = std::find_if(wanted.begin(), wanted.end(),
                                               [&](const auto& w) { return w.id == point.id; });
                if (same == wanted.end()) continue;
                out.recall += 1.0 / (kQuestions * static_cast<double>(wanted.size()));
                const double error = std::fabs(double{same->score} - double{point.score});
                out.score_error = std::max(out.score_error, error);
            }
        }
        return out;
    }

    const std::uint64_t seed_;
    Random random_;
    model::CollectionConfig config_;
};

TEST_P(MultiSearchTest, TheGraphOfTheirRowsFindsTheNearest) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    EXPECT_EQ(s->info().indexed_vectors, 0U);
    EXPECT_EQ(s->info().pending_vectors, kDocuments);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, kDocuments);
    EXPECT_EQ(s->info().pending_vectors, 0U);
    const auto expect_good = [&](const std::optional<model::Filter>& filter = {}) {
        const auto found = compare(s, {}, filter);
        EXPECT_GE(found.recall, 0.95);
        EXPECT_EQ(found.score_error, 0);
    };
    expect_good();
    expect_good(keyword_filter("k", "even"));
    ASSERT_TRUE(s->create_field_index(path_of("k"), {model::FieldType::kKeyword}).ok());
    expect_good(keyword_filter("k", "even"));
    // Points that are replaced or removed, and those that are not in the graph yet.
    PutPoints put;
    RemovePoints remove;
    for (std::uint64_t n = 0; n < kDocuments; n += 7) {
        put.points.push_back({PointId(n), {{"rows", some_rows(3)}}, {}});
        remove.ids.emplace_back(n + 1);
    }
    s.apply(put);
    s.apply(remove);
    expect_good();
    s.index_all();
    expect_good();
}

TEST_P(MultiSearchTest, AGraphIsSavedAndGrowsOnAfterOpening) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    s.index_all();
    s.apply(RemovePoints{{PointId(0), PointId(1000)}});
    s.checkpoint(true);
    ASSERT_FALSE(s.manifest().vectors.front().graph_file.empty());
    s.apply(PutPoints{{{PointId(1), {{"rows", some_rows(5)}}, {}}}});
    ASSERT_TRUE(s.reopen().ok());
    // All but the last, without linking anything.
    EXPECT_EQ(s->info().pending_vectors, 1U);
    EXPECT_GE(compare(s).recall, 0.95);
    fill(s);
    s.index_all();
    EXPECT_EQ(s->info().indexed_vectors, kDocuments);
    EXPECT_GE(compare(s).recall, 0.95);
}

TEST_P(MultiSearchTest, CodesStandForTheRowsAsTheSettingsSay) {
    SCOPED_TRACE(replay_command(seed_));
    SegmentFixture s(config_);
    fill(s);
    s.index_all();
    s.checkpoint();
    const auto before = s->info().memory_bytes;
    model::TurboQuantization turbo;
    turbo.bits = model::TurboQuantization::Bits::k4;
    config_.quantization.emplace().method = turbo;
    for (const std::uint64_t m : {16U, 0U}) {
        config_.hnsw.m = m;
        ASSERT_TRUE(s->set_config(config_).ok());
        s.index_all();
        s.checkpoint();
        // The rows are left to their files, but for the chunk that still grows.
        const auto encoded_bytes = s->info().vector_bytes;
        EXPECT_LT(s->info().memory_bytes + encoded_bytes / 2, before);

        const auto rough = compare(s);
        EXPECT_GE(rough.recall, 0.5);
        EXPECT_GT(rough.score_error, 0);
        model::SearchParams params;
        params.rescore = true;
        const auto rescored = compare(s, params);
        EXPECT_GE(rescored.recall, 0.95);
        EXPECT_EQ(rescored.score_error, 0);
        params.oversampling = 8;
        EXPECT_GE(compare(s, params).recall, 0.95);
        model::SearchParams ignoring;
        ignoring.ignore_quantization = true;
        const auto by_rows = compare(s, ignoring);
        EXPECT_GE(by_rows.recall, 0.95);
        EXPECT_EQ(by_rows.score_error, 0);
    }
}

INSTANTIATE_TEST_SUITE_P(Distances, MultiSearchTest,
                         ::testing::Values(Distance::kCosine, Distance::kEuclid),
                         [](const auto& given) {
                             return given.param == Distance::kCosine ? "Cosine" : "Euclid";
                         });

}  // namespace
}  // namespace qdrantd::segment
