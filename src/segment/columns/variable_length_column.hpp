// SPDX-License-Identifier: Apache-2.0
// Vectors whose length differs from point to point, each a record (record_rows.hpp). Kinds say how
// a value becomes bytes. Thread safety, ownership, errors: as vector_column.hpp.
#pragma once

#include <span>
#include <utility>

#include "segment/columns/record_storage.hpp"
#include "segment/columns/vector_column.hpp"

namespace qdrantd::segment {

class VariableLengthColumn : public VectorColumn {
  public:
    /// `self`: as manifests are to list it.
    VariableLengthColumn(SegmentManifest::Vector self, RecordStorage::Options rows)
        : VectorColumn(self.name, self.file_number),
          self_(std::move(self)),
          rows_(std::move(rows)) {}

    [[nodiscard]] std::size_t bytes() const override { return rows_.resident_bytes(); }
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;
    [[nodiscard]] std::uint64_t vector_bytes() const override {
        return static_cast<std::uint64_t>(std::max<std::int64_t>(live_bytes_.load(), 0));
    }
    void on_point_added(Slot slot) override { count_bytes(slot, 1); }
    void on_point_removed(Slot slot) override { count_bytes(slot, -1); }
    /// A checkpoint asks where records end, also before there is any.
    void reserve_presence(Slot last) override {
        VectorColumn::reserve_presence(last);
        rows_.reserve(last);
    }
    Status reserve(Slot /*first*/, Slot last) override {
        reserve_presence(last);
        return {};
    }
    Status put(Slot slot, const model::VectorValue* value) override;
    Status load(const SegmentManifest& manifest) override;
    Status save_vectors(Slot slots, SegmentManifest& manifest) override;
    /// True for values in files before set_present() was called, too.
    [[nodiscard]] bool has_record(Slot slot) const { return rows_.has_record(slot); }

  protected:
    [[nodiscard]] std::span<const std::byte> record(Slot slot) const noexcept {
        return rows_.at(slot);
    }
    [[nodiscard]] virtual std::size_t record_bytes(const model::VectorValue& value) const = 0;
    virtual void encode(const model::VectorValue& value, std::span<std::byte> record) const = 0;
    /// Whether something else in memory stands for the records, which are left to their files then.
    [[nodiscard]] virtual bool offloads_to_disk() const { return false; }
    /// Enters the file of an index, where there is one.
    virtual void list_graph(SegmentManifest::Vector& /*self*/,
                            SegmentManifest& /*manifest*/) const {}

  private:
    void count_bytes(Slot slot, std::int64_t times) {
        live_bytes_.fetch_add(times * static_cast<std::int64_t>(record(slot).size()),
                              std::memory_order_relaxed);
    }

    const SegmentManifest::Vector self_;
    RecordStorage rows_;
    std::atomic<std::int64_t> live_bytes_{0};
};

}  // namespace qdrantd::segment
