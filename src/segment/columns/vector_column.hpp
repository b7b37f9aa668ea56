// SPDX-License-Identifier: Apache-2.0
// The base class of all vector columns. A column holds at most one value per slot for one vector
// name, in memory and in files.
//
// Call load() first if there are files. The writer calls reserve(), then put() for each slot in
// order, before publishing the slots; it may put unpublished slots again. Checkpoints call
// save_vectors(), and background threads call index_pending().
//
// Thread safety: one writer; readers of published slots; background work on any thread, with one
// checkpoint at a time.
// Ownership: owns its memory and files.
// Errors: kIo, kInsufficientStorage. load() returns kChecksum for corrupt files.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <span>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/points/chunked_column.hpp"

namespace qdrantd::segment {

/// Identifies a column and its files.
struct ColumnOptions {
    std::string name;          // the stored name (model/vector_generations.hpp)
    std::uint32_t number = 0;  // appears in file names
    std::string directory;
    Slot first = 0;  // no lower slot has this vector, in memory or in a file
};

class VectorColumn {
  public:
    using Kind = SegmentManifest::Kind;

    /// `params` is null for the kinds that have no dimension.
    VectorColumn(const ColumnOptions& options, Kind kind, const model::VectorParams* params);
    VectorColumn(const VectorColumn&) = delete;
    VectorColumn& operator=(const VectorColumn&) = delete;
    virtual ~VectorColumn() = default;

    [[nodiscard]] const std::string& name() const { return entry_.name; }
    /// The name that clients use.
    [[nodiscard]] std::string configured_name() const;
    [[nodiscard]] std::uint32_t number() const { return entry_.file_number; }
    [[nodiscard]] bool has(Slot slot) const { return present_[slot] != 0; }
    /// The number of live points that have this vector.
    [[nodiscard]] std::uint64_t live() const {
        return static_cast<std::uint64_t>(std::max<std::int64_t>(live_.load(), 0));
    }
    /// Whether the value has the column's kind and dimension.
    [[nodiscard]] virtual bool fits(const model::VectorValue& value) const = 0;
    /// REQUIRES: has(slot).
    [[nodiscard]] virtual model::VectorValue value(Slot slot) const = 0;
    /// The column's RAM usage.
    [[nodiscard]] virtual std::size_t bytes() const = 0;
    /// RAM and expected page cache usage by component, for `end` published slots. The segment adds
    /// the usage of the files.
    [[nodiscard]] virtual model::VectorMemory memory(Slot end) const = 0;
    /// The uncompressed size of the live points' vectors.
    [[nodiscard]] virtual std::uint64_t vector_bytes() const = 0;

    // --- writer ---
    /// Reserves the slots up to `last` for points that lack the vector or have it in a file.
    virtual void reserve_presence(Slot last) { present_.reserve(last); }
    /// Reserves memory for put().
    virtual Status reserve(Slot first, Slot last) = 0;
    /// `value` is null if the point lacks the vector. REQUIRES: the slot is reserved; fits(*value).
    virtual Status put(Slot slot, const model::VectorValue* value) = 0;
    /// For slots whose values were already loaded or replayed.
    void set_present(Slot slot, bool present) { present_[slot] = present ? 1 : 0; }
    /// Updates live() and the column's statistics for points that were published or tombstoned.
    void count_points(std::span<const Slot> added, std::span<const Slot> removed);

    // --- files ---
    virtual Status load(const SegmentManifest& manifest) = 0;
    /// Makes values below `slots` durable. Lists the files and the column itself in `manifest`.
    virtual Status save_vectors(Slot slots, SegmentManifest& manifest) = 0;
    /// Must precede save_vectors(), so that the saved vectors cover the saved graph.
    virtual Status save_graph(bool /*always*/) { return {}; }
    /// Whether an index file that no checkpoint lists yet is in use or being written.
    [[nodiscard]] virtual bool may_use(const std::string& /*file*/) const { return false; }
    /// See Segment::load_some and Segment::is_verified.
    virtual Result<bool> load_some() { return false; }
    [[nodiscard]] virtual bool is_verified() const { return true; }

    // --- index ---
    /// Applies the settings that can change during the life of a collection.
    virtual void configure(const model::CollectionConfig& /*config*/) {}
    /// See Segment::inherit_index_types. `source` has the same name.
    virtual void inherit_index_type(const VectorColumn& /*source*/) {}
    /// See Segment::index_some. `end` is the number of published slots. Returns the number of slots
    /// processed.
    virtual std::size_t index_pending(std::size_t /*limit*/, Slot /*end*/,
                                      const std::function<bool(Slot)>& /*reachable*/) {
        return 0;
    }
    /// The number of slots that index_pending() still has to process.
    [[nodiscard]] virtual std::size_t pending(Slot /*end*/) const { return 0; }
    /// The visibility limit for `prevent_unoptimized`: the end of the indexed slots plus as many
    /// unindexed ones as the indexing threshold allows. kNoSlot if the column defers nothing.
    [[nodiscard]] virtual Slot indexed_until() const { return kNoSlot; }
    /// The number of vectors that are indexed, and that are waiting to be indexed.
    [[nodiscard]] virtual std::uint64_t indexed() const { return 0; }
    [[nodiscard]] virtual std::uint64_t unindexed(Slot end) const { return pending(end); }

  protected:
    /// Describes the column in manifests, apart from its graph.
    [[nodiscard]] const SegmentManifest::Vector& manifest_entry() const { return entry_; }
    /// Starts load(). Returns the column's entry, or null if the manifest predates the column.
    Result<const SegmentManifest::Vector*> begin_load(const SegmentManifest& manifest);
    /// Counts one point that has this vector. `sign` is 1 or -1.
    virtual void count_point(Slot /*slot*/, int /*sign*/) {}

  private:
    SegmentManifest::Vector entry_;
    ChunkedColumn<std::uint8_t> present_;
    std::atomic<std::int64_t> live_{0};
};

}  // namespace qdrantd::segment
