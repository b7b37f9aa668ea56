// SPDX-License-Identifier: Apache-2.0
// The memory and the files of one column's chunks. On-disk chunks are writable mappings of their
// files. Other chunks are anonymous memory, but a full one can be served from its file in two ways:
// preloaded, so that a segment can open before its vectors are copied into huge-page memory, or
// offloaded, to release that memory again.
//
// Thread safety: one writer calls chunk(), one checkpointer save() and offload(), and one thread at
// a time the preloading methods. Reading the mapped bytes needs no synchronization.
// Ownership: keeps all mappings for its whole lifetime, because a reader may have started before a
// chunk was copied; untouched pages cost nothing.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/persist/mapped_chunks.hpp"

namespace qdrantd::segment {

class ChunkFiles final : public vec::ChunkSource {
  public:
    struct Preloaded {
        Slot first = 0;
        SegmentManifest::File file;
        std::span<const std::byte> bytes;
        MappingGuard guard = {};
    };

    /// Each file is named `prefix` followed by the chunk number.
    ChunkFiles(std::string directory, std::string prefix, bool on_disk);
    ~ChunkFiles() override;

    [[nodiscard]] const std::string& directory() const { return directory_; }
    [[nodiscard]] const std::string& prefix() const { return prefix_; }
    [[nodiscard]] bool on_disk() const { return mapped_ != nullptr; }
    /// The size of the chunks that are preloaded or offloaded.
    [[nodiscard]] std::size_t mapped_bytes() const {
        return bytes_.load(std::memory_order_relaxed);
    }
    Result<std::span<std::byte>> chunk(std::size_t index, std::size_t size) override {
        return source_->chunk(index, size);
    }
    /// Makes `content`, a prefix of the chunk, durable and extends `file` to cover it.
    Status save(std::size_t chunk, std::span<const std::byte> content, SegmentManifest::File& file);
    /// Maps the file over `memory`, which must be whole pages with the same content. Readers do not
    /// notice. Does nothing if the chunk is offloaded already or cannot be mapped.
    void offload(std::size_t chunk, const SegmentManifest::File& file, std::span<std::byte> memory);

    /// Maps the file of the chunk that starts at slot `first`. Returns an empty span if the column
    /// is on disk or the mapping fails, in which case the caller must use chunk().
    std::span<const std::byte> preload(const SegmentManifest::File& file, Slot first);
    /// The next chunk to copy, or null if none is left.
    [[nodiscard]] const Preloaded* next_preloaded() const {
        return copied_ < preloaded_.size() ? &preloaded_[copied_] : nullptr;
    }
    /// Records that the chunk from next_preloaded() has been copied.
    void release_preloaded();
    /// Whether `rows` is the preloaded chunk that starts at slot `first`. Thread-safe once the last
    /// call of preload() has returned.
    [[nodiscard]] bool is_preloaded(Slot first, const std::byte* rows) const;

  private:
    /// Calls mmap(2) on the file. Returns null on failure, or if the process has too many mappings.
    void* map(const SegmentManifest::File& file, void* address, std::size_t size, int protection,
              int flags) const;

    const std::string directory_;
    const std::string prefix_;
    std::unique_ptr<vec::ChunkSource> source_;
    MappedChunks* mapped_ = nullptr;  // aliases source_ if the column is on disk
    std::vector<Preloaded> preloaded_;
    std::size_t copied_ = 0;
    std::map<std::size_t, MappingGuard> offloaded_;  // by chunk
    std::atomic<std::size_t> bytes_{0};
};

}  // namespace qdrantd::segment
