// SPDX-License-Identifier: Apache-2.0
// What all kinds of vectors of a segment have in common: the slots have a value of one name or
// none, in memory and in files. How to use: the writer reserve()s slots, then put()s each of them,
// in order, before they are published; what was not published may be put again. load() before
// anything else when there are files; save_vectors() at checkpoints; index_pending() in the background where
// the kind has an index that grows. Thread safety: one writer; readers of published slots;
// background work from any thread, one checkpoint at a time. Ownership: owns memory and files.
// Errors: kIo, kInsufficientStorage; load gives kChecksum for damaged files.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/point/vector.hpp>

#include "segment/points/chunked_column.hpp"

namespace qdrantd::segment {

class VectorColumn {
  public:
    /// `name` as stored (model/vector_generations.hpp); `number`: in the names of its files.
    VectorColumn(std::string name, std::uint32_t number)
        : name_(std::move(name)), number_(number) {}
    VectorColumn(const VectorColumn&) = delete;
    VectorColumn& operator=(const VectorColumn&) = delete;
    virtual ~VectorColumn() = default;

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] std::uint32_t number() const { return number_; }
    [[nodiscard]] bool has(Slot slot) const { return present_[slot] != 0; }
    /// Live points that have it.
    [[nodiscard]] std::uint64_t live() const {
        return static_cast<std::uint64_t>(std::max<std::int64_t>(live_.load(), 0));
    }
    /// Is it a value that this name takes?
    [[nodiscard]] virtual bool fits(const model::VectorValue& value) const = 0;
    /// REQUIRES: has(slot).
    [[nodiscard]] virtual model::VectorValue value(Slot slot) const = 0;
    /// Memory it takes.
    [[nodiscard]] virtual std::size_t bytes() const = 0;
    /// The same by part, with what is expected of the files' cache, for `end` published slots. What
    /// the files have is for the segment to add.
    [[nodiscard]] virtual model::VectorMemory memory(Slot end) const = 0;
    /// Of the numbers that live points have.
    [[nodiscard]] virtual std::uint64_t vector_bytes() const = 0;

    // --- writer ---
    /// Slots up to `last`, whose points lack it or have it in files.
    virtual void reserve_presence(Slot last) { present_.reserve(last); }
    /// Memory for what put() writes.
    virtual Status reserve(Slot first, Slot last) = 0;
    /// Null: the point lacks it. REQUIRES: reserve() of the slot; the value fits.
    virtual Status put(Slot slot, const model::VectorValue* value) = 0;
    /// For slots whose values are loaded or replayed already.
    void set_present(Slot slot, bool present) { present_[slot] = present ? 1 : 0; }
    void count_live(std::int64_t change) { live_.fetch_add(change, std::memory_order_relaxed); }
    /// A point that has it is shown to readers, or no more: for statistics of the values.
    virtual void on_point_added(Slot /*slot*/) {}
    virtual void on_point_removed(Slot /*slot*/) {}

    // --- files ---
    virtual Status load(const SegmentManifest& manifest) = 0;
    /// Makes values below `slots` durable. Lists the files and the column itself in `manifest`.
    virtual Status save_vectors(Slot slots, SegmentManifest& manifest) = 0;
    /// Before save_vectors(), so that the rows cover what is indexed.
    virtual Status save_graph(bool /*always*/) { return {}; }
    /// See Segment::load_some and Segment::is_verified.
    virtual Result<bool> load_some() { return false; }
    [[nodiscard]] virtual bool is_verified() const { return true; }

    // --- index ---
    /// What may change while the collection lives.
    virtual void configure(const model::CollectionConfig& config) = 0;
    /// See Segment::index_some; `end` is the number of published slots. Returns the slots it dealt
    /// with.
    virtual std::size_t index_pending(std::size_t /*limit*/, Slot /*end*/,
                             const std::function<bool(Slot)>& /*reachable*/) {
        return 0;
    }
    /// Slots that index_pending() would still deal with.
    [[nodiscard]] virtual std::size_t pending(Slot /*end*/) const { return 0; }
    /// Few slots below this one wait for an index that is to serve them: as many as are compared
    /// one by one where there is none.
    [[nodiscard]] virtual Slot indexed_until() const { return kNoSlot; }
    /// Vectors that an index serves, and those that it is to serve and does not yet.
    [[nodiscard]] virtual std::uint64_t indexed() const = 0;
    [[nodiscard]] virtual std::uint64_t unindexed(Slot end) const { return pending(end); }

  private:
    const std::string name_;
    const std::uint32_t number_;
    ChunkedColumn<std::uint8_t> present_;
    std::atomic<std::int64_t> live_{0};
};

}  // namespace qdrantd::segment
