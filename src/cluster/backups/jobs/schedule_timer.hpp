// SPDX-License-Identifier: Apache-2.0
// Decides when the next scheduled backup starts. The wall clock may jump in either direction.
// Thread safety: one thread. Units: seconds since 1970.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>

#include <qdrantd/cluster/backups/backup_options.hpp>

namespace qdrantd::cluster {

class ScheduleTimer {
  public:
    ScheduleTimer(BackupSchedule schedule, std::int64_t now_sec)
        : schedule_(schedule), started_sec_(now_sec), seen_sec_(now_sec) {}

    /// `last_backup_sec` gives the start of the newest backup that is not in the future, or 0. It
    /// reads the target, so it is called only when a backup may be due.
    bool is_due(std::int64_t now_sec, const std::function<std::int64_t()>& last_backup_sec) {
        if (now_sec < seen_sec_) reset();
        seen_sec_ = now_sec;
        started_sec_ = std::min(started_sec_, now_sec);
        if (now_sec < due_sec_) return false;
        const auto last = last_backup_sec();
        // The first backup is due at once for an interval, and at its time for a time of day.
        due_sec_ = next_backup_time(schedule_, last == 0 && schedule_.at ? started_sec_ : last);
        if (now_sec < due_sec_) return false;
        due_sec_ = now_sec + std::min<std::int64_t>(kRetrySec, schedule_.period.count());
        return true;
    }
    /// Forgets the plan, for example while another peer follows the schedule.
    void reset() { due_sec_ = 0; }

  private:
    static constexpr std::int64_t kRetrySec = 60;

    const BackupSchedule schedule_;
    std::int64_t started_sec_, seen_sec_;
    std::int64_t due_sec_ = 0;
};

}  // namespace qdrantd::cluster
