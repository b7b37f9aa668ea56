// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/write_reserve.hpp>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>

#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

namespace {

constexpr Duration kPause = std::chrono::seconds(1);

bool is_on(const std::string& directory, std::uint64_t magic) {
    struct statfs disk {};
    return ::statfs(directory.c_str(), &disk) == 0 && static_cast<std::uint64_t>(disk.f_type) == magic;
}

/// 0, or the number of the error. `written`: where the file system cannot reserve, as some NFS.
int take_file(const std::string& path, std::uint64_t bytes, bool written) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0) return errno;
    const auto size = static_cast<off_t>(bytes);
    int refused = 0;
    if (written) {
        refused = ::posix_fallocate(file, 0, size);
    } else if (::fallocate(file, 0, 0, size) != 0) {
        refused = errno;
    }
    ::close(file);
    return refused;
}

}  // namespace

WriteReserve::WriteReserve(std::string directory, Sizes sizes)
    : directory_(std::move(directory)),
      file_(directory_ + "/write-reserve"),
      released_marker_(file_ + ".given"),
      probe_(file_ + ".probe"),
      sizes_(sizes) {}

void WriteReserve::start() {
    const std::lock_guard lock(mutex_);
    struct stat found {};
    const bool is_there = ::stat(file_.c_str(), &found) == 0;
    held_ = is_there && static_cast<std::uint64_t>(found.st_size) == sizes_.reserve;
    // Left by a start that ended while it was taken.
    if (is_there && !held_) ignore_result(remove_file(file_), "it is replaced");
    ignore_result(remove_file(probe_), "it is tried again");
    released_.store(!held_ && file_exists(released_marker_));
    if (held_ || released_.load()) return;
    // There it would be memory.
    if (is_on(directory_, TMPFS_MAGIC)) return;
    held_ = acquire(sizes_.initial_headroom);
}

bool WriteReserve::acquire(std::uint64_t beside) {
    if (free_bytes(directory_) < sizes_.reserve + beside) return false;
    int refused = take_file(file_, sizes_.reserve, true);
    if (refused == 0) {
        // A quota shows in no other way how much it leaves. In a file of its own, for Btrfs would
        // keep whole extents of one that is cut short.
        refused = take_file(probe_, beside, false);
        if (refused == EOPNOTSUPP) refused = 0;
        ignore_result(remove_file(probe_), "the next start removes it");
    }
    if (refused == 0) return true;
    ignore_result(remove_file(file_), "it is no reserve, and is taken again later");
    return false;
}

void WriteReserve::maintain() {
    if (!is_released()) return;
    const auto now = SystemClock::instance().now();
    auto next = next_check_.load();
    if (now < next || !next_check_.compare_exchange_strong(next, now + kPause)) return;
    const std::lock_guard lock(mutex_);
    if (held_ || !acquire(sizes_.reacquire_headroom)) return;
    held_ = true;
    set_released(false);
}

bool WriteReserve::release_space(std::uint64_t release_count) {
    const std::lock_guard lock(mutex_);
    // Somebody else did, since.
    if (release_count_.load() != release_count) return true;
    if (held_) {
        if (!remove_file(file_).ok()) return false;
        held_ = false;
        replicated_bytes_.store(0);
        set_released(true);
    } else {
        // What was removed counts as free there once it is committed; newer kernels see to that.
        const auto now = SystemClock::instance().now();
        if (!is_released() || now < next_commit_ || !is_on(directory_, BTRFS_SUPER_MAGIC)) return false;
        const int directory = ::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (directory < 0) return false;
        const bool committed = ::syncfs(directory) == 0;
        ::close(directory);
        next_commit_ = SystemClock::instance().now() + kPause;
        if (!committed) return false;
    }
    release_count_.fetch_add(1);
    return true;
}

/// REQUIRES: the lock is held.
void WriteReserve::set_released(bool given) {
    released_.store(given);
    next_check_.store(SystemClock::instance().now() + kPause);
    log_warn("store", given ? "write_reserve_given" : "write_reserve_taken", "folder={} bytes={}",
             directory_, sizes_.reserve);
    // The next start needs to know.
    const int mark = given ? ::open(released_marker_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
    if (mark >= 0) ::close(mark);
    if (!given) ignore_result(remove_file(released_marker_), "it counts only where there is no reserve");
}

bool WriteReserve::admit_replicated(std::uint64_t bytes) {
    const auto half = sizes_.reserve / 2;
    auto taken = replicated_bytes_.load();
    while (taken <= half && bytes <= half - taken) {
        if (replicated_bytes_.compare_exchange_weak(taken, taken + bytes)) return true;
    }
    return false;
}

}  // namespace qdrantd::storage
