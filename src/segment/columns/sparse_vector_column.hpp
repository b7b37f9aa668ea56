// SPDX-License-Identifier: Apache-2.0
// The column of one sparse vector name: the vectors by slot and an inverted index over them. The
// index consists of posting lists for consecutive slot ranges, and the few slots after the last
// range are scanned. New ranges are built in the background and merged with their predecessors, so
// that there are few ranges and all but the last ones have the maximum size. Postings store weights
// in the index's datatype and are rebuilt when it changes. They are never persisted.
// Thread safety, ownership and errors: see vector_column.hpp.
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
        std::string name;  // the stored name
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

    /// Applies the index's datatype. The segment switches IDF counting, as it knows the live
    /// points.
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
    /// Starts counting from zero, or stops counting. REQUIRES: the writer is paused.
    void set_counting(bool wanted);
    /// Counts a live point that on_point_added() did not count.
    void count_dimensions(Slot slot);

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;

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
