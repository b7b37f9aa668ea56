// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/disk_budget_file_system.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace qdrantd::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

/// RocksDB does not preserve the errno, only its strerror(3) text.
IOStatus map_quota_error(IOStatus status) {
    if (!status.IsIOError() || status.IsNoSpace() || status.getState() == nullptr) return status;
    const std::string_view text(status.getState());
    if (text.find(std::strerror(EDQUOT)) == std::string_view::npos) return status;
    auto full = IOStatus::NoSpace(text);
    full.SetRetryable(true);  // as for ENOSPC
    return full;
}

/// REQUIRES: `action` can be repeated after it has failed for lack of space.
IOStatus retry_with_reserve(DiskBudget& budget, const std::function<IOStatus()>& action) {
    while (true) {
        const auto releases = budget.release_count();
        auto status = map_quota_error(action());
        if (!status.IsNoSpace() || !budget.release(releases)) return status;
    }
}

/// With our options, RocksDB never calls PositionedAppend() or Allocate().
class DiskBudgetFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    DiskBudgetFile(std::unique_ptr<FSWritableFile> file, std::string path, DiskBudget& budget)
        : FSWritableFileOwnerWrapper(std::move(file)), path_(std::move(path)), budget_(budget) {}

    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
        auto releases = budget_.release_count();
        auto status = map_quota_error(target()->Append(data, options, debug));
        if (!status.IsNoSpace()) return status;
        // The failed append may have written a prefix, which the wrapped file does not report.
        const auto begin = target()->GetFileSize(options, debug);
        while (status.IsNoSpace() && budget_.release_for(path_, releases)) {
            struct stat info {};
            if (::stat(path_.c_str(), &info) != 0) return status;
            const auto end = static_cast<std::uint64_t>(info.st_size);
            if (end < begin || end - begin > data.size()) return status;
            const Slice rest(data.data() + (end - begin), data.size() - (end - begin));
            releases = budget_.release_count();
            status = map_quota_error(target()->Append(rest, options, debug));
        }
        // The wrapped file's own size counter lacks that prefix, and Truncate() corrects it.
        const auto size = begin + data.size();
        if (!status.ok() || target()->GetFileSize(options, debug) == size) return status;
        return retry_with_reserve(budget_, [&] { return Truncate(size, options, debug); });
    }
    IOStatus Append(const Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& /*info*/, IODebugContext* debug) override {
        return Append(data, options, debug);
    }
    IOStatus Truncate(std::uint64_t size, const IOOptions& options,
                      IODebugContext* debug) override {
        return map_quota_error(target()->Truncate(size, options, debug));
    }
    IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
        return map_quota_error(target()->Close(options, debug));
    }
    IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
        return map_quota_error(target()->Flush(options, debug));
    }
    IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
        return map_quota_error(target()->Sync(options, debug));
    }
    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        return map_quota_error(target()->Fsync(options, debug));
    }
    IOStatus RangeSync(std::uint64_t offset, std::uint64_t bytes, const IOOptions& options,
                       IODebugContext* debug) override {
        return map_quota_error(target()->RangeSync(offset, bytes, options, debug));
    }

  private:
    const std::string path_;
    DiskBudget& budget_;
};

class DiskBudgetFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    DiskBudgetFileSystem(const std::shared_ptr<FileSystem>& wrapped, DiskBudget& budget)
        : FileSystemWrapper(wrapped), budget_(budget) {}

    [[nodiscard]] const char* Name() const override { return "DiskBudgetFileSystem"; }
    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* file,
                             IODebugContext* debug) override {
        auto status = retry([&] { return target()->NewWritableFile(path, options, file, debug); });
        if (status.ok()) *file = std::make_unique<DiskBudgetFile>(std::move(*file), path, budget_);
        return status;
    }
    IOStatus CreateDir(const std::string& path, const IOOptions& options,
                       IODebugContext* debug) override {
        return retry([&] { return target()->CreateDir(path, options, debug); });
    }
    IOStatus CreateDirIfMissing(const std::string& path, const IOOptions& options,
                                IODebugContext* debug) override {
        return retry([&] { return target()->CreateDirIfMissing(path, options, debug); });
    }
    IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                        IODebugContext* debug) override {
        return retry([&] { return target()->RenameFile(from, to, options, debug); });
    }
    IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
        return retry([&] { return target()->LinkFile(from, to, options, debug); });
    }

  private:
    IOStatus retry(const std::function<IOStatus()>& action) {
        return retry_with_reserve(budget_, action);
    }

    DiskBudget& budget_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_disk_budget(
    const std::shared_ptr<rocksdb::FileSystem>& wrapped, DiskBudget& budget) {
    return std::make_shared<DiskBudgetFileSystem>(wrapped, budget);
}

}  // namespace qdrantd::storage
