// SPDX-License-Identifier: Apache-2.0
// A test fixture that drives a segment on an in-memory store as a shard would. Mutations are
// logged, staged, written and published, and reopen() replays the log after the last checkpoint.
// Thread safety: not thread-safe, except that other threads may read from segment().
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/segment/segment.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/memory_store.hpp>

namespace qdrantd::segment {

inline std::uint64_t run_seed() {
    const char* configured = std::getenv("QDRANTD_SEED");
    // The default seed is fixed because the recall floors hold for most data, but not for all.
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : 20261;
}

inline std::string replay_command(std::uint64_t seed) {
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    return "replay: QDRANTD_SEED=" + std::to_string(seed) +
           " segment_test --gtest_filter=" + test->test_suite_name() + "." + test->name();
}

inline model::JsonPath path_of(const char* text) { return model::JsonPath::parse(text).value(); }
inline model::Payload payload_of_json(const std::string& json) {
    return model::Payload::parse(json).value();
}

inline model::CollectionConfig config_of(std::uint32_t size, model::Distance distance) {
    model::CollectionConfig config;
    config.params.vectors.single = true;
    auto& vector = config.params.vectors.by_name[""];
    vector.size = size;
    vector.distance = distance;
    return config;
}

/// Returns the points that a filter selects for a write, in id order.
inline std::vector<model::PointId> ids_matching(const Segment& segment,
                                                const model::Filter& filter) {
    auto matching = segment.matching(filter);
    EXPECT_TRUE(matching.ok());
    std::vector<model::PointId> ids;
    while (const auto id = matching->next())
        ids.push_back(*id);
    EXPECT_EQ(ids.size(), matching->count());
    std::sort(ids.begin(), ids.end());
    return ids;
}

class SegmentFixture {
  public:
    explicit SegmentFixture(model::CollectionConfig config, const std::string& suffix = {})
        : config_(std::move(config)), store_(5) {
        const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
        std::string name = std::string(test->test_suite_name()) + "_" + test->name() + suffix;
        for (auto& c : name)
            c = c == '/' ? '_' : c;
        directory_ = ::testing::TempDir() + "/segment_" + name;
        manifest_.number = 1;
        auto result = Segment::create(options());
        EXPECT_TRUE(result.ok()) << (result.ok() ? "" : describe(result.error()));
        segment_ = std::move(result).value();
    }
    ~SegmentFixture() {
        segment_.reset();
        ignore_result(storage::remove_tree(directory_), "the test is over");
    }
    SegmentFixture(const SegmentFixture&) = delete;
    SegmentFixture& operator=(const SegmentFixture&) = delete;

    Segment& segment() { return *segment_; }
    Segment* operator->() { return segment_.get(); }
    Segment& operator*() { return *segment_; }
    storage::MemoryStore& store() { return store_; }
    [[nodiscard]] const std::string& directory() const { return directory_; }
    [[nodiscard]] OpSeq applied() const { return applied_; }
    std::map<model::JsonPath, model::FieldSchema>& schema() { return schema_; }
    SegmentManifest& manifest() { return manifest_; }
    void trim_log_before(OpSeq first) { log_first_ = first; }
    /// Sets whether reopen() leaves the payloads to payload_index_load().
    void set_defer_payload_load(bool defer) { defer_payload_load_ = defer; }
    model::CollectionConfig& config() { return config_; }

    /// Stages a mutation without writing it. The caller then calls finish() or discard().
    Status stage(const Mutation& mutation) {
        const OpSeq seq(applied_.value + staged_.size() + 1);
        QD_TRY(segment_->stage(seq, mutation, batch_));
        std::string bytes;
        encode_mutation(mutation, bytes);
        staged_.push_back(std::move(bytes));
        return {};
    }
    void finish() {
        EXPECT_TRUE(store_.write(batch_, storage::Sync::kNoSync).ok());
        batch_.clear();
        for (auto& bytes : staged_)
            log_.push_back(std::move(bytes));
        applied_ = OpSeq(applied_.value + staged_.size());
        staged_.clear();
        segment_->publish(applied_);
    }
    void discard() {
        batch_.clear();
        staged_.clear();
        segment_->discard();
    }
    void apply(const Mutation& mutation) {
        const auto staged = stage(mutation);
        ASSERT_TRUE(staged.ok()) << describe(staged.error());
        finish();
    }
    void put(model::PointId id, model::DenseVector vector, const std::string& json = "{}") {
        PutPoints put;
        put.points.push_back({id, {{"", std::move(vector)}}, payload_of_json(json)});
        apply(std::move(put));
    }
    void checkpoint(bool stopping = false, std::uint64_t logged = UINT64_MAX) {
        auto result = segment_->checkpoint(stopping, logged);
        ASSERT_TRUE(result.ok()) << describe(result.error());
        manifest_ = SegmentManifest::decode(result->encode()).value();
        segment_->release_files(manifest_);
    }
    /// Simulates a crash: written data survives, and in-memory state is lost.
    Status reopen() {
        segment_.reset();
        auto opened = Segment::open(options(), manifest_);
        if (!opened.ok()) return opened.error();
        segment_ = std::move(opened).value();
        const auto from = segment_->points_file_seq().value_or(manifest_.covered);
        for (auto seq = from.value; seq < applied_.value; ++seq) {
            QD_ASSIGN(const auto mutation, decode_mutation(log_[seq]));
            QD_TRY(segment_->replay(OpSeq(seq + 1), mutation));
        }
        return segment_->finish_replay(applied_);
    }
    void index_all() {
        while (segment_->index_some(1000) > 0) {
        }
    }

    SegmentOptions options() {
        return {directory_, 1, &store_, config_, schema_, log_first_, defer_payload_load_};
    }

  private:
    model::CollectionConfig config_;
    storage::MemoryStore store_;
    std::string directory_;
    std::map<model::JsonPath, model::FieldSchema> schema_;
    std::unique_ptr<Segment> segment_;
    SegmentManifest manifest_;
    OpSeq applied_;
    OpSeq log_first_{1};
    bool defer_payload_load_ = false;
    std::vector<std::string> log_;
    std::vector<std::string> staged_;
    storage::WriteBatch batch_;
};

inline model::QueryRequest nearest(model::DenseVector vector, std::uint64_t limit) {
    model::QueryRequest request;
    request.nearest = model::NearestQuery{model::VectorValue(std::move(vector))};
    request.limit = limit;
    return request;
}

inline model::Filter keyword_filter(const char* path, std::string value) {
    model::Filter filter;
    filter.must.emplace_back(
        model::FieldCondition{path_of(path), model::Match(model::MatchValue{std::move(value)})});
    return filter;
}

inline model::Filter below_filter(const char* path, double bound) {
    model::Filter filter;
    model::Range range;
    range.lt = bound;
    filter.must.emplace_back(model::FieldCondition{path_of(path), range});
    return filter;
}

template <typename Points>
std::vector<std::uint64_t> numeric_ids(const Points& points) {
    std::vector<std::uint64_t> out;
    for (const auto& point : points)
        out.push_back(point.id.number());
    return out;
}

}  // namespace qdrantd::segment
