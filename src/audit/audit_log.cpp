// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/audit_log.hpp>

#include <pthread.h>

#include <algorithm>
#include <utility>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>

#include "audit/log_files.hpp"
#include "audit/rejection_limiter.hpp"

namespace qdrantd::audit {

namespace {

/// How long events are batched before they are written.
constexpr auto kBatchDelay = std::chrono::milliseconds(20);
constexpr auto kLostWarningInterval = std::chrono::seconds(10);
constexpr std::size_t kAuthMethodCount = 3;
static_assert(static_cast<std::size_t>(access::AuthMethod::kJwt) == kAuthMethodCount - 1);

Counter& lost_records() {
    static auto& lost =
        counter("qdrantd_audit_lost_total",
                "Audit events that were lost because the queue was full or a write failed.");
    return lost;
}

}  // namespace

AuditLog::AuditLog(Options options)
    : options_(std::move(options)), rejection_limiters_(kAuthMethodCount) {
    if (options_.to_files) files_ = std::make_unique<Files>(options_);
}

Result<std::unique_ptr<AuditLog>> AuditLog::open(Options options) {
    auto log = std::unique_ptr<AuditLog>(new AuditLog(std::move(options)));
    if (log->files_) QD_TRY(log->files_->open(SystemClock::instance().wall_micros() / kSecond));
    lost_records();  // registers the metric, so that it is exported as 0 from the start
    log->thread_ = std::thread([raw = log.get()] {
        ::pthread_setname_np(::pthread_self(), "audit");
        raw->run();
    });
    return log;
}

AuditLog::~AuditLog() { stop(); }

void AuditLog::record(Event event) {
    truncate_fields(event);
    std::unique_lock lock(mutex_);
    if (stopped_ || waiting_.size() >= options_.queue_max) {
        ++lost_;
        lock.unlock();
        return lost_records().add();
    }
    bool wake_writer = false;
    auto& limiter = rejection_limiters_[static_cast<std::size_t>(event.auth_method)];
    if (event.denied && !limiter.should_log(event.remote, SystemClock::instance().now())) {
        wake_writer = limiter.suppressed() == 1;  // the writer has to schedule the summary
    } else {
        enqueue(std::move(event));
        wake_writer = waiting_.size() == 1 || waiting_.size() == options_.queue_max / 2;
    }
    lock.unlock();
    if (wake_writer) work_ready_.notify_one();
}

void AuditLog::enqueue(Event event) {
    // The timestamp is taken under the lock, so that lines are in chronological order.
    event.time = SystemClock::instance().wall_micros();
    waiting_.push_back(std::move(event));
    ++accepted_;
}

void AuditLog::add_rejection_summaries() {
    const auto now = SystemClock::instance().now();
    for (std::size_t auth_method = 0; auth_method < rejection_limiters_.size(); ++auth_method) {
        auto& limiter = rejection_limiters_[auth_method];
        if (limiter.suppressed() == 0 || (now < limiter.due() && !stopped_)) continue;
        Event event;
        event.auth_method = static_cast<access::AuthMethod>(auth_method);
        event.denied = true;
        event.error = limiter.take();
        enqueue(std::move(event));
    }
}

void AuditLog::wait_until_written(Deadline deadline) {
    std::unique_lock lock(mutex_);
    const auto until = accepted_;
    flush_requested_ = true;
    work_ready_.notify_one();
    written_.wait_for(lock, deadline.left(), [&] { return done_ >= until; });
}

std::uint64_t AuditLog::lost() const {
    const std::lock_guard lock(mutex_);
    return lost_;
}

void AuditLog::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
    }
    work_ready_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void AuditLog::wait_for_events(std::unique_lock<std::mutex>& lock) {
    while (!stopped_ && waiting_.empty()) {
        auto due = TimePoint::max();
        for (const auto& limiter : rejection_limiters_)
            due = std::min(due, limiter.due());
        if (due <= SystemClock::instance().now()) return;
        if (due == TimePoint::max()) {
            work_ready_.wait(lock);
        } else {
            work_ready_.wait_until(lock, due);
        }
    }
}

void AuditLog::run() {
    std::vector<Event> events;
    for (;;) {
        {
            std::unique_lock lock(mutex_);
            done_ += events.size();
            events.clear();
            written_.notify_all();
            wait_for_events(lock);
            // Wait briefly, so that many events share one write.
            work_ready_.wait_for(lock, kBatchDelay, [this] {
                return stopped_ || flush_requested_ || waiting_.size() >= options_.queue_max / 2;
            });
            flush_requested_ = false;
            add_rejection_summaries();
            events.swap(waiting_);
        }
        if (events.empty()) return log_lost_events(true);
        write(events);
        log_lost_events(false);
    }
}

void AuditLog::write(const std::vector<Event>& events) {
    std::string stream;
    std::string lines;
    std::uint64_t buffered = 0;  // the number of events in `lines`
    std::uint64_t dropped = 0;
    Status status;
    const auto flush = [&] {
        if (buffered == 0) return;
        if (auto written = files_->write(lines); !written.ok()) {
            dropped += buffered;
            status = std::move(written);
        }
        lines.clear();
        buffered = 0;
    };
    for (const auto& event : events) {
        const auto line = format_line(event) + "\n";
        if (options_.stream != nullptr) stream += line;
        if (!files_) continue;
        if (!status.ok()) {
            ++dropped;
            continue;
        }
        const auto seconds = event.time / kSecond;
        if (!files_->covers(seconds)) {
            flush();
            if (auto opened = files_->open(seconds); !opened.ok()) {
                ++dropped;
                status = std::move(opened);
                continue;
            }
        }
        lines += line;
        ++buffered;
    }
    flush();
    if (options_.stream != nullptr) {
        // A single call keeps the server's log lines from interleaving with these.
        std::fwrite(stream.data(), 1, stream.size(), options_.stream);
        std::fflush(options_.stream);
    }
    if (!status.ok() && !failing_)
        log_error("audit", "audit_write_failed", "error={:?}", describe(status.error()));
    failing_ = !status.ok();
    lost_records().add(dropped);
    const std::lock_guard lock(mutex_);
    lost_ += dropped;
}

void AuditLog::log_lost_events(bool at_end) {
    const auto lost = this->lost();
    const auto now = SystemClock::instance().now();
    if (lost == lost_logged_ ||
        (!at_end && lost_logged_at_ != TimePoint() && now - lost_logged_at_ < kLostWarningInterval))
        return;
    log_warn("audit", "audit_records_lost", "count={} total={}", lost - lost_logged_, lost);
    lost_logged_ = lost;
    lost_logged_at_ = now;
}

}  // namespace qdrantd::audit
