// SPDX-License-Identifier: Apache-2.0
// What one request cost, in all its stages and on all peers: it goes along with the request, and
// whoever answers for a shard adds to it. How to use: make a RequestReport where the request comes
// in, a stage() for each question to the shards, and read it once the answer is there. Thread
// safety: all methods. Ownership: shared by all who work for the request.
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

/// One copy of a shard that was asked.
struct ShardReport {
    std::optional<PeerId> peer;  // none: this process, which stands alone
    ShardId shard;
    /// Nothing: that peer runs a version that does not tell.
    std::optional<ReadReport> read;
};

class StageReport {
  public:
    StageReport(std::string name, std::size_t query, bool detailed);

    [[nodiscard]] const std::string& name() const { return name_; }
    /// Place of its query in the request.
    [[nodiscard]] std::size_t query() const { return query_; }
    /// Whether names and estimates are wanted (ReadReport).
    [[nodiscard]] bool detailed() const { return detailed_; }
    void add(ShardReport report);
    /// The stage has ended; add() says so, too.
    void end();
    [[nodiscard]] std::vector<ShardReport> shards() const;
    /// Until it ended; waiting is a part of it.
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
    /// In the order in which they began.
    [[nodiscard]] Stages stages() const;
    /// Work that no shard tells, as that of writing.
    void add(const HardwareUsage& usage);
    /// Of all stages and shards so far.
    [[nodiscard]] HardwareUsage usage() const;

  private:
    const bool detailed_;
    mutable std::mutex mutex_;
    Stages stages_;
    HardwareUsage added_;
};

}  // namespace qdrantd::model
