// SPDX-License-Identifier: Apache-2.0
// Manages the HNSW graph of one vector name: the graph that serves searches, its replacement while
// a change of settings is applied, and their files. Nodes have ascending numbers, which are slots
// or, for multivectors, inner vector numbers (inner_vectors.hpp).
//
// Call load() first if there is a saved graph, index_pending() from background threads while
// pending() is nonzero, and save() followed by list() at checkpoints.
//
// Thread safety: all methods are thread-safe, but only one checkpoint may run at a time.
// Ownership: owns the graphs and their files, and borrows the vectors.
// Errors: kIo, kInsufficientStorage. Corrupt graphs and quantized vectors are rebuilt.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/index/hnsw_compaction.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

#include "segment/columns/vector_graph.hpp"
#include "segment/persist/quantized_files.hpp"

namespace qdrantd::segment {

/// Whether the original vectors are kept in mapped files rather than in RAM.
bool stays_on_disk(const model::VectorParams& params);

class GraphManager {
  public:
    struct Options {
        std::uint32_t number = 0;  // the column's file number
        std::string directory;
        bool on_disk = false;  // applies to the vectors and, by default, to the quantized vectors
        std::uint64_t (*free_memory)() = memory_headroom;  // replaced by tests
    };
    /// The settings that can change during the life of a collection.
    struct Tuning {
        std::uint64_t m = 16;
        std::uint64_t ef_construct = 100;
        std::uint64_t full_scan_kib = 10000;
        std::uint64_t indexing_kib = 10000;  // 0 disables indexing
        /// If set, searches read quantized vectors and the originals are left to the page cache.
        std::optional<model::QuantizationConfig> quantization;
        /// The indexing threshold even while optimizers are switched off, since deferred points
        /// keep waiting for their index then.
        std::uint64_t deferral_kib = 10000;
        /// The `m` of tenant graphs, or 0. If set, vectors are quantized for scans even with m = 0.
        std::uint64_t payload_m = 0;
        bool disk_index = false;  // see model::selects_disk_index()
        /// `vector` is the name that clients use.
        static Tuning of(const model::CollectionConfig& config, const std::string& vector);
        /// Whether live vectors of this size, counted as float32, need an index.
        [[nodiscard]] bool wants_index(std::uint64_t bytes) const;
        /// Whether live vectors of this size make `prevent_unoptimized` defer new points.
        [[nodiscard]] bool defers(std::uint64_t bytes) const {
            return deferral_kib != 0 && bytes > deferral_kib * 1024;
        }
        /// See VectorColumn::indexed_until(). `point_bytes` is the size of one point's vector.
        [[nodiscard]] Slot indexed_until(Slot indexed_end, std::uint64_t point_bytes) const;
    };

    GraphManager(Options options, const vec::VectorStorage& rows, const Tuning& tuning);

    [[nodiscard]] Tuning tuning() const { return *tuning_.read(); }
    void set_tuning(const Tuning& tuning);
    /// Replaces the graph by an empty one.
    void clear();
    [[nodiscard]] index::HnswOptions hnsw_options(const Tuning& tuning) const;
    /// Null if no index is configured. With m = 0, the graph holds only quantized vectors.
    [[nodiscard]] std::shared_ptr<VectorGraph> serving() const { return graphs_.read()->serving; }
    /// The number of vectors in the serving graph; 0 if it has no edges.
    [[nodiscard]] std::uint64_t indexed_count() const;
    [[nodiscard]] std::size_t bytes() const;
    /// Adds the memory of the edges and the quantized vectors.
    void add_memory(model::VectorMemory& use) const;

    /// Requantizes outdated vectors and, if `grows`, indexes the vectors below `end` that
    /// `is_indexable` accepts. Returns the number of vectors processed, at most `limit`.
    std::size_t index_pending(std::size_t limit, Slot end,
                              const std::function<bool(Slot)>& is_indexable, bool grows);
    /// The first vector that index_pending() has not processed yet.
    [[nodiscard]] Slot next() const;
    /// The number of vectors that index_pending() still has to process.
    [[nodiscard]] std::size_t pending(Slot end, bool grows) const;

    // --- compaction ---
    /// Whether searches read quantized vectors, or are expected to once the graph exists.
    [[nodiscard]] bool uses_quantization() const;
    void expect_quantization(bool expected) { expects_quantization_ = expected; }
    /// See index::HnswCompaction::begin(). REQUIRES: nothing has been indexed.
    [[nodiscard]] std::unique_ptr<index::HnswCompaction> begin_compaction(
        const VectorGraph& source, std::vector<Slot> new_nodes) const;
    /// Serves the compacted graph. REQUIRES: nothing has been indexed, and the tuning is unchanged.
    void finish_compaction(index::HnswCompaction& compaction);

    // --- files ---
    /// `rows` is the number of vectors in the checkpoint.
    void load(const SegmentManifest& manifest, const SegmentManifest::Vector& saved, Slot rows);
    /// Writes the graph if it grew by a tenth or, with `always`, if it grew at all. Quantized
    /// vectors are written only with `with_quantized`, as those of unverified vectors may be wrong.
    Status save(bool always, bool with_quantized);
    /// Adds the most recently saved files to the manifest.
    void list(SegmentManifest::Vector& entry, SegmentManifest& manifest) const;

  private:
    struct Graphs {
        std::shared_ptr<VectorGraph> serving;
        std::shared_ptr<VectorGraph> building;  // replaces `serving` when it has caught up
        bool rebuild_skipped = false;           // memory was too low; the next load() checks again
        /// Held while `building` replaces outdated edges.
        MemoryBudget::Reservation rebuild_memory = {};
        [[nodiscard]] std::shared_ptr<VectorGraph> newest() const {
            return building ? building : serving;
        }
        [[nodiscard]] bool awaits_rebuild() const {
            return !rebuild_skipped && building == nullptr && serving != nullptr &&
                   serving->index().has_outdated_edges();
        }
    };
    /// Describes the saved graph file.
    struct Saved {
        SegmentManifest::File file;  // the name is empty if there is no file
        Slot covers = 0;
        std::uint32_t m = 0;
        std::uint32_t ef_construct = 0;
        std::weak_ptr<VectorGraph> graph;
    };
    /// Starts to replace a graph whose edges are outdated, unless both would not fit into memory.
    void start_rebuild();
    Status save_edges(const std::shared_ptr<VectorGraph>& graph, bool always);
    [[nodiscard]] index::QuantizationOptions quantization_options(const Tuning& tuning) const;

    const Options options_;
    const vec::VectorStorage& storage_;
    Guarded<Tuning> tuning_;
    Guarded<Graphs> graphs_;
    std::atomic<bool> expects_quantization_{false};
    // Owned by the checkpointer.
    Saved saved_;
    std::uint64_t graph_number_ = 0;
    QuantizedFiles quantized_files_;
};

}  // namespace qdrantd::segment
