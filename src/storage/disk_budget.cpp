// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/disk_budget.hpp>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include <qdrantd/base/log.hpp>

namespace qdrantd::storage {

namespace {

constexpr const char* kReserveFile = "/write-reserve";
constexpr const char* kReleasedMarker = "/write-reserve.given";
constexpr const char* kHeadroomProbe = "/write-reserve.probe";
constexpr Duration kReserveRetryPause = std::chrono::seconds(1);

constexpr std::array kMetadataFiles{"/spare-0", "/spare-1"};
constexpr std::uint64_t kMetadataFileBytes = std::uint64_t{8} << 20U;
constexpr std::uint64_t kMetadataReleaseBelowBytes = std::uint64_t{4} << 20U;
constexpr std::uint64_t kMetadataAcquireAboveBytes = std::uint64_t{128} << 20U;

bool has_file_system_type(const std::string& directory, std::uint64_t magic) {
    struct statfs disk {};
    return ::statfs(directory.c_str(), &disk) == 0 &&
           static_cast<std::uint64_t>(disk.f_type) == magic;
}

/// Returns 0, or an errno after removing the file. With `may_write`, it falls back to writing the
/// blocks on file systems without fallocate, such as some NFS servers.
int allocate_file(const std::string& path, std::uint64_t bytes, bool may_write = true) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0) return errno;
    const auto size = static_cast<off_t>(bytes);
    int error_number = 0;
    if (size > 0 && may_write) error_number = ::posix_fallocate(file, 0, size);
    if (size > 0 && !may_write && ::fallocate(file, 0, 0, size) != 0) error_number = errno;
    ::close(file);
    if (error_number != 0) ignore_result(remove_file(path), "the allocation error matters more");
    return error_number;
}

}  // namespace

void DiskBudget::start(const std::string& directory, Options options) {
    const std::lock_guard lock(mutex_);
    directory_ = directory;
    options_ = std::move(options);
    maintain_metadata_reserve();
    const auto file = directory_ + kReserveFile;
    struct stat info {};
    const bool exists = ::stat(file.c_str(), &info) == 0;
    held_ = exists && static_cast<std::uint64_t>(info.st_size) == options_.reserve_bytes;
    // The previous process stopped while it was allocating the file.
    if (exists && !held_) ignore_result(remove_file(file), "it is replaced");
    ignore_result(remove_file(directory_ + kHeadroomProbe), "acquire() retries");
    released_.store(!held_ && file_exists(directory_ + kReleasedMarker));
    // On tmpfs the reserve would waste RAM.
    if (held_ || is_released() || has_file_system_type(directory_, TMPFS_MAGIC)) return;
    held_ = acquire(options_.initial_headroom);
}

bool DiskBudget::acquire(std::uint64_t headroom) {
    if (options_.free_bytes(directory_) < options_.reserve_bytes + headroom) return false;
    if (allocate_file(directory_ + kReserveFile, options_.reserve_bytes) != 0) return false;
    // Only an allocation reveals how much a quota leaves. The probe is a separate file, because
    // Btrfs would keep whole extents of a truncated one.
    const int error_number = allocate_file(directory_ + kHeadroomProbe, headroom, false);
    ignore_result(remove_file(directory_ + kHeadroomProbe), "the next start removes it");
    if (error_number == 0 || error_number == EOPNOTSUPP) return true;
    ignore_result(remove_file(directory_ + kReserveFile), "it is allocated again later");
    return false;
}

std::uint64_t DiskBudget::poll(const std::string& directory) {
    if (!is_released()) return options_.free_bytes(directory);
    const auto now = SystemClock::instance().now();
    auto next = next_check_.load();
    if (now >= next && next_check_.compare_exchange_strong(next, now + kReserveRetryPause)) {
        const std::lock_guard lock(mutex_);
        if (!held_ && acquire(options_.reacquire_headroom)) set_released(false);
    }
    return options_.free_bytes(directory);
}

bool DiskBudget::probe(const std::string& path, std::uint64_t bytes) {
    const auto releases = release_count();
    const auto fits = [&] { return allocate_file(path, bytes) == 0 && remove_file(path).ok(); };
    return fits() || (release(releases) && fits());
}

bool DiskBudget::admit_replicated(std::uint64_t bytes) {
    if (!is_released()) return true;
    auto admitted = replicated_bytes_.load();
    while (bytes <= spendable_bytes() - admitted) {
        if (replicated_bytes_.compare_exchange_weak(admitted, admitted + bytes)) return true;
    }
    return false;
}

Status DiskBudget::run_with_reserve(const std::function<Status()>& work) {
    const auto releases = release_count();
    auto status = work();
    const bool is_full = !status.ok() && status.error().code == ErrorCode::kInsufficientStorage;
    return is_full && release(releases) ? work() : status;
}

bool DiskBudget::release(std::uint64_t release_count) {
    const std::lock_guard lock(mutex_);
    // Another thread has released space meanwhile.
    if (release_count_.load() != release_count) return true;
    if (held_) {
        if (!remove_file(directory_ + kReserveFile).ok()) return false;
        replicated_bytes_.store(0);
        set_released(true);
    } else if (!is_released() || !commit_deletions()) {
        return false;
    }
    release_count_.fetch_add(1);
    return true;
}

bool DiskBudget::release_for(const std::string& path, std::uint64_t release_count) {
    if (release(release_count)) return true;
    const std::lock_guard lock(mutex_);
    if (!path.starts_with(directory_ + "/meta/") || !release_metadata_reserve()) return false;
    next_commit_ = {};
    commit_deletions();
    return true;
}

/// Btrfs frees the space of deleted files only at the next commit, which older kernels do not
/// trigger by themselves.
bool DiskBudget::commit_deletions() {
    if (SystemClock::instance().now() < next_commit_ ||
        !has_file_system_type(directory_, BTRFS_SUPER_MAGIC))
        return false;
    const int directory = ::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return false;
    const bool committed = ::syncfs(directory) == 0;
    ::close(directory);
    next_commit_ = SystemClock::instance().now() + kReserveRetryPause;
    return committed;
}

void DiskBudget::set_released(bool released) {
    held_ = !released;
    released_.store(released);
    next_check_.store(SystemClock::instance().now() + kReserveRetryPause);
    log_warn("store", released ? "write_reserve_released" : "write_reserve_restored",
             "directory={} bytes={}", directory_, options_.reserve_bytes);
    // The marker preserves the state across a restart.
    const auto marker = directory_ + kReleasedMarker;
    if (released) allocate_file(marker, 0);
    if (!released) ignore_result(remove_file(marker), "it is ignored while the reserve exists");
}

void DiskBudget::maintain_metadata_reserve() {
    const auto free = options_.free_bytes(directory_);
    if (free < kMetadataReleaseBelowBytes) release_metadata_reserve();
    if (free < kMetadataAcquireAboveBytes || directory_.empty()) return;
    for (const auto* name : kMetadataFiles) {
        const auto file = directory_ + name;
        if (!file_exists(file) && allocate_file(file, kMetadataFileBytes) != 0) return;
    }
}

bool DiskBudget::release_metadata_reserve() {
    for (const auto* name : kMetadataFiles) {
        const auto file = directory_ + name;
        if (directory_.empty() || !file_exists(file) || !remove_file(file).ok()) continue;
        log_warn("store", "disk_full", "folder={} spare_bytes_given={}", directory_,
                 kMetadataFileBytes);
        return true;
    }
    return false;
}

Status require_free_space(const std::string& directory, std::uint64_t headroom,
                          std::uint64_t file_bytes) {
    const auto needed = headroom + file_bytes + file_bytes / 16;
    const auto free = free_bytes(directory);
    if (free >= needed) return {};
    return Error{ErrorCode::kInsufficientStorage,
                 fmt::format("{} bytes must be free on the disk of {}, but only {} are", needed,
                             directory, free)};
}

}  // namespace qdrantd::storage
