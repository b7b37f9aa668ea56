// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>

#include <fmt/core.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <sys/stat.h>
#include <unistd.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

namespace {

namespace fs = std::filesystem;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

using Inode = std::uint64_t;
constexpr std::size_t kSector = 512;

std::optional<struct stat> stat_of(const std::string& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return std::nullopt;
    return found;
}

std::string content_of(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

/// Builds the status that RocksDB's own file system would return.
IOStatus io_error(int error_number) {
    if (error_number != ENOSPC) return IOStatus::IOError("simulated: input/output error");
    auto status = IOStatus::NoSpace("simulated: no space left");
    status.SetRetryable(true);
    status.SetScope(IOStatus::IOErrorScope::kIOErrorScopeFileSystem);
    return status;
}

}  // namespace

struct FaultInjectionDisk::Impl final : public FileObserver {
    enum class Kind { kWrite, kSync, kOther };

    explicit Impl(const std::string& path) : root(path), kept(path + ".kept") {}

    // Fault injection.
    int step(Kind kind) {
        const std::lock_guard lock(mutex);
        return decide(kind);
    }
    /// Decides the outcome of a sync and records its effect under one lock, because another thread
    /// may hit the power loss immediately afterwards.
    int sync_step(const std::string& path, bool in_place) {
        const std::lock_guard lock(mutex);
        const int failed = decide(Kind::kSync);
        if (failed == 0) {
            record_file_sync(path, in_place);
            record_entry(path);
        }
        return failed;
    }
    int directory_step(const std::string& path) {
        const std::lock_guard lock(mutex);
        const int failed = decide(Kind::kSync);
        if (failed == 0) record_directory_sync(path);
        return failed;
    }
    /// REQUIRES: `mutex` is held.
    int decide(Kind kind) {
        ++steps;
        if (off_after && (*off_after)-- == 0) {
            off_after.reset();
            off = true;
        }
        if (off) return EIO;
        if (full && kind == Kind::kWrite) return ENOSPC;
        if (fail_after && (*fail_after)-- == 0) {
            fail_after = fail_more > 0 ? std::optional<std::uint64_t>(0) : std::nullopt;
            if (fail_more > 0) --fail_more;
            return fail_with;
        }
        return 0;
    }

    // Tracking of durable state.
    struct File {
        std::uint64_t synced_bytes = 0;
        std::optional<std::string> snapshot;  // for files that are written in place
    };
    using Names = std::map<std::string, Inode>;

    /// Preserves a file's content by a hard link, in case it is removed. REQUIRES: `mutex` is held.
    std::optional<Inode> keep(const std::string& path) {
        const auto found = stat_of(path);
        if (!found) return std::nullopt;
        if (S_ISREG(found->st_mode) && files.try_emplace(found->st_ino).second) {
            ::link(path.c_str(), kept_path(found->st_ino).c_str());
        }
        return found->st_ino;
    }
    [[nodiscard]] std::string kept_path(Inode inode) const {
        return kept + "/" + std::to_string(inode);
    }
    /// REQUIRES: `mutex` is held.
    void record_file_sync(const std::string& path, bool in_place) {
        const auto inode = keep(path);
        if (!inode) return;
        auto& file = files[*inode];
        if (in_place) {
            file.snapshot = content_of(path);
        } else {
            file.snapshot.reset();
            file.synced_bytes = fs::file_size(path);
        }
    }
    /// On ext4, XFS and Btrfs, syncing a new file also makes its directory entry durable, and
    /// RocksDB relies on that. REQUIRES: `mutex` is held.
    void record_entry(const std::string& path) {
        const fs::path name(path);
        if (const auto inode = keep(path)) {
            directories[name.parent_path().string()][name.filename().string()] = *inode;
        }
    }
    /// REQUIRES: `mutex` is held.
    void record_directory_sync(std::string directory) {
        while (directory.size() > 1 && directory.back() == '/')
            directory.pop_back();
        Names names;
        std::error_code error;
        for (const auto& entry : fs::directory_iterator(directory, error)) {
            const auto inode = keep(entry.path().string());
            if (inode) names[entry.path().filename().string()] = *inode;
        }
        directories[directory] = std::move(names);
    }

    void mark_all_durable() {
        const std::lock_guard lock(mutex);
        record_directory_sync(root);
        for (const auto& entry : fs::recursive_directory_iterator(root)) {
            const auto path = entry.path().string();
            if (entry.is_directory()) {
                record_directory_sync(path);
            } else {
                record_file_sync(path, true);
            }
        }
    }

    // FileObserver, for the operations of file.hpp.
    int before(FileStep operation, const std::string& path) override {
        if (operation == FileStep::kRemove) {
            const std::lock_guard lock(mutex);
            keep(path);
        }
        switch (operation) {
            case FileStep::kWrite:
                return step(Kind::kWrite);
            case FileStep::kSyncFile:
                return sync_step(path, true);
            case FileStep::kSyncDirectory:
                return directory_step(path);
            case FileStep::kRename:
            case FileStep::kRemove:
                break;
        }
        return step(Kind::kOther);
    }
    void after(FileStep, const std::string&) override {}

    // The image after a power loss.
    [[nodiscard]] std::string torn_content(Inode inode, Random& random) const {
        const auto now = content_of(kept_path(inode));
        const auto known = files.find(inode);
        QD_ASSERT(known != files.end());
        const auto& file = known->second;
        return file.snapshot ? torn_in_place(*file.snapshot, now, random)
                             : torn_append(file.synced_bytes, now, random);
    }
    static std::string torn_append(std::uint64_t synced, const std::string& now, Random& random) {
        auto bytes = now.substr(0, synced + random.below(now.size() - synced + 1));
        const auto unsynced = bytes.size() - synced;
        if (unsynced > 0 && random.chance(0.3)) {
            // The file size was updated, but some of the blocks were never written.
            const auto from = synced + random.below(unsynced);
            const auto size = std::min<std::size_t>(bytes.size() - from, 1 + random.below(4096));
            for (std::size_t i = 0; i < size; ++i) {
                bytes[from + i] = random.chance(0.5) ? '\0' : static_cast<char>(random.next());
            }
        }
        return bytes;
    }
    static std::string torn_in_place(const std::string& synced, const std::string& now,
                                     Random& random) {
        auto bytes = synced;
        bytes.resize(std::max(synced.size(), now.size()), '\0');
        const double share = random.chance(0.3) ? 0 : random.unit();
        for (std::size_t at = 0; at < now.size(); at += kSector) {
            if (random.chance(share)) {
                const auto size = std::min(kSector, now.size() - at);
                bytes.replace(at, size, now, at, size);
            }
        }
        return bytes;
    }
    void build(const std::string& directory, const std::string& target, Random& random) {
        fs::create_directories(target);
        Names now;
        for (const auto& entry : fs::directory_iterator(directory)) {
            const auto inode = keep(entry.path().string());
            if (inode) now[entry.path().filename().string()] = *inode;
        }
        const auto found = directories.find(directory);
        const Names durable = found == directories.end() ? Names{} : found->second;
        std::set<std::string> all;
        for (const auto& [name, inode] : now)
            all.insert(name);
        for (const auto& [name, inode] : durable)
            all.insert(name);
        for (const auto& name : all) {
            const auto durable_entry = durable.find(name);
            const auto current_entry = now.find(name);
            const bool old = random.chance(0.5);
            const auto& names = old ? durable : now;
            const auto chosen = old ? durable_entry : current_entry;
            const bool same = durable_entry != durable.end() && current_entry != now.end() &&
                              durable_entry->second == current_entry->second;
            if (!same && chosen == names.end()) continue;
            const auto inode = same ? durable_entry->second : chosen->second;
            const auto path = fmt::format("{}/{}", directory, name);
            const auto copy = fmt::format("{}/{}", target, name);
            if (!files.contains(inode)) {
                // This is a directory. A removed one is lost with all its content.
                if (fs::is_directory(path)) build(path, copy, random);
                continue;
            }
            std::ofstream out(copy, std::ios::binary);
            const auto bytes = torn_content(inode, random);
            out.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
        }
    }

    const std::string root;
    const std::string kept;
    std::mutex mutex;
    std::uint64_t steps = 0;
    bool off = false;
    std::optional<std::uint64_t> off_after;
    bool full = false;
    std::optional<std::uint64_t> fail_after;
    std::uint64_t fail_more = 0;
    int fail_with = 0;
    std::map<Inode, File> files;
    std::map<std::string, Names> directories;
    std::unique_ptr<rocksdb::Env> env;
};

namespace {

/// The wrappers below observe the operations of RocksDB.
class ObservedFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    using Step = std::function<int()>;
    ObservedFile(std::unique_ptr<rocksdb::FSWritableFile> file, Step write, Step sync)
        : FSWritableFileOwnerWrapper(std::move(file)),
          write_(std::move(write)),
          sync_(std::move(sync)) {}

    IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                    IODebugContext* debug) override {
        if (const int failed = write_()) return io_error(failed);
        return FSWritableFileOwnerWrapper::Append(data, options, debug);
    }
    IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& info, IODebugContext* debug) override {
        if (const int failed = write_()) return io_error(failed);
        return FSWritableFileOwnerWrapper::Append(data, options, info, debug);
    }
    IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
        if (const int failed = sync_()) return io_error(failed);
        return FSWritableFileOwnerWrapper::Sync(options, debug);
    }
    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        if (const int failed = sync_()) return io_error(failed);
        return FSWritableFileOwnerWrapper::Fsync(options, debug);
    }

  private:
    const Step write_;
    const Step sync_;
};

class ObservedDirectory final : public rocksdb::FSDirectoryWrapper {
  public:
    ObservedDirectory(std::unique_ptr<rocksdb::FSDirectory> directory, ObservedFile::Step sync)
        : FSDirectoryWrapper(std::move(directory)), sync_(std::move(sync)) {}

    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        if (const int failed = sync_()) return io_error(failed);
        return FSDirectoryWrapper::Fsync(options, debug);
    }
    IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                                 const rocksdb::DirFsyncOptions& sync_options) override {
        if (const int failed = sync_()) return io_error(failed);
        return FSDirectoryWrapper::FsyncWithDirOptions(options, debug, sync_options);
    }

  private:
    const ObservedFile::Step sync_;
};

template <typename Impl>
class ObservedFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    explicit ObservedFileSystem(Impl& impl)
        : FileSystemWrapper(rocksdb::FileSystem::Default()), impl_(impl) {}
    const char* Name() const override { return "FaultInjectionDisk"; }

    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* out,
                             IODebugContext* debug) override {
        if (const int failed = impl_.step(Impl::Kind::kWrite)) return io_error(failed);
        // Give a recreated file a new inode, because the old file may reappear after a power loss.
        {
            const std::lock_guard lock(impl_.mutex);
            if (impl_.keep(path)) ::unlink(path.c_str());
        }
        std::unique_ptr<rocksdb::FSWritableFile> file;
        auto status = FileSystemWrapper::NewWritableFile(path, options, &file, debug);
        if (!status.ok()) return status;
        {
            const std::lock_guard lock(impl_.mutex);
            impl_.keep(path);
        }
        *out = std::make_unique<ObservedFile>(
            std::move(file), [this] { return impl_.step(Impl::Kind::kWrite); },
            [this, path] { return impl_.sync_step(path, false); });
        return status;
    }
    IOStatus NewDirectory(const std::string& path, const IOOptions& options,
                          std::unique_ptr<rocksdb::FSDirectory>* out,
                          IODebugContext* debug) override {
        std::unique_ptr<rocksdb::FSDirectory> directory;
        auto status = FileSystemWrapper::NewDirectory(path, options, &directory, debug);
        if (!status.ok()) return status;
        *out = std::make_unique<ObservedDirectory>(
            std::move(directory), [this, path] { return impl_.directory_step(path); });
        return status;
    }
    IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                        IODebugContext* debug) override {
        if (const int failed = impl_.step(Impl::Kind::kOther)) return io_error(failed);
        {
            const std::lock_guard lock(impl_.mutex);
            impl_.keep(from);
            impl_.keep(to);
        }
        return FileSystemWrapper::RenameFile(from, to, options, debug);
    }
    IOStatus DeleteFile(const std::string& path, const IOOptions& options,
                        IODebugContext* debug) override {
        if (const int failed = impl_.step(Impl::Kind::kOther)) return io_error(failed);
        {
            const std::lock_guard lock(impl_.mutex);
            impl_.keep(path);
        }
        return FileSystemWrapper::DeleteFile(path, options, debug);
    }

  private:
    Impl& impl_;
};

}  // namespace

FaultInjectionDisk::FaultInjectionDisk(const std::string& directory, Content content)
    : impl_(std::make_unique<Impl>(directory)) {
    if (content == Content::kNone) fs::remove_all(directory);
    fs::remove_all(impl_->kept);
    fs::create_directories(directory);
    fs::create_directories(impl_->kept);
    impl_->mark_all_durable();
    impl_->env = rocksdb::NewCompositeEnv(std::make_shared<ObservedFileSystem<Impl>>(*impl_));
    install_file_observer(impl_.get());
}

FaultInjectionDisk::~FaultInjectionDisk() {
    install_file_observer(nullptr);
    std::error_code error;
    fs::remove_all(impl_->kept, error);
}

rocksdb::Env* FaultInjectionDisk::env() const { return impl_->env.get(); }

void FaultInjectionDisk::power_off() {
    const std::lock_guard lock(impl_->mutex);
    impl_->off = true;
}

void FaultInjectionDisk::write_image(const std::string& target, Random& random) const {
    QD_ASSERT(impl_->off);
    fs::remove_all(target);
    impl_->build(impl_->root, target, random);
}

void FaultInjectionDisk::power_off_at(std::uint64_t n) {
    const std::lock_guard lock(impl_->mutex);
    impl_->off_after = n;
}

bool FaultInjectionDisk::is_off() const {
    const std::lock_guard lock(impl_->mutex);
    return impl_->off;
}

std::uint64_t FaultInjectionDisk::steps() const {
    const std::lock_guard lock(impl_->mutex);
    return impl_->steps;
}

void FaultInjectionDisk::fail_step(std::uint64_t n, int error_number, std::uint64_t more) {
    const std::lock_guard lock(impl_->mutex);
    impl_->fail_after = n;
    impl_->fail_with = error_number;
    impl_->fail_more = more;
}

void FaultInjectionDisk::set_full(bool full) {
    const std::lock_guard lock(impl_->mutex);
    impl_->full = full;
}

}  // namespace qdrantd::storage
