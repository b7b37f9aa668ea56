// SPDX-License-Identifier: Apache-2.0
// A growing HNSW graph over the rows of one dense vector field (Malkov and Yashunin, 2018), and
// compact codes of its rows. How to use: insert() slots from background threads, and quantize_some()
// where it has work; search() at any time; slots whose insert() has not returned yet are the
// caller's to scan. From the 1,024th slot on walks use the codes that HnswOptions::codes asks for,
// and rescore by the rows unless told otherwise: then scores returned are those of the rows, the
// same to the bit as vec::VectorScorer gives. Thread safety: insert(), quantize_some() and search() from
// any threads at once; save() beside searches, with no insert() running. Ownership: borrows the
// rows, which must outlive it. Errors: load reports kChecksum or kFormat for a file it cannot
// trust. Invariants: slots are below 2^31; a slot is inserted at most once; slots are never removed
// (the caller filters the dead).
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
    std::uint32_t m = 16;  // links per node above level 0; twice that on level 0
    std::uint32_t ef_construct = 100;
    model::Distance distance = model::Distance::kCosine;
    std::uint64_t seed = 1;  // of the levels
    QuantizationOptions codes;
    /// Without links rows are coded only, for scans; search() finds nothing then.
    bool linked = true;
};

/// From this selectivity on a search asks its filter about hundreds of slots, not thousands.
inline constexpr double kPostFilterSelectivityMin = 0.35;

/// The beam of a walk over all slots that finds the `k` closest of those that a filter accepts, as
/// well as one of `ef` finds them without a filter. 0 where it would be too wide.
std::size_t filtered_ef(std::size_t k, std::size_t ef, double selectivity);

struct ScoredSlot {
    Slot slot = kNoSlot;
    float raw = 0;  // raw similarity of the rows, or its estimate by codes; larger is closer
};

/// Decides which slots may be results; called for candidates while walking, must be cheap and not
/// throw.
struct SlotFilter {
    bool (*accepts)(const void* context, Slot slot) noexcept = nullptr;  // nullptr accepts all
    const void* context = nullptr;
    /// Rough share of linked slots accepted, 0..1; selects the walk (from accepted to accepted ones
    /// where they are too few for filtered_ef()).
    double selectivity = 1.0;
    /// Asked every few dozen steps; true ends the walk with what it has found. nullptr: never.
    bool (*is_cancelled)(const void* context) noexcept = nullptr;
    /// A search that takes more work than scoring so many slots, or finds hardly any accepted ones
    /// near the query, ends with nothing: its caller had better score them all. 0: no bound.
    std::size_t work_limit = 0;
    bool operator()(Slot slot) const noexcept {
        return accepts == nullptr || accepts(context, slot);
    }
};

/// What a search goes by.
struct ScoringOptions {
    bool ignore_quantization = false;
    /// Whether the best candidates of codes are scored by their rows; absent: as the codes' options
    /// say.
    std::optional<bool> rescored;
    /// So many times the hits asked for are scored by their rows; absent: as many as their errors
    /// call for.
    std::optional<double> oversampling;
};

/// A ranking other than the distance to one vector.
struct CustomScorer {
    std::function<float(Slot)> score;  // finite, larger is better; must not throw
    std::vector<Slot> seeds;           // promising slots to start from
    std::size_t cost = 1;              // of one score, in vector comparisons
};

/// What searches came by their hits with.
struct SearchCost {
    std::size_t scored = 0;  // slots, by rows or codes
    std::size_t rows = 0;    // of them by their rows
};

/// The raw similarity of a slot differs from the estimate by no more than the margin.
struct Estimate {
    float raw = 0;
    float margin = 0;
};

/// Scores slots by their codes, reading no rows. Thread safety: one thread. Ownership: shares the
/// codes.
class QuantizedScorer {
  public:
    QuantizedScorer(QuantizedScorer&&) noexcept;
    ~QuantizedScorer();
    /// REQUIRES: the slot was inserted before the scorer was made.
    [[nodiscard]] float raw(Slot slot) const noexcept;
    /// The largest of `count` slots from `first` on. REQUIRES: count > 0; the same for each.
    [[nodiscard]] float closest(Slot first, std::size_t count) const noexcept;
    /// Whether codes tell how far they may be off: then what follows may be called.
    [[nodiscard]] bool has_error_bounds() const noexcept;
    /// Coarse codes, where there are any, are half as long, and their margins some twenty times as
    /// wide.
    enum class Codes : std::uint8_t { kFine, kCoarse };
    /// Of `count` slots, kBatchMax at most, moves those that may be as close as `floor` to the
    /// front, in order, and returns how many these are. Behind the slots stand those that are
    /// `upcoming` next: what is read of the first kPrefetchDistance of them is fetched from memory meanwhile.
    std::size_t prune(Codes codes, float floor, Slot* slots, std::size_t count,
                     std::size_t upcoming) const noexcept;
    /// Of `count` slots, kBatchMax at most. One without a code has an endless margin.
    void estimate(const Slot* slots, std::size_t count, Estimate* out) const noexcept;
    /// Has what estimate() reads of a slot fetched from memory.
    void prefetch_data(Slot slot) const noexcept;
    static constexpr std::size_t kBatchMax = 64;
    static constexpr std::size_t kPrefetchDistance = 8;

  private:
    friend class HnswIndex;
    struct State;
    explicit QuantizedScorer(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

/// Links of many slots, worked out together beside a graph, and with those of the slots that it
/// has: searches find more than after insert(), and beside few others it takes less time. How to
/// use: threads call work() until nothing is left; then HnswIndex::commit_bulk_build(). Thread safety: work().
class BulkBuild {
  public:
    ~BulkBuild();
    /// Does one part, of some milliseconds. Returns roughly what share of the whole it was; nothing
    /// when all is done.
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

    /// Links `slot`, whose row is complete. May be called from several threads at once for
    /// different slots.
    void insert(Slot slot);
    /// For slots whose rows are complete; nothing where the graph or its codes do not serve for it,
    /// or where memory is short: some 850 bytes a slot with 16 links.
    /// REQUIRES: no insert() until the batch is adopted or gone, which must come before `*this`
    /// goes.
    [[nodiscard]] std::shared_ptr<BulkBuild> begin_bulk_build(std::vector<Slot> slots);
    /// Links what the batch worked out. REQUIRES: work() is over. False where memory did not
    /// suffice for it: its slots are still to be inserted.
    bool commit_bulk_build(BulkBuild& batch);
    /// Up to `k` accepted slots, closest first. `query` has as many floats as the rows. A larger
    /// `ef` >= 1 looks at more nodes. Adds to `cost`, if it is given one.
    [[nodiscard]] std::vector<ScoredSlot> search(const float* query, std::size_t k, std::size_t ef,
                                                 SlotFilter filter, const ScoringOptions& scoring = {},
                                                 SearchCost* cost = nullptr) const;
    /// Like search(), but by the score of `guide`.
    [[nodiscard]] std::vector<ScoredSlot> search_by(const CustomScorer& guide, std::size_t k,
                                                    std::size_t ef, SlotFilter filter,
                                                    SearchCost& cost) const;
    /// Whether search() may score all slots. It does so in a Dot graph over rows of unequal length
    /// if the query points away from the data.
    [[nodiscard]] bool may_scan() const;
    /// Whether this Dot graph was loaded with edges that do not suit its rows of unequal length,
    /// and should be built again. Known once quantize_some() has no work left.
    [[nodiscard]] bool has_outdated_edges() const;
    /// Nothing while the slots have no codes.
    [[nodiscard]] std::optional<QuantizedScorer> scorer(const float* query) const;

    /// Has rows coded in another way from now on: by quantize_some(), while the present codes serve.
    void set_quantization(const QuantizationOptions& codes);
    /// Whether walks read codes in place of rows, or will once quantize_some() is done.
    [[nodiscard]] bool uses_quantization() const;
    /// Codes up to `limit` rows where new codes are due, also because the rows have drifted from
    /// the calibration, and measures the rows of a loaded Dot graph. Returns how many are left.
    std::size_t quantize_some(std::size_t limit);

    /// Number of inserted slots.
    [[nodiscard]] std::size_t size() const;
    [[nodiscard]] bool contains(Slot slot) const;
    /// Of links and codes.
    [[nodiscard]] std::size_t bytes() const;
    struct Memory {
        std::uint64_t edges = 0;
        std::uint64_t codes = 0;         // in memory
        std::uint64_t mapped_quantized = 0;  // in files
        std::uint64_t cached_quantized = 0;  // of these, in the system's cache
    };
    /// The same by kind; looks at the pages of codes in files.
    [[nodiscard]] Memory memory() const;

    /// Writes the graph to `path` (a new file, fsynced, checksummed; format:
    /// docs/formats/hnsw-graph.md).
    [[nodiscard]] Status save(const std::string& path) const;
    /// Codes that a collection asked for; nothing while they are made.
    [[nodiscard]] std::optional<QuantizedPages> quantized_pages() const;
    /// Reads a graph saved for the same rows and options. quantize_some() takes codes from `codes`
    /// where that has them, of the same rows.
    static Result<std::unique_ptr<HnswIndex>> load(
        HnswOptions options, const vec::VectorStorage& rows, const std::string& path,
        std::shared_ptr<const SavedQuantizedPages> codes = nullptr);

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::index
