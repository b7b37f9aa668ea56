// SPDX-License-Identifier: Apache-2.0
// Base class for vectors whose length differs between points. Each value is one record
// (record_storage.hpp), and subclasses define its encoding.
#pragma once

#include <span>

#include "segment/columns/record_storage.hpp"
#include "segment/columns/vector_column.hpp"

namespace qdrantd::segment {

class VariableLengthColumn : public VectorColumn {
  public:
    /// `alignment` and `on_disk` apply to the records.
    VariableLengthColumn(const ColumnOptions& options, Kind kind, const model::VectorParams* params,
                         std::size_t alignment, bool on_disk)
        : VectorColumn(options, kind, params),
          storage_(options.directory, options.number, alignment, on_disk) {}

    [[nodiscard]] std::size_t bytes() const override { return storage_.resident_bytes(); }
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;
    [[nodiscard]] std::uint64_t vector_bytes() const override {
        return static_cast<std::uint64_t>(std::max<std::int64_t>(live_bytes_.load(), 0));
    }
    /// Also reserves record positions, because a checkpoint reads them even if no record exists.
    void reserve_presence(Slot last) override {
        VectorColumn::reserve_presence(last);
        storage_.reserve(last);
    }
    Status reserve(Slot /*first*/, Slot last) override {
        reserve_presence(last);
        return {};
    }
    Status put(Slot slot, const model::VectorValue* value) override;
    Status load(const SegmentManifest& manifest) override;
    Status save_vectors(Slot slots, SegmentManifest& manifest) override;
    /// Unlike has(), this is true for loaded values even before set_present() is called.
    [[nodiscard]] bool has_record(Slot slot) const { return storage_.has_record(slot); }

  protected:
    [[nodiscard]] std::span<const std::byte> record(Slot slot) const noexcept {
        return storage_.at(slot);
    }
    [[nodiscard]] virtual std::size_t record_bytes(const model::VectorValue& value) const = 0;
    virtual void encode(const model::VectorValue& value, std::span<std::byte> record) const = 0;
    /// Whether searches use an in-memory substitute, so that records can be left to their files.
    [[nodiscard]] virtual bool offloads_to_disk() const { return false; }
    void count_point(Slot slot, int sign) override {
        live_bytes_.fetch_add(sign * std::ssize(record(slot)), std::memory_order_relaxed);
    }

  private:
    RecordStorage storage_;
    std::atomic<std::int64_t> live_bytes_{0};
};

}  // namespace qdrantd::segment
