// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/digester.hpp"

#include <time.h>

#include <algorithm>
#include <optional>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

#include "shard/maintenance/file_check.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::uint64_t kPointsPerLook = 256;
/// Of the time that passes: the disk may be busy meanwhile, or others, whom the walk lets pass.
constexpr int kWaitingCounts = 4;  // one part in

Duration processor_time() {
    struct timespec now {};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

Error digester_stopped() { return {ErrorCode::kUnavailable, "the shard is stopping"}; }

void add(StateDigest& digest, model::Point point, std::string& scratch) {
    std::sort(point.vectors.begin(), point.vectors.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
    scratch.clear();
    segment::PutPoints put;
    put.points.push_back(std::move(point));
    segment::encode_mutation(put, scratch);
    ++digest.points;
    for (std::size_t i = 0; i < digest.sum.size(); ++i)
        digest.sum.at(i) += checksum64(scratch, i + 1);
}

}  // namespace

class Digester::Job {
  public:
    explicit Job(Reply<StateDigest> reply) : reply_(std::move(reply)) {}
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;
    ~Job() { answer(Error{ErrorCode::kUnavailable, "the digest was given up"}); }
    void answer(Result<StateDigest> result) {
        if (auto reply = std::exchange(reply_, {})) reply(std::move(result));
    }
    void capture_points(std::shared_ptr<ShardData> now) {
        data = std::move(now);
        segment = data->segment();
        points.emplace(segment->live_points());
        digest.applied = data->applied().seq;
    }
    void release_data() {
        points.reset();
        segment.reset();
        data.reset();
    }

    StateDigest digest;
    std::shared_ptr<ShardData> data;
    std::shared_ptr<segment::Segment> segment;
    std::optional<segment::LivePoints> points;  // borrows the segment

  private:
    Reply<StateDigest> reply_;
};

void Digester::start(Reply<StateDigest> reply) {
    options_.run_between_batches(make_capture_task(std::move(reply)));
}

Task Digester::make_capture_task(Reply<StateDigest> reply) {
    return [this, job = std::make_shared<Job>(std::move(reply))] { capture_points(job); };
}

void Digester::capture_points(const std::shared_ptr<Job>& job) {
    auto data = options_.data();
    if (!data) return job->answer(Error{ErrorCode::kUnavailable, "the shard is not open"});
    const auto fixed = catch_out_of_memory([&]() -> Status {
        job->capture_points(std::move(data));
        return {};
    });
    if (!fixed.ok()) return job->answer(fixed.error());
    auto posted = options_.background->post([this, job] { compute_digest(*job); });
    if (!posted.ok()) job->answer(std::move(posted).error());
}

Status Digester::add_all(Job& job) const {
    std::uint64_t asked = 0;
    // A shard that was closed is not held open by this.
    const auto check_cancelled = [&]() -> Status {
        const bool look = ++asked % kPointsPerLook == 0;
        if (options_.background->digester_stopped() || (look && options_.data() != job.data))
            return digester_stopped();
        return {};
    };
    std::string scratch;
    auto walked = job.points->for_each([&](OpSeq, model::Point point) -> Status {
        QD_TRY(check_cancelled());
        add(job.digest, std::move(point), scratch);
        return {};
    });
    if (!walked.ok()) return walked;
    return options_.verifies_files ? verify_files(*job.data, check_cancelled) : Status();
}

void Digester::compute_digest(Job& job) {
    const auto& clock = SystemClock::instance();
    const auto began = clock.now();
    const auto used = processor_time();
    auto walked = catch_out_of_memory([&] { return add_all(job); });
    job.release_data();
    const auto cost = std::max(processor_time() - used, (clock.now() - began) / kWaitingCounts);
    job.digest.took = std::chrono::duration_cast<std::chrono::microseconds>(cost);
    if (walked.ok()) return job.answer(job.digest);
    if (walked.error().code == ErrorCode::kChecksum && options_.on_corruption)
        options_.on_corruption(walked.error());
    job.answer(std::move(walked).error());
}

}  // namespace qdrantd::shard
