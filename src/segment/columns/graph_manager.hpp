// SPDX-License-Identifier: Apache-2.0
// The graph over the rows of one vector name, as its settings ask for it: the one that serves, the
// one that is to replace it after a change of settings, and their file. Rows are named by numbers
// that ascend as they come: those of slots, or of the rows within multivectors (inner_rows.hpp).
// How to use: index_pending() from background threads while pending(); load() before anything else when
// there is a file; save() and then list() at checkpoints. Thread safety: all methods, but one
// checkpointer at a time. Ownership: owns graphs and their files, borrows the rows. Errors: kIo,
// kInsufficientStorage; damaged graphs and codes are dropped, and made anew.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/model/report/memory_report.hpp>

#include "segment/persist/quantized_files.hpp"
#include "segment/columns/vector_graph.hpp"

namespace qdrantd::segment {

/// Whether the vectors themselves are to be in mapped files rather than in memory.
bool stays_on_disk(const model::VectorParams& params);

class GraphManager {
  public:
    struct Options {
        std::uint32_t number = 0;  // of the vector, in file names
        std::string directory;
        bool on_disk = false;  // the vectors; so are codes, unless told otherwise
    };
    /// What may change while the collection lives.
    struct Tuning {
        std::uint64_t m = 16;
        std::uint64_t ef_construct = 100;
        std::uint64_t full_scan_kib = 10000;
        std::uint64_t indexing_kib = 10000;  // 0 = never
        /// Codes that walks and scans read in place of the rows, which are left to the files then.
        std::optional<model::QuantizationConfig> quantization;
        /// The indexing threshold even while optimizers are switched off, since deferred points
        /// keep waiting for their index then.
        std::uint64_t deferral_kib = 10000;
        /// `vector`: as clients name it.
        static Tuning of(const model::CollectionConfig& config, const std::string& vector);
        /// Is there to be an index over live vectors that take so much as floats?
        [[nodiscard]] bool wants_index(std::uint64_t bytes) const;
        /// Whether live vectors of this size make `prevent_unoptimized` defer new points.
        [[nodiscard]] bool defers(std::uint64_t bytes) const {
            return deferral_kib != 0 && bytes > deferral_kib * 1024;
        }
        /// See VectorColumn, where slots below `indexed_end` are indexed and a point takes so much.
        [[nodiscard]] Slot indexed_until(Slot indexed_end, std::uint64_t point_bytes) const;
    };

    GraphManager(Options options, const vec::VectorStorage& rows, const Tuning& tuning);

    [[nodiscard]] Tuning tuning() const { return *tuning_.read(); }
    void set_tuning(const Tuning& tuning);
    /// nullptr when none is wanted. Without links where only codes are.
    [[nodiscard]] std::shared_ptr<VectorGraph> serving() const { return graphs_.read()->serving; }
    /// Vectors in the graph that serves; 0 where it has no links.
    [[nodiscard]] std::uint64_t linked() const;
    [[nodiscard]] std::size_t bytes() const;
    /// Adds what links and codes take.
    void add_memory(model::VectorMemory& use) const;

    /// Codes what is to be coded anew and, if it `grows`, links rows below `end` that `wanted`
    /// accepts. Returns how many rows it dealt with, `limit` at most.
    std::size_t index_pending(std::size_t limit, Slot end, const std::function<bool(Slot)>& wanted,
                     bool grows);
    /// Rows below were dealt with by index_pending().
    [[nodiscard]] Slot next() const;
    /// Rows that index_pending() would still deal with.
    [[nodiscard]] std::size_t pending(Slot end, bool grows) const;

    // --- files ---
    /// `rows`: how many the files have.
    void load(const SegmentManifest& manifest, const SegmentManifest::Vector& saved, Slot rows);
    /// Writes the graph when it grew by a tenth, or `always` when it grew at all, and codes where
    /// `with_codes`: rows that were not verified yet may have wrong ones.
    Status save(bool always, bool with_codes);
    /// Enters what was saved last.
    void list(SegmentManifest::Vector& self, SegmentManifest& manifest) const;

  private:
    struct Graphs {
        std::shared_ptr<VectorGraph> serving;
        std::shared_ptr<VectorGraph> building;  // replaces `serving` when it has caught up
        [[nodiscard]] bool awaits_rebuild() const {
            return building == nullptr && serving != nullptr &&
                   serving->index().has_outdated_edges();
        }
    };
    /// What a file holds.
    struct Saved {
        SegmentManifest::File file;  // no name: none
        Slot covers = 0;
        std::uint32_t m = 0;
        std::uint32_t ef_construct = 0;
        std::weak_ptr<VectorGraph> graph;
    };
    Status save_edges(const std::shared_ptr<VectorGraph>& graph, bool always);
    [[nodiscard]] index::HnswOptions hnsw_options(const Tuning& tuning) const;
    [[nodiscard]] index::QuantizationOptions quantization_options(const Tuning& tuning) const;

    const Options options_;
    const vec::VectorStorage& rows_;
    Guarded<Tuning> tuning_;
    Guarded<Graphs> graphs_;
    // Of the checkpointer.
    Saved saved_;
    std::uint64_t graph_number_ = 0;
    QuantizedFiles quantized_files_;
};

}  // namespace qdrantd::segment
