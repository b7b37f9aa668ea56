// SPDX-License-Identifier: Apache-2.0
// The column of one multivector name. A point has any number of inner vectors, encoded in the
// column's datatype, and each inner vector is a node of the graph (decision 0024).
#pragma once

#include <vector>

#include <qdrantd/vector/vector_codec.hpp>

#include "segment/columns/graph_manager.hpp"
#include "segment/columns/inner_vectors.hpp"
#include "segment/columns/variable_length_column.hpp"
#include "segment/search/raw_similarity.hpp"

namespace qdrantd::segment {

class MultiVectorColumn final : public VariableLengthColumn {
  public:
    MultiVectorColumn(const ColumnOptions& options, const model::VectorParams& params,
                      const GraphManager::Tuning& tuning);

    [[nodiscard]] const vec::VectorCodec& codec() const { return codec_; }
    /// The slot's encoded inner vectors, which are contiguous.
    [[nodiscard]] std::span<const std::byte> rows(Slot slot) const noexcept { return record(slot); }
    [[nodiscard]] bool fits(const model::VectorValue& value) const override;
    [[nodiscard]] model::VectorValue value(Slot slot) const override;

    // --- index ---
    /// The nodes are inner vector numbers.
    [[nodiscard]] const GraphManager& graphs() const { return graphs_; }
    [[nodiscard]] GraphManager& graphs() { return graphs_; }
    [[nodiscard]] const InnerVectors& inner() const { return inner_; }
    [[nodiscard]] InnerVectors& inner() { return inner_; }
    /// The size of the live vectors, counted as float32.
    [[nodiscard]] std::uint64_t float_bytes() const {
        return vector_bytes() / codec_.encoded_bytes() * codec_.dimension() * sizeof(float);
    }
    /// All slots below the result are completely indexed in `graph` or need no indexing.
    [[nodiscard]] Slot indexed_end_of(const VectorGraph& graph) const {
        return inner_.complete_below(graph.indexed_end());
    }
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& reachable) override;
    /// Counts inner vectors, plus the slots that are not numbered yet.
    [[nodiscard]] std::size_t pending(Slot end) const override;
    [[nodiscard]] Slot indexed_until() const override;
    [[nodiscard]] std::uint64_t indexed() const override;
    [[nodiscard]] std::uint64_t unindexed(Slot end) const override;
    [[nodiscard]] std::size_t bytes() const override;
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;

    // --- files ---
    Status load(const SegmentManifest& manifest) override;
    Status save_vectors(Slot slots, SegmentManifest& manifest) override;
    Status save_graph(bool always) override { return graphs_.save(always, true); }

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;
    [[nodiscard]] bool offloads_to_disk() const override {
        return graphs_.tuning().quantization.has_value();
    }

  private:
    [[nodiscard]] bool needs_index() const { return graphs_.tuning().wants_index(float_bytes()); }

    const vec::VectorCodec codec_;
    InnerVectors inner_;
    GraphManager graphs_;
};

/// MaxSim: the sum, over the query's inner vectors, of the similarity to the closest stored inner
/// vector.
class MaxSim final : public RawSimilarity {
  public:
    /// REQUIRES: `query` has the column's dimension.
    MaxSim(const model::MultiVector& query, const MultiVectorColumn& column);
    [[nodiscard]] float of(Slot slot) const noexcept override;
    [[nodiscard]] std::size_t cost() const noexcept override;

  private:
    const MultiVectorColumn& column_;
    std::vector<vec::VectorScorer> query_scorers_;
};

}  // namespace qdrantd::segment
