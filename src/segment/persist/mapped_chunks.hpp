// SPDX-License-Identifier: Apache-2.0
// Chunks of rows that are files mapped into memory, for vectors that are to stay on disk.
// Thread safety: one writer calls chunk(), one checkpointer sync(), at once. Ownership: owns the
// mappings. Errors: kIo, kInsufficientStorage. The space of a chunk is taken when it is made; a
// later write may find none even so, on file systems that copy on write, and then stays in memory
// until sync() (common/file_pages.hpp).
#pragma once

#include <span>
#include <string>
#include <vector>

#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::segment {

class MappedChunks final : public vec::ChunkSource {
  public:
    /// Files are named `prefix` + number of the chunk.
    explicit MappedChunks(std::string prefix) : prefix_(std::move(prefix)) {}
    ~MappedChunks() override;

    Result<std::span<std::byte>> chunk(std::size_t index, std::size_t size) override;
    /// Makes `content`, which is in the chunk's memory from its beginning on, durable. So much of
    /// it is already, and is not written again: memory may have lost it since.
    /// kInsufficientStorage: there is no room for it now. After other failures every later call
    /// fails.
    Status sync(std::size_t index, std::span<const std::byte> content, std::uint64_t durable);

    /// Of a process whose system allows `mappings`: as many chunks. The rest is for memory, threads
    /// and other files, which fail in worse ways.
    [[nodiscard]] static std::size_t chunks_max(std::size_t mappings);

  private:
    struct Chunk {
        std::span<std::byte> memory;  // empty: nobody asked for it
        MappingGuard cover = {};
    };
    const std::string prefix_;
    bool lost_ = false;  // of the one checkpointer
    std::vector<Chunk> chunks_;
};

}  // namespace qdrantd::segment
