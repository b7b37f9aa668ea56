// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/digester.hpp"

#include <time.h>

#include <algorithm>
#include <optional>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/segment/live_points.hpp>

#include "shard/maintenance/file_check.hpp"
#include "shard/reply_guard.hpp"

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

}  // namespace

struct Digester::Job {
    explicit Job(Reply<StateDigest> callback) : reply(std::move(callback)) {}

    ReplyGuard<StateDigest> reply;
    StateDigest digest;
    std::shared_ptr<ShardData> data;
    std::shared_ptr<segment::Segment> segment;
    std::optional<segment::LivePoints> points;  // borrows the segment
};

Task Digester::make_capture_task(Reply<StateDigest> reply) {
    return [this, job = std::make_shared<Job>(std::move(reply))] { capture_points(job); };
}

void Digester::capture_points(const std::shared_ptr<Job>& job) {
    const auto posted = catch_out_of_memory([&]() -> Status {
        job->data = shard_.data();
        if (!job->data) return shard_.name().unavailable("is not open");
        job->segment = job->data->segment();
        job->points.emplace(job->segment->live_points());
        job->digest.applied = job->data->applied().seq;
        return tasks_.post([this, job] { compute_digest(*job); });
    });
    if (!posted.ok()) job->reply.complete(posted.error());
}

Status Digester::add_all(Job& job) const {
    std::uint64_t calls = 0;
    // The scan must not keep a closed shard's files open.
    const auto check_cancelled = [&]() -> Status {
        const bool checks_open = ++calls % kPointsPerOpenCheck == 0;
        if (tasks_.stopping() || (checks_open && shard_.data() != job.data))
            return shard_.name().unavailable("is stopping");
        return {};
    };
    auto scanned = job.points->for_each([&](OpSeq, const model::Point& point) -> Status {
        QD_TRY(check_cancelled());
        const auto bytes = segment::canonical_bytes(point);
        ++job.digest.points;
        for (std::size_t i = 0; i < job.digest.sum.size(); ++i)
            job.digest.sum.at(i) += checksum64(bytes, i + 1);
        return {};
    });
    if (!scanned.ok()) return scanned;
    return verifies_files_ ? verify_files(*job.data, check_cancelled) : Status();
}

void Digester::compute_digest(Job& job) {
    const auto& clock = SystemClock::instance();
    const auto started_at = clock.now();
    const auto cpu_before = thread_cpu_time();
    auto scanned = catch_out_of_memory([&] { return add_all(job); });
    job.points.reset();
    job.segment.reset();
    job.data.reset();
    const auto cost =
        std::max(thread_cpu_time() - cpu_before, (clock.now() - started_at) / kElapsedCostDivisor);
    job.digest.took = std::chrono::duration_cast<std::chrono::microseconds>(cost);
    if (scanned.ok()) return job.reply.complete(job.digest);
    if (scanned.error().code == ErrorCode::kChecksum && verifies_files_)
        shard_.report_corruption(scanned.error());
    job.reply.complete(std::move(scanned).error());
}

}  // namespace qdrantd::shard
