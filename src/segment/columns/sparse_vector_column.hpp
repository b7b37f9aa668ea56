// SPDX-License-Identifier: Apache-2.0
// The sparse vectors of one name: rows by slot and inverted lists over them. Lists cover the slots
// up to some point; the few behind it are compared one by one. New lists are made in the background
// and join the ones before them, so that there are few, of full size but for the last. They keep
// weights in the datatype of the index, and are made anew when that changes. Nothing of them is in
// files. Thread safety, ownership, errors: as vector_column.hpp.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/index/sparse_index.hpp>

#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

class SparseVectorColumn final : public VariableLengthColumn {
  public:
    using Lists = std::vector<std::shared_ptr<const index::SparsePostings>>;

    struct Options {
        std::string name;  // as stored
        std::uint32_t number = 0;
        std::string directory;
        model::SparseVectorParams params;
    };
    explicit SparseVectorColumn(const Options& options);

    [[nodiscard]] index::SparseVectorView row(Slot slot) const noexcept;
    [[nodiscard]] bool fits(const model::VectorValue& value) const override;
    [[nodiscard]] model::VectorValue value(Slot slot) const override;
    [[nodiscard]] std::size_t bytes() const override;

    void on_point_added(Slot slot) override;
    void on_point_removed(Slot slot) override;

    /// The datatype of the lists. The segment switches counting, for it knows the live points.
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                     const std::function<bool(Slot)>& reachable) override;
    [[nodiscard]] std::size_t pending(Slot end) const override;
    [[nodiscard]] std::uint64_t indexed() const override { return live(); }
    [[nodiscard]] std::uint64_t unindexed(Slot /*end*/) const override { return 0; }

    /// From slot 0 on, without gaps.
    [[nodiscard]] std::shared_ptr<const Lists> lists() const { return *lists_.read(); }
    /// Are queries weighted by how rare their dimensions are?
    [[nodiscard]] bool uses_idf() const { return counts_.read()->has_value(); }
    /// Of live points; 0 without idf.
    [[nodiscard]] std::uint32_t count(std::uint32_t dimension) const;
    /// Begins to count, with nothing, or stops it. REQUIRES: the writer waits.
    void set_counting(bool wanted);
    /// Of a live point that on_point_added() did not count.
    void count_dimensions(Slot slot);

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;

  private:
    /// Makes one list anew whose datatype is not the one that is wanted. Returns its slots.
    std::size_t rebuild_one_list(const index::SparsePostings::RowOf& row_of);

    std::atomic<model::Datatype> datatype_;  // of weights in lists
    const index::SparsePostings::Bounds bounds_;
    std::mutex building_;
    Guarded<std::shared_ptr<const Lists>> lists_;
    std::atomic<Slot> covered_{0};
    Guarded<std::optional<index::DimensionCounts>> counts_;  // none without idf
};

}  // namespace qdrantd::segment
