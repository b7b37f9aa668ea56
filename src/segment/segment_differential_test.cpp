// SPDX-License-Identifier: Apache-2.0
// Applies random operations to two segments. One uses every optimization (graphs, quantization,
// inverted indexes, deferred index loading) and is restarted and indexed concurrently with writes;
// the other uses none. Exact results must be bit-identical, and approximate ones close.
#include <atomic>
#include <set>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/segment/payload_index_load.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::FieldType;
using model::PointId;

constexpr std::uint64_t kIds = 6000;  // enough for payload indexes to load after opening
constexpr int kRounds = 25;

struct DifferentialCase {
    const char* name;
    Distance distance;
    std::uint32_t size;
    std::optional<model::Datatype> datatype = {};
    std::optional<model::QuantizationConfig> quantization = {};
    bool on_disk = false;
    bool multivector = false;
};

template <typename Outcome>
void expect_ok(const Outcome& outcome) {
    EXPECT_TRUE(outcome.ok()) << (outcome.ok() ? "" : describe(outcome.error()));
}

class SegmentDifferential : public ::testing::TestWithParam<DifferentialCase> {
  protected:
    SegmentDifferential()
        : seed_(run_seed()),
          random_(seed_),
          fast_(config(true), "_fast"),
          plain_(config(false), "_plain") {}
    ~SegmentDifferential() override { stop_maintenance(); }

    static model::CollectionConfig config(bool fast) {
        const auto& test_case = GetParam();
        auto config = config_of(test_case.size, test_case.distance);
        auto& vector = config.params.vectors.by_name[""];
        vector.datatype = test_case.datatype;
        vector.multivector = test_case.multivector;
        config.params.sparse_vectors["s"] = {};
        config.optimizers.indexing_threshold = fast ? 1 : 0;
        config.hnsw.full_scan_threshold = 10;
        if (!fast) return config;
        vector.on_disk = test_case.on_disk;
        config.quantization = test_case.quantization;
        return config;
    }

    // --- values ---
    /// Clustered vectors, including duplicates, zero vectors and very long ones.
    model::DenseVector dense() {
        const auto size = GetParam().size;
        const bool bytes = GetParam().datatype == model::Datatype::kUint8;
        Random centre(random_.below(40));
        const double spread = random_.chance(0.1) ? 0 : 0.5;
        const double length = random_.chance(0.02) ? 30 : 1;
        model::DenseVector out(size);
        for (auto& value : out) {
            const double unit = centre.unit() - 0.4 + spread * (random_.unit() - 0.5);
            value = static_cast<float>(bytes ? std::clamp(std::round(128 + 100 * unit), 0.0, 255.0)
                                             : length * unit);
        }
        if (random_.chance(0.01)) std::fill(out.begin(), out.end(), 0.0F);
        return out;
    }
    model::VectorValue vector() {
        if (!GetParam().multivector) return dense();
        model::MultiVector out{GetParam().size, {}};
        for (auto rows = 1 + random_.below(4); rows > 0; --rows) {
            const auto row = dense();
            out.values.insert(out.values.end(), row.begin(), row.end());
        }
        return out;
    }
    model::SparseVector sparse() {
        model::SparseVector out;
        for (std::uint32_t dimension = 0; dimension < 60; ++dimension) {
            if (!random_.chance(0.1)) continue;
            out.indices.push_back(dimension);
            out.values.push_back(static_cast<float>(random_.between(-2, 9)) / 4);
        }
        return out;
    }
    std::string payload() {
        std::string json =
            fmt::format(R"({{"n":{},"t":"fox {}")", random_.below(500), random_.below(30));
        if (random_.chance(0.8))
            json += fmt::format(R"(,"k":["k{}","k{}"])", random_.below(9), random_.below(200));
        if (random_.chance(0.7)) {
            json += R"(,"o":[)";
            for (auto left = random_.below(4); left > 0; --left)
                json += fmt::format(R"({{"x":{}}},)", random_.below(30));
            json += R"({"y":1}])";
        }
        return json + "}";
    }
    PointId id() { return PointId(random_.below(kIds)); }

    model::Condition condition() {
        using model::FieldCondition;
        switch (random_.below(8)) {
            case 0:
                return below_filter("n", static_cast<double>(random_.below(500))).must.front();
            case 1:
                return keyword_filter("k", fmt::format("k{}", random_.below(12))).must.front();
            case 2:
                return FieldCondition{path_of("t"), model::Match(model::MatchText{
                                                        model::MatchText::Kind::kText,
                                                        fmt::format("{}", random_.below(30))})};
            case 3:
                return model::IsEmptyCondition{path_of(random_.chance(0.5) ? "k" : "o[].x")};
            case 4: {
                std::set<PointId> ids;
                for (auto left = random_.below(1000); left > 0; --left)
                    ids.insert(id());
                return model::HasIdCondition{{ids.begin(), ids.end()}};
            }
            case 5:
                return model::HasVectorCondition{random_.chance(0.5) ? "s" : ""};
            default:
                return model::NestedCondition{
                    path_of("o[]"), std::make_shared<const model::Filter>(
                                        below_filter("x", static_cast<double>(random_.below(30))))};
        }
    }
    std::optional<model::Filter> filter() {
        if (random_.chance(0.2)) return std::nullopt;
        model::Filter filter;
        if (random_.chance(0.7)) filter.must.push_back(condition());
        if (random_.chance(0.2)) filter.must.push_back(condition());
        if (random_.chance(0.3)) filter.must_not.push_back(condition());
        if (random_.chance(0.2)) filter.should = {condition(), condition()};
        return filter;
    }

    // --- operations ---
    void apply(const Mutation& mutation) {
        fast_.apply(mutation);
        plain_.apply(mutation);
    }
    void put(std::size_t count) {
        PutPoints put;
        std::set<PointId> ids;
        while (ids.size() < count)
            ids.insert(id());
        for (const auto& point_id : ids) {
            auto& point =
                put.points.emplace_back(model::Point{point_id, {}, payload_of_json(payload())});
            if (random_.chance(0.97)) point.vectors.push_back({"", vector()});
            if (random_.chance(0.6)) point.vectors.push_back({"s", sparse()});
        }
        apply(put);
    }
    std::vector<PointId> existing_ids(std::size_t count) {
        std::set<PointId> ids;
        for (; count > 0; --count) {
            if (const auto point_id = id(); plain_->exists(point_id)) ids.insert(point_id);
        }
        return {ids.begin(), ids.end()};
    }
    void write() {
        switch (random_.below(6)) {
            case 0:
            case 1:
                return put(1 + random_.below(random_.chance(0.2) ? 800 : 20));
            case 2:
                return apply(
                    RemovePoints{existing_ids(random_.below(random_.chance(0.2) ? 500 : 10))});
            case 3: {
                PutVectors put;
                for (const auto& point_id : existing_ids(random_.below(20)))
                    put.points.push_back({point_id, {{"", vector()}}});
                return apply(put);
            }
            default: {
                PatchPayload patch;
                patch.kind = random_.chance(0.5) ? PatchPayload::Kind::kMerge
                                                 : PatchPayload::Kind::kOverwrite;
                patch.ids = existing_ids(random_.below(30));
                patch.payload = payload_of_json(payload());
                apply(patch);
            }
        }
    }
    void change_index() {
        const std::pair<const char*, FieldType> kinds[] = {{"n", FieldType::kInteger},
                                                           {"k", FieldType::kKeyword},
                                                           {"t", FieldType::kText},
                                                           {"o[].x", FieldType::kInteger}};
        const auto& [name, type] = kinds[random_.below(std::size(kinds))];
        const auto path = path_of(name);
        const bool is_indexed = fast_.schema().contains(path);
        for (auto* fixture : {&fast_, &plain_}) {
            if (!is_indexed) continue;
            (*fixture)->delete_field_index(path);
            fixture->schema().erase(path);
        }
        if (is_indexed) return;
        model::FieldSchema schema{type};
        if (path == path_of("o[].x")) schema.nested = path_of("o[]");
        schema.text.scoring = true;
        schema.on_disk = random_.chance(0.3);
        for (auto* fixture : {&fast_, &plain_}) {
            ASSERT_TRUE((*fixture)->create_field_index(path, schema).ok());
            fixture->schema()[path] = schema;
        }
    }
    /// Changes or disables the graph and the quantization of the optimized segment only.
    void reconfigure() {
        auto& config = fast_.config();
        const auto either = [this](auto a, auto b) { return random_.chance(0.5) ? a : b; };
        config.hnsw.m = random_.chance(0.2) ? 0U : either(8U, 16U);
        config.hnsw.ef_construct = either(60U, 100U);
        config.optimizers.indexing_threshold = random_.chance(0.1) ? 0U : 1U;
        config.quantization = GetParam().quantization;
        if (random_.chance(0.3)) config.quantization.reset();
        if (random_.chance(0.3)) {
            config.quantization = {
                model::TurboQuantization{
                    either(model::TurboQuantization::Bits::k2, model::TurboQuantization::Bits::k8)},
                {},
                {}};
        }
        expect_ok(fast_->set_config(config));
    }
    void restart() {
        stop_maintenance();
        fast_.set_defer_payload_load(random_.chance(0.8));
        const auto opened = fast_.reopen();
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        start_maintenance();
    }

    // --- background work ---
    void start_maintenance() {
        stop_ = false;
        maintenance_ = std::thread([this, seed = random_.next()] {
            Random random(seed);
            while (!stop_) {
                const auto pending = fast_->index_some(random.below(300));
                if (random.chance(0.3)) expect_ok(fast_->load_some());
                if (random.chance(0.3)) expect_ok(fast_->payload_index_load().load_some());
                if (pending == 0) std::this_thread::yield();
            }
        });
    }
    void stop_maintenance() {
        stop_ = true;
        if (maintenance_.joinable()) maintenance_.join();
    }

    // --- comparing results ---
    static std::string text_of(const std::vector<model::ScoredPoint>& points) {
        std::string out;
        for (const auto& point : points)
            out += fmt::format("{}@{}v{} ", point.id.to_string(), point.score, point.version);
        return out;
    }
    void compare() {
        model::QueryRequest request;
        request.filter = filter();
        const auto limits = {1, 10, 100, 2000};
        request.limit = static_cast<std::uint64_t>(limits.begin()[random_.below(4)]);
        const auto kind = random_.below(6);
        if (kind < 4) {
            request.nearest = model::NearestQuery{vector()};
            request.params.exact = kind < 3;
            // A small ef makes the planner prefer the graph to a scan.
            if (kind == 3) {
                request.limit = 10;
                request.params.hnsw_ef = 16;
            }
        } else if (kind == 4) {
            request.using_vector = "s";
            request.nearest = model::NearestQuery{model::VectorValue(sparse())};
        } else {
            request.ranking = model::SampleOrder{random_.next()};
        }
        if (request.filter) {
            const model::CountRequest count{request.filter, true};
            wait_for(model::referenced_fields(count));
            ASSERT_EQ(fast_->count(count, Deadline::never()).value(),
                      plain_->count(count, Deadline::never()).value());
        }
        const auto found = fast_->query(request, Deadline::never());
        ASSERT_TRUE(found.ok()) << describe(found.error());
        const bool uses_graph = request.nearest && kind == 3;
        request.params.exact = true;
        const auto expected = plain_->query(request, Deadline::never()).value();
        if (!uses_graph) {
            ASSERT_EQ(text_of(*found), text_of(expected)) << "kind " << kind;
            return;
        }
        ASSERT_EQ(found->size(), expected.size());
        std::set<PointId> ids;
        for (const auto& point : expected)
            ids.insert(point.id);
        expected_count_ += ids.size();
        for (const auto& point : *found) {
            found_count_ += ids.erase(point.id);
            ASSERT_TRUE(!request.filter || plain_->matches(point.id, *request.filter).value());
        }
    }
    void wait_for(const model::ReferencedFields& fields) {
        if (fast_->payload_index_load().is_needed_for(fields))
            expect_ok(fast_->payload_index_load().finish());
    }
    void compare_orders() {
        for (const auto& [path, schema] : plain_.schema()) {
            if (schema.type == FieldType::kText || schema.nested) continue;
            const model::FacetRequest facet{path, 1000, filter(), true};
            wait_for(model::referenced_fields(facet));
            ASSERT_EQ(fast_->facet(facet, Deadline::never()).value(),
                      plain_->facet(facet, Deadline::never()).value());
            if (schema.type != FieldType::kInteger) continue;
            model::ScrollRequest request;
            request.filter = filter();
            request.limit = 50;
            request.order_by = model::OrderBy{path, random_.chance(0.5), {}};
            wait_for(model::referenced_fields(request));
            ASSERT_EQ(numeric_ids(fast_->scroll(request, Deadline::never())->points),
                      numeric_ids(plain_->scroll(request, Deadline::never())->points));
        }
    }

    const std::uint64_t seed_;
    Random random_;
    SegmentFixture fast_, plain_;
    std::atomic<bool> stop_{false};
    std::thread maintenance_;
    std::size_t expected_count_ = 0, found_count_ = 0;
};

TEST_P(SegmentDifferential, ReturnSameResults) {
    SCOPED_TRACE(replay_command(seed_));
    for (int i = 0; i < 14; ++i)
        put(kIds / 6);
    start_maintenance();
    for (int round = 0; round < kRounds; ++round) {
        SCOPED_TRACE(round);
        for (auto writes = random_.below(8); writes > 0; --writes)
            write();
        if (random_.chance(0.2)) change_index();
        if (random_.chance(0.2))
            fast_.checkpoint(random_.chance(0.3), random_.chance(0.5) ? UINT64_MAX : 0);
        if (random_.chance(0.15)) restart();
        if (random_.chance(0.15)) reconfigure();
        for (int reads = 0; reads < 6; ++reads)
            compare();
        if (random_.chance(0.2)) compare_orders();
        ASSERT_FALSE(HasFailure());
    }
    stop_maintenance();
    EXPECT_GE(found_count_ * 10, expected_count_ * 7)
        << "found " << found_count_ << " of " << expected_count_;
}

constexpr auto kScalar = [] {
    return model::QuantizationConfig{model::ScalarQuantization{0.99}, {}, {}};
};
constexpr auto kBinary = [] {
    return model::QuantizationConfig{model::BinaryQuantization{}, {}, {}};
};
constexpr auto kTurbo = [] {
    return model::QuantizationConfig{model::TurboQuantization{}, {}, {}};
};
constexpr auto kProduct = [] {
    return model::QuantizationConfig{
        model::ProductQuantization{model::ProductQuantization::Compression::kX16}, {}, {}};
};

INSTANTIATE_TEST_SUITE_P(
    Cases, SegmentDifferential,
    ::testing::Values(
        DifferentialCase{"cosine", Distance::kCosine, 48},
        DifferentialCase{"dot", Distance::kDot, 300},
        DifferentialCase{"euclid", Distance::kEuclid, 260},
        DifferentialCase{"manhattan", Distance::kManhattan, 40},
        DifferentialCase{"halves", Distance::kEuclid, 40, model::Datatype::kFloat16},
        DifferentialCase{"bytes", Distance::kCosine, 80, model::Datatype::kUint8},
        DifferentialCase{"scalar_on_disk", Distance::kCosine, 64, {}, kScalar(), true},
        DifferentialCase{"product", Distance::kDot, 64, {}, kProduct()},
        DifferentialCase{"binary", Distance::kEuclid, 128, {}, kBinary()},
        DifferentialCase{"turbo", Distance::kManhattan, 64, {}, kTurbo(), true},
        DifferentialCase{"turbo_rows", Distance::kDot, 64, model::Datatype::kTurbo8},
        DifferentialCase{"multivectors", Distance::kCosine, 40, {}, {}, false, true},
        DifferentialCase{"multivectors_on_disk", Distance::kDot, 36, {}, kScalar(), true, true}),
    [](const auto& tested) { return std::string(tested.param.name); });

}  // namespace
}  // namespace qdrantd::segment
