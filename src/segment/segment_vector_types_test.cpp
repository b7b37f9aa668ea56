// SPDX-License-Identifier: Apache-2.0
// Applies random operations on vectors of every kind to a segment and to a plain map, which must
// give the same results. Vector names are added and removed, and the configuration may reach the
// segment after mutations that use it.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

#include <gtest/gtest.h>

#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/vector/distance.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::DenseVector;
using model::MultiVector;
using model::PointId;
using model::SparseVector;
using model::VectorValue;

constexpr std::uint32_t kSize = 3;

struct ExpectedPoint {
    std::map<std::string, VectorValue> vectors;  // by stored name
    std::string json = "{}";
};

model::CollectionConfig vector_types_config() {
    model::CollectionConfig config;
    auto& dense = config.params.vectors.by_name["dense"];
    dense.size = kSize;
    dense.distance = model::Distance::kDot;
    auto& multi = config.params.vectors.by_name["multi"];
    multi.size = kSize;
    multi.distance = model::Distance::kEuclid;
    multi.multivector = true;
    config.params.sparse_vectors["sparse"] = {};
    config.optimizers.indexing_threshold = 1;
    return config;
}

class VectorTypesTest : public ::testing::Test {
  protected:
    VectorTypesTest()
        : seed_(run_seed()), random_(seed_), newest_(vector_types_config()), s_(newest_) {}

    // --- values ---
    float number() { return static_cast<float>(random_.between(-4, 4)) / 2.0F; }
    DenseVector dense(std::size_t size = kSize) {
        DenseVector out(size);
        std::generate(out.begin(), out.end(), [&] { return number(); });
        return out;
    }
    VectorValue value_of(const model::CollectionParams& params, const std::string& name) {
        if (params.sparse_vectors.contains(name)) {
            SparseVector out;
            for (std::uint32_t dimension = 0; dimension < 12; ++dimension) {
                if (!random_.chance(0.25)) continue;
                out.indices.push_back(dimension * dimension);
                out.values.push_back(number());
            }
            return out;
        }
        if (params.vectors.by_name.at(name).multivector)
            return MultiVector{kSize, dense(kSize * (1 + random_.below(4)))};
        return dense();
    }
    static std::vector<std::string> names_in(const model::CollectionParams& params) {
        std::vector<std::string> names;
        for (const auto& [name, vector] : params.vectors.by_name)
            names.push_back(name);
        for (const auto& [name, vector] : params.sparse_vectors)
            names.push_back(name);
        return names;
    }
    model::NamedVectors some_vectors() {
        model::NamedVectors out;
        for (const auto& name : names_in(newest_.params)) {
            if (random_.chance(0.6))
                out.push_back({stored_name(newest_.params, name), value_of(newest_.params, name)});
        }
        return out;
    }
    PointId some_id() { return PointId(random_.below(200)); }

    // --- operations ---
    void stage_random_mutation() {
        const auto id = some_id();
        const auto at = points_.find(id);
        const auto record_vectors = [&](const model::NamedVectors& vectors) {
            auto& point = points_[id];
            point.vectors.clear();
            for (const auto& vector : vectors)
                point.vectors.emplace(vector.name, vector.value);
        };
        if (random_.chance(0.1)) {
            points_.erase(id);
            ASSERT_TRUE(s_.stage(RemovePoints{{id}}).ok());
        } else if (at != points_.end() && random_.chance(0.3)) {
            const auto vectors = some_vectors();
            record_vectors(vectors);
            ASSERT_TRUE(s_.stage(PutVectors{{{id, vectors}}}).ok());
        } else {
            const auto vectors = some_vectors();
            record_vectors(vectors);
            points_[id].json = random_.chance(0.3) ? R"({"k":"a"})" : "{}";
            PutPoints put;
            put.points.push_back({id, vectors, payload_of_json(points_[id].json)});
            const auto staged = s_.stage(put);
            ASSERT_TRUE(staged.ok()) << describe(staged.error());
        }
    }
    void change_names() {
        auto& params = newest_.params;
        const auto names = names_in(params);
        const std::string name = "extra" + std::to_string(random_.below(2));
        if (std::find(names.begin(), names.end(), name) != names.end()) {
            remove_vector(params, name);
        } else if (random_.chance(0.4)) {
            model::SparseVectorParams sparse;
            if (random_.chance(0.5)) sparse.modifier = model::SparseModifier::kIdf;
            add_vector(params, name, sparse);
        } else {
            model::VectorParams vector;
            vector.size = kSize;
            vector.distance = model::Distance::kDot;
            vector.multivector = random_.chance(0.5);
            add_vector(params, name, vector);
        }
    }
    void send_config() {
        s_.config() = newest_;
        const auto configured = s_->set_config(newest_);
        ASSERT_TRUE(configured.ok()) << describe(configured.error());
    }

    // --- expected results ---
    [[nodiscard]] const model::CollectionParams& segment_params() { return s_.config().params; }
    const VectorValue* find(const ExpectedPoint& point, const std::string& name) {
        const auto found = point.vectors.find(stored_name(segment_params(), name));
        return found == point.vectors.end() ? nullptr : &found->second;
    }
    std::optional<float> raw(const VectorValue& query, const VectorValue& stored_value,
                             const model::VectorParams* params) {
        if (const auto* sparse = std::get_if<SparseVector>(&query)) {
            const auto& other = std::get<SparseVector>(stored_value);
            std::optional<float> sum;
            for (std::size_t i = 0; i < sparse->indices.size(); ++i) {
                const auto found = std::lower_bound(other.indices.begin(), other.indices.end(),
                                                    sparse->indices[i]);
                if (found == other.indices.end() || *found != sparse->indices[i]) continue;
                const auto position = static_cast<std::size_t>(found - other.indices.begin());
                sum = sum.value_or(0) + other.values[position] * sparse->values[i];
            }
            return sum;
        }
        const auto rows = [](const VectorValue& value) {
            const auto* multi = std::get_if<MultiVector>(&value);
            return multi != nullptr ? multi->values : std::get<DenseVector>(value);
        };
        const auto query_values = rows(query);
        const auto stored = rows(stored_value);
        float sum = 0;
        for (std::size_t i = 0; i < query_values.size(); i += kSize) {
            float best = -INFINITY;
            for (std::size_t k = 0; k < stored.size(); k += kSize) {
                const auto* a = query_values.data() + i;
                const auto* b = stored.data() + k;
                best = std::max(best, params->distance == model::Distance::kDot
                                          ? vec::reference_dot(a, b, kSize)
                                          : -vec::reference_squared_euclid(a, b, kSize));
            }
            sum += best;
        }
        return sum;
    }

    void compare_points() {
        model::ScrollRequest request;
        request.limit = 1000;
        request.with_vector = model::VectorSelector::all();
        const auto page = s_->scroll(request, Deadline::never()).value();
        ASSERT_EQ(page.points.size(), points_.size());
        auto at = points_.begin();
        for (const auto& point : page.points) {
            ASSERT_EQ(point.id, at->first);
            std::map<std::string, VectorValue> expected;
            for (const auto& name : names_in(segment_params())) {
                if (const auto* value = find(at->second, name)) expected.emplace(name, *value);
            }
            std::map<std::string, VectorValue> found;
            for (const auto& vector : *point.vectors)
                found.emplace(vector.name, vector.value);
            ASSERT_EQ(found, expected) << point.id.to_string();
            ++at;
        }
    }
    void compare_search(const std::string& name) {
        const auto dense = segment_params().vectors.by_name.find(name);
        const auto* params =
            dense == segment_params().vectors.by_name.end() ? nullptr : &dense->second;
        if (params == nullptr && segment_params().sparse_vectors.at(name).uses_idf()) return;
        model::QueryRequest request;
        request.using_vector = name;
        request.limit = 1 + random_.below(8);
        const auto query = value_of(segment_params(), name);
        request.nearest = model::NearestQuery{query};
        if (random_.chance(0.4)) request.filter = keyword_filter("k", "a");
        std::vector<float> expected;
        for (const auto& [id, point] : points_) {
            const auto* stored_value = find(point, name);
            if (stored_value == nullptr || (request.filter && point.json == "{}")) continue;
            if (const auto score = raw(query, *stored_value, params)) expected.push_back(*score);
        }
        std::sort(expected.begin(), expected.end(), std::greater<>());
        expected.resize(std::min<std::size_t>(expected.size(), request.limit));
        const auto found = s_->query(request, Deadline::never()).value();
        ASSERT_EQ(found.size(), expected.size()) << name;
        for (std::size_t i = 0; i < found.size(); ++i) {
            const bool euclid = params != nullptr && params->distance == model::Distance::kEuclid;
            ASSERT_FLOAT_EQ(found[i].score, euclid ? std::sqrt(-expected[i]) : expected[i]) << name;
            const auto* stored_value = find(points_.at(found[i].id), name);
            ASSERT_NE(stored_value, nullptr);
            ASSERT_FLOAT_EQ(*raw(query, *stored_value, params), expected[i]) << name;
        }
    }
    void compare_has_vector(const std::string& name) {
        model::Filter filter;
        filter.must.emplace_back(model::HasVectorCondition{name});
        std::vector<PointId> expected;
        for (const auto& [id, point] : points_) {
            if (find(point, name) != nullptr) expected.push_back(id);
        }
        ASSERT_EQ(ids_matching(*s_, filter), expected) << name;
    }

    const std::uint64_t seed_;
    Random random_;
    model::CollectionConfig newest_;
    SegmentFixture s_;
    std::map<PointId, ExpectedPoint> points_;
};

TEST_F(VectorTypesTest, RandomOperationsAgree) {
    SCOPED_TRACE(replay_command(seed_));
    for (int step = 0; step < 1500; ++step) {
        SCOPED_TRACE(step);
        if (random_.chance(0.1)) {
            const auto before = points_;
            for (auto n = 1 + random_.below(3); n > 0; --n)
                ASSERT_NO_FATAL_FAILURE(stage_random_mutation());
            if (random_.chance(0.2)) {
                ASSERT_NO_FATAL_FAILURE(send_config());
            }
            s_.discard();
            points_ = before;
        }
        for (auto n = 1 + random_.below(3); n > 0; --n)
            ASSERT_NO_FATAL_FAILURE(stage_random_mutation());
        if (random_.chance(0.02)) {
            ASSERT_NO_FATAL_FAILURE(send_config());
        }
        s_.finish();
        if (random_.chance(0.02)) change_names();
        if (random_.chance(0.02)) {
            ASSERT_NO_FATAL_FAILURE(send_config());
        }
        if (random_.chance(0.1)) s_->index_some(random_.below(200));
        if (random_.chance(0.03))
            s_.checkpoint(random_.chance(0.2), random_.chance(0.5) ? UINT64_MAX : 0);
        if (random_.chance(0.02)) {
            // After a restart, the configuration may be newer than before.
            if (random_.chance(0.3)) s_.config() = newest_;
            const auto reopened = s_.reopen();
            ASSERT_TRUE(reopened.ok()) << describe(reopened.error());
        }
        if (random_.chance(0.05)) {
            ASSERT_NO_FATAL_FAILURE(compare_points());
        }
        const auto names = names_in(segment_params());
        const auto& name = names[random_.below(names.size())];
        ASSERT_NO_FATAL_FAILURE(compare_search(name));
        if (random_.chance(0.1)) {
            ASSERT_NO_FATAL_FAILURE(compare_has_vector(name));
        }
    }
}

TEST(SegmentVectors, RecreatedNameHasNoValues) {
    auto config = config_of(2, model::Distance::kDot);
    SegmentFixture s(config);
    s.put(PointId(1), {1, 2});
    const auto send_config = [&] {
        s.config() = config;
        ASSERT_TRUE(s->set_config(config).ok());
    };
    const auto vectors_of_one = [&] {
        const auto all = model::VectorSelector::all();
        return *s->retrieve({{PointId(1)}, {}, all}).value().front().vectors;
    };
    model::VectorParams text;
    text.size = 1;
    text.distance = model::Distance::kDot;
    add_vector(config.params, "text", text);
    send_config();
    EXPECT_EQ(vectors_of_one().size(), 1U);
    const auto first = stored_name(config.params, "text");
    s.apply(PutVectors{{{PointId(1), {{"", DenseVector{1, 2}}, {first, DenseVector{5}}}}}});
    EXPECT_EQ(vectors_of_one().size(), 2U);

    remove_vector(config.params, "text");
    add_vector(config.params, "text", text);
    send_config();
    EXPECT_EQ(vectors_of_one().size(), 1U);
    // A value that was logged for the previous generation of the name must not reappear.
    s.apply(PutVectors{{{PointId(1), {{"", DenseVector{3, 4}}, {first, DenseVector{5}}}}}});
    s.checkpoint();
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(vectors_of_one(), (model::NamedVectors{{"", DenseVector{3, 4}}}));
    const auto second = stored_name(config.params, "text");
    s.apply(PutVectors{{{PointId(1), {{second, DenseVector{6}}}}}});
    EXPECT_EQ(vectors_of_one(), (model::NamedVectors{{"text", DenseVector{6}}}));
}

TEST(SegmentVectors, ANewNameIsSavedBeforeAnyPointHasIt) {
    auto config = config_of(2, model::Distance::kDot);
    SegmentFixture s(config);
    s.put(PointId(1), {1, 2});
    model::VectorParams rows;
    rows.size = 2;
    rows.distance = model::Distance::kDot;
    rows.multivector = true;
    add_vector(config.params, "rows", rows);
    add_vector(config.params, "words", model::SparseVectorParams());
    s.config() = config;
    ASSERT_TRUE(s->set_config(config).ok());
    s.checkpoint();
    ASSERT_TRUE(s.reopen().ok());
    const auto words = stored_name(config.params, "words");
    s.apply(PutVectors{{{PointId(1), {{"", DenseVector{1, 2}}, {words, SparseVector{{7}, {3}}}}}}});
    s.checkpoint();
    ASSERT_TRUE(s.reopen().ok());
    const auto all = model::VectorSelector::all();
    EXPECT_EQ(s->retrieve({{PointId(1)}, {}, all}).value().front().vectors->size(), 2U);
}

TEST(SegmentVectors, PostingsUseTheDatatypeOfTheIndex) {
    model::CollectionConfig config;
    config.params.sparse_vectors["s"].index.emplace().datatype = model::Datatype::kFloat16;
    SegmentFixture s(config);
    PutPoints put;
    for (std::uint64_t id = 0; id < 3000; ++id)
        put.points.push_back({PointId(id), {{"s", SparseVector{{7}, {0.1F}}}}, {}});
    s.apply(put);
    model::QueryRequest request;
    request.using_vector = "s";
    request.nearest = model::NearestQuery{SparseVector{{7}, {1}}};
    request.limit = 3000;
    request.with_vector = model::VectorSelector::all();
    // Ties go to the larger id, so the first hits are not in the inverted index yet.
    const auto score_of_first = [&] {
        const auto found = s->query(request, Deadline::never()).value();
        EXPECT_EQ(found.size(), 3000U);
        for (const auto& point : found)
            EXPECT_EQ(std::get<SparseVector>(point.vectors->front().value).values.front(), 0.1F);
        return std::pair(found.front().score, found.back().score);
    };
    EXPECT_EQ(score_of_first(), std::pair(0.1F, 0.1F));
    s.index_all();
    EXPECT_EQ(score_of_first(), std::pair(0.1F, 0.0999755859375F));
    config.params.sparse_vectors["s"].index->datatype.reset();
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_GT(s->index_some(0), 0U);
    s.index_all();
    EXPECT_EQ(score_of_first(), std::pair(0.1F, 0.1F));
}

TEST(SegmentVectors, SparseVectorsWeighRareDimensionsMore) {
    model::CollectionConfig config;
    config.params.sparse_vectors["s"].modifier = model::SparseModifier::kIdf;
    SegmentFixture s(config);
    const auto put = [&](std::uint64_t id, const std::vector<std::uint32_t>& dimensions,
                         const std::string& json) {
        SparseVector vector{dimensions, std::vector<float>(dimensions.size(), 1.0F)};
        s.apply(PutPoints{{{PointId(id), {{"s", vector}}, payload_of_json(json)}}});
    };
    put(1, {1, 2}, R"({"k":"a"})");
    put(2, {2}, R"({"k":"a"})");
    put(3, {2, 3}, "{}");
    put(4, {3}, "{}");
    model::QueryRequest request;
    request.using_vector = "s";
    request.nearest = model::NearestQuery{SparseVector{{1, 2}, {1, 1}}};
    const auto run_query = [&] { return s->query(request, Deadline::never()).value(); };
    const auto idf = [](float points, float frequency) {
        return std::log((points - frequency + 0.5F) / (frequency + 0.5F) + 1.0F);
    };
    auto found = run_query();
    ASSERT_EQ(found.size(), 3U);
    EXPECT_EQ(found[0].id, PointId(1));
    EXPECT_FLOAT_EQ(found[0].score, idf(4, 1) + idf(4, 3));
    EXPECT_FLOAT_EQ(found[1].score, idf(4, 3));
    // The statistics follow deletions and survive reopening.
    s.apply(RemovePoints{{PointId(3)}});
    EXPECT_FLOAT_EQ(run_query()[0].score, idf(3, 1) + idf(3, 2));
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_FLOAT_EQ(run_query()[0].score, idf(3, 1) + idf(3, 2));
    // With an IDF corpus, all points are scored by the statistics of the matching ones.
    request.params.idf_corpus = keyword_filter("k", "a");
    EXPECT_FLOAT_EQ(run_query()[0].score, idf(2, 1) + idf(2, 2));
    request.params.idf_corpus = keyword_filter("k", "nobody");
    EXPECT_FLOAT_EQ(run_query()[1].score, std::log(2.0F));
    request.params.idf_corpus.reset();
    config.params.sparse_vectors["s"].modifier = model::SparseModifier::kNone;
    ASSERT_TRUE(s->set_config(config).ok());
    EXPECT_FLOAT_EQ(run_query()[0].score, 2.0F);
}

}  // namespace
}  // namespace qdrantd::segment
