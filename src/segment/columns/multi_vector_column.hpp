// SPDX-License-Identifier: Apache-2.0
// The multivectors of one name: any number of rows for each point, as the datatype stores them, and
// the graph and codes of all these rows, each of them a node
// (docs/decisions/0024-multivectors-by-their-rows.md). Thread safety, ownership, errors: as
// vector_column.hpp.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/vector/vector_codec.hpp>

#include "segment/columns/inner_vectors.hpp"
#include "segment/search/raw_similarity.hpp"
#include "segment/columns/variable_length_column.hpp"
#include "segment/columns/graph_manager.hpp"

namespace qdrantd::segment {

class MultiVectorColumn final : public VariableLengthColumn {
  public:
    struct Options {
        std::string name;  // as stored
        std::uint32_t number = 0;
        std::string directory;
        model::VectorParams params;
    };
    MultiVectorColumn(const Options& options, const GraphManager::Tuning& tuning);

    [[nodiscard]] const vec::VectorCodec& codec() const { return codec_; }
    /// One after the other.
    [[nodiscard]] std::span<const std::byte> rows(Slot slot) const noexcept { return record(slot); }
    [[nodiscard]] bool fits(const model::VectorValue& value) const override;
    [[nodiscard]] model::VectorValue value(Slot slot) const override;

    // --- index ---
    /// See GraphManager; nodes are the numbers of inner rows.
    [[nodiscard]] std::shared_ptr<VectorGraph> graph() const { return graphs_.serving(); }
    [[nodiscard]] GraphManager::Tuning tuning() const { return graphs_.tuning(); }
    [[nodiscard]] const InnerVectors& inner() const { return inner_; }
    /// What live points have, as floats.
    [[nodiscard]] std::uint64_t float_bytes() const {
        return vector_bytes() / codec_.encoded_bytes() * codec_.dimension() * sizeof(float);
    }
    /// All points in slots below it have their rows in `graph`, or need none.
    [[nodiscard]] Slot indexed_end_of(const VectorGraph& graph) const {
        return inner_.complete_below(graph.indexed_end());
    }
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                     const std::function<bool(Slot)>& reachable) override;
    /// Rows, or slots whose rows were not looked at.
    [[nodiscard]] std::size_t pending(Slot end) const override;
    [[nodiscard]] Slot indexed_until() const override;
    [[nodiscard]] std::uint64_t indexed() const override;
    [[nodiscard]] std::uint64_t unindexed(Slot end) const override;
    [[nodiscard]] std::size_t bytes() const override;
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;

    // --- files ---
    Status load(const SegmentManifest& manifest) override;
    Status save_graph(bool always) override { return graphs_.save(always, true); }

  protected:
    [[nodiscard]] std::size_t record_bytes(const model::VectorValue& value) const override;
    void encode(const model::VectorValue& value, std::span<std::byte> record) const override;
    [[nodiscard]] bool offloads_to_disk() const override {
        return graphs_.tuning().quantization.has_value();
    }
    void list_graph(SegmentManifest::Vector& self, SegmentManifest& manifest) const override {
        graphs_.list(self, manifest);
    }

  private:
    [[nodiscard]] bool index_wanted() const { return tuning().wants_index(float_bytes()); }

    const vec::VectorCodec codec_;
    InnerVectors inner_;
    GraphManager graphs_;
};

/// The sum, over the given rows, of the similarity of each to the stored row that is closest to it
/// (spec search.md §4).
class MaxSim final : public RawSimilarity {
  public:
    /// REQUIRES: `given` fits.
    MaxSim(const model::MultiVector& given, const MultiVectorColumn& field);
    [[nodiscard]] float of(Slot slot) const noexcept override;
    [[nodiscard]] std::size_t cost() const noexcept override;

  private:
    const MultiVectorColumn& field_;
    std::vector<vec::VectorScorer> given_;
};

}  // namespace qdrantd::segment
