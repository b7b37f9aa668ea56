// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/write_reserve_file_system.hpp"

#include <sys/stat.h>

#include <utility>

namespace qdrantd::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

/// REQUIRES: `action` can be repeated after it has failed for lack of space.
template <typename Action>
IOStatus retry_with_reserve(WriteReserve& reserve, Action action) {
    while (true) {
        const auto releases = reserve.release_count();
        auto status = action();
        if (!status.IsNoSpace() || !reserve.release_space(releases)) return status;
    }
}

class WriteReserveFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    WriteReserveFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::string path,
                     std::shared_ptr<WriteReserve> reserve)
        : FSWritableFileOwnerWrapper(std::move(file)),
          path_(std::move(path)),
          reserve_(std::move(reserve)) {}

    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
        const auto releases = reserve_->release_count();
        auto status = target()->Append(data, options, debug);
        return status.IsNoSpace() ? append_rest(data, releases, std::move(status), options, debug)
                                  : status;
    }
    IOStatus Append(const Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& verification,
                    IODebugContext* debug) override {
        const auto releases = reserve_->release_count();
        auto status = target()->Append(data, options, verification, debug);
        return status.IsNoSpace() ? append_rest(data, releases, std::move(status), options, debug)
                                  : status;
    }

  private:
    /// The failed append may have written a prefix, which the wrapped file does not report.
    IOStatus append_rest(const Slice& data, std::uint64_t releases, IOStatus status,
                         const IOOptions& options, IODebugContext* debug) {
        const auto begin = target()->GetFileSize(options, debug);
        while (status.IsNoSpace() && reserve_->release_space(releases)) {
            struct stat info {};
            if (::stat(path_.c_str(), &info) != 0) return status;
            const auto end = static_cast<std::uint64_t>(info.st_size);
            if (end < begin || end - begin > data.size()) return status;
            const Slice rest(data.data() + (end - begin), data.size() - (end - begin));
            releases = reserve_->release_count();
            status = target()->Append(rest, options, debug);
        }
        // The wrapped file's own size counter lacks that prefix, and Truncate() corrects it.
        const auto size = begin + data.size();
        if (!status.ok() || target()->GetFileSize(options, debug) == size) return status;
        return retry_with_reserve(*reserve_,
                                  [&] { return target()->Truncate(size, options, debug); });
    }

    const std::string path_;
    const std::shared_ptr<WriteReserve> reserve_;
};

}  // namespace

IOStatus WriteReserveFileSystem::NewWritableFile(const std::string& path,
                                                 const rocksdb::FileOptions& options,
                                                 NewFile* result, Debug* debug) {
    auto status = retry_with_reserve(
        *reserve_, [&] { return target()->NewWritableFile(path, options, result, debug); });
    if (status.ok())
        *result = std::make_unique<WriteReserveFile>(std::move(*result), path, reserve_);
    return status;
}

IOStatus WriteReserveFileSystem::CreateDir(const std::string& path, const Options& options,
                                           Debug* debug) {
    return retry_with_reserve(*reserve_, [&] { return target()->CreateDir(path, options, debug); });
}

IOStatus WriteReserveFileSystem::CreateDirIfMissing(const std::string& path, const Options& options,
                                                    Debug* debug) {
    return retry_with_reserve(*reserve_,
                              [&] { return target()->CreateDirIfMissing(path, options, debug); });
}

IOStatus WriteReserveFileSystem::RenameFile(const std::string& from, const std::string& to,
                                            const Options& options, Debug* debug) {
    return retry_with_reserve(*reserve_,
                              [&] { return target()->RenameFile(from, to, options, debug); });
}

IOStatus WriteReserveFileSystem::LinkFile(const std::string& from, const std::string& to,
                                          const Options& options, Debug* debug) {
    return retry_with_reserve(*reserve_,
                              [&] { return target()->LinkFile(from, to, options, debug); });
}

}  // namespace qdrantd::storage
