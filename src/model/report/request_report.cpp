// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/request_report.hpp>

#include <utility>

namespace qdrantd::model {

namespace {

/// The limits on stages per request and shards per stage. Further ones are merged into the last,
/// because a batch may have very many queries.
constexpr std::size_t kReportedStagesMax = 1000;
constexpr std::size_t kReportedShardsMax = 1000;

void add_counts(const ReadReport& from, ReadReport& to) {
    to.points_scored += from.points_scored;
    to.vectors_read += from.vectors_read;
    to.payloads_read += from.payloads_read;
    to.payloads_checked += from.payloads_checked;
    to.compared_bytes += from.compared_bytes;
    to.vector_bytes += from.vector_bytes;
    to.payload_bytes += from.payload_bytes;
    to.index_bytes += from.index_bytes;
    to.microseconds += from.microseconds;
}

}  // namespace

StageReport::StageReport(std::string name, std::size_t query, bool detailed)
    : name_(std::move(name)),
      query_(query),
      detailed_(detailed),
      began_(SystemClock::instance().now()),
      ended_(began_) {}

void StageReport::add(ShardReport report) {
    const std::lock_guard lock(mutex_);
    ended_ = SystemClock::instance().now();
    // Without details, only the sums are needed.
    const std::size_t shards_max = detailed_ ? kReportedShardsMax : 1;
    if (shards_.size() < shards_max || !shards_.back().read) {
        if (shards_.size() < kReportedShardsMax) shards_.push_back(std::move(report));
    } else if (report.read) {
        add_counts(*report.read, *shards_.back().read);
    }
}

void StageReport::end() {
    const std::lock_guard lock(mutex_);
    ended_ = SystemClock::instance().now();
}

std::vector<ShardReport> StageReport::shards() const {
    const std::lock_guard lock(mutex_);
    return shards_;
}

Duration StageReport::elapsed() const {
    const std::lock_guard lock(mutex_);
    return ended_ - began_;
}

std::shared_ptr<StageReport> RequestReport::stage(std::string name, std::size_t query) {
    const std::lock_guard lock(mutex_);
    // The cast is safe because the stage was created non-const below.
    if (stages_.size() >= (detailed_ ? kReportedStagesMax : 1))
        return std::const_pointer_cast<StageReport>(stages_.back());
    auto stage = std::make_shared<StageReport>(std::move(name), query, detailed_);
    stages_.push_back(stage);
    return stage;
}

RequestReport::Stages RequestReport::stages() const {
    const std::lock_guard lock(mutex_);
    return stages_;
}

void RequestReport::add(const HardwareUsage& usage) {
    const std::lock_guard lock(mutex_);
    added_ += usage;
}

HardwareUsage RequestReport::usage() const {
    const std::lock_guard lock(mutex_);
    auto sum = added_;
    for (const auto& stage : stages_) {
        for (const auto& shard : stage->shards()) {
            if (shard.read) sum += shard.read->usage();
        }
    }
    return sum;
}

}  // namespace qdrantd::model
