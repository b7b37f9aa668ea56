// SPDX-License-Identifier: Apache-2.0
// An incrementally built HNSW graph (Malkov and Yashunin, 2018) over one dense vector field,
// together with the quantized form of its vectors.
//
// How to use: background threads insert() slots and call quantize_some() while it has work.
// search() may run at any time; the caller scans the slots whose insert() has not returned yet.
// From 1,024 slots on, searches use the quantization in HnswOptions::codes and, unless rescoring is
// turned off, return scores that are bit-identical to those of vec::VectorScorer.
// Thread safety: insert(), quantize_some() and search() may run concurrently. save() may run
// concurrently with searches, but not with insert().
// Ownership: the index borrows the vector storage, which must outlive it.
// Errors: load() returns kChecksum or kFormat for a corrupt or incompatible file.
// Invariants: slots are below 2^31, are inserted at most once and are never removed. The caller
// filters out deleted slots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/index/quantization_options.hpp>
#include <qdrantd/index/quantized_pages.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index {

struct HnswOptions {
    std::uint32_t m = 16;  // Edges per node above level 0. Level 0 has twice as many.
    std::uint32_t ef_construct = 100;
    model::Distance distance = model::Distance::kCosine;
    std::uint64_t seed = 1;  // Seeds the level assignment.
    QuantizationOptions codes;
    /// If false, the index only quantizes vectors for scans, and search() returns nothing.
    bool linked = true;
};

/// From this selectivity on, a search evaluates its filter for hundreds of slots, not thousands.
inline constexpr double kPostFilterSelectivityMin = 0.35;

/// Returns the beam width at which a post-filtered search finds the `k` closest accepted slots with
/// the recall that an unfiltered search has at `ef`. Returns 0 if that beam would be too wide.
std::size_t filtered_ef(std::size_t k, std::size_t ef, double selectivity);

struct ScoredSlot {
    Slot slot = kNoSlot;
    float raw = 0;  // Exact or estimated raw similarity; larger is closer.
};

/// Decides which slots may be results. The callbacks run during graph search and must be cheap.
struct SlotFilter {
    bool (*accepts)(const void* context, Slot slot) noexcept = nullptr;  // Null accepts all slots.
    const void* context = nullptr;
    /// The approximate fraction of indexed slots that are accepted, in 0..1. It selects the search
    /// strategy: ACORN is used if too few slots are accepted for filtered_ef().
    double selectivity = 1.0;
    /// Polled every few dozen steps. If it returns true, the search ends with the results so far.
    /// May be null.
    bool (*is_cancelled)(const void* context) noexcept = nullptr;
    /// A search returns nothing if it costs more than scoring this many slots, or if it finds
    /// hardly any accepted slots near the query. The caller should then scan. 0 means no limit.
    std::size_t work_limit = 0;
    bool operator()(Slot slot) const noexcept {
        return accepts == nullptr || accepts(context, slot);
    }
};

/// Controls whether a search scores quantized or original vectors.
struct ScoringOptions {
    bool ignore_quantization = false;
    /// Whether to rescore the best candidates with the original vectors. Defaults to
    /// QuantizationOptions::rescored.
    std::optional<bool> rescored;
    /// At least `oversampling * k` candidates are rescored. By default, the observed quantization
    /// error determines how many.
    std::optional<double> oversampling;
};

/// A ranking other than the distance to one vector.
struct CustomScorer {
    std::function<float(Slot)> score;  // Finite; larger is better. Must not throw.
    std::vector<Slot> seeds;           // Promising slots to start from.
    std::size_t cost = 1;              // The cost of one score, in vector comparisons.
};

/// The work that searches have done.
struct SearchCost {
    std::size_t scored = 0;  // Slots scored by original or quantized vectors.
    std::size_t rows = 0;    // Of those, the slots scored by original vectors.
};

/// The exact raw similarity of a slot differs from `raw` by at most `margin`.
struct Estimate {
    float raw = 0;
    float margin = 0;
};

/// Scores slots by their quantized vectors without reading the original vectors.
/// Thread safety: none. Ownership: shares the quantized vectors with the index.
class QuantizedScorer {
  public:
    QuantizedScorer(QuantizedScorer&&) noexcept;
    ~QuantizedScorer();
    /// REQUIRES: the slot was inserted before the scorer was created.
    [[nodiscard]] float raw(Slot slot) const noexcept;
    /// Returns the largest raw() of `count` consecutive slots starting at `first`. REQUIRES: count
    /// > 0, and all of these slots were inserted before the scorer was created.
    [[nodiscard]] float closest(Slot first, std::size_t count) const noexcept;
    /// Whether the quantization error is bounded, which the methods below require.
    [[nodiscard]] bool has_error_bounds() const noexcept;
    /// Coarse (4-bit) codes, if present, are half as long and have about twenty times the margin.
    enum class Codes : std::uint8_t { kFine, kCoarse };
    /// Moves the slots whose similarity may reach `floor` to the front, keeping their order, and
    /// returns their number. `count` is at most kBatchMax. The array continues with `upcoming` more
    /// slots, of which the first kPrefetchDistance are prefetched.
    std::size_t prune(Codes codes, float floor, Slot* slots, std::size_t count,
                      std::size_t upcoming) const noexcept;
    /// `count` is at most kBatchMax. A slot that is not quantized gets an infinite margin.
    void estimate(const Slot* slots, std::size_t count, Estimate* out) const noexcept;
    /// Prefetches the data that estimate() reads for `slot`.
    void prefetch_data(Slot slot) const noexcept;
    static constexpr std::size_t kBatchMax = 64;
    static constexpr std::size_t kPrefetchDistance = 8;

  private:
    friend class HnswIndex;
    struct State;
    explicit QuantizedScorer(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

/// Computes the edges of many slots at once, outside the graph but taking its nodes into account.
/// The recall is higher than after insert(), and the build is faster if the graph is comparatively
/// small.
/// How to use: threads call work() until it returns nullopt, then one thread calls
/// HnswIndex::commit_bulk_build(). Thread safety: work() may be called concurrently.
class BulkBuild {
  public:
    ~BulkBuild();
    /// Runs one task of a few milliseconds and returns its approximate fraction of the total work.
    /// Returns nullopt when the build is complete.
    std::optional<double> work();

  private:
    friend class HnswIndex;
    struct State;
    explicit BulkBuild(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

class HnswIndex {
  public:
    HnswIndex(HnswOptions options, const vec::VectorStorage& rows);
    ~HnswIndex();

    /// Adds `slot`, whose vector must be fully written. May run concurrently for different slots.
    void insert(Slot slot);
    /// Returns how many of `pending` slots one bulk build may take within the memory budget.
    [[nodiscard]] std::size_t bulk_build_slots_max(std::size_t pending) const;
    /// Starts a bulk build for slots whose vectors are fully written. Returns null if the graph or
    /// its quantization is unsuitable, or if memory is low (about 850 bytes per slot at m = 16).
    /// REQUIRES: no insert() until the build is committed or destroyed, and the index outlives it.
    [[nodiscard]] std::shared_ptr<BulkBuild> begin_bulk_build(std::vector<Slot> slots);
    /// Adds the computed edges to the graph. Returns false if the build ran out of memory, in which
    /// case its slots still have to be inserted. REQUIRES: work() has returned nullopt.
    bool commit_bulk_build(BulkBuild& batch);
    /// Returns up to `k` accepted slots, closest first. `query` has the dimension of the stored
    /// vectors. A larger `ef` (at least 1) visits more nodes. Adds the work done to `cost`, if set.
    [[nodiscard]] std::vector<ScoredSlot> search(const float* query, std::size_t k, std::size_t ef,
                                                 SlotFilter filter,
                                                 const ScoringOptions& scoring = {},
                                                 SearchCost* cost = nullptr) const;
    /// Like search(), but ranks by a custom score.
    [[nodiscard]] std::vector<ScoredSlot> search_by(const CustomScorer& custom_scorer,
                                                    std::size_t k, std::size_t ef,
                                                    SlotFilter filter, SearchCost& cost) const;
    /// Whether search() may score all slots. It does so in a Dot graph over vectors of unequal
    /// length if the query points away from the data.
    [[nodiscard]] bool may_scan() const;
    /// Whether this Dot graph was loaded with edges that do not suit its vectors of unequal length,
    /// and should be rebuilt. The result is final once quantize_some() has no work left.
    [[nodiscard]] bool has_outdated_edges() const;
    /// Returns nullopt while the vectors are not quantized.
    [[nodiscard]] std::optional<QuantizedScorer> scorer(const float* query) const;

    /// Changes the quantization. The current one stays in use until quantize_some() has finished.
    void set_quantization(const QuantizationOptions& codes);
    /// Whether searches read quantized vectors, or will do so once quantize_some() has finished.
    [[nodiscard]] bool uses_quantization() const;
    /// Quantizes up to `limit` vectors if quantization is pending, for example because the data has
    /// drifted from the calibration. Also measures the vector norms of a loaded Dot graph. Returns
    /// the number of vectors that remain.
    std::size_t quantize_some(std::size_t limit);

    /// The number of inserted slots.
    [[nodiscard]] std::size_t size() const;
    [[nodiscard]] bool contains(Slot slot) const;
    /// The total size of the edges and the quantized vectors.
    [[nodiscard]] std::size_t bytes() const;
    struct Memory {
        std::uint64_t edges = 0;
        std::uint64_t codes = 0;             // Quantized vectors in RAM.
        std::uint64_t mapped_quantized = 0;  // Quantized vectors in mapped files.
        std::uint64_t cached_quantized = 0;  // The part of those files in the page cache.
    };
    /// Breaks bytes() down by kind. Queries the page residency of mapped files.
    [[nodiscard]] Memory memory() const;
    /// These move some edges or quantized vectors to an unlinked file, and back to RAM. They return
    /// false if none are left to move. Searches continue meanwhile, and inserts wait.
    Result<bool> spill_some(const std::string& directory);
    Result<bool> restore_some();

    /// Writes the graph to a new, checksummed file and fsyncs it (docs/formats/hnsw-graph.md).
    [[nodiscard]] Status save(const std::string& path) const;
    /// Returns the vectors of an explicitly configured quantization, or nullopt while they are
    /// being computed.
    [[nodiscard]] std::optional<QuantizedPages> quantized_pages() const;
    /// Loads a graph that was saved for the same vectors and options. quantize_some() reuses the
    /// quantized vectors in `codes`, which must belong to the same vectors, where it can.
    static Result<std::unique_ptr<HnswIndex>> load(
        HnswOptions options, const vec::VectorStorage& rows, const std::string& path,
        std::shared_ptr<const SavedQuantizedPages> codes = nullptr);

  private:
    friend class HnswCompaction;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::index
