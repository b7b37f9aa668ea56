// SPDX-License-Identifier: Apache-2.0
// Shared helpers for shard tests: pools, store resources and synchronous calls.
#pragma once

#include <cstdlib>
#include <future>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/shard/shard.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/log/log_record.hpp"
#include "shard/shard_data.hpp"

namespace qdrantd::shard {

inline constexpr std::uint32_t kTestDimension = 4;

inline model::CollectionConfig test_config() {
    model::CollectionConfig config;
    model::VectorParams params;
    params.size = kTestDimension;
    params.distance = model::Distance::kDot;
    config.params.vectors.single = true;
    config.params.vectors.by_name[""] = params;
    config.optimizers.flush_interval_sec = 3600;
    return config;
}

inline model::Point test_point(std::uint64_t id, float value, const std::string& payload = "{}") {
    return {model::PointId(id),
            {{"", model::DenseVector{value, static_cast<float>(id), 1, 0}}},
            model::Payload::trusted(payload)};
}

inline model::UpsertPoints upsert(std::vector<model::Point> points) {
    model::UpsertPoints operation;
    operation.points = std::move(points);
    return operation;
}

/// Returns QDRANTD_SEED if it is set, and otherwise a random seed.
inline std::uint64_t test_seed() {
    const char* configured = std::getenv("QDRANTD_SEED");
    return configured != nullptr ? std::strtoull(configured, nullptr, 10) : Random::entropy();
}

inline std::string replay_command(std::uint64_t seed) {
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    return fmt::format("replay: QDRANTD_SEED={} <test binary> --gtest_filter={}.{}", seed,
                       test->test_suite_name(), test->name());
}

/// The pools and store resources of a test. It must outlive its shards.
class ShardTestEnv {
  public:
    explicit ShardTestEnv(rocksdb::Env* env = nullptr)
        : shared({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20, .env = env}),
          writers({.name = "writer", .threads = 1}),
          background({.name = "background", .threads = 2}) {}
    ~ShardTestEnv() {
        writers.stop();
        background.stop();
    }

    ShardOptions options(const std::string& directory) {
        ShardOptions options;
        options.directory = directory;
        options.config = test_config();
        options.writers = &writers;
        options.background = &background;
        options.shared = &shared;
        options.pause = pause;
        return options;
    }

    storage::SharedResources shared;
    std::shared_ptr<WritePause> pause;  // null unless a test sets it
    ThreadPool writers;
    ThreadPool background;
};

/// Sends an update and returns the future of its result.
inline std::future<Result<model::UpdateResult>> send(Shard& shard, model::UpdateOperation operation,
                                                     bool wait = true,
                                                     Deadline deadline = Deadline::never()) {
    auto promise = std::make_shared<std::promise<Result<model::UpdateResult>>>();
    auto response = promise->get_future();
    shard.update(
        std::move(operation), {wait, deadline, {}},
        [promise](Result<model::UpdateResult> result) { promise->set_value(std::move(result)); });
    return response;
}

inline Result<model::UpdateResult> apply(Shard& shard, model::UpdateOperation operation) {
    return send(shard, std::move(operation)).get();
}

/// Scrolls through all points.
inline Result<std::map<model::PointId, model::Record>> all_points(const Shard& shard) {
    std::map<model::PointId, model::Record> out;
    model::ScrollRequest request;
    request.limit = 1000;
    request.with_vector = model::VectorSelector::all();
    while (true) {
        QD_ASSIGN(auto page, shard.scroll(request, Deadline::never()));
        for (auto& record : page.points)
            out.emplace(record.id, std::move(record));
        if (!page.next_offset) return out;
        request.offset = page.next_offset;
    }
}

/// Flips a bit of one log record of a closed shard.
inline void corrupt_record(const std::string& directory, storage::SharedResources& shared,
                           OpSeq seq) {
    const auto store = storage::open_rocksdb(directory + "/store", store_families(), shared,
                                             storage::OpenMode::kMustExist);
    ASSERT_TRUE(store.ok()) << describe(store.error());
    auto record = (*store)->get(segment::kLogFamily, log_key(seq)).value().value();
    record.back() = static_cast<char>(record.back() ^ 1);
    storage::WriteBatch batch;
    batch.put(segment::kLogFamily, log_key(seq), record);
    ASSERT_TRUE((*store)->write(batch, storage::Sync::kSync).ok());
}

/// Polls until the condition holds or the time limit passes.
inline bool wait_until(const std::function<bool()>& condition, int seconds = 20) {
    const auto deadline = Deadline::after(std::chrono::seconds(seconds));
    while (!condition()) {
        if (deadline.passed()) return false;
        std::this_thread::yield();
    }
    return true;
}

}  // namespace qdrantd::shard
