// SPDX-License-Identifier: Apache-2.0
// Payload indexes that load from saved values, or concurrently with writes, must equal those that
// are built from the payloads while opening.
#include <qdrantd/segment/payload_index_load.hpp>

#include <filesystem>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/index/value_records.hpp>
#include <qdrantd/segment/live_points.hpp>

#include "segment/persist/block_file.hpp"
#include "segment/persist/index_values_file.hpp"
#include "segment/testing/golden_file.hpp"
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::FieldType;
using model::PointId;

constexpr std::uint64_t kLoadedPoints = 10'000;  // enough to load after opening

std::string random_payload(Random& random) {
    return fmt::format(
        R"({{"n":{},"f":{}.5,"k":["k{}","k{}"],"t":"red {} fox","d":"2024-01-{:02}","b":{},)"
        R"("u":"550e8400-e29b-41d4-a716-4466554400{:02}","g":{{"lon":{},"lat":1}},)"
        R"("o":[{{"x":{}}},{{"x":{}}}]}})",
        random.below(5000), random.below(50), random.below(9), random.below(900), random.below(70),
        1 + random.below(28), random.chance(0.5), random.below(90), random.below(180),
        random.below(30), random.below(30));
}

std::map<model::JsonPath, model::FieldSchema> all_index_types() {
    std::map<model::JsonPath, model::FieldSchema> all;
    const std::pair<const char*, FieldType> kinds[] = {
        {"n", FieldType::kInteger},  {"f", FieldType::kFloat}, {"k", FieldType::kKeyword},
        {"t", FieldType::kText},     {"b", FieldType::kBool},  {"u", FieldType::kUuid},
        {"d", FieldType::kDatetime}, {"g", FieldType::kGeo},   {"o[].x", FieldType::kInteger}};
    for (const auto& [path, type] : kinds)
        all[path_of(path)].type = type;
    all[path_of("t")].text.scoring = true;
    all[path_of("o[].x")].nested = path_of("o[]");
    return all;
}

model::Filter filter_on(const char* path, decltype(model::FieldCondition::clause) clause) {
    model::Filter filter;
    filter.must.emplace_back(model::FieldCondition{path_of(path), std::move(clause)});
    return filter;
}

class PayloadIndexLoadTest : public ::testing::Test {
  protected:
    PayloadIndexLoadTest() : random_(run_seed()), s_(config_of(1, model::Distance::kDot)) {
        for (std::uint64_t id = 0; id < kLoadedPoints;) {
            PutPoints put;
            for (int i = 0; i < 500; ++i)
                put.points.push_back(point(id++));
            s_.apply(std::move(put));
        }
        s_.schema() = all_index_types();
    }
    model::Point point(std::uint64_t id) {
        return {PointId(id),
                {{"", model::DenseVector{1.0F}}},
                payload_of_json(random_payload(random_))};
    }
    void write() {
        const PointId id(random_.below(kLoadedPoints + 500));
        if (random_.chance(0.4) || !s_->exists(id))
            return s_.put(id, {2.0F}, random_payload(random_));
        if (random_.chance(0.3)) return s_.apply(RemovePoints{{id}});
        PatchPayload patch;
        patch.ids = {id};
        patch.payload = payload_of_json(random_payload(random_));
        s_.apply(std::move(patch));
    }
    void open(bool deferred) {
        s_.set_defer_payload_load(deferred);
        const auto opened = s_.reopen();
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        ASSERT_EQ(s_->payload_index_load().is_done(), !deferred);
    }

    /// Queries every index and returns the results as text.
    std::string index_results() {
        std::string out;
        const auto append_matches = [&](const model::Filter& filter) {
            for (const auto& id : ids_matching(*s_, filter))
                out += id.to_string() + " ";
            out += "\n";
        };
        using model::Match;
        append_matches(below_filter("n", 700));
        append_matches(below_filter("f", 9));
        append_matches(keyword_filter("k", "k7"));
        append_matches(keyword_filter("u", "550e8400e29b41d4a716446655440011"));
        append_matches(
            filter_on("t", Match(model::MatchText{model::MatchText::Kind::kText, "fox 7"})));
        append_matches(filter_on("b", Match(model::MatchValue{true})));
        append_matches(filter_on("d", model::DatetimeRange{.gte = 1'705'000'000'000'000}));
        append_matches(filter_on("g", model::GeoBoundingBox{{0, 2}, {30, 0}}));
        model::Filter nested;
        nested.must.emplace_back(model::NestedCondition{
            path_of("o[]"), std::make_shared<const model::Filter>(below_filter("x", 3))});
        append_matches(nested);
        for (const auto* path : {"k", "n", "u", "b"}) {
            const auto hits = s_->facet({path_of(path), 1000, {}, true}, Deadline::never());
            EXPECT_TRUE(hits.ok()) << path;
            for (const auto& hit : *hits)
                out += std::to_string(hit.count) + " ";
        }
        for (const auto* path : {"n", "f", "d"}) {
            model::ScrollRequest request;
            request.limit = 300;
            request.order_by = model::OrderBy{path_of(path), true, {}};
            const auto page = s_->scroll(request, Deadline::never());
            EXPECT_TRUE(page.ok()) << path;
            for (const auto& point_hit : page->points)
                out += point_hit.id.to_string() + " ";
        }
        model::QueryRequest text;
        text.using_vector = "t";
        text.ranking = model::TextScore{"fox 11"};
        const auto found = s_->query(text, Deadline::never());
        EXPECT_TRUE(found.ok());
        for (const auto& point_hit : *found)
            out += fmt::format("{}@{:.3f} ", point_hit.id.to_string(), point_hit.score);
        for (const auto& [path, points] : s_->info().indexed_payloads)
            out += fmt::format("{}={} ", path.to_string(), points);
        return out;
    }

    [[nodiscard]] SegmentManifest::File values_file() {
        for (const auto& file : s_.manifest().files) {
            if (file.name.starts_with(kIndexValuesPrefix)) return file;
        }
        return {};
    }
    /// The reference for all other ways to load.
    std::string results_without_file() {
        const auto manifest = s_.manifest();
        const auto path = s_.directory() + "/" + values_file().name;
        const auto content = storage::read_file(path).value();
        std::erase(s_.manifest().files, values_file());
        open(false);
        auto results = index_results();
        s_.manifest() = manifest;
        EXPECT_TRUE(storage::write_file_durably(path, content).ok());
        return results;
    }
    void patch_first(std::uint64_t points) {
        PatchPayload patch;
        for (std::uint64_t id = 0; id < points; ++id)
            patch.ids.emplace_back(id);
        patch.payload = payload_of_json(random_payload(random_));
        s_.apply(std::move(patch));
    }

    Random random_;
    SegmentFixture s_;
};

TEST_F(PayloadIndexLoadTest, ReadsPayloadsOnlyForTextIndexes) {
    open(false);
    s_.checkpoint();
    const auto expected = ids_matching(*s_, below_filter("n", 700));
    // Without its payloads, the segment can find these points only through the file.
    storage::WriteBatch batch;
    batch.erase_range(kPayloadFamily, std::string(1, '\0'), "\xFF");
    ASSERT_TRUE(s_.store().write(batch, storage::Sync::kNoSync).ok());
    open(true);
    auto& load = s_->payload_index_load();
    while (!load.has_saved_fields())
        ASSERT_TRUE(load.load_some().value());
    EXPECT_FALSE(load.is_done());
    EXPECT_EQ(ids_matching(*s_, below_filter("n", 700)), expected);
    EXPECT_FALSE(load.is_done());
}

TEST_F(PayloadIndexLoadTest, IgnoresValuesThatChangedAfterTheyWereSaved) {
    SCOPED_TRACE(replay_command(run_seed()));
    open(false);
    s_.checkpoint();
    for (int i = 0; i < 500; ++i)
        write();
    open(true);
    for (bool more = true; more; more = s_->payload_index_load().load_some().value()) {
        for (int i = 0; i < 50; ++i)
            write();
    }
    const auto results = index_results();
    EXPECT_EQ(results, results_without_file());
}

TEST_F(PayloadIndexLoadTest, AppendsChangesAndRewritesAStaleFile) {
    open(false);
    s_.checkpoint();
    const auto first = values_file();
    patch_first(100);
    s_.checkpoint();
    EXPECT_EQ(values_file(), first);
    patch_first(6000);
    open(false);  // The changes that are not saved yet must be found again.
    s_.checkpoint();
    EXPECT_EQ(values_file().name, first.name);
    EXPECT_NEAR(static_cast<double>(values_file().bytes) / static_cast<double>(first.bytes), 1.6,
                0.1);
    open(false);
    const auto results = index_results();
    EXPECT_EQ(results, results_without_file());
    open(false);
    patch_first(6000);
    s_.checkpoint();
    EXPECT_NE(values_file().name, first.name);
    EXPECT_FALSE(storage::file_exists(s_.directory() + "/" + first.name));
}

TEST_F(PayloadIndexLoadTest, FollowsIndexesThatAreRecreatedOrDropped) {
    s_.schema()[path_of("n")].type = FieldType::kKeyword;
    s_.schema()[path_of("t")].type = FieldType::kKeyword;
    s_.schema()[path_of("o[].x")].nested.reset();
    s_.schema().erase(path_of("f"));
    open(false);
    s_.checkpoint();
    s_.schema() = all_index_types();
    open(false);
    const auto results = index_results();
    EXPECT_EQ(results, results_without_file());
    open(false);
    for (const auto& [path, schema] : s_.schema())
        s_->delete_field_index(path);
    s_.checkpoint();
    EXPECT_EQ(values_file().name, "");
}

TEST_F(PayloadIndexLoadTest, ReplacesACorruptOrMissingFile) {
    open(false);
    const auto expected = index_results();
    for (const bool is_missing : {false, true}) {
        s_.checkpoint();
        const auto file = values_file();
        ASSERT_GT(file.bytes, kBlockBytes);
        const auto path = s_.directory() + "/" + file.name;
        auto content = storage::read_file(path).value();
        content.back() ^= 1;
        ASSERT_TRUE(storage::write_file_durably(path, content).ok());
        if (is_missing) std::filesystem::remove(path);
        open(false);
        EXPECT_EQ(index_results(), expected);
        s_.checkpoint();
        EXPECT_TRUE(verify_file(s_.directory(), values_file()).ok());
    }
}

TEST(PayloadIndexBuild, SkipsASlotThatIsPurgedMeanwhile) {
    SegmentFixture s(config_of(1, model::Distance::kDot));
    s.put(PointId(1), {1.0F}, R"({"n":1})");
    std::optional<LivePoints> old_reader(s->live_points());
    s.apply(RemovePoints{{PointId(1)}});
    const auto purge_before_batch = [&] {
        old_reader.reset();
        s.put(PointId(2), {1.0F}, R"({"n":2})");
        return false;
    };
    ASSERT_TRUE(
        s->create_field_index(path_of("n"), {.type = FieldType::kInteger}, purge_before_batch)
            .ok());
    model::Filter not_negative;
    not_negative.must_not = below_filter("n", 0).must;
    EXPECT_EQ(s->count({not_negative, true}, Deadline::never()).value(), 1U);
}

TEST(IndexValueRecords, KeepTheirFormatAndRejectTruncation) {
    index::SlotsByField fields;
    fields[{path_of("a"), std::nullopt}].addRange(0, 10);
    fields[{path_of("o[].x"), path_of("o[]")}].add(5);
    std::string bytes;
    index::ValueRecordWriter writer(fields, OpSeq(9), bytes);
    writer.add(2, R"({"a":-3})");
    writer.add(5, R"({"o":[{"x":1},{}]})");
    writer.add(6,
               R"({"a":[null,false,true,18446744073709551615,1.5,[],{},{"lon":1,"lat":2},"s"]})");
    writer.finish();
    expect_golden("index_values.txt", hex_of("records", bytes));
    std::string_view rest = bytes;
    const auto record = index::take_value_record(rest).value();
    index::PayloadIndex payload_index;
    EXPECT_EQ(payload_index.load_record(record, {}).value(), 3U);
    EXPECT_FALSE(payload_index.load_record(record.substr(0, record.size() - 1), {}).ok());
}

TEST_F(PayloadIndexLoadTest, BuildsTheSameIndexesDuringWrites) {
    SCOPED_TRACE(replay_command(run_seed()));
    open(true);
    std::vector<std::thread> loaders;
    for (int i = 0; i < 2; ++i) {
        loaders.emplace_back([&] {
            for (bool more = true; more;) {
                const auto loaded = s_->payload_index_load().load_some();
                ASSERT_TRUE(loaded.ok()) << describe(loaded.error());
                more = *loaded;
            }
        });
    }
    for (int i = 0; i < 500 || !s_->payload_index_load().is_done(); ++i)
        write();
    for (auto& loader : loaders)
        loader.join();
    const auto concurrent_results = index_results();
    open(false);
    EXPECT_EQ(index_results(), concurrent_results);
}

TEST_F(PayloadIndexLoadTest, BlocksOnlyRequestsThatNeedAnIndex) {
    open(false);
    const auto expected = ids_matching(*s_, keyword_filter("k", "k7"));
    open(true);
    const auto& loading = s_->payload_index_load();
    const auto is_blocked = [&](const model::Filter& filter) {
        model::CountRequest request{filter, true};
        return loading.is_needed_for(model::referenced_fields(request));
    };
    EXPECT_TRUE(is_blocked(keyword_filter("k", "k7")));
    EXPECT_TRUE(is_blocked(filter_on("o[].x", model::FieldIsEmpty{true})));
    EXPECT_FALSE(is_blocked(keyword_filter("other", "k7")));
    EXPECT_TRUE(loading.is_needed_for(
        model::referenced_fields(model::FacetRequest{path_of("n"), 1, {}, true})));
    EXPECT_FALSE(loading.is_needed_for(model::referenced_fields(model::QueryRequest())));
    model::Filter by_id;
    by_id.must.emplace_back(model::HasIdCondition{{PointId(3)}});
    EXPECT_FALSE(is_blocked(by_id));
    EXPECT_EQ(ids_matching(*s_, by_id).size(), 1U);
    EXPECT_FALSE(loading.is_done());
    // The writer finishes the load itself.
    EXPECT_EQ(ids_matching(*s_, keyword_filter("k", "k7")), expected);
    EXPECT_TRUE(loading.is_done());
}

}  // namespace
}  // namespace qdrantd::segment
