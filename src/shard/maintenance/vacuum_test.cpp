// SPDX-License-Identifier: Apache-2.0
// Tests that a rebuilt segment equals the old one despite concurrent writes.
#include "shard/maintenance/vacuum.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

using model::PointId;

constexpr std::uint64_t kPoints = 300;
constexpr std::size_t kPayloadBytes = 32 << 10;  // the copy takes several slices
constexpr int kChanges = 60;                     // per step of the vacuum
constexpr int kSeconds = 180;                    // for a few thousand synced writes

using Content = std::map<PointId, std::string>;

/// Every point with its version, vector and payload.
Content content_of(const Shard& shard) {
    model::QueryRequest request;
    request.nearest = model::NearestQuery{model::VectorValue(model::DenseVector{1, 0, 0, 0})};
    request.params.exact = true;
    request.limit = 10 * kPoints;
    const auto hits = shard.query(request, Deadline::never());
    const auto points = all_points(shard);
    Content content;
    if (!hits.ok() || !points.ok()) {
        ADD_FAILURE() << "the shard cannot be read";
        return content;
    }
    EXPECT_EQ(hits->size(), points->size());
    for (const auto& hit : *hits)
        content[hit.id] = fmt::format("version {}", hit.version);
    for (const auto& [id, record] : *points) {
        auto& text = content[id];
        for (const auto& vector : *record.vectors) {
            for (const auto value : std::get<model::DenseVector>(vector.value)) {
                text += fmt::format(" {}", value);
            }
        }
        text += *record.payload_json;
    }
    return content;
}

void expect_same(const Content& found, const Content& expected) {
    EXPECT_EQ(found.size(), expected.size());
    for (const auto& [id, text] : expected) {
        const auto at = found.find(id);
        const auto actual = at == found.end() ? std::string("nothing") : at->second;
        EXPECT_TRUE(actual == text) << id.to_string() << " is " << actual.substr(0, 200)
                                    << "\nexpected " << text.substr(0, 200);
    }
}

model::UpdateOperation random_change(Random& random) {
    std::vector<PointId> ids;
    for (auto n = 1 + random.below(3); n > 0; --n)
        ids.emplace_back(1 + random.below(kPoints + 30));
    const auto value = random.below(1'000'000);
    const auto payload = [&](const char* key) {
        return model::Payload::trusted(fmt::format(R"({{"{}":{}}})", key, value));
    };
    switch (random.below(8)) {
        case 0:
            return model::SetPayload{payload("k"), ids, std::nullopt};
        case 1:
            return model::SetPayload{payload("x"), ids, model::JsonPath::parse("o.p").value()};
        case 2:
            return model::OverwritePayload{payload("only"), ids};
        case 3:
            return model::DeletePayload{{model::JsonPath::key("k"), model::JsonPath::key("big")},
                                        ids};
        case 4:
            return model::ClearPayload{ids};
        case 5:
            return model::DeletePoints{ids};
        case 6:
            return model::UpdateVectors{
                {{ids.front(), {{"", model::DenseVector{static_cast<float>(value), 1, 2, 3}}}}},
                std::nullopt};
        default:
            return upsert({test_point(ids.front().number(), static_cast<float>(value),
                                      fmt::format(R"({{"new":{}}})", value))});
    }
}

/// Writes at every step of a vacuum, and captures the content before and after the switch.
class ConcurrentWriter {
  public:
    explicit ConcurrentWriter(std::uint64_t seed) : random_(seed) {}

    bool at(Shard& shard, std::string_view name) {
        if (done || !name.starts_with("shard.vacuum.")) return false;
        begun = true;
        if (name == "shard.vacuum.switch") {
            before = content_of(shard);
        } else if (name == "shard.vacuum.switched") {
            after = content_of(shard);
            done = true;
        } else {
            copy_steps += name == "shard.vacuum.copy" ? 1 : 0;
            change(shard);
        }
        return false;
    }

    Content before;
    Content after;
    int copy_steps = 0;
    std::uint64_t changed = 0;
    std::atomic<bool> begun{false};
    std::atomic<bool> done{false};

  private:
    void change(Shard& shard) {
        for (int i = 0; i < kChanges; ++i) {
            const auto result = apply(shard, random_change(random_));
            // Changing a deleted point is rejected.
            if (!result.ok()) {
                EXPECT_EQ(result.error().code, ErrorCode::kNotFound) << describe(result.error());
            }
            changed += result.ok() ? 1U : 0U;
        }
    }

    Random random_;
};

TEST(VacuumTest, PreservesConcurrentWrites) {
    const auto seed = test_seed();
    SCOPED_TRACE(replay_command(seed));
    const auto directory = ::testing::TempDir() + "/vacuum_test";
    ASSERT_TRUE(Shard::destroy(directory).ok());
    ShardTestEnv env;
    ConcurrentWriter writer(seed);
    std::atomic<Shard*> open_shard{nullptr};
    install_fault_handler([&](std::string_view name) {
        auto* shard = open_shard.load();
        return shard != nullptr && writer.at(*shard, name);
    });
    auto options = env.options(directory);
    options.config.optimizers.vacuum_min_vector_number = 100;
    options.checkpoint_log_bytes = 256 << 10;
    {
        auto shard = Shard::open(options).value();
        open_shard = shard.get();
        const auto payload =
            fmt::format(R"({{"big":"{}","k":1}})", std::string(kPayloadBytes, 'x'));
        // Overwrite points until a checkpoint finds enough tombstones to start a vacuum.
        std::uint64_t written = 0;
        const auto rebuilt = [&] {
            std::vector<model::Point> points;
            for (int i = 0; i < 20 && !writer.begun; ++i)
                points.push_back(test_point(1 + written++ % kPoints, 1, payload));
            if (!points.empty()) {
                const auto result = apply(*shard, upsert(std::move(points)));
                EXPECT_TRUE(result.ok());
            }
            return writer.done.load();
        };
        EXPECT_TRUE(wait_until(rebuilt, kSeconds));
        shard->stop();
        open_shard = nullptr;
    }
    install_fault_handler({});
    ASSERT_TRUE(writer.done);
    EXPECT_GE(writer.copy_steps, 2);
    EXPECT_GT(writer.changed, 50U);
    EXPECT_GT(writer.before.size(), 50U);
    expect_same(writer.after, writer.before);
    auto shard = Shard::open(options).value();
    EXPECT_EQ(shard->info().failure, "");
    shard.reset();
    ASSERT_TRUE(Shard::destroy(directory).ok());
}

/// The vectors span several chunks, so that the copy offloads some before the graph is carried
/// over.
TEST(VacuumTest, CarriesTheGraphOver) {
    constexpr std::uint64_t kStored = 2400;
    constexpr std::uint32_t kDimension = 3072;
    const auto vector_of = [](std::uint64_t id) {
        Random random(id);
        model::DenseVector vector(kDimension);
        std::generate_n(vector.begin(), 16, [&] { return static_cast<float>(random.unit()); });
        return vector;
    };
    const auto directory = ::testing::TempDir() + "/vacuum_graph_test";
    ASSERT_TRUE(Shard::destroy(directory).ok());
    ShardTestEnv env;
    auto options = env.options(directory);
    options.config.params.vectors.by_name[""] = {kDimension, model::Distance::kEuclid};
    auto shard = Shard::open(options).value();
    std::vector<model::Point> points;
    std::vector<PointId> removed;
    for (std::uint64_t id = 0; id < kStored; ++id) {
        points.push_back({PointId(id), {{"", vector_of(id)}}, {}});
        if (id % 3 == 0) removed.emplace_back(id);
    }
    const auto has_indexed = [&](std::uint64_t count) {
        return wait_until([&] { return shard->info().indexed_vectors == count; }, kSeconds);
    };
    ASSERT_TRUE(apply(*shard, upsert(std::move(points))).ok());
    ASSERT_TRUE(has_indexed(kStored));
    ASSERT_TRUE(apply(*shard, model::DeletePoints{removed}).ok());
    // With this threshold, only a graph that is carried over can have any nodes.
    options.config.optimizers.indexing_threshold = 0;
    shard->set_config(options.config);
    ASSERT_TRUE(has_indexed(kStored - removed.size()));
    for (std::uint64_t id = 1; id < kStored; id += 60) {
        model::QueryRequest request;
        request.nearest = model::NearestQuery{model::VectorValue(vector_of(id))};
        EXPECT_EQ(shard->query(request, Deadline::never()).value().at(0).id, PointId(id));
    }
    shard.reset();
    ASSERT_TRUE(Shard::destroy(directory).ok());
}

}  // namespace
}  // namespace qdrantd::shard
