// SPDX-License-Identifier: Apache-2.0
// Vector chunks that are memory-mapped files, for on-disk vectors. Disk space is allocated when a
// chunk is created. On copy-on-write file systems a later write can still find the disk full, and
// then stays in memory until sync() (see MappingGuard).
//
// Thread safety: one writer calls chunk(), concurrently with one checkpointer that calls sync().
// Ownership: owns the mappings.
// Errors: kIo, kInsufficientStorage.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::segment {

class MappedChunks final : public vec::ChunkSource {
  public:
    /// Each file is named `prefix` followed by the chunk number.
    explicit MappedChunks(std::string prefix) : prefix_(std::move(prefix)) {}
    ~MappedChunks() override;

    Result<std::span<std::byte>> chunk(std::size_t index, std::size_t size) override;
    /// Makes `content`, a prefix of the chunk's memory, durable. The first `durable` bytes are
    /// already on disk and are not rewritten, because memory may have lost them since.
    /// kInsufficientStorage can be retried; after a failed fsync, every later call fails.
    Status sync(std::size_t index, std::span<const std::byte> content, std::uint64_t durable);

    /// The number of chunks that a process may map if its limit is `mappings`. The remainder is
    /// reserved for memory, threads and other files, whose failures are harder to handle.
    [[nodiscard]] static std::size_t chunks_max(std::size_t mappings);

  private:
    struct Chunk {
        std::span<std::byte> memory;  // empty until the chunk is requested
        MappingGuard guard = {};
    };
    const std::string prefix_;
    bool sync_failed_ = false;  // owned by the checkpointer
    std::vector<Chunk> chunks_;
};

}  // namespace qdrantd::segment
