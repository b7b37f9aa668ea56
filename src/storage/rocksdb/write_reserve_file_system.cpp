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

/// REQUIRES: an `act` that failed for want of room can be done again.
template <typename Act>
IOStatus with_room(WriteReserve& reserve, Act act) {
    while (true) {
        const auto made = reserve.release_count();
        auto status = act();
        if (!status.IsNoSpace() || !reserve.release_space(made)) return status;
    }
}

class ReservedFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    ReservedFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::string path,
                 std::shared_ptr<WriteReserve> reserve)
        : FSWritableFileOwnerWrapper(std::move(file)),
          path_(std::move(path)),
          reserve_(std::move(reserve)) {}

    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
        const auto made = reserve_->release_count();
        auto status = target()->Append(data, options, debug);
        return status.IsNoSpace() ? append_rest(data, made, std::move(status), options, debug)
                                  : status;
    }
    IOStatus Append(const Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& verification,
                    IODebugContext* debug) override {
        const auto made = reserve_->release_count();
        auto status = target()->Append(data, options, verification, debug);
        return status.IsNoSpace() ? append_rest(data, made, std::move(status), options, debug)
                                  : status;
    }

  private:
    /// The disk took a part, perhaps, of which the file below tells nothing.
    IOStatus append_rest(const Slice& data, std::uint64_t made, IOStatus status,
                         const IOOptions& options, IODebugContext* debug) {
        const auto begin = target()->GetFileSize(options, debug);
        while (status.IsNoSpace() && reserve_->release_space(made)) {
            struct stat found {};
            if (::stat(path_.c_str(), &found) != 0) return status;
            const auto end = static_cast<std::uint64_t>(found.st_size);
            if (end < begin || end - begin > data.size()) return status;
            const Slice rest(data.data() + (end - begin), data.size() - (end - begin));
            made = reserve_->release_count();
            status = target()->Append(rest, options, debug);
        }
        // It counts its bytes itself, without those of the part.
        const auto size = begin + data.size();
        if (!status.ok() || target()->GetFileSize(options, debug) == size) return status;
        return with_room(*reserve_, [&] { return target()->Truncate(size, options, debug); });
    }

    const std::string path_;
    const std::shared_ptr<WriteReserve> reserve_;
};

}  // namespace

IOStatus WriteReserveFileSystem::NewWritableFile(const std::string& path,
                                        const rocksdb::FileOptions& options, NewFile* result,
                                        Debug* debug) {
    auto status = with_room(
        *reserve_, [&] { return target()->NewWritableFile(path, options, result, debug); });
    if (status.ok()) *result = std::make_unique<ReservedFile>(std::move(*result), path, reserve_);
    return status;
}

IOStatus WriteReserveFileSystem::CreateDir(const std::string& path, const Options& options, Debug* debug) {
    return with_room(*reserve_, [&] { return target()->CreateDir(path, options, debug); });
}

IOStatus WriteReserveFileSystem::CreateDirIfMissing(const std::string& path, const Options& options,
                                           Debug* debug) {
    return with_room(*reserve_, [&] { return target()->CreateDirIfMissing(path, options, debug); });
}

IOStatus WriteReserveFileSystem::RenameFile(const std::string& from, const std::string& to,
                                   const Options& options, Debug* debug) {
    return with_room(*reserve_, [&] { return target()->RenameFile(from, to, options, debug); });
}

IOStatus WriteReserveFileSystem::LinkFile(const std::string& from, const std::string& to,
                                 const Options& options, Debug* debug) {
    return with_room(*reserve_, [&] { return target()->LinkFile(from, to, options, debug); });
}

}  // namespace qdrantd::storage
