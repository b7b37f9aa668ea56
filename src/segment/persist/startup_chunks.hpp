// SPDX-License-Identifier: Apache-2.0
// Full vector chunks that are served from mapped files until they have been copied into huge-page
// memory, so that a segment can open before its vectors are loaded. Call map() while opening, then
// next() and done() for each chunk in the background.
//
// Thread safety: one thread at a time. Reading the mapped bytes needs no synchronization.
// Ownership: owns the mappings and keeps them for its whole lifetime, because a reader may have
// started before the copy; untouched pages cost nothing. A process has at most kMappedMax such
// mappings, because the default of vm.max_map_count is 65,530.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::segment {

class StartupChunks {
  public:
    static constexpr std::size_t kMappedMax = 8192;

    struct Chunk {
        Slot first = 0;
        SegmentManifest::File file;
        std::span<const std::byte> bytes;
        MappingGuard guard = {};
    };

    StartupChunks() = default;
    ~StartupChunks();
    StartupChunks(const StartupChunks&) = delete;
    StartupChunks& operator=(const StartupChunks&) = delete;

    /// Maps the file of the chunk that starts at slot `first`. Returns an empty span on failure, in
    /// which case the caller must read the file.
    std::span<const std::byte> map(const std::string& directory, const SegmentManifest::File& file,
                                   Slot first);
    /// The next chunk to copy, or nullptr if none is left.
    [[nodiscard]] const Chunk* next() const;
    /// Records that the chunk from next() has been copied.
    void done();
    /// Whether `rows` is the mapping of the chunk that starts at slot `first`. Thread-safe once all
    /// chunks are mapped.
    [[nodiscard]] bool holds(Slot first, const std::byte* rows) const;
    /// The size of the chunks that are still served from their files.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  private:
    std::vector<Chunk> chunks_;
    std::size_t done_ = 0;
    std::atomic<std::size_t> bytes_{0};
};

/// Chunks whose anonymous memory was released by mapping their files at the same address, which is
/// transparent to readers.
/// Thread safety: one thread calls remap_to_file(); any thread may call bytes().
/// Ownership: the address range stays with its owner, who unmaps it.
class OffloadedChunks {
  public:
    OffloadedChunks() = default;
    ~OffloadedChunks();
    OffloadedChunks(const OffloadedChunks&) = delete;
    OffloadedChunks& operator=(const OffloadedChunks&) = delete;

    /// `memory` must be whole pages with the same content as the file. Does nothing if the mapping
    /// fails or would exceed kMappedMax.
    void remap_to_file(std::size_t chunk, const std::string& directory,
                       const SegmentManifest::File& file, std::span<std::byte> memory);
    [[nodiscard]] bool has(std::size_t chunk) const {
        return chunk < offloaded_.size() && offloaded_[chunk];
    }
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  private:
    std::vector<bool> offloaded_;
    std::vector<MappingGuard> guards_;  // one per offloaded chunk
    std::atomic<std::size_t> bytes_{0};
};

}  // namespace qdrantd::segment
