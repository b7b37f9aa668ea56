// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/file.hpp>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <fmt/format.h>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::storage {

namespace {

constexpr std::size_t kCopyBlockBytes = std::size_t{1} << 20U;

std::atomic<FileObserver*> observer{nullptr};

void observe_after(FileStep step, const std::string& path) {
    if (auto* current = observer.load(std::memory_order_acquire)) current->after(step, path);
}

/// Closes a descriptor when it goes out of scope.
class Descriptor {
  public:
    explicit Descriptor(int number) : number_(number) {}
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;
    ~Descriptor() {
        if (number_ >= 0) ::close(number_);
    }
    [[nodiscard]] int get() const { return number_; }

  private:
    int number_;
};

std::string parent_of(const std::string& path) {
    auto parent = std::filesystem::path(path).parent_path().string();
    return parent.empty() ? "." : parent;
}

Status write_all(int descriptor, std::string_view bytes, const std::string& path) {
    while (!bytes.empty()) {
        const auto written = ::write(descriptor, bytes.data(), bytes.size());
        if (written < 0) {
            if (errno == EINTR) continue;
            return file_error(errno, "write", path);
        }
        bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return {};
}

Status write_and_sync(const std::string& path, std::string_view bytes, int flags) {
    QD_TRY(observe_before(FileStep::kWrite, path));
    const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0644));
    if (file.get() < 0) return file_error(errno, "open", path);
    QD_TRY(write_all(file.get(), bytes, path));
    observe_after(FileStep::kWrite, path);
    return sync_file(file.get(), path);
}

}  // namespace

Error file_error(int error_number, std::string_view operation, const std::string& path) {
    auto code = ErrorCode::kIo;
    if (error_number == ENOSPC || error_number == EDQUOT) code = ErrorCode::kInsufficientStorage;
    if (error_number == EMFILE || error_number == ENFILE) code = ErrorCode::kUnavailable;
    return Error{code, fmt::format("{} {}: {}", operation, path, std::strerror(error_number))};
}

void install_file_observer(FileObserver* new_observer) {
    observer.store(new_observer, std::memory_order_release);
}

Status observe_before(FileStep step, const std::string& path) {
    auto* current = observer.load(std::memory_order_acquire);
    if (current == nullptr) return {};
    const int error_number = current->before(step, path);
    if (error_number != 0) return file_error(error_number, "access", path);
    return {};
}

Status write_file_durably(const std::string& path, std::string_view bytes) {
    const std::string temporary = path + ".new";
    QD_TRY(write_and_sync(temporary, bytes, O_TRUNC));
    return rename_durably(temporary, path);
}

Status overwrite_file(const std::string& path, std::string_view bytes) {
    return write_and_sync(path, bytes, 0);
}

Result<std::string> read_file(const std::string& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0) {
        if (errno == ENOENT) return Error{ErrorCode::kNotFound, fmt::format("no file {}", path)};
        return file_error(errno, "open", path);
    }
    std::string out;
    char buffer[64 * 1024];
    while (true) {
        const auto size = ::read(file.get(), buffer, sizeof buffer);
        if (size == 0) return out;
        if (size < 0) {
            if (errno == EINTR) continue;
            return file_error(errno, "read", path);
        }
        out.append(buffer, static_cast<std::size_t>(size));
    }
}

bool file_exists(const std::string& path) {
    struct stat unused {};
    return ::stat(path.c_str(), &unused) == 0;
}

Status create_directories_durably(const std::string& path) {
    struct stat info {};
    if (::stat(path.c_str(), &info) == 0) {
        if (S_ISDIR(info.st_mode)) return {};
        return file_error(ENOTDIR, "create directory", path);
    }
    const auto parent = parent_of(path);
    if (parent != path) QD_TRY(create_directories_durably(parent));
    QD_TRY(observe_before(FileStep::kWrite, path));
    if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) {
        return file_error(errno, "create directory", path);
    }
    observe_after(FileStep::kWrite, path);
    return sync_directory(parent);
}

Status rename_durably(const std::string& from, const std::string& to) {
    QD_TRY(observe_before(FileStep::kRename, to));
    if (::rename(from.c_str(), to.c_str()) != 0) return file_error(errno, "rename to", to);
    observe_after(FileStep::kRename, to);
    QD_TRY(sync_directory(parent_of(to)));
    if (parent_of(from) != parent_of(to)) QD_TRY(sync_directory(parent_of(from)));
    return {};
}

Status rename_no_replace(const std::string& from, const std::string& to) {
    QD_TRY(observe_before(FileStep::kRename, to));
    if (file_exists(to)) return file_error(EEXIST, "rename to", to);
    if (::rename(from.c_str(), to.c_str()) != 0) return file_error(errno, "rename to", to);
    observe_after(FileStep::kRename, to);
    return {};
}

Status exchange_paths(const std::string& first, const std::string& second) {
    QD_TRY(observe_before(FileStep::kRename, second));
    if (::renameat2(AT_FDCWD, first.c_str(), AT_FDCWD, second.c_str(), RENAME_EXCHANGE) != 0) {
        if (errno != EINVAL && errno != ENOSYS) return file_error(errno, "exchange with", second);
        return Error{ErrorCode::kUnsupported,
                     fmt::format("the file system of {} cannot exchange two directories", second)};
    }
    observe_after(FileStep::kRename, second);
    return {};
}

Status link_file(const std::string& from, const std::string& to) {
    QD_TRY(observe_before(FileStep::kWrite, to));
    if (::link(from.c_str(), to.c_str()) != 0) return file_error(errno, "link", to);
    observe_after(FileStep::kWrite, to);
    return {};
}

Status copy_file_durably(const std::string& from, const std::string& to,
                         const std::function<Status()>& check_cancelled) {
    auto copied = [&]() -> Status {
        const Descriptor source(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
        if (source.get() < 0) return file_error(errno, "open", from);
        QD_TRY(observe_before(FileStep::kWrite, to));
        const Descriptor target(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
        if (target.get() < 0) return file_error(errno, "open", to);
        std::string block(kCopyBlockBytes, '\0');
        while (true) {
            if (check_cancelled) QD_TRY(check_cancelled());
            const auto size = ::read(source.get(), block.data(), block.size());
            if (size < 0 && errno == EINTR) continue;
            if (size < 0) return file_error(errno, "read", from);
            if (size == 0) break;
            QD_TRY(write_all(target.get(), {block.data(), static_cast<std::size_t>(size)}, to));
        }
        observe_after(FileStep::kWrite, to);
        QD_TRY(sync_file(target.get(), to));
        return sync_directory(parent_of(to));
    }();
    if (!copied.ok()) ignore_result(remove_file(to), "the original error is more useful");
    return copied;
}

Status remove_file(const std::string& path) {
    QD_TRY(observe_before(FileStep::kRemove, path));
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) return file_error(errno, "remove", path);
    observe_after(FileStep::kRemove, path);
    return {};
}

Status remove_tree(const std::string& path) {
    QD_TRY(observe_before(FileStep::kRemove, path));
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (error) return file_error(error.value(), "remove", path);
    observe_after(FileStep::kRemove, path);
    return {};
}

Status sync_file(int descriptor, const std::string& path) {
    QD_TRY(observe_before(FileStep::kSyncFile, path));
    if (::fdatasync(descriptor) != 0) return file_error(errno, "sync", path);
    observe_after(FileStep::kSyncFile, path);
    return {};
}

Status sync_directory(const std::string& path) {
    QD_TRY(observe_before(FileStep::kSyncDirectory, path));
    const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.get() < 0) return file_error(errno, "open directory", path);
    if (::fsync(directory.get()) != 0) return file_error(errno, "sync directory", path);
    observe_after(FileStep::kSyncDirectory, path);
    return {};
}

std::uint64_t directory_bytes(const std::string& path) {
    std::uint64_t total = 0;
    std::error_code error;
    std::filesystem::recursive_directory_iterator entries(path, error);
    const std::filesystem::recursive_directory_iterator end;
    while (!error && entries != end) {
        // Files may be deleted concurrently, and then count as empty.
        std::error_code entry_error;
        if (entries->is_regular_file(entry_error)) {
            const auto size = entries->file_size(entry_error);
            if (!entry_error) total += size;
        }
        entries.increment(error);
    }
    return total;
}

std::uint64_t cached_file_bytes(const std::string& path) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    struct stat info {};
    const bool is_known = ::fstat(file, &info) == 0 && info.st_size > 0;
    const auto size = is_known ? static_cast<std::size_t>(info.st_size) : 0;
    // Map the file instead of reading it, so that the measurement does not fill the page cache.
    void* memory = is_known ? ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file, 0) : MAP_FAILED;
    ::close(file);
    if (memory == MAP_FAILED) return 0;
    const auto bytes = cached_bytes({static_cast<const std::byte*>(memory), size});
    ::munmap(memory, size);
    return bytes;
}

std::uint64_t free_bytes(const std::string& path) {
    struct statvfs disk {};
    if (::statvfs(path.c_str(), &disk) != 0) return UINT64_MAX;
    return std::uint64_t{disk.f_bavail} * disk.f_frsize;
}

}  // namespace qdrantd::storage
