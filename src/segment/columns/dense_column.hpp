// SPDX-License-Identifier: Apache-2.0
// The column of one dense vector name: the vectors by slot, their HNSW graph and their files
// (docs/formats/vector-chunks.md). VectorColumn describes the life cycle.
//
// Thread safety: one writer; readers of published slots; index_pending() and one checkpoint at a
// time on background threads.
// Ownership: owns the vectors, the graph and the files.
// Errors: kIo, kInsufficientStorage. load() and load_some() return kChecksum for corrupt vectors. A
// corrupt graph is discarded and rebuilt.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <span>
#include <string>

#include <qdrantd/segment/segment.hpp>

#include "segment/columns/graph_manager.hpp"
#include "segment/columns/vector_column.hpp"
#include "segment/persist/mapped_chunks.hpp"
#include "segment/persist/startup_chunks.hpp"

namespace qdrantd::segment {

class DenseColumn final : public VectorColumn {
  public:
    struct Options {
        std::string name;  // the stored name
        std::uint32_t number = 0;
        std::string directory;
        model::VectorParams params;
        Slot first = 0;  // no lower slot has this vector, in memory or in a file
    };
    using Tuning = GraphManager::Tuning;

    DenseColumn(const Options& options, const Tuning& tuning);

    [[nodiscard]] std::uint32_t dimension() const { return options_.params.size; }
    [[nodiscard]] model::Distance distance() const { return options_.params.distance; }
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
    Status save_graph(bool always) override { return graphs_.save(always, is_verified()); }
    /// Makes the vectors below `slots` durable and lists them and the graph in `manifest`.
    Status save_vectors(Slot slots, SegmentManifest& manifest) override;

    // --- graph ---
    /// See GraphManager.
    [[nodiscard]] std::shared_ptr<VectorGraph> graph() const { return graphs_.serving(); }
    [[nodiscard]] Tuning tuning() const { return graphs_.tuning(); }
    void configure(const model::CollectionConfig& config) override;
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& reachable) override;
    [[nodiscard]] std::size_t pending(Slot end) const override {
        return graphs_.pending(end, index_wanted());
    }
    [[nodiscard]] Slot indexed_until() const override;
    [[nodiscard]] std::uint64_t indexed() const override { return graphs_.indexed_count(); }
    [[nodiscard]] std::size_t bytes() const override;
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;
    /// Whether the configuration keeps all vectors in RAM: neither on disk nor quantized.
    [[nodiscard]] bool is_resident() const {
        return mapped_ == nullptr && !tuning().quantization.has_value();
    }
    [[nodiscard]] std::uint64_t vector_bytes() const override {
        return live() * dimension() * sizeof(float);
    }

  private:
    DenseColumn(Options options, const Tuning& tuning, std::unique_ptr<MappedChunks> mapped);

    /// Whether searches read quantized vectors and need the originals only for rescoring. Full
    /// chunks are then left to the page cache.
    [[nodiscard]] bool offloads_to_disk() const;
    [[nodiscard]] bool index_wanted() const { return tuning().wants_index(vector_bytes()); }
    [[nodiscard]] std::size_t first_chunk() const { return options_.first / vectors_per_chunk_; }
    /// `slots` is the number of slots in the segment.
    [[nodiscard]] bool chunk_has_vectors(std::size_t chunk, Slot slots) const {
        return slots > options_.first && chunk * vectors_per_chunk_ < slots;
    }
    [[nodiscard]] std::string chunk_name(std::size_t chunk) const;
    Result<bool> verify_some();
    /// Records that the first file of unverified_ is intact.
    void count_verified();
    [[nodiscard]] std::span<std::byte> chunk_bytes(std::size_t chunk, Slot slots);

    const Options options_;
    MappedChunks* const mapped_;  // owned by storage_; null unless the vectors are on disk
    vec::VectorStorage storage_;
    const std::size_t vectors_per_chunk_;
    // Owned by the opening thread, then by load_some().
    StartupChunks startup_chunks_;
    std::span<std::byte> loading_;  // the destination of the next startup chunk
    std::deque<SegmentManifest::File> unverified_;
    std::atomic<bool> is_verified_{true};
    GraphManager graphs_;
    // Owned by the checkpointer.
    OffloadedChunks offloaded_;
    std::vector<SegmentManifest::File> chunk_files_;  // starts with the chunk of options_.first
    SegmentManifest::Vector manifest_entry_;
};

}  // namespace qdrantd::segment
