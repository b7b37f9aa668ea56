// SPDX-License-Identifier: Apache-2.0
// The audit log of this process (docs/operations/security.md). It writes to daily or hourly files,
// to a standard stream, or to both.
// How to use: open() the log, record() each request after its response, and stop() after the last
// request.
// Thread safety: all methods are thread-safe.
// Ownership: owns the thread that does all writing.
// Errors: open() returns kIo if the directory is not writable. Later errors are logged, and the
// affected events are counted as lost.
// Limits: record() never blocks; if the queue is full, it drops the event and counts it as lost.
// Rejected requests above a per-minute limit are summarized in one line.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <qdrantd/audit/event.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::audit {

class RejectionLimiter;

enum class Rotation : std::uint8_t { kDaily, kHourly };

struct Options {
    std::string directory;
    Rotation rotation = Rotation::kDaily;
    std::size_t files_max = 7;  // at least 1
    bool to_files = true;
    std::FILE* stream = nullptr;   // stdout, stderr, or null for no stream
    bool trust_forwarded = false;  // take the client address from proxy headers
    bool log_api = true;           // log the path or gRPC method of authenticated requests too
    std::size_t queue_max = 16384;
};

class AuditLog {
  public:
    static Result<std::unique_ptr<AuditLog>> open(Options options);
    ~AuditLog();
    AuditLog(const AuditLog&) = delete;
    AuditLog& operator=(const AuditLog&) = delete;

    void record(Event event);
    /// Blocks until every event recorded so far is written, or until the deadline.
    void wait_until_written(Deadline deadline);
    /// Writes the queued events and stops accepting new ones. It is idempotent.
    void stop();

    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] std::uint64_t lost() const;

  private:
    class Files;
    explicit AuditLog(Options options);
    void run();
    /// Blocks until there is something to write. REQUIRES: the lock is held.
    void wait_for_events(std::unique_lock<std::mutex>& lock);
    /// Queues the summaries of suppressed rejections that are due. REQUIRES: the lock is held.
    void add_rejection_summaries();
    /// REQUIRES: the lock is held.
    void enqueue(Event event);
    void write(const std::vector<Event>& events);
    /// Warns about lost events. The warning is rate-limited unless `at_end` is set.
    void log_lost_events(bool at_end);

    const Options options_;
    std::unique_ptr<Files> files_;  // used by the writer thread only; null without file output

    mutable std::mutex mutex_;  // guards the members below
    std::condition_variable work_ready_;
    std::condition_variable written_;
    std::vector<Event> waiting_;
    /// One per access::AuthMethod, so that anonymous clients cannot use up the limit of
    /// authenticated ones.
    std::vector<RejectionLimiter> rejection_limiters_;
    std::uint64_t accepted_ = 0;  // events that were queued
    std::uint64_t done_ = 0;      // queued events that the writer has processed
    std::uint64_t lost_ = 0;
    bool flush_requested_ = false;
    bool stopped_ = false;

    // Only the writer thread uses these members.
    bool failing_ = false;
    std::uint64_t lost_logged_ = 0;
    TimePoint lost_logged_at_{};

    std::thread thread_;
};

}  // namespace qdrantd::audit
