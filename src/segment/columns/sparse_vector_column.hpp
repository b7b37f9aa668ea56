// SPDX-License-Identifier: Apache-2.0
// The column of one sparse vector name: the vectors by slot and an inverted index over them. The
// index consists of posting lists for consecutive slot ranges, and the few slots after the last
// range are scanned. New ranges are built in the background and merged with their predecessors, so
// that there are few ranges and all but the last ones have the maximum size. Postings store weights
// in the index's datatype and are rebuilt when it changes. They are never persisted.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/index/sparse_index.hpp>

#include "segment/columns/variable_length_column.hpp"

namespace qdrantd::segment {

class SparseVectorColumn final : public VariableLengthColumn {
  public:
    using Lists = std::vector<std::shared_ptr<const index::SparsePostings>>;

    SparseVectorColumn(const ColumnOptions& options, const model::SparseVectorParams& params);

    [[nodiscard]] index::SparseVectorView row(Slot slot) const noexcept;
    [[nodiscard]] bool fits(const model::VectorValue& value) const override;
    [[nodiscard]] model::VectorValue value(Slot slot) const override;
    [[nodiscard]] std::size_t bytes() const override;

    /// Applies the index's datatype, but not the IDF modifier; see start_counting().
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& reachable) override;
    [[nodiscard]] std::size_t pending(Slot end) const override;
    [[nodiscard]] std::uint64_t indexed() const override { return live(); }
    [[nodiscard]] std::uint64_t unindexed(Slot /*end*/) const override { return 0; }

    /// The ranges start at slot 0 and have no gaps.
    [[nodiscard]] std::shared_ptr<const Lists> lists() const { return *lists_.read(); }
    /// Whether queries are weighted by inverse document frequency.
    [[nodiscard]] bool uses_idf() const { return counts_.read()->has_value(); }
    /// The number of live points that have the dimension; 0 without IDF.
    [[nodiscard]] std::uint32_t count(std::uint32_t dimension) const;
    /// Switches IDF on or off. `live` lists the live slots. REQUIRES: the writer is paused.
    void start_counting(std::span<const Slot> live);
    void stop_counting() { counts_.lock()->reset(); }

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;
    void count_point(Slot slot, int sign) override;

  private:
    /// Rebuilds one range whose datatype is outdated, and returns its number of slots.
    std::size_t rebuild_one_list(const index::SparsePostings::RowOf& row_of);

    std::atomic<model::Datatype> datatype_;  // the datatype of the weights in postings
    const index::SparsePostings::Bounds bounds_;
    std::mutex building_;
    Guarded<std::shared_ptr<const Lists>> lists_;
    std::atomic<Slot> covered_{0};
    Guarded<std::optional<index::DimensionCounts>> counts_;  // empty without IDF
};

}  // namespace qdrantd::segment
