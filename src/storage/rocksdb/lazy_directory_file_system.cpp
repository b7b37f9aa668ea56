// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/lazy_directory_file_system.hpp"

namespace qdrantd::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class LazyDirectory final : public rocksdb::FSDirectory {
  public:
    LazyDirectory(rocksdb::FileSystem& files, std::string path)
        : files_(files), path_(std::move(path)) {}

    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        return with_directory(options, debug,
                              [&](auto& directory) { return directory.Fsync(options, debug); });
    }
    IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                                 const rocksdb::DirFsyncOptions& sync_options) override {
        return with_directory(options, debug, [&](auto& directory) {
            return directory.FsyncWithDirOptions(options, debug, sync_options);
        });
    }
    IOStatus Close(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
        return IOStatus::OK();
    }

  private:
    template <typename Action>
    IOStatus with_directory(const IOOptions& options, IODebugContext* debug, Action action) {
        std::unique_ptr<rocksdb::FSDirectory> directory;
        auto status = files_.NewDirectory(path_, options, &directory, debug);
        if (!status.ok()) return status;
        status = action(*directory);
        // A failure to close does not undo the sync.
        directory->Close(options, debug).PermitUncheckedError();
        return status;
    }

    rocksdb::FileSystem& files_;
    const std::string path_;
};

}  // namespace

rocksdb::IOStatus LazyDirectoryFileSystem::NewDirectory(
    const std::string& path, const IOOptions& /*options*/,
    std::unique_ptr<rocksdb::FSDirectory>* result, IODebugContext* /*debug*/) {
    *result = std::make_unique<LazyDirectory>(*target(), path);
    return IOStatus::OK();
}

}  // namespace qdrantd::storage
