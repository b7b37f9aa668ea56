// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/hnsw_index.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <limits>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/memory/process_memory.hpp>
#include <qdrantd/base/prefetch.hpp>

#include "index/quantization/page_reader.hpp"
#include "index/quantization/quantized_vectors.hpp"
#include "index/hnsw/graph.hpp"
#include "index/hnsw/graph_file.hpp"
#include "index/hnsw/graph_search.hpp"
#include "index/hnsw/bulk/bulk_builder.hpp"
#include "index/hnsw/node_inserter.hpp"
#include "index/quantization/rescoring.hpp"
#include "index/hnsw/vector_norms.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/quantization/bound_pruning.hpp"
#include "index/hnsw/duplicate_table.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index {
namespace {

using namespace hnsw;

// Until there are this many nodes they are linked one after the other, so that the first ones,
// which all walks pass, are well connected.
constexpr std::size_t kSerialNodes = 256;
// Codes start with this many nodes; before, the rows themselves are as fast.
constexpr std::size_t kCalibrationNodes = 1024;
// A wider beam costs more by its order than a walk that follows accepted nodes.
constexpr std::size_t kMaxFilteredBeam = 4096;
// Beams that are not wider than twice the hits asked for and so many more are walked by fine codes.
constexpr std::size_t kRoomForCoarse = 32;
// So many rows are coded at once, while inserts wait; more of them in the background.
constexpr std::size_t kCodedAtOnce = 8192;
constexpr Slot kCodedPerTurn = 128;
// Candidates of more links would take much memory.
constexpr std::uint32_t kMostBatchLinks = 32;
// A batch takes no more than this part of the memory that is left.
constexpr std::uint64_t kBatchShare = 4;
// A Dot query that is unlike the rows is searched again with a beam so many times as wide, or by a
// scan. A scan scores so many rows in the time that a walk takes for each node of its beam.
constexpr std::size_t kUnlikeQueryBeams = 4;
constexpr std::size_t kScannedPerKept = 32;
// The calibration is checked whenever the graph has grown by this fraction, but not more often
// than every so many inserts. A clipped code counts for several inserts.
constexpr std::size_t kCheckedGrowth = 64;
constexpr std::size_t kInsertsPerCheckMin = 256;
constexpr std::size_t kInsertsPerClipped = 16;
// However the data drifts, each row is quantized again at most so many times on average.
constexpr std::size_t kRequantizedPerRowMax = 12;

/// One random slot of each of kCalibrationNodes equal stretches. A fixed stride could hit only one
/// of several sources that alternate.
std::vector<Slot> sample_of(const std::vector<Slot>& slots) {
    const std::size_t count = std::min(slots.size(), kCalibrationNodes);
    std::vector<Slot> sample(count);
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t begin = slots.size() * i / count;
        const std::size_t end = slots.size() * (i + 1) / count;
        sample[i] = slots[begin + slot_hash(count, static_cast<Slot>(i)) % (end - begin)];
    }
    return sample;
}

HnswOptions checked(HnswOptions options) {
    options.m = std::clamp(options.m, 2U, 1024U);
    options.ef_construct = std::max(options.ef_construct, options.m);
    return options;
}

}  // namespace

std::size_t filtered_ef(std::size_t k, std::size_t ef, double selectivity) {
    // Recall depends on the width of a beam far more than on how many of its nodes are asked for,
    // as long as these are a small part of it (docs/decisions/0034).
    constexpr double kGrowth = 0.4;
    constexpr double kKeptPerHit = 4;
    if (!(selectivity > 0)) return 0;
    const auto given = static_cast<double>(ef);
    const double whole = given / selectivity;
    const double enough = std::max(2 * given / std::pow(2 * selectivity, kGrowth),
                                   kKeptPerHit * static_cast<double>(k) / selectivity);
    const double beam = std::ceil(std::min(whole, enough));
    return beam <= kMaxFilteredBeam ? static_cast<std::size_t>(beam) : 0;
}

struct HnswIndex::Impl {
    /// Codes in use, and those that are to replace them once every slot has one.
    struct Codes {
        std::shared_ptr<QuantizedVectors> serving;
        std::shared_ptr<QuantizedVectors> upcoming;
        Slot next = 0;   // not taken up yet, of the slots that were there when `upcoming` was begun
        Slot until = 0;  // of these
        Slot done = 0;
        std::shared_ptr<const SavedQuantizedPages> saved;  // of `upcoming`, from the first slot on
        QuantizationOptions made_with;                        // the newest
        std::size_t calibration_size = 0;                     // slots when these were begun; 0: none were
    };

    Impl(HnswOptions given, const vec::VectorStorage& borrowed)
        : options(checked(std::move(given))),
          rows(borrowed),
          codec(rows.dimension(), options.distance, rows.codec().datatype()),
          wanted_codes(options.codes),
          graph(options.linked ? options.m : 2),
          duplicates(rows),
          lengths(rows) {}

    void insert(Slot slot);
    void insert_node(Slot slot, QuantizedVectors* coded);
    void know_twins();
    /// The slots of the graph, followed by `arriving`.
    [[nodiscard]] std::vector<Slot> all_slots(std::span<const Slot> arriving) const;
    void start_codes();
    /// Calibrates new codes for the graph and for the slots that are `arriving` in a batch, which
    /// needs them at once. REQUIRES: mode_mutex is held exclusively.
    void replace_codes(std::span<const Slot> arriving);
    [[nodiscard]] bool codes_are_stale(std::span<const Slot> arriving) const;
    void check_calibration(std::size_t inserts);
    /// Observes the lengths of up to `limit` rows of a loaded graph; returns how many are left.
    std::size_t survey_some(std::size_t limit);
    [[nodiscard]] bool has_lengths() const {
        return options.linked && options.distance == model::Distance::kDot;
    }
    [[nodiscard]] const VectorNorms* inverted() const { return lengths.norms_vary() ? &lengths : nullptr; }
    /// Removes those of context.seeds that a walk may not start from.
    void keep_nodes(Slot bound, SearchContext& context) const {
        std::erase_if(context.seeds,
                      [&](Slot slot) { return slot >= bound || graph.levels(slot) == 0; });
    }
    template <typename View>
    void find_nodes(View& view, const float* query, SearchStart start, std::size_t k, std::size_t ef,
                    const SlotFilter& filter, SearchContext& context);
    [[nodiscard]] bool codes_are_due() const;
    std::size_t quantize_some(std::size_t limit);
    std::vector<ScoredSlot> search(const float* query, std::size_t k, std::size_t ef,
                                   const SlotFilter& filter, const ScoringOptions& scoring,
                                   SearchCost* cost);
    void prepare(SearchContext& context) const {
        const std::size_t widest = std::size_t{4} * options.m + 1;
        context.seeds.clear();
        context.fresh.resize(widest);
        context.upcoming.resize(widest);
        context.scores.resize(widest);
        if (context.query_scorer) return;
        context.query_scorer.emplace(codec);
        context.pair_scorer.emplace(codec);
    }

    // Constant.
    const HnswOptions options;  // but for their codes
    const vec::VectorStorage& rows;
    const vec::VectorCodec codec;
    // Self-synchronized.
    Guarded<QuantizationOptions> wanted_codes;
    Guarded<Codes> codes;  // `serving` and `upcoming` change under mode_mutex, too
    Graph graph;
    DuplicateTable duplicates;
    VectorNorms lengths;
    ContextPool contexts;
    std::atomic<std::size_t> unchecked_inserts{0};
    std::atomic<std::size_t> requantized{0};  // rows, because of stale calibrations
    // A loaded Dot graph whose edges were selected by inner product is outdated if its rows turn
    // out to differ in length.
    enum class Edges : std::uint8_t { kCurrent, kUnchecked, kOutdated };
    std::atomic<Edges> edges{Edges::kCurrent};
    Slot survey_end = 0;  // constant after loading
    std::atomic<Slot> survey_next{0};
    std::atomic<Slot> surveyed{0};
    std::atomic<bool> knows_twins{true};  // false after loading
    std::atomic<bool> has_begun_codes{false};
    std::shared_ptr<const SavedQuantizedPages> saved_codes;  // for the first codes; under mode_mutex
    // Lock order: mode_mutex, entry_mutex.
    std::shared_mutex mode_mutex;  // inserts share it; whoever exchanges codes excludes them
    std::mutex entry_mutex;        // held while a node is linked that may become the entry
};

void HnswIndex::Impl::insert(Slot slot) {
    if (!knows_twins.load(std::memory_order_acquire)) know_twins();
    bool is_clipped = false;
    {
        const std::shared_lock mode(mode_mutex);
        const Codes now = *codes.read();
        const auto encode = [&] {
            if (now.upcoming != nullptr) now.upcoming->encode(slot);
            if (now.serving == nullptr) return;
            now.serving->encode(slot);
            is_clipped = now.serving->quantizer().is_clipped(now.serving->code_metadata(slot).bound);
        };
        const Slot node = options.linked ? duplicates.node_of(slot) : slot;
        if (node != slot) {
            encode();
            graph.add_duplicate(slot, node);
        } else {
            const std::uint32_t level =
                options.linked ? draw_level(options.seed, slot, options.m) : 0;
            std::unique_lock first(entry_mutex, std::defer_lock);
            if (graph.size() < kSerialNodes || level > graph.entry().level) first.lock();
            graph.add(slot, level);
            encode();
            if (has_lengths()) lengths.observe(slot);
            const EntryPoint entry = graph.entry();
            if (entry.slot == kNoSlot || !options.linked) {
                graph.publish(slot);
            } else {
                // Edges outlast the calibration, so a clipped code must not select them.
                insert_node(slot, is_clipped ? nullptr : now.serving.get());
            }
            if (entry.slot == kNoSlot || (first.owns_lock() && level > entry.level))
                graph.set_entry({slot, level});
        }
    }
    if (has_begun_codes.load(std::memory_order_acquire)) {
        check_calibration(is_clipped ? kInsertsPerClipped : 1);
    } else if (codes_are_due()) {
        start_codes();
    }
}

void HnswIndex::Impl::insert_node(Slot slot, QuantizedVectors* coded) {
    const auto context = contexts.borrow();
    prepare(*context);
    const auto work = [&](auto& inserter, auto& query) {
        query.bind_stored(slot);
        inserter.insert_node(slot, options.ef_construct);
    };
    // Links last, so they are chosen by what tells neighbours apart.
    if (coded != nullptr && coded->quantizer().bits() == 8) {
        with_inserter(graph, QuantizedView(*coded, context->quantized_query),
                    QuantizedView(*coded, context->quantized_stored), inverted(), *context, work);
    } else {
        with_inserter(graph, ExactView(rows, *context->query_scorer), ExactView(rows, *context->pair_scorer),
                    inverted(), *context, work);
    }
}

/// Of a graph that was loaded.
void HnswIndex::Impl::know_twins() {
    const std::unique_lock mode(mode_mutex);
    if (knows_twins.load(std::memory_order_relaxed)) return;
    for (Slot slot = 0; slot < graph.slot_bound(); ++slot) {
        if (graph.contains(slot) && !graph.is_duplicate(slot)) duplicates.node_of(slot);
    }
    knows_twins.store(true, std::memory_order_release);
}

std::size_t HnswIndex::Impl::survey_some(std::size_t limit) {
    Slot from = survey_next.load();
    Slot to = 0;
    do {
        to = from + static_cast<Slot>(std::min<std::size_t>(limit, survey_end - from));
    } while (to > from && !survey_next.compare_exchange_weak(from, to));
    for (Slot slot = from; slot < to; ++slot) {
        if (graph.levels(slot) > 0) lengths.observe(slot);
    }
    if (to <= from) return survey_end - to;
    const auto surveyed_now = surveyed += to - from;
    if (surveyed_now == survey_end && edges == Edges::kUnchecked)
        edges = lengths.norms_vary() ? Edges::kOutdated : Edges::kCurrent;
    return survey_end - to;
}

std::vector<Slot> HnswIndex::Impl::all_slots(std::span<const Slot> arriving) const {
    std::vector<Slot> slots;
    for (Slot slot = 0, bound = graph.slot_bound(); slot < bound; ++slot) {
        if (graph.contains(slot)) slots.push_back(slot);
    }
    slots.insert(slots.end(), arriving.begin(), arriving.end());
    return slots;
}

void HnswIndex::Impl::start_codes() {
    const std::unique_lock mode(mode_mutex);
    if (codes_are_due()) replace_codes({});
}

void HnswIndex::Impl::replace_codes(std::span<const Slot> arriving) {
    const QuantizationOptions wanted = *wanted_codes.read();
    std::vector<Slot> slots = all_slots(arriving);
    const std::vector<Slot> sample = sample_of(slots);
    Codes next;
    next.serving = codes.read()->serving;
    next.made_with = wanted;
    next.calibration_size = std::max<std::size_t>(slots.size(), 1);
    slots.resize(slots.size() - arriving.size());
    std::shared_ptr<QuantizedVectors> fresh;
    if (Quantizer::uses_quantization(wanted, codec)) {
        fresh = std::make_shared<QuantizedVectors>(wanted, codec, rows);
        next.saved = std::exchange(saved_codes, nullptr);
        const auto known = next.saved != nullptr && wanted.use == QuantizationOptions::Use::kAlways
                               ? read_first_page(*next.saved, *fresh)
                               : std::nullopt;
        if (known && fresh->quantizer().fits(rows, sample)) {
            next.calibration_size = *known;
        } else {
            next.saved.reset();
            if (!fresh->calibrate(sample)) fresh.reset();
        }
    }
    const bool at_once = slots.size() <= kCodedAtOnce || !arriving.empty();
    if (fresh == nullptr || (next.saved == nullptr && at_once)) {
        for (const Slot slot : fresh == nullptr ? std::vector<Slot>() : slots)
            fresh->encode(slot);
        next.serving = std::move(fresh);
    } else {
        next.upcoming = std::move(fresh);
        next.until = graph.slot_bound();
    }
    *codes.lock() = std::move(next);
    has_begun_codes.store(true, std::memory_order_release);
}

bool HnswIndex::Impl::codes_are_due() const {
    if (graph.size() < kCalibrationNodes) return false;
    const QuantizationOptions wanted = *wanted_codes.read();
    const auto now = codes.read();
    return now->calibration_size == 0 || now->made_with != wanted;
}

/// Compares the calibration with the one that the same rows would get in any other order.
bool HnswIndex::Impl::codes_are_stale(std::span<const Slot> arriving) const {
    const Codes now = *codes.read();
    const std::size_t size = graph.size() + arriving.size();
    if (now.calibration_size == 0 || requantized + graph.size() > kRequantizedPerRowMax * size)
        return false;
    const auto& newest = now.upcoming != nullptr ? now.upcoming : now.serving;
    // Automatic codes that did not suit the earlier rows may suit all of them.
    if (newest == nullptr)
        return Quantizer::uses_quantization(now.made_with, codec) && size >= 2 * now.calibration_size;
    if (newest->quantizer().fits(rows, sample_of(all_slots(arriving)))) return false;
    // The old codes serve until the new ones are complete, so both must fit into memory.
    return !now.made_with.directory.empty() || 2 * newest->bytes() <= available_memory();
}

void HnswIndex::Impl::check_calibration(std::size_t inserts) {
    const std::size_t interval = std::max(kInsertsPerCheckMin, graph.size() / kCheckedGrowth);
    const auto unchecked = unchecked_inserts += inserts;
    if (unchecked < interval || unchecked_inserts.exchange(0) < interval) return;
    if (!codes_are_stale({})) return;
    const std::unique_lock mode(mode_mutex);
    requantized += graph.size();
    replace_codes({});
}

std::size_t HnswIndex::Impl::quantize_some(std::size_t limit) {
    if (codes_are_due()) {
        if (limit == 0) return graph.size();
        start_codes();
    }
    for (std::size_t done = 0;;) {
        std::shared_ptr<QuantizedVectors> upcoming;
        std::shared_ptr<const SavedQuantizedPages> saved;
        std::size_t page = 0;  // that has the codes
        Slot from = 0;
        Slot to = 0;
        {
            const auto now = codes.lock();
            if (now->upcoming == nullptr) return 0;
            if (done >= limit || now->next == now->until) return now->until - now->next;
            upcoming = now->upcoming;
            from = now->next;
            std::size_t turn = kCodedPerTurn;
            if (now->saved != nullptr) {
                const auto slots = slots_per_page(*upcoming);
                page = 1 + from / slots;
                if (page < now->saved->count()) {
                    saved = now->saved;
                    turn = slots;
                } else {
                    now->saved.reset();
                }
            }
            to = static_cast<Slot>(std::min<std::size_t>(now->until, from + turn));
            now->next = to;
        }
        const auto is_wanted = [&](Slot slot) { return slot < to && graph.contains(slot); };
        if (saved != nullptr) read_page(*saved, page, *upcoming, is_wanted);
        for (Slot slot = from; slot < to; ++slot) {
            if (graph.contains(slot)) upcoming->encode(slot);
        }
        done += to - from;
        bool is_whole = false;
        {
            const auto now = codes.lock();
            if (now->upcoming != upcoming) continue;
            now->done += to - from;
            is_whole = now->done == now->until;
        }
        if (!is_whole) continue;
        // Inserts that run have given their slots codes of both kinds.
        const std::unique_lock mode(mode_mutex);
        const auto now = codes.lock();
        if (now->upcoming == upcoming) now->serving = std::move(now->upcoming);
    }
}

/// Leaves the candidates in context.chosen.
template <typename View>
void HnswIndex::Impl::find_nodes(View& view, const float* query, SearchStart start, std::size_t k,
                                 std::size_t ef, const SlotFilter& filter, SearchContext& context) {
    auto nodes = search_graph(graph, view, start, k, ef, filter, context);
    if (lengths.norms_vary() && !nodes.empty()) {
        // Inverted edges connect the rows above any positive inner product. A query that points
        // away from the data has its best rows among the shortest instead, to which no path leads.
        const bool points_away = candidate_similarity(nodes.back()) <= 0;
        if (points_away || is_out_of_distribution(graph, rows, lengths, query, nodes, *context.pair_scorer)) {
            const std::size_t wider = kUnlikeQueryBeams * ef;
            nodes = points_away || graph.size() <= kScannedPerKept * wider
                        ? scan_nodes(graph, view, start.bound, ef, filter, context)
                        : search_graph(graph, view, start, k, wider, filter, context);
        }
    }
    expand_duplicates(graph, nodes, k, filter, context.chosen);
}

std::vector<ScoredSlot> HnswIndex::Impl::search(const float* query, std::size_t k, std::size_t ef,
                                                const SlotFilter& filter, const ScoringOptions& scoring,
                                                SearchCost* cost) {
    // Before the codes are taken: those have every slot that was there by then.
    const SearchStart start{graph.entry(), graph.slot_bound()};
    if (k == 0 || !options.linked || start.entry.slot == kNoSlot) return {};
    const auto context = contexts.borrow();
    prepare(*context);
    if (lengths.norms_vary()) {
        lengths.append_longest(context->seeds);
        keep_nodes(start.bound, *context);
    }
    // Who asks for more gets no less than who does not ask.
    const double asked = scoring.oversampling.value_or(0) * static_cast<double>(k);
    const auto rescored_least = static_cast<std::size_t>(std::clamp(asked, 0.0, 1e9));
    const std::size_t size = std::max<std::size_t>(graph.size(), 1);
    ef = std::min(std::max({ef, k, rescored_least}), size);
    k = std::min(k, ef);
    const auto coded = scoring.ignore_quantization ? nullptr : codes.read()->serving;
    vec::VectorScorer& row_query = *context->query_scorer;
    row_query.set_vector(query);
    context->scored = 0;
    context->passed = 0;
    const bool by_codes = coded != nullptr;
    const bool rescores =
        by_codes ? scoring.rescored.value_or(coded->options().rescored) : graph.has_duplicates();
    const auto walk_by = [&](const QuantizedVectors& walked) {
        QuantizedView view(walked, context->quantized_query);
        view.bind_query(query);
        find_nodes(view, query, start, k, ef, filter, *context);
    };
    std::size_t rescored = 0;
    const auto rescore_chosen = [&] {
        const std::size_t done = rescore(row_query, rows, context->chosen, k,
                                         by_codes ? rescored_least : 0, context->results);
        rescored += done;
        return done;
    };
    const std::size_t many = 2 * std::max(k, rescored_least) + kRoomForCoarse;
    const QuantizedVectors* coarse = by_codes && rescores && ef >= many ? coded->coarse() : nullptr;
    if (coarse != nullptr) {
        walk_by(*coarse);
        // Rows that lie too close for such codes could have led the walk astray.
        if (rescore_chosen() == context->chosen.size() && context->chosen.size() >= many)
            coarse = nullptr;
    }
    if (coarse == nullptr) {
        if (by_codes) {
            walk_by(*coded);
        } else {
            ExactView view(rows, row_query);
            find_nodes(view, query, start, k, ef, filter, *context);
        }
        if (rescores) rescore_chosen();
    }
    const std::span<const Candidate> best(rescores ? context->results.sorted() : context->chosen);
    if (cost != nullptr) {
        cost->scored += context->scored;
        cost->rows += rescored + (by_codes ? 0 : context->scored);
    }
    std::vector<ScoredSlot> found;
    found.reserve(std::min(k, best.size()));
    for (const Candidate candidate : best.first(std::min(k, best.size())))
        found.push_back({candidate_slot(candidate), candidate_similarity(candidate)});
    return found;
}

struct QuantizedScorer::State {
    std::shared_ptr<const QuantizedVectors> codes;
    QuantizedQuery query;
    const QuantizedVectors* coarse = nullptr;  // those with margins
    QuantizedQuery coarse_query;
};

QuantizedScorer::QuantizedScorer(std::unique_ptr<State> state) : state_(std::move(state)) {}
QuantizedScorer::QuantizedScorer(QuantizedScorer&&) noexcept = default;
QuantizedScorer::~QuantizedScorer() = default;

float QuantizedScorer::raw(Slot slot) const noexcept { return closest(slot, 1); }

float QuantizedScorer::closest(Slot first, std::size_t count) const noexcept {
    const QuantizedVectors& codes = *state_->codes;
    const Quantizer& quantizer = codes.quantizer();
    const auto kernel = quantizer.kernel();
    std::array<const std::uint8_t*, kScoreBatch> rows;
    std::array<std::int32_t, kScoreBatch> products;
    float best = -std::numeric_limits<float>::infinity();
    for (const Slot end = first + static_cast<Slot>(count); first < end;) {
        const std::size_t batch = std::min<std::size_t>(kScoreBatch, end - first);
        for (std::size_t i = 0; i < batch; ++i)
            rows[i] = codes.code(first + static_cast<Slot>(i));
        kernel(state_->query.codes.data(), rows.data(), batch, quantizer.bytes(), products.data());
        for (std::size_t i = 0; i < batch; ++i, ++first)
            best = std::max(best, quantizer.estimate(state_->query, products[i], codes.scale(first)));
    }
    return best;
}

bool QuantizedScorer::has_error_bounds() const noexcept { return state_->codes->quantizer().has_bounds(); }

std::size_t QuantizedScorer::prune(Codes codes, float floor, Slot* slots, std::size_t count,
                             std::size_t upcoming) const noexcept {
    static_assert(kPruneBatchMax == kBatchMax && kPrunePrefetchDistance == kPrefetchDistance);
    const bool is_coarse = codes == Codes::kCoarse && state_->coarse != nullptr;
    return hnsw::prune(is_coarse ? *state_->coarse : *state_->codes,
                      is_coarse ? state_->coarse_query : state_->query, floor, slots, count,
                      upcoming);
}

void QuantizedScorer::estimate(const Slot* slots, std::size_t count, Estimate* out) const noexcept {
    const QuantizedVectors& codes = *state_->codes;
    const Quantizer& quantizer = codes.quantizer();
    const QuantizedQuery& query = state_->query;
    std::array<const std::uint8_t*, kBatchMax> rows;
    std::array<std::int32_t, kBatchMax> products;
    for (std::size_t i = 0; i < count; ++i) {
        // Any memory of a code's size will do where there is none.
        rows[i] = codes.has_memory(slots[i])
                      ? codes.code(slots[i])
                      : reinterpret_cast<const std::uint8_t*>(query.codes.data());
    }
    quantizer.kernel()(query.codes.data(), rows.data(), count, quantizer.bytes(), products.data());
    for (std::size_t i = 0; i < count; ++i) {
        const CodeErrorBound bound =
            codes.has_memory(slots[i]) ? codes.code_metadata(slots[i]).bound : CodeErrorBound();
        out[i] = {0, std::numeric_limits<float>::infinity()};
        if (bound.length == 0 && bound.error == 0) continue;
        const float margin = quantizer.margin(query, bound);
        // Of numbers too large for codes there may be none.
        if (std::isfinite(margin))
            out[i] = {quantizer.estimate(query, products[i], codes.scale(slots[i])), margin};
    }
}

void QuantizedScorer::prefetch_data(Slot slot) const noexcept {
    const QuantizedVectors& codes = *state_->codes;
    if (!codes.has_memory(slot)) return;
    prefetch(codes.code(slot), codes.quantizer().bytes());
    prefetch(&codes.code_metadata(slot));
}

struct BulkBuild::State {
    hnsw::BulkBuilder inserter;
};

BulkBuild::BulkBuild(std::unique_ptr<State> state) : state_(std::move(state)) {}
BulkBuild::~BulkBuild() = default;
std::optional<double> BulkBuild::work() { return state_->inserter.work(); }

std::shared_ptr<BulkBuild> HnswIndex::begin_bulk_build(std::vector<Slot> slots) {
    Impl& impl = *impl_;
    const std::size_t nodes = impl.graph.size() + slots.size();
    if (BulkBuilder::bytes(impl.options.m, nodes) > available_memory() / kBatchShare)
        return nullptr;
    if (!impl.knows_twins.load(std::memory_order_acquire)) impl.know_twins();
    if (!impl.options.linked || impl.options.m > kMostBatchLinks ||
        impl.options.distance == model::Distance::kManhattan || slots.empty())
        return nullptr;
    const auto has_fine_codes = [](const Impl::Codes& codes) {
        return codes.serving != nullptr && codes.made_with.bits == 8;
    };
    if (!has_fine_codes(*impl.codes.read())) return nullptr;
    const bool is_changing = impl.codes.read()->upcoming != nullptr;
    if (is_changing || impl.codes_are_stale(slots)) {
        const std::unique_lock mode(impl.mode_mutex);
        impl.requantized += impl.graph.size();
        impl.replace_codes(slots);
    }
    const Impl::Codes now = *impl.codes.read();
    if (!has_fine_codes(now) || now.upcoming != nullptr) return nullptr;
    if (impl.has_lengths()) {
        for (const Slot slot : slots)
            impl.lengths.observe(slot);
    }
    const BulkBuilder::Options options{impl.options.seed, impl.options.ef_construct};
    auto state = std::unique_ptr<BulkBuild::State>(new BulkBuild::State{
        {{&impl.graph, &impl.duplicates, &impl.contexts, now.serving, impl.inverted()},
         options,
         std::move(slots)}});
    return std::shared_ptr<BulkBuild>(new BulkBuild(std::move(state)));
}

bool HnswIndex::commit_bulk_build(BulkBuild& batch) {
    auto& inserter = batch.state_->inserter;
    if (inserter.failed()) {
        // The table has nodes by now that the graph never gets.
        const std::unique_lock mode(impl_->mode_mutex);
        impl_->duplicates.forget();
        impl_->knows_twins = false;
        return false;
    }
    const std::shared_lock mode(impl_->mode_mutex);
    // Codes may have been replaced since the batch was begun.
    const Impl::Codes now = *impl_->codes.read();
    for (const Slot slot : inserter.slots()) {
        if (now.serving != nullptr) now.serving->encode(slot);
        if (now.upcoming != nullptr) now.upcoming->encode(slot);
    }
    inserter.commit_to_graph();
    return true;
}

HnswIndex::HnswIndex(HnswOptions options, const vec::VectorStorage& rows)
    : impl_(std::make_unique<Impl>(std::move(options), rows)) {}

HnswIndex::~HnswIndex() = default;

void HnswIndex::insert(Slot slot) { impl_->insert(slot); }

std::vector<ScoredSlot> HnswIndex::search(const float* query, std::size_t k, std::size_t ef,
                                          SlotFilter filter, const ScoringOptions& scoring,
                                          SearchCost* cost) const {
    return impl_->search(query, k, ef, filter, scoring, cost);
}

std::vector<ScoredSlot> HnswIndex::search_by(const CustomScorer& guide, std::size_t k, std::size_t ef,
                                             SlotFilter filter, SearchCost& cost) const {
    Impl& impl = *impl_;
    const SearchStart start{impl.graph.entry(), impl.graph.slot_bound()};
    if (k == 0 || !impl.options.linked || start.entry.slot == kNoSlot) return {};
    const auto context = impl.contexts.borrow();
    impl.prepare(*context);
    context->seeds = guide.seeds;
    impl.keep_nodes(start.bound, *context);
    context->scored = 0;
    context->passed = 0;
    FunctionView view(impl.rows, guide.score);
    const auto nodes = search_graph(impl.graph, view, start, k, std::max(ef, k), filter, *context);
    expand_duplicates(impl.graph, nodes, k, filter, context->chosen);
    cost.scored += context->scored;
    cost.rows += context->scored;
    std::vector<ScoredSlot> found;
    for (const Candidate one :
         std::span(context->chosen).first(std::min(k, context->chosen.size())))
        found.push_back({candidate_slot(one), candidate_similarity(one)});
    return found;
}

bool HnswIndex::may_scan() const { return impl_->lengths.norms_vary(); }

bool HnswIndex::has_outdated_edges() const { return impl_->edges == Impl::Edges::kOutdated; }

std::optional<QuantizedScorer> HnswIndex::scorer(const float* query) const {
    auto state = std::make_unique<QuantizedScorer::State>();
    state->codes = impl_->codes.read()->serving;
    if (state->codes == nullptr) return std::nullopt;
    state->codes->quantizer().quantize_query(query, state->query);
    const QuantizedVectors* coarse = state->codes->coarse();
    if (coarse != nullptr && coarse->quantizer().has_bounds()) {
        state->coarse = coarse;
        coarse->quantizer().quantize_query(query, state->coarse_query);
    }
    return QuantizedScorer(std::move(state));
}

void HnswIndex::set_quantization(const QuantizationOptions& codes) { *impl_->wanted_codes.lock() = codes; }

bool HnswIndex::uses_quantization() const {
    const auto now = impl_->codes.read();
    return now->serving != nullptr || now->upcoming != nullptr;
}

std::size_t HnswIndex::quantize_some(std::size_t limit) {
    return impl_->survey_some(limit) + impl_->quantize_some(limit);
}

std::size_t HnswIndex::size() const { return impl_->graph.size(); }

bool HnswIndex::contains(Slot slot) const { return impl_->graph.contains(slot); }

std::size_t HnswIndex::bytes() const {
    const auto codes = impl_->codes.read();
    return impl_->graph.bytes() + impl_->duplicates.bytes() + impl_->lengths.bytes() +
           (codes->serving != nullptr ? codes->serving->bytes() : 0) +
           (codes->upcoming != nullptr ? codes->upcoming->bytes() : 0);
}

HnswIndex::Memory HnswIndex::memory() const {
    const Impl::Codes codes = *impl_->codes.read();
    Memory memory;
    memory.edges = impl_->graph.bytes() + impl_->duplicates.bytes() + impl_->lengths.bytes();
    for (const auto& rows : {codes.serving, codes.upcoming}) {
        if (rows == nullptr) continue;
        (rows->options().directory.empty() ? memory.codes : memory.mapped_quantized) += rows->bytes();
        memory.cached_quantized += rows->cached();
    }
    return memory;
}

Status HnswIndex::save(const std::string& path) const {
    const GraphFileKey key{impl_->options.seed, impl_->rows.dimension(), impl_->options.distance};
    const bool is_inverted = impl_->edges == Impl::Edges::kCurrent && impl_->lengths.norms_vary();
    return save_graph(impl_->graph, key,
                      is_inverted ? EdgeMetric::kInvertedDistance : EdgeMetric::kSimilarity, path);
}

std::optional<QuantizedPages> HnswIndex::quantized_pages() const {
    const auto now = impl_->codes.read();
    if (now->serving == nullptr || now->upcoming != nullptr ||
        now->serving->options().use != QuantizationOptions::Use::kAlways)
        return std::nullopt;
    return QuantizedPages(now->serving, now->calibration_size);
}

Result<std::unique_ptr<HnswIndex>> HnswIndex::load(HnswOptions options, const vec::VectorStorage& rows,
                                                   const std::string& path,
                                                   std::shared_ptr<const SavedQuantizedPages> codes) {
    auto index = std::make_unique<HnswIndex>(std::move(options), rows);
    Impl& impl = *index->impl_;
    impl.saved_codes = std::move(codes);
    const GraphFileKey key{impl.options.seed, rows.dimension(), impl.options.distance};
    QD_ASSIGN(const EdgeMetric metric, load_graph(impl.graph, key, rows, path));
    if (impl.has_lengths() && impl.graph.size() > 0) {
        impl.survey_end = impl.graph.slot_bound();
        if (metric == EdgeMetric::kInvertedDistance) {
            impl.lengths.assume_varying();
        } else {
            impl.edges = Impl::Edges::kUnchecked;
        }
    }
    impl.knows_twins = impl.graph.size() == 0;
    // Of many nodes they are made beside the first searches.
    if (impl.graph.size() <= kCodedAtOnce) {
        impl.survey_some(impl.survey_end);
        impl.start_codes();
    }
    return index;
}

}  // namespace qdrantd::index
