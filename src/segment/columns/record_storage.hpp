// SPDX-License-Identifier: Apache-2.0
// Stores variable-length records by slot. The storage is append-only and its chunks never move, so
// readers need no lock. docs/formats/vector-records.md describes the format.
//
// Call load() first if there are files, and save() at checkpoints. The writer calls reserve(), then
// add() or skip() for every slot in order. It may rewrite unpublished slots, starting from the
// first of them.
//
// Thread safety: one writer, one checkpointer, and readers of published slots.
// Ownership: owns its memory and files.
// Errors: kIo, kInsufficientStorage. load() returns kChecksum for corrupt files.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "segment/persist/chunk_files.hpp"
#include "segment/points/chunked_column.hpp"

namespace qdrantd::segment {

class RecordStorage {
  public:
    /// `number` appears in file names. `alignment` applies in memory and in files, and is a power
    /// of two up to 64.
    RecordStorage(const std::string& directory, std::uint32_t number, std::size_t alignment,
                  bool on_disk)
        : alignment_(alignment),
          chunk_files_(directory, "rec-" + std::to_string(number) + "-", on_disk) {}

    /// Returns an empty span both for a missing record and for an empty one.
    [[nodiscard]] std::span<const std::byte> at(Slot slot) const noexcept;
    [[nodiscard]] bool has_record(Slot slot) const noexcept { return ends_[slot] != before(slot); }
    /// The size of all records, including those of tombstoned slots.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool on_disk() const { return chunk_files_.on_disk(); }
    /// For storage that is not on_disk(), the parts of bytes() that are file-backed and anonymous.
    [[nodiscard]] std::size_t mapped_bytes() const {
        return std::min(bytes(), chunk_files_.mapped_bytes());
    }
    [[nodiscard]] std::size_t resident_bytes() const {
        return on_disk() ? 0 : bytes() - mapped_bytes();
    }

    void reserve(Slot last) { ends_.reserve(last); }
    /// Allocates the record of `slot`, which the caller must fill immediately.
    Result<std::span<std::byte>> add(Slot slot, std::size_t bytes);
    void skip(Slot slot) { ends_[slot] = before(slot); }

    /// Loads the records of the slots below manifest.slots.
    Status load(const SegmentManifest& manifest);
    /// With `offloads_to_disk`, full chunks are read from their files from now on.
    Status save(Slot slots, SegmentManifest& manifest, bool offloads_to_disk);

  private:
    /// The end of a slot's record. The record starts at the end of the previous slot's record, or
    /// at the start of its chunk.
    struct RecordEnd {
        std::uint32_t chunk = 0;
        std::uint32_t end = 0;
        bool operator==(const RecordEnd&) const = default;
    };
    [[nodiscard]] RecordEnd before(Slot slot) const noexcept {
        return slot == 0 ? RecordEnd() : ends_[slot - 1];
    }
    /// The size of a record including its footer and padding.
    [[nodiscard]] std::size_t aligned_size(std::size_t bytes) const;
    /// Appends a chunk with a capacity of at least `bytes`.
    Status add_chunk(std::size_t bytes);
    void append_chunk(std::span<std::byte> memory);
    void count_bytes(RecordEnd last);
    Status load_chunk(const SegmentManifest::File& file, bool is_last);
    /// Locates the records of a loaded chunk. `next` is the first slot that is not located yet.
    Status find_records(std::uint32_t chunk, std::size_t bytes, Slot slots, Slot& next);

    const std::size_t alignment_;
    ChunkFiles chunk_files_;
    ChunkedColumn<RecordEnd> ends_;
    ChunkedColumn<std::byte*> bases_;           // by chunk
    ChunkedColumn<std::uint32_t> used_;         // bytes used in each chunk except the last
    std::vector<std::span<std::byte>> chunks_;  // owned by the writer
    std::size_t full_bytes_ = 0;                // total of the chunks before counted_.chunk
    RecordEnd counted_;
    std::atomic<std::size_t> bytes_{0};
    // Owned by the checkpointer.
    std::map<std::uint32_t, SegmentManifest::File> files_;
    std::uint32_t loaded_chunks_ = 0;  // chunks loaded at start-up are never offloaded
};

}  // namespace qdrantd::segment
