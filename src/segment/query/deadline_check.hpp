// SPDX-License-Identifier: Apache-2.0
// Checks a deadline periodically inside long loops, and carries the operation's ReadReport.
// Errors: kTimeout `Operation 'x' timed out after Ns`, where N counts from construction.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::segment {

class DeadlineCheck {
  public:
    /// If `report` is null, the statistics are discarded.
    DeadlineCheck(Deadline deadline, const char* operation, model::ReadReport* report = nullptr)
        : deadline_(deadline),
          operation_(operation),
          begin_(SystemClock::instance().now()),
          report_(report == nullptr ? &discarded_report_ : report) {}
    DeadlineCheck(const DeadlineCheck&) = delete;
    DeadlineCheck& operator=(const DeadlineCheck&) = delete;

    /// Counts `steps` units of work of up to about a microsecond each, and reads the clock about
    /// every thousand steps.
    Status step(std::size_t steps = 1) {
        left_ -= std::min(left_, steps);
        if (left_ > 0) return {};
        left_ = kStepsPerCheck;
        return check_now();
    }
    [[nodiscard]] const Deadline& deadline() const { return deadline_; }
    [[nodiscard]] model::ReadReport& report() const { return *report_; }
    [[nodiscard]] bool passed() const noexcept { return deadline_.passed(); }
    [[nodiscard]] Status check_now() const {
        if (!deadline_.passed()) return {};
        const auto spent = SystemClock::instance().now() - begin_;
        const auto seconds = std::chrono::ceil<std::chrono::seconds>(spent).count();
        return Error{ErrorCode::kTimeout, std::string("Timeout error: Operation '") + operation_ +
                                              "' timed out after " +
                                              std::to_string(std::max<long>(seconds, 1)) + "s"};
    }

  private:
    static constexpr std::size_t kStepsPerCheck = 1024;

    const Deadline deadline_;
    const char* const operation_;
    const TimePoint begin_;
    model::ReadReport discarded_report_;
    model::ReadReport* const report_;
    std::size_t left_ = kStepsPerCheck;
};

}  // namespace qdrantd::segment
