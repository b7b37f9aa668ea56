// SPDX-License-Identifier: Apache-2.0
// The state of an HnswIndex, which HnswCompaction reads and fills too.
#pragma once

#include <atomic>
#include <mutex>
#include <span>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/index/hnsw_index.hpp>

#include "index/hnsw/duplicate_table.hpp"
#include "index/hnsw/fair_shared_mutex.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/graph_search.hpp"
#include "index/hnsw/node_inserter.hpp"
#include "index/hnsw/scoring_views.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/vector_norms.hpp"
#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index {
namespace hnsw {

/// Quantization starts at this many nodes. Below that, the original vectors are as fast.
inline constexpr std::size_t kCalibrationNodes = 1024;

/// Draws one random slot from each of kCalibrationNodes equal ranges. A fixed stride could hit only
/// one of several interleaved sources.
std::vector<Slot> sample_of(const std::vector<Slot>& slots);

}  // namespace hnsw

struct HnswIndex::Impl {
    /// The quantized vectors in use, and those that replace them once every slot is quantized.
    struct Codes {
        std::shared_ptr<hnsw::QuantizedVectors> serving;
        std::shared_ptr<hnsw::QuantizedVectors> upcoming;
        Slot next = 0;   // The next slot to quantize into `upcoming`.
        Slot until = 0;  // The slot bound when `upcoming` was created.
        Slot done = 0;
        std::shared_ptr<const SavedQuantizedPages> saved;  // Saved pages for `upcoming`.
        QuantizationOptions newest_options;  // The options of the newest quantized vectors.
        std::size_t calibration_size = 0;    // The number of slots at calibration, or 0 before.
    };

    Impl(HnswOptions requested, const vec::VectorStorage& borrowed);

    void insert(Slot slot);
    void insert_node(Slot slot, hnsw::QuantizedVectors* quantized);
    /// Calls with_inserter() on `quantized`, which may be null, or on the original vectors.
    template <typename Work>
    void with_best_inserter(const hnsw::QuantizedVectors* quantized, hnsw::SearchContext& context,
                            const Work& work) {
        // Edges are permanent, so only 8-bit codes are precise enough to select them.
        if (quantized != nullptr && quantized->quantizer().bits() == 8) {
            with_inserter(graph, hnsw::QuantizedView(*quantized, context.quantized_query),
                          hnsw::QuantizedView(*quantized, context.quantized_stored), inverted(),
                          context, work);
        } else {
            with_inserter(graph, hnsw::ExactView(rows, *context.query_scorer),
                          hnsw::ExactView(rows, *context.pair_scorer), inverted(), context, work);
        }
    }
    void load_duplicates();
    /// Calls `move` on the arenas of the edges and the codes until it returns true.
    Result<bool> move_memory(const std::function<Result<bool>(vec::PageArena&)>& move);
    /// Returns the slots of the graph, followed by `arriving`.
    [[nodiscard]] std::vector<Slot> all_slots(std::span<const Slot> arriving) const;
    void start_codes();
    /// Recalibrates the quantizer for the graph and for the slots that are `arriving` in a bulk
    /// build, which needs the result immediately. REQUIRES: mode_mutex is held exclusively.
    void replace_codes(std::span<const Slot> arriving);
    [[nodiscard]] bool codes_are_stale(std::span<const Slot> arriving) const;
    void check_calibration(std::size_t inserts);
    /// Measures the norms of up to `limit` vectors of a loaded graph and returns how many remain.
    std::size_t survey_some(std::size_t limit);
    [[nodiscard]] bool tracks_norms() const {
        return options.linked && options.distance == model::Distance::kDot;
    }
    [[nodiscard]] const hnsw::VectorNorms* inverted() const {
        return norms.norms_vary() ? &norms : nullptr;
    }
    /// Removes the slots that are not nodes below `bound` from context.seeds.
    void retain_valid_seeds(Slot bound, hnsw::SearchContext& context) const {
        std::erase_if(context.seeds,
                      [&](Slot slot) { return slot >= bound || graph.levels(slot) == 0; });
    }
    template <typename View>
    void find_nodes(View& view, const float* query, hnsw::SearchStart start, std::size_t k,
                    std::size_t ef, const SlotFilter& filter, hnsw::SearchContext& context);
    [[nodiscard]] bool codes_are_due() const;
    std::size_t quantize_some(std::size_t limit);
    std::vector<ScoredSlot> search(const float* query, std::size_t k, std::size_t ef,
                                   const SlotFilter& filter, const ScoringOptions& scoring,
                                   SearchCost* cost);
    void prepare(hnsw::SearchContext& context) const {
        const std::size_t widest = std::size_t{4} * options.m + 1;
        context.seeds.clear();
        context.scored = context.passed = 0;
        context.pending.resize(widest);
        context.upcoming.resize(widest);
        context.scores.resize(widest);
        if (context.query_scorer) return;
        context.query_scorer.emplace(codec);
        context.pair_scorer.emplace(codec);
    }

    // These members are constant.
    const HnswOptions options;  // requested_codes supersedes options.codes.
    const vec::VectorStorage& rows;
    const vec::VectorCodec codec;
    // These members synchronize themselves.
    Guarded<QuantizationOptions> requested_codes;
    Guarded<Codes> codes;  // Changing `serving` or `upcoming` also requires mode_mutex.
    hnsw::Graph graph;
    hnsw::DuplicateTable duplicates;
    hnsw::VectorNorms norms;
    hnsw::ContextPool contexts;
    std::atomic<std::size_t> unchecked_inserts{0};
    std::atomic<std::size_t> requantized{0};  // Vectors requantized because of stale calibrations.
    // A loaded Dot graph whose edges were selected by inner product is outdated if its vectors turn
    // out to differ in length.
    enum class Edges : std::uint8_t { kCurrent, kUnchecked, kOutdated };
    std::atomic<Edges> edges{Edges::kCurrent};
    Slot survey_end = 0;  // Constant after loading.
    std::atomic<Slot> survey_next{0};
    std::atomic<Slot> surveyed{0};
    std::atomic<bool> duplicates_loaded{true};  // False after loading.
    std::atomic<bool> has_begun_codes{false};
    // Used by the first calibration. Guarded by mode_mutex.
    std::shared_ptr<const SavedQuantizedPages> saved_codes;
    // Lock order: mode_mutex, entry_mutex.
    // Shared by all that write edges or codes in use; exclusive to replace or move those.
    hnsw::FairSharedMutex mode_mutex;
    std::mutex entry_mutex;  // Held while inserting a node that may become the entry point.
};

}  // namespace qdrantd::index
