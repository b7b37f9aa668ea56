// SPDX-License-Identifier: Apache-2.0
// One dense vector name of a segment: rows by slot, which slots have one, the graph over them, and
// their files (docs/formats/vector-chunks.md).
// How to use: the writer reserve()s and put()s slots before they are published; readers use rows(),
// has() and graph(); load() before anything else when there are files; save_vectors() and save_graph()
// at checkpoints. Thread safety: one writer; readers of published slots; checkpoints and index_pending()
// from background threads, one checkpoint at a time. Ownership: owns rows, graph and files. Errors:
// kIo, kInsufficientStorage; load and load_some give kChecksum for damaged rows; a damaged graph is
// dropped, and linked anew.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <span>
#include <string>

#include <qdrantd/segment/segment.hpp>

#include "segment/persist/mapped_chunks.hpp"
#include "segment/persist/startup_chunks.hpp"
#include "segment/columns/vector_column.hpp"
#include "segment/columns/graph_manager.hpp"

namespace qdrantd::segment {

class DenseColumn final : public VectorColumn {
  public:
    struct Options {
        std::string name;  // as stored
        std::uint32_t number = 0;
        std::string directory;
        model::VectorParams params;
        Slot first = 0;  // no point in a slot below has one, nor has any file
    };
    using Tuning = GraphManager::Tuning;

    DenseColumn(const Options& options, const Tuning& tuning);

    [[nodiscard]] std::uint32_t dimension() const { return options_.params.size; }
    [[nodiscard]] model::Distance distance() const { return options_.params.distance; }
    [[nodiscard]] const vec::VectorStorage& rows() const { return rows_; }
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
    /// Makes rows below `slots` durable. Lists rows, graph and the field itself in `manifest`.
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
    [[nodiscard]] std::uint64_t indexed() const override { return graphs_.linked(); }
    [[nodiscard]] std::size_t bytes() const override;
    [[nodiscard]] model::VectorMemory memory(Slot end) const override;
    /// Neither rows nor codes are left to files by the configuration.
    [[nodiscard]] bool is_resident() const {
        return mapped_ == nullptr && !tuning().quantization.has_value();
    }
    [[nodiscard]] std::uint64_t vector_bytes() const override {
        return live() * dimension() * sizeof(float);
    }

  private:
    DenseColumn(Options options, const Tuning& tuning, std::unique_ptr<MappedChunks> mapped);

    /// Whether searches read codes in place of the rows, but for the few best: then full chunks are
    /// left to the system's cache.
    [[nodiscard]] bool offloads_to_disk() const;
    [[nodiscard]] bool index_wanted() const { return tuning().wants_index(vector_bytes()); }
    [[nodiscard]] std::size_t first_chunk() const { return options_.first / vectors_per_chunk_; }
    /// Of `slots` slots.
    [[nodiscard]] bool chunk_has_vectors(std::size_t chunk, Slot slots) const {
        return slots > options_.first && chunk * vectors_per_chunk_ < slots;
    }
    [[nodiscard]] std::string chunk_name(std::size_t chunk) const;
    Result<bool> verify_some();
    /// The first of unverified_ is whole.
    void count_verified();
    [[nodiscard]] std::span<std::byte> chunk_bytes(std::size_t chunk, Slot slots);

    const Options options_;
    MappedChunks* const mapped_;  // owned by rows_; nullptr for resident rows
    vec::VectorStorage rows_;
    const std::size_t vectors_per_chunk_;
    // Of the opening, then of load_some():
    StartupChunks startup_chunks_;
    std::span<std::byte> loading_;  // memory for the next of them
    std::deque<SegmentManifest::File> unverified_;
    std::atomic<bool> is_verified_{true};
    GraphManager graphs_;
    // Of the checkpointer.
    OffloadedChunks offloaded_;
    std::vector<SegmentManifest::File> row_files_;  // from the chunk of the first slot on
    SegmentManifest::Vector self_;                  // as manifests list it
};

}  // namespace qdrantd::segment
