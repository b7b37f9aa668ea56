// SPDX-License-Identifier: Apache-2.0
// Transfers to and from the local disk: files, staged shard snapshots and tar archives.
// Thread safety: the functions block; a source may be read concurrently.
// Errors: those of copy_files() and of the disk; kChecksum if a file is shorter than its set says.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/transfer/file_copy.hpp>
#include <qdrantd/storage/archive.hpp>

namespace qdrantd::cluster {

/// Reads only as many bytes as the set lists, because a live shard may append to a linked file.
class LocalFileSource final : public FileSource {
  public:
    /// One path for each file of the set.
    explicit LocalFileSource(std::vector<std::string> paths) : paths_(std::move(paths)) {}
    LocalFileSource(const std::string& directory, const FileSet& files);

    Result<std::string> read(const FileChunk& chunk) override;
    [[nodiscard]] bool is_local() const override { return true; }

  private:
    std::vector<std::string> paths_;
};

/// Durably creates the files below `directory`. None of them may exist. After an error, the caller
/// removes them.
Status copy_to_directory(const FileSet& files, FileSource& source, const std::string& directory,
                         const TransferContext& context, Chunking chunking = {});

/// Downloads a shard snapshot into a new directory, whose parent exists, and removes that directory
/// after an error. Fails with kInsufficientStorage, before anything is written, if the disk lacks
/// the space. shard::prepare_snapshot() verifies the checksums later.
Status stage_snapshot(const shard::SnapshotFileList& list, FileSource& source,
                      const std::string& directory, const TransferContext& context,
                      Chunking chunking);

/// Adds the files as entries whose names begin with `prefix`.
Status copy_to_archive(const FileSet& files, FileSource& source, storage::ArchiveWriter& archive,
                       const std::string& prefix, const TransferContext& context);

}  // namespace qdrantd::cluster
