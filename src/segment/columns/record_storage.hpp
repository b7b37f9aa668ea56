// SPDX-License-Identifier: Apache-2.0
// Records of any length by slot: append-only, in chunks that never move, so readers need no lock.
// How to use: the writer reserve()s places and then calls add() or skip() for every slot, in order;
// slots that were not published may be written again, from the first of them on. load() before
// anything else when there are files; save() at checkpoints. Thread safety: one writer; readers of
// published slots; one checkpointer. Ownership: owns memory and files. Errors: kIo,
// kInsufficientStorage; load gives kChecksum for damage. Format: docs/formats/vector-records.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/points/chunked_column.hpp"
#include "segment/persist/mapped_chunks.hpp"
#include "segment/persist/startup_chunks.hpp"

namespace qdrantd::segment {

class RecordStorage {
  public:
    struct Options {
        std::string directory;
        std::uint32_t number = 0;   // in file names
        std::size_t alignment = 4;  // of records, in memory and in files; a power of two up to 64
        bool on_disk = false;       // in mapped files rather than in memory
    };
    explicit RecordStorage(Options options);

    /// Empty for a slot without a record, and for a record of no bytes.
    [[nodiscard]] std::span<const std::byte> at(Slot slot) const noexcept;
    [[nodiscard]] bool has_record(Slot slot) const noexcept {
        return places_[slot] != before(slot);
    }
    /// Of all records, dead ones included.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool on_disk() const { return options_.on_disk; }
    /// Of these, what is read from files though it is not to stay on disk, and what is neither.
    [[nodiscard]] std::size_t mapped_bytes() const;
    [[nodiscard]] std::size_t resident_bytes() const;

    void reserve(Slot last) { places_.reserve(last); }
    /// Memory for the record of `slot`, to be filled at once.
    Result<std::span<std::byte>> add(Slot slot, std::size_t bytes);
    void skip(Slot slot) { places_[slot] = before(slot); }

    /// Those of slots below manifest.slots.
    Status load(const SegmentManifest& manifest);
    /// `offloads_to_disk`: full chunks are to be read from their files from now on.
    Status save(Slot slots, SegmentManifest& manifest, bool offloads_to_disk = false);

  private:
    /// Where the record of a slot ends. It begins where that of the slot before ends, or with its
    /// chunk.
    struct Place {
        std::uint32_t chunk = 0;
        std::uint32_t end = 0;
        bool operator==(const Place&) const = default;
    };
    struct Chunk {
        std::byte* base = nullptr;
        std::size_t capacity = 0;
    };
    [[nodiscard]] Place before(Slot slot) const noexcept {
        return slot == 0 ? Place() : places_[slot - 1];
    }
    /// Bytes that a record takes.
    [[nodiscard]] std::size_t aligned_size(std::size_t bytes) const;
    /// A chunk behind the last one, with room for `bytes` at least.
    Status add_chunk(std::size_t bytes);
    void count_bytes(Place last);
    Status load_chunk(const SegmentManifest::File& file, bool is_last);
    /// Finds the records of a loaded chunk. `next`: slots below have their places.
    Status find_records(std::uint32_t chunk, std::size_t bytes, Slot slots, Slot& next);

    const Options options_;
    MappedChunks* mapped_ = nullptr;  // is source_, of records on disk
    std::unique_ptr<vec::ChunkSource> source_;
    StartupChunks startup_chunks_;
    ChunkedColumn<Place> places_;
    ChunkedColumn<std::byte*> bases_;    // of the chunks
    ChunkedColumn<std::uint32_t> used_;  // bytes of the chunks but the last
    std::vector<Chunk> chunks_;          // of the writer
    std::size_t full_bytes_ = 0;         // in chunks before that of counted_
    Place counted_;
    std::atomic<std::size_t> bytes_{0};
    // Of the checkpointer.
    std::map<std::uint32_t, SegmentManifest::File> files_;
    OffloadedChunks offloaded_;
    std::uint32_t loaded_chunks_ = 0;  // their memory is not to be handed over
};

}  // namespace qdrantd::segment
