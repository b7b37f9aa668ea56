// SPDX-License-Identifier: Apache-2.0
// Full chunks of rows that are read from their files, mapped, until somebody copies them into
// memory with large pages: so a segment is open before its vectors were copied. How to use: map()
// while the segment is opened; then next() and done(), for one after the other, from the
// background. Thread safety: one thread at a time; readers of the mapped bytes need nothing.
// Ownership: owns the mappings, and keeps them as long as it lives, since a reader may have begun
// before the copy; pages that nobody reads cost nothing. The process has at most kMappedMax of
// them, for the system's limit is 65,530 (proc(5), max_map_count).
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
        MappingGuard cover = {};
    };

    StartupChunks() = default;
    ~StartupChunks();
    StartupChunks(const StartupChunks&) = delete;
    StartupChunks& operator=(const StartupChunks&) = delete;

    /// Maps the file of the chunk that begins with slot `first`. Empty where that cannot be done:
    /// then the file is to be read.
    std::span<const std::byte> map(const std::string& directory, const SegmentManifest::File& file,
                                   Slot first);
    /// The next one to copy; nullptr at the end.
    [[nodiscard]] const Chunk* next() const;
    /// That one is in memory now.
    void done();
    /// Whether `rows` are those of the chunk that begins with slot `first`, in its file. From any
    /// thread, once all are mapped.
    [[nodiscard]] bool holds(Slot first, const std::byte* rows) const;
    /// Of chunks that are still read from their files.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  private:
    std::vector<Chunk> chunks_;
    std::size_t done_ = 0;
    std::atomic<std::size_t> bytes_{0};
};

/// Chunks whose memory was given back: their files are mapped in its place, at the same address, so
/// that readers notice nothing. Thread safety: one thread calls remap_to_file(); bytes() from any.
/// Ownership: the memory stays its owner's, who unmaps it.
class OffloadedChunks {
  public:
    OffloadedChunks() = default;
    ~OffloadedChunks();
    OffloadedChunks(const OffloadedChunks&) = delete;
    OffloadedChunks& operator=(const OffloadedChunks&) = delete;

    /// `memory`: whole pages that hold what the file does. Nothing happens where the system or
    /// kMappedMax does not allow it.
    void remap_to_file(std::size_t chunk, const std::string& directory, const SegmentManifest::File& file,
                   std::span<std::byte> memory);
    [[nodiscard]] bool has(std::size_t chunk) const {
        return chunk < taken_.size() && taken_[chunk];
    }
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  private:
    std::vector<bool> taken_;
    std::vector<MappingGuard> covers_;  // one for each that was taken over
    std::atomic<std::size_t> bytes_{0};
};

}  // namespace qdrantd::segment
