// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/quota_error_file_system.hpp"

#include <cerrno>
#include <cstring>
#include <string_view>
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

class FileWithQuota final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
        return map_quota_error(target()->Append(data, options, debug));
    }
    IOStatus Append(const Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& verification,
                    IODebugContext* debug) override {
        return map_quota_error(target()->Append(data, options, verification, debug));
    }
    IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                              IODebugContext* debug) override {
        return map_quota_error(target()->PositionedAppend(data, offset, options, debug));
    }
    IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                              const rocksdb::DataVerificationInfo& verification,
                              IODebugContext* debug) override {
        return map_quota_error(
            target()->PositionedAppend(data, offset, options, verification, debug));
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
    IOStatus Allocate(std::uint64_t offset, std::uint64_t bytes, const IOOptions& options,
                      IODebugContext* debug) override {
        return map_quota_error(target()->Allocate(offset, bytes, options, debug));
    }
};

IOStatus with_quota(IOStatus status, QuotaErrorFileSystem::NewFile& file) {
    if (!status.ok()) return map_quota_error(std::move(status));
    file = std::make_unique<FileWithQuota>(std::move(file));
    return status;
}

}  // namespace

IOStatus QuotaErrorFileSystem::NewWritableFile(const std::string& path,
                                               const rocksdb::FileOptions& options, NewFile* result,
                                               Debug* debug) {
    return with_quota(target()->NewWritableFile(path, options, result, debug), *result);
}

IOStatus QuotaErrorFileSystem::ReopenWritableFile(const std::string& path,
                                                  const rocksdb::FileOptions& options,
                                                  NewFile* result, Debug* debug) {
    return with_quota(target()->ReopenWritableFile(path, options, result, debug), *result);
}

IOStatus QuotaErrorFileSystem::CreateDir(const std::string& path, const Options& options,
                                         Debug* debug) {
    return map_quota_error(target()->CreateDir(path, options, debug));
}

IOStatus QuotaErrorFileSystem::CreateDirIfMissing(const std::string& path, const Options& options,
                                                  Debug* debug) {
    return map_quota_error(target()->CreateDirIfMissing(path, options, debug));
}

IOStatus QuotaErrorFileSystem::RenameFile(const std::string& from, const std::string& to,
                                          const Options& options, Debug* debug) {
    return map_quota_error(target()->RenameFile(from, to, options, debug));
}

IOStatus QuotaErrorFileSystem::LinkFile(const std::string& from, const std::string& to,
                                        const Options& options, Debug* debug) {
    return map_quota_error(target()->LinkFile(from, to, options, debug));
}

}  // namespace qdrantd::storage
