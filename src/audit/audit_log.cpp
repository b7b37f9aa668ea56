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

/// How long lines gather before they are written.
constexpr auto kGatherTime = std::chrono::milliseconds(20);
constexpr auto kTellEvery = std::chrono::seconds(10);
constexpr std::size_t kProofs = 3;
static_assert(static_cast<std::size_t>(access::AuthMethod::kJwt) == kProofs - 1);

Counter& lost_records() {
    static auto& lost = counter("qdrantd_audit_lost_total",
                                "Requests that the audit log lacks: its queue was full, or the "
                                "disk refused them.");
    return lost;
}

}  // namespace

AuditLog::AuditLog(Options options) : options_(std::move(options)), rejection_limiters_(kProofs) {
    if (options_.to_files) files_ = std::make_unique<Files>(options_);
}

Result<std::unique_ptr<AuditLog>> AuditLog::open(Options options) {
    auto log = std::unique_ptr<AuditLog>(new AuditLog(std::move(options)));
    if (log->files_) QD_TRY(log->files_->open(SystemClock::instance().wall_micros() / kSecond));
    lost_records();  // shown from the start, as 0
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
    bool wakes = false;
    auto& rejections = rejection_limiters_[static_cast<std::size_t>(event.auth_method)];
    if (event.denied && !rejections.should_log(event.remote, SystemClock::instance().now())) {
        wakes = rejections.suppressed() == 1;  // for then it is due at some time
    } else {
        take(std::move(event));
        wakes = waiting_.size() == 1 || waiting_.size() == options_.queue_max / 2;
    }
    lock.unlock();
    if (wakes) work_ready_.notify_one();
}

void AuditLog::take(Event event) {
    // Under the lock, so that lines are in the order of their times.
    event.time = SystemClock::instance().wall_micros();
    waiting_.push_back(std::move(event));
    ++accepted_;
}

void AuditLog::add_rejection_summaries() {
    const auto now = SystemClock::instance().now();
    for (std::size_t auth_method = 0; auth_method < rejection_limiters_.size(); ++auth_method) {
        auto& rejections = rejection_limiters_[auth_method];
        if (rejections.suppressed() == 0 || (now < rejections.due() && !stopped_)) continue;
        Event event;
        event.auth_method = static_cast<access::AuthMethod>(auth_method);
        event.denied = true;
        event.error = rejections.take();
        take(std::move(event));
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
        for (const auto& rejections : rejection_limiters_)
            due = std::min(due, rejections.due());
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
            // Many lines are written at once.
            work_ready_.wait_for(lock, kGatherTime, [this] {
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
    std::uint64_t held = 0;  // in `lines`
    std::uint64_t missed = 0;
    Status failed;
    const auto flush = [&] {
        if (held == 0) return;
        if (auto written = files_->write(lines); !written.ok()) {
            missed += held;
            failed = std::move(written);
        }
        lines.clear();
        held = 0;
    };
    for (const auto& event : events) {
        const auto line = format_line(event) + "\n";
        if (options_.stream != nullptr) stream += line;
        if (!files_) continue;
        if (!failed.ok()) {
            ++missed;
            continue;
        }
        const auto seconds = event.time / kSecond;
        if (!files_->takes(seconds)) {
            flush();
            if (auto opened = files_->open(seconds); !opened.ok()) {
                ++missed;
                failed = std::move(opened);
                continue;
            }
        }
        lines += line;
        ++held;
    }
    flush();
    if (options_.stream != nullptr) {
        // One call, so that lines of the log do not fall between.
        std::fwrite(stream.data(), 1, stream.size(), options_.stream);
        std::fflush(options_.stream);
    }
    if (!failed.ok() && !failing_)
        log_error("audit", "not_written", "error={:?}", describe(failed.error()));
    failing_ = !failed.ok();
    lost_records().add(missed);
    const std::lock_guard lock(mutex_);
    lost_ += missed;
}

void AuditLog::log_lost_events(bool at_end) {
    const auto lost = this->lost();
    const auto now = SystemClock::instance().now();
    if (lost == lost_logged_ || (!at_end && lost_logged_at_ != TimePoint() && now - lost_logged_at_ < kTellEvery))
        return;
    log_warn("audit", "records_lost", "count={} of_all={}", lost - lost_logged_, lost);
    lost_logged_ = lost;
    lost_logged_at_ = now;
}

}  // namespace qdrantd::audit
