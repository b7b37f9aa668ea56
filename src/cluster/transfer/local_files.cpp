// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/local_files.hpp>

#include <filesystem>
#include <set>

#include <fmt/core.h>

#include <qdrantd/storage/open_file.hpp>

namespace qdrantd::cluster {

namespace {

using storage::OpenFile;

std::string parent_directory_of(const std::string& path) {
    return std::filesystem::path(path).parent_path().string();
}

/// Opens a file for each chunk, because a shard may have more files than a process may keep open.
class DirectorySink final : public FileSink {
  public:
    Status create(const std::string& directory, const FileSet& files) {
        QD_TRY(add_directory(directory));
        for (const auto& file : files) {
            const auto& path = paths_.emplace_back(directory + "/" + file.name);
            QD_TRY(add_directory(parent_directory_of(path)));
            QD_TRY(OpenFile::create(path));
        }
        return {};
    }

    Status write(const FileChunk& chunk, std::string_view bytes) override {
        QD_ASSIGN(const auto file, OpenFile::open(paths_[chunk.file], O_WRONLY));
        return file.write(bytes, chunk.offset);
    }

    [[nodiscard]] Status sync() const {
        for (const auto& path : paths_) {
            QD_ASSIGN(const auto file, OpenFile::open(path, O_WRONLY));
            QD_TRY(file.sync());
        }
        for (const auto& directory : directories_)
            QD_TRY(storage::sync_directory(directory));
        return {};
    }

  private:
    Status add_directory(const std::string& directory) {
        if (!directories_.insert(directory).second) return {};
        return storage::create_directories_durably(directory);
    }

    std::vector<std::string> paths_;
    std::set<std::string> directories_;
};

class ArchiveSink final : public FileSink {
  public:
    ArchiveSink(storage::ArchiveWriter& archive, const std::string& prefix, const FileSet& files)
        : archive_(archive), prefix_(prefix), files_(files) {}

    Status write(const FileChunk& chunk, std::string_view bytes) override {
        const auto& file = files_[chunk.file];
        if (chunk.offset == 0) QD_TRY(archive_.begin_entry(prefix_ + file.name, file.bytes));
        return archive_.append(bytes);
    }

  private:
    storage::ArchiveWriter& archive_;
    const std::string& prefix_;
    const FileSet& files_;
};

Status check_space_for_snapshot(const std::string& directory, std::uint64_t bytes) {
    constexpr std::uint64_t kSpareBytes = 16UL << 20;
    const auto needed = bytes + bytes / 16 + kSpareBytes;
    const auto available = storage::free_bytes(directory);
    if (available >= needed) return {};
    return Error{ErrorCode::kInsufficientStorage,
                 fmt::format("a snapshot of {} bytes needs {} bytes of free disk space, but only "
                             "{} are available",
                             bytes, needed, available)};
}

}  // namespace

LocalFileSource::LocalFileSource(const std::string& directory, const FileSet& files) {
    for (const auto& file : files)
        paths_.push_back(directory + "/" + file.name);
}

Result<std::string> LocalFileSource::read(const FileChunk& chunk) {
    QD_ASSIGN(const auto file, OpenFile::open(paths_[chunk.file], O_RDONLY));
    return file.read(chunk.offset, chunk.bytes);
}

Status copy_to_directory(const FileSet& files, FileSource& source, const std::string& directory,
                         const TransferContext& context, Chunking chunking) {
    DirectorySink sink;
    QD_TRY(sink.create(directory, files));
    QD_TRY(copy_files(files, source, sink, context, chunking));
    return sink.sync();
}

Status stage_snapshot(const shard::SnapshotFileList& list, FileSource& source,
                      const std::string& directory, const TransferContext& context,
                      Chunking chunking) {
    QD_TRY(check_space_for_snapshot(parent_directory_of(directory), list.bytes()));
    auto staged = copy_to_directory(list.files, source, directory, context, chunking);
    if (staged.ok()) {
        staged = storage::write_file_durably(
            fmt::format("{}/{}", directory, shard::kSnapshotListFile), list.encode());
    }
    if (!staged.ok()) ignore_result(storage::remove_tree(directory), "the first error is reported");
    return staged;
}

Status copy_to_archive(const FileSet& files, FileSource& source, storage::ArchiveWriter& archive,
                       const std::string& prefix, const TransferContext& context) {
    ArchiveSink sink(archive, prefix, files);
    return copy_files(files, source, sink, context);
}

}  // namespace qdrantd::cluster
