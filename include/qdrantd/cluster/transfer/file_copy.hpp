// SPDX-License-Identifier: Apache-2.0
// The one loop that moves files, for snapshots, partial snapshots, resyncs and backups. It copies a
// set of files in chunks from a FileSource to a FileSink, with a few chunks in memory at a time.
// Sources and sinks exist for local files and archives (local_files.hpp), for peers
// (peer_files.hpp) and for object stores (object_store.hpp). Each one retries as its medium needs.
// Thread safety: copy_files() blocks, and calls `check_cancelled` only on the calling thread.
// Errors: the first one of the source, the sink or `check_cancelled`.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/transfer/blocking_steps.hpp>
#include <qdrantd/shard/snapshot.hpp>

namespace qdrantd::cluster {

/// Relative names, sizes and checksums. A set from outside this process must come from
/// shard::SnapshotFileList::decode(), which rejects names that could escape a directory.
using FileSet = std::vector<shard::SnapshotFile>;

/// A byte range of one file. An empty file has one empty chunk.
struct FileChunk {
    std::size_t file = 0;  // the index in the FileSet
    std::uint64_t offset = 0, bytes = 0;
};

class FileSource {
  public:
    virtual ~FileSource() = default;
    /// May return only the beginning of the chunk; the rest is then requested.
    virtual Result<std::string> read(const FileChunk& chunk) = 0;
    /// A local source returns whole chunks, and is read in order by the caller of copy_files().
    /// Other sources are read concurrently.
    [[nodiscard]] virtual bool is_local() const { return false; }
};

class FileSink {
  public:
    virtual ~FileSink() = default;
    /// Is called concurrently and in any order, unless the concurrency is 1.
    virtual Status write(const FileChunk& chunk, std::string_view bytes) = 0;
};

struct TransferContext {
    CancellationCheck check_cancelled = {};
    std::atomic<std::uint64_t>* done = nullptr;  // counts bytes for progress reports; may be null

    void add_done(std::uint64_t bytes) const {
        if (done != nullptr) *done += bytes;
    }
};

struct Chunking {
    std::uint64_t bytes = std::uint64_t{1} << 20;
    std::size_t concurrency = 1;  // with 1, everything runs on the calling thread
};

Status copy_files(const FileSet& files, FileSource& source, FileSink& sink,
                  const TransferContext& context, Chunking chunking = {});

}  // namespace qdrantd::cluster
