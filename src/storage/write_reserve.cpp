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

bool has_file_system_type(const std::string& directory, std::uint64_t magic) {
    struct statfs disk {};
    return ::statfs(directory.c_str(), &disk) == 0 &&
           static_cast<std::uint64_t>(disk.f_type) == magic;
}

/// Returns 0 or an errno. With `may_write`, it falls back to writing the blocks on file systems
/// without fallocate, such as some NFS servers.
int allocate_file(const std::string& path, std::uint64_t bytes, bool may_write) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0) return errno;
    const auto size = static_cast<off_t>(bytes);
    int error_number = 0;
    if (may_write) {
        error_number = ::posix_fallocate(file, 0, size);
    } else if (::fallocate(file, 0, 0, size) != 0) {
        error_number = errno;
    }
    ::close(file);
    return error_number;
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
    struct stat info {};
    const bool exists = ::stat(file_.c_str(), &info) == 0;
    held_ = exists && static_cast<std::uint64_t>(info.st_size) == sizes_.reserve;
    // The previous process stopped while it was allocating the file.
    if (exists && !held_) ignore_result(remove_file(file_), "it is replaced");
    ignore_result(remove_file(probe_), "acquire() retries");
    released_.store(!held_ && file_exists(released_marker_));
    if (held_ || released_.load()) return;
    // On tmpfs the reserve would waste RAM.
    if (has_file_system_type(directory_, TMPFS_MAGIC)) return;
    held_ = acquire(sizes_.initial_headroom);
}

bool WriteReserve::acquire(std::uint64_t headroom) {
    if (free_bytes(directory_) < sizes_.reserve + headroom) return false;
    int error_number = allocate_file(file_, sizes_.reserve, true);
    if (error_number == 0) {
        // Only an allocation reveals how much a quota leaves. The probe is a separate file, because
        // Btrfs would keep whole extents of a truncated one.
        error_number = allocate_file(probe_, headroom, false);
        if (error_number == EOPNOTSUPP) error_number = 0;
        ignore_result(remove_file(probe_), "the next start removes it");
    }
    if (error_number == 0) return true;
    ignore_result(remove_file(file_), "the file is incomplete and is allocated again later");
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
    // Another thread has released space meanwhile.
    if (release_count_.load() != release_count) return true;
    if (held_) {
        if (!remove_file(file_).ok()) return false;
        held_ = false;
        replicated_bytes_.store(0);
        set_released(true);
    } else {
        // Btrfs frees the space of deleted files only at the next commit, which older kernels do
        // not trigger by themselves.
        const auto now = SystemClock::instance().now();
        if (!is_released() || now < next_commit_ ||
            !has_file_system_type(directory_, BTRFS_SUPER_MAGIC))
            return false;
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
void WriteReserve::set_released(bool released) {
    released_.store(released);
    next_check_.store(SystemClock::instance().now() + kPause);
    log_warn("store", released ? "write_reserve_released" : "write_reserve_restored",
             "directory={} bytes={}", directory_, sizes_.reserve);
    // The marker preserves the state across a restart.
    const int marker =
        released ? ::open(released_marker_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
    if (marker >= 0) ::close(marker);
    if (!released)
        ignore_result(remove_file(released_marker_),
                      "the marker is ignored while the reserve exists");
}

bool WriteReserve::admit_replicated(std::uint64_t bytes) {
    const auto half = sizes_.reserve / 2;
    auto admitted = replicated_bytes_.load();
    while (admitted <= half && bytes <= half - admitted) {
        if (replicated_bytes_.compare_exchange_weak(admitted, admitted + bytes)) return true;
    }
    return false;
}

}  // namespace qdrantd::storage
