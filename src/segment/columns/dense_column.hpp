// SPDX-License-Identifier: Apache-2.0
// The column of one dense vector name: the vectors by slot, their files
// (docs/formats/vector-chunks.md), and their HNSW graph or disk-resident index. After a change from
// one index type to the other, the old index serves searches until the new one has caught up.
// load_some() returns kChecksum for corrupt vectors. A corrupt index is discarded and rebuilt.
#pragma once

#include <atomic>
#include <deque>
#include <span>

#include "segment/columns/disk_index.hpp"
#include "segment/columns/graph_manager.hpp"
#include "segment/columns/vector_column.hpp"
#include "segment/persist/chunk_files.hpp"
#include "segment/search/raw_similarity.hpp"
#include "segment/tenants/tenant_graphs.hpp"

namespace qdrantd::segment {

class DenseColumn final : public VectorColumn {
  public:
    DenseColumn(const ColumnOptions& options, const model::VectorParams& params,
                const GraphManager::Tuning& tuning);

    [[nodiscard]] std::uint32_t dimension() const { return storage_.dimension(); }
    [[nodiscard]] model::Distance distance() const { return storage_.codec().distance(); }
    [[nodiscard]] const vec::VectorStorage& vectors() const { return storage_; }
    [[nodiscard]] bool fits(const model::VectorValue& value) const override;
    [[nodiscard]] model::VectorValue value(Slot slot) const override;

    Status reserve(Slot first, Slot last) override;
    Status put(Slot slot, const model::VectorValue* value) override;

    // --- files ---
    Status load(const SegmentManifest& manifest) override;
    Result<bool> load_some() override;
    [[nodiscard]] bool is_verified() const override {
        return is_verified_.load(std::memory_order_relaxed);
    }
    Status save_graph(bool always) override;
    [[nodiscard]] bool may_use(const std::string& file) const override {
        return disk_index_.may_use(file);
    }
    Status save_vectors(Slot slots, SegmentManifest& manifest) override;

    // --- graph ---
    [[nodiscard]] const GraphManager& graphs() const { return graphs_; }
    [[nodiscard]] GraphManager& graphs() { return graphs_; }
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& reachable) override;
    [[nodiscard]] std::size_t pending(Slot end) const override;
    [[nodiscard]] const DiskIndex& disk_index() const { return disk_index_; }
    void inherit_index_type(const VectorColumn& source) override;
    [[nodiscard]] Slot indexed_until() const override;
    [[nodiscard]] std::uint64_t indexed() const override;
    [[nodiscard]] std::size_t bytes() const override;
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;
    /// Whether searches never wait for the disk: no vectors and no index are read from files.
    [[nodiscard]] bool is_resident() const {
        return !files_.on_disk() && !graphs_.tuning().quantization && !disk_index_.exists();
    }
    [[nodiscard]] std::uint64_t vector_bytes() const override {
        return live() * dimension() * sizeof(float);
    }
    [[nodiscard]] bool needs_index() const { return graphs_.tuning().wants_index(vector_bytes()); }

    // --- maintained by SearchOptimizer ---
    [[nodiscard]] const TenantGraphs& tenants() const { return tenants_; }
    [[nodiscard]] TenantGraphs& tenants() { return tenants_; }
    [[nodiscard]] TenantGraphs::Settings tenant_settings() const {
        return TenantGraphs::Settings::of(graphs_, dimension(), needs_index());
    }
    /// Applies to the graph of the whole column.
    [[nodiscard]] const EfCalibration& calibration() const { return calibration_; }
    [[nodiscard]] EfCalibration& calibration() { return calibration_; }

  private:
    /// Whether searches read quantized vectors and need the originals only for rescoring. Full
    /// chunks are then left to the page cache.
    [[nodiscard]] bool offloads_to_disk() const;
    /// All slots below the result are in the serving graph.
    [[nodiscard]] Slot graph_end() const;
    /// Whether the index of the type that the column no longer builds has become useless.
    [[nodiscard]] bool has_superseded_index() const;
    void drop_superseded_index();
    [[nodiscard]] std::size_t first_chunk() const {
        return manifest_entry().first / vectors_per_chunk_;
    }
    /// `slots` is the number of slots in the segment.
    [[nodiscard]] bool chunk_has_vectors(std::size_t chunk, Slot slots) const {
        return slots > manifest_entry().first && chunk * vectors_per_chunk_ < slots;
    }
    /// Returns the files of the chunks that were mapped instead of read, which are unverified.
    Result<std::vector<const SegmentManifest::File*>> load_chunks(const SegmentManifest& manifest);
    Result<bool> verify_some();
    /// Records that the first file of unverified_ is intact.
    void count_verified();
    [[nodiscard]] std::span<std::byte> chunk_bytes(std::size_t chunk, Slot slots);

    vec::VectorStorage storage_;
    ChunkFiles& files_;  // owned by storage_
    const std::size_t vectors_per_chunk_;
    // Owned by the opening thread, then by load_some().
    std::span<std::byte> loading_;  // the destination of the next preloaded chunk
    std::deque<SegmentManifest::File> unverified_;
    std::atomic<bool> is_verified_{true};
    GraphManager graphs_;
    DiskIndex disk_index_;
    EfCalibration calibration_{storage_};
    TenantGraphs tenants_{storage_, files_.directory()};
    // Owned by the checkpointer.
    std::vector<SegmentManifest::File> chunk_files_;  // starts with first_chunk()
};

/// The similarity of one query to the vectors of a dense column.
class DenseSimilarity final : public RawSimilarity {
  public:
    /// REQUIRES: `query` has the column's dimension.
    DenseSimilarity(const model::DenseVector& query, const DenseColumn& column)
        : storage_(column.vectors()), scorer_(storage_.codec()) {
        QD_ASSERT(query.size() == column.dimension());
        scorer_.set_vector(query.data());
    }
    [[nodiscard]] float of(Slot slot) const noexcept override {
        return scorer_.raw(storage_.encoded(slot));
    }

  private:
    const vec::VectorStorage& storage_;
    vec::VectorScorer scorer_;
};

}  // namespace qdrantd::segment
