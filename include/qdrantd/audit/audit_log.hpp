// SPDX-License-Identifier: Apache-2.0
// The audit log of this process (docs/security.md): files for each day or hour, and a stream where
// that is wanted. How to use: open(), record() each request once it was answered, stop() after the
// last one. Thread safety: all methods. Ownership: owns one thread, which alone writes. Errors:
// open() gives kIo for a folder that cannot be written to; later ones are logged, and what could
// not be written counts as lost. Limits: record() never waits; what finds no room in the queue is
// lost, and counted. Of refused requests, those that are too many for a minute share a line.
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
    std::FILE* stream = nullptr;   // stdout or stderr; null: none
    bool trust_forwarded = false;  // for the doors: headers tell the caller's address
    bool log_api = true;           // for the doors: also of requests that were let in
    std::size_t queue_max = 16384;
};

class AuditLog {
  public:
    static Result<std::unique_ptr<AuditLog>> open(Options options);
    ~AuditLog();
    AuditLog(const AuditLog&) = delete;
    AuditLog& operator=(const AuditLog&) = delete;

    void record(Event event);
    /// Returns once all that was noted before is written, or at the deadline.
    void wait_until_written(Deadline deadline);
    /// Writes what waits; takes nothing any more. May be called more than once.
    void stop();

    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] std::uint64_t lost() const;

  private:
    class Files;
    explicit AuditLog(Options options);
    void run();
    /// REQUIRES: the lock is held; it is let go meanwhile. Until there is something to write.
    void wait_for_events(std::unique_lock<std::mutex>& lock);
    /// REQUIRES: the lock is held. Tells of refused requests that got no line.
    void add_rejection_summaries();
    /// REQUIRES: the lock is held.
    void take(Event event);
    void write(const std::vector<Event>& events);
    /// Says so in the log, not too often.
    void log_lost_events(bool at_end);

    const Options options_;
    std::unique_ptr<Files> files_;  // of the thread; null: there are none

    mutable std::mutex mutex_;  // guards what follows
    std::condition_variable work_ready_;
    std::condition_variable written_;
    std::vector<Event> waiting_;
    std::vector<RejectionLimiter> rejection_limiters_;  // for each access::Proof: nobody uses up the lines of others
    std::uint64_t accepted_ = 0;         // events that were taken
    std::uint64_t done_ = 0;          // of them, those that are written
    std::uint64_t lost_ = 0;
    bool flush_requested_ = false;
    bool stopped_ = false;

    // Of the thread.
    bool failing_ = false;
    std::uint64_t lost_logged_ = 0;
    TimePoint lost_logged_at_{};

    std::thread thread_;
};

}  // namespace qdrantd::audit
