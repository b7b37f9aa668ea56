// SPDX-License-Identifier: Apache-2.0
// The cost of one request across all its stages and peers. The report travels with the request, and
// each shard's result is added to it.
// How to use: create a RequestReport when the request arrives, call stage() for each fan-out to the
// shards, and read the report once the response is ready.
// Thread safety: all methods are thread-safe. Ownership: shared by all tasks of the request.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::model {

/// The report of one replica that was queried.
struct ShardReport {
    std::optional<PeerId> peer;  // Absent on a standalone server.
    ShardId shard;
    /// Absent if the peer runs a version that sends no report.
    std::optional<ReadReport> read;
};

class StageReport {
  public:
    StageReport(std::string name, std::size_t query, bool detailed);

    [[nodiscard]] const std::string& name() const { return name_; }
    /// The index of the stage's query within the request.
    [[nodiscard]] std::size_t query() const { return query_; }
    /// Whether names and estimates are collected (see ReadReport).
    [[nodiscard]] bool detailed() const { return detailed_; }
    void add(ShardReport report);
    /// Records the end of the stage. add() does so too.
    void end();
    [[nodiscard]] std::vector<ShardReport> shards() const;
    /// The time from start to end, including waiting.
    [[nodiscard]] Duration elapsed() const;

  private:
    const std::string name_;
    const std::size_t query_;
    const bool detailed_;
    const TimePoint began_;
    mutable std::mutex mutex_;
    std::vector<ShardReport> shards_;
    TimePoint ended_;
};

class RequestReport {
  public:
    using Stages = std::vector<std::shared_ptr<const StageReport>>;

    explicit RequestReport(bool detailed) : detailed_(detailed) {}

    [[nodiscard]] bool detailed() const { return detailed_; }
    std::shared_ptr<StageReport> stage(std::string name, std::size_t query = 0);
    /// Returns the stages in the order in which they began.
    [[nodiscard]] Stages stages() const;
    /// Adds work that no shard reports, such as that of writes.
    void add(const HardwareUsage& usage);
    /// Returns the total of all stages and shards so far.
    [[nodiscard]] HardwareUsage usage() const;

  private:
    const bool detailed_;
    mutable std::mutex mutex_;
    Stages stages_;
    HardwareUsage added_;
};

}  // namespace qdrantd::model
