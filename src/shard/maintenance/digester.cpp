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

constexpr std::uint64_t kPointsPerOpenCheck = 256;
/// A scan also waits for the disk and yields to other work, so its cost counts as at least this
/// fraction of the elapsed time.
constexpr int kElapsedCostDivisor = 4;

Duration thread_cpu_time() {
    struct timespec now {};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

Error digester_stopped() { return {ErrorCode::kUnavailable, "the shard is stopping"}; }

void add_to_digest(StateDigest& digest, model::Point point, std::string& scratch) {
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
    ~Job() { respond(Error{ErrorCode::kUnavailable, "the digest was cancelled"}); }
    void respond(Result<StateDigest> result) {
        if (auto reply = std::exchange(reply_, {})) reply(std::move(result));
    }
    void capture_points(std::shared_ptr<ShardData> source) {
        data = std::move(source);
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
    if (!data) return job->respond(Error{ErrorCode::kUnavailable, "the shard is not open"});
    const auto captured = catch_out_of_memory([&]() -> Status {
        job->capture_points(std::move(data));
        return {};
    });
    if (!captured.ok()) return job->respond(captured.error());
    auto posted = options_.background->post([this, job] { compute_digest(*job); });
    if (!posted.ok()) job->respond(std::move(posted).error());
}

Status Digester::add_all(Job& job) const {
    std::uint64_t calls = 0;
    // The scan must not keep a closed shard's files open.
    const auto check_cancelled = [&]() -> Status {
        const bool checks_open = ++calls % kPointsPerOpenCheck == 0;
        if (options_.background->stopping() || (checks_open && options_.data() != job.data))
            return digester_stopped();
        return {};
    };
    std::string scratch;
    auto scanned = job.points->for_each([&](OpSeq, model::Point point) -> Status {
        QD_TRY(check_cancelled());
        add_to_digest(job.digest, std::move(point), scratch);
        return {};
    });
    if (!scanned.ok()) return scanned;
    return options_.verifies_files ? verify_files(*job.data, check_cancelled) : Status();
}

void Digester::compute_digest(Job& job) {
    const auto& clock = SystemClock::instance();
    const auto started_at = clock.now();
    const auto cpu_before = thread_cpu_time();
    auto scanned = catch_out_of_memory([&] { return add_all(job); });
    job.release_data();
    const auto cost =
        std::max(thread_cpu_time() - cpu_before, (clock.now() - started_at) / kElapsedCostDivisor);
    job.digest.took = std::chrono::duration_cast<std::chrono::microseconds>(cost);
    if (scanned.ok()) return job.respond(job.digest);
    if (scanned.error().code == ErrorCode::kChecksum && options_.on_corruption)
        options_.on_corruption(scanned.error());
    job.respond(std::move(scanned).error());
}

}  // namespace qdrantd::shard
