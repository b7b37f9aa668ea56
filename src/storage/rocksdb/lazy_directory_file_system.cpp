// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/lazy_directory_file_system.hpp"

namespace qdrantd::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class OnDemandFolder final : public rocksdb::FSDirectory {
  public:
    OnDemandFolder(rocksdb::FileSystem& files, std::string path)
        : files_(files), path_(std::move(path)) {}

    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        return with_folder(options, debug,
                           [&](auto& directory) { return directory.Fsync(options, debug); });
    }
    IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                                 const rocksdb::DirFsyncOptions& why) override {
        return with_folder(options, debug, [&](auto& directory) {
            return directory.FsyncWithDirOptions(options, debug, why);
        });
    }
    IOStatus Close(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
        return IOStatus::OK();
    }

  private:
    template <typename Act>
    IOStatus with_folder(const IOOptions& options, IODebugContext* debug, Act act) {
        std::unique_ptr<rocksdb::FSDirectory> directory;
        auto status = files_.NewDirectory(path_, options, &directory, debug);
        if (!status.ok()) return status;
        status = act(*directory);
        // What was synchronised stays so, whatever closing says.
        directory->Close(options, debug).PermitUncheckedError();
        return status;
    }

    rocksdb::FileSystem& files_;
    const std::string path_;
};

}  // namespace

rocksdb::IOStatus LazyDirectoryFileSystem::NewDirectory(const std::string& path,
                                                const IOOptions& /*options*/,
                                                std::unique_ptr<rocksdb::FSDirectory>* result,
                                                IODebugContext* /*debug*/) {
    *result = std::make_unique<OnDemandFolder>(*target(), path);
    return IOStatus::OK();
}

}  // namespace qdrantd::storage
