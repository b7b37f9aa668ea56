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
#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/prefetch.hpp>

#include "index/hnsw/bulk/bulk_builder.hpp"
#include "index/hnsw/graph_file.hpp"
#include "index/hnsw/graph_search.hpp"
#include "index/hnsw/hnsw_index_impl.hpp"
#include "index/hnsw/node_inserter.hpp"
#include "index/hnsw/scoring_views.hpp"
#include "index/hnsw/search_context.hpp"
#include "index/hnsw/vector_norms.hpp"
#include "index/quantization/bound_pruning.hpp"
#include "index/quantization/page_reader.hpp"
#include "index/quantization/quantized_vectors.hpp"
#include "index/quantization/rescoring.hpp"

namespace qdrantd::index {
namespace {

using namespace hnsw;

// The first nodes are inserted serially, so that they are well connected: every search passes
// through them.
constexpr std::size_t kSerialNodes = 256;
// Keeping a wider beam sorted costs more than an ACORN search.
constexpr std::size_t kMaxFilteredBeam = 4096;
// Coarse codes are used only if the beam exceeds twice the requested hits by at least this margin.
constexpr std::size_t kCoarseBeamMargin = 32;
// Up to this many vectors are quantized synchronously, blocking inserts. Larger graphs are
// quantized in the background.
constexpr std::size_t kSyncQuantizedMax = 8192;
constexpr Slot kQuantizeBatch = 128;
// With a larger m, the candidate table of a bulk build would take too much memory.
constexpr std::uint32_t kBulkBuildEdgesMax = 32;
// A bulk build takes at most the available memory divided by this number.
constexpr std::uint64_t kBatchShare = 4;
// An out-of-distribution Dot query is repeated with a beam this many times as wide, or as a scan. A
// scan scores kScannedPerBeamEntry vectors in the time that a graph search takes per beam entry.
constexpr std::size_t kOutOfDistributionBeams = 4;
constexpr std::size_t kScannedPerBeamEntry = 32;
// The calibration is checked whenever the graph has grown by 1/kCheckedGrowth, but at most once per
// kInsertsPerCheckMin inserts. A clipped code counts as several inserts.
constexpr std::size_t kCheckedGrowth = 64;
constexpr std::size_t kInsertsPerCheckMin = 256;
constexpr std::size_t kInsertsPerClipped = 16;
// However the data drifts, a vector is requantized at most this many times on average.
constexpr std::size_t kRequantizedPerRowMax = 12;

std::vector<ScoredSlot> first_hits(std::span<const Candidate> candidates, std::size_t k) {
    std::vector<ScoredSlot> hits;
    hits.reserve(std::min(k, candidates.size()));
    for (const Candidate candidate : candidates.first(std::min(k, candidates.size())))
        hits.push_back({candidate_slot(candidate), candidate_similarity(candidate)});
    return hits;
}

HnswOptions checked(HnswOptions options) {
    options.m = std::clamp(options.m, 2U, 1024U);
    options.ef_construct = std::max(options.ef_construct, options.m);
    return options;
}

}  // namespace

std::vector<Slot> hnsw::sample_of(const std::vector<Slot>& slots) {
    const std::size_t count = std::min(slots.size(), kCalibrationNodes);
    std::vector<Slot> sample(count);
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t begin = slots.size() * i / count;
        const std::size_t end = slots.size() * (i + 1) / count;
        sample[i] = slots[begin + slot_hash(count, static_cast<Slot>(i)) % (end - begin)];
    }
    return sample;
}

std::size_t filtered_ef(std::size_t k, std::size_t ef, double selectivity) {
    // Recall depends far more on the width of a beam than on the number of results taken from it,
    // as long as these are a small fraction of the beam (decision 0034).
    constexpr double kGrowth = 0.4;
    constexpr double kAcceptedPerHit = 4;
    if (!(selectivity > 0)) return 0;
    const auto unfiltered = static_cast<double>(ef);
    const double linear = unfiltered / selectivity;
    const double sublinear = std::max(2 * unfiltered / std::pow(2 * selectivity, kGrowth),
                                      kAcceptedPerHit * static_cast<double>(k) / selectivity);
    const double beam = std::ceil(std::min(linear, sublinear));
    return beam <= kMaxFilteredBeam ? static_cast<std::size_t>(beam) : 0;
}

HnswIndex::Impl::Impl(HnswOptions requested, const vec::VectorStorage& borrowed)
    : options(checked(std::move(requested))),
      rows(borrowed),
      codec(rows.dimension(), options.distance, rows.codec().datatype()),
      requested_codes(options.codes),
      graph(options.linked ? options.m : 2),
      duplicates(rows),
      norms(rows) {}

void HnswIndex::Impl::insert(Slot slot) {
    if (!duplicates_loaded.load(std::memory_order_acquire)) load_duplicates();
    bool is_clipped = false;
    {
        const std::shared_lock mode(mode_mutex);
        const Codes current = *codes.read();
        const auto encode = [&] {
            if (current.upcoming != nullptr) current.upcoming->encode(slot);
            if (current.serving == nullptr) return;
            current.serving->encode(slot);
            is_clipped =
                current.serving->quantizer().is_clipped(current.serving->code_metadata(slot).bound);
        };
        const Slot node = options.linked ? duplicates.node_of(slot) : slot;
        if (node != slot) {
            encode();
            graph.add_duplicate(slot, node);
        } else {
            const std::uint32_t level =
                options.linked ? draw_level(options.seed, slot, options.m) : 0;
            std::unique_lock entry_lock(entry_mutex, std::defer_lock);
            if (graph.size() < kSerialNodes || level > graph.entry().level) entry_lock.lock();
            graph.add(slot, level);
            encode();
            if (tracks_norms()) norms.observe(slot);
            const EntryPoint entry = graph.entry();
            if (entry.slot == kNoSlot || !options.linked) {
                graph.publish(slot);
            } else {
                // Edges outlast the calibration, so a clipped code must not select them.
                insert_node(slot, is_clipped ? nullptr : current.serving.get());
            }
            if (entry.slot == kNoSlot || (entry_lock.owns_lock() && level > entry.level))
                graph.set_entry({slot, level});
        }
    }
    if (has_begun_codes.load(std::memory_order_acquire)) {
        check_calibration(is_clipped ? kInsertsPerClipped : 1);
    } else if (codes_are_due()) {
        start_codes();
    }
}

void HnswIndex::Impl::insert_node(Slot slot, QuantizedVectors* quantized) {
    const auto context = contexts.borrow();
    prepare(*context);
    const auto work = [&](auto& inserter, auto& query) {
        query.bind_stored(slot);
        inserter.insert_node(slot, options.ef_construct);
    };
    with_best_inserter(quantized, *context, work);
}

/// Fills the duplicate table of a loaded graph.
void HnswIndex::Impl::load_duplicates() {
    const std::unique_lock mode(mode_mutex);
    if (duplicates_loaded.load(std::memory_order_relaxed)) return;
    for (Slot slot = 0; slot < graph.slot_bound(); ++slot) {
        if (graph.contains(slot) && !graph.is_duplicate(slot)) duplicates.node_of(slot);
    }
    duplicates_loaded.store(true, std::memory_order_release);
}

Result<bool> HnswIndex::Impl::move_memory(
    const std::function<Result<bool>(vec::PageArena&)>& move) {
    const std::unique_lock mode(mode_mutex);
    const auto serving = codes.read()->serving;
    auto arenas = serving != nullptr ? serving->arenas() : std::vector<vec::PageArena*>();
    arenas.push_back(&graph.arena());
    for (auto* arena : arenas) {
        QD_ASSIGN(const bool moved, move(*arena));
        if (moved) return true;
    }
    return false;
}

std::size_t HnswIndex::Impl::survey_some(std::size_t limit) {
    Slot from = survey_next.load();
    Slot to = 0;
    do {
        to = from + static_cast<Slot>(std::min<std::size_t>(limit, survey_end - from));
    } while (to > from && !survey_next.compare_exchange_weak(from, to));
    for (Slot slot = from; slot < to; ++slot) {
        if (graph.levels(slot) > 0) norms.observe(slot);
    }
    if (to <= from) return survey_end - to;
    const auto surveyed_now = surveyed += to - from;
    if (surveyed_now == survey_end && edges == Edges::kUnchecked)
        edges = norms.norms_vary() ? Edges::kOutdated : Edges::kCurrent;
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
    const QuantizationOptions requested = *requested_codes.read();
    std::vector<Slot> slots = all_slots(arriving);
    const std::vector<Slot> sample = sample_of(slots);
    Codes next;
    next.serving = codes.read()->serving;
    next.newest_options = requested;
    next.calibration_size = std::max<std::size_t>(slots.size(), 1);
    slots.resize(slots.size() - arriving.size());
    std::shared_ptr<QuantizedVectors> replacement;
    if (Quantizer::uses_quantization(requested, codec)) {
        replacement = std::make_shared<QuantizedVectors>(requested, codec, rows);
        next.saved = std::exchange(saved_codes, nullptr);
        const auto saved_size =
            next.saved != nullptr && requested.use == QuantizationOptions::Use::kAlways
                ? read_first_page(*next.saved, *replacement)
                : std::nullopt;
        if (saved_size && replacement->quantizer().fits(rows, sample)) {
            next.calibration_size = *saved_size;
        } else {
            next.saved.reset();
            if (!replacement->calibrate(sample)) replacement.reset();
        }
    }
    const bool is_synchronous = slots.size() <= kSyncQuantizedMax || !arriving.empty();
    if (replacement == nullptr || (next.saved == nullptr && is_synchronous)) {
        for (const Slot slot : replacement == nullptr ? std::vector<Slot>() : slots)
            replacement->encode(slot);
        next.serving = std::move(replacement);
    } else {
        next.upcoming = std::move(replacement);
        next.until = graph.slot_bound();
    }
    *codes.lock() = std::move(next);
    has_begun_codes.store(true, std::memory_order_release);
}

bool HnswIndex::Impl::codes_are_due() const {
    if (graph.size() < kCalibrationNodes) return false;
    const QuantizationOptions requested = *requested_codes.read();
    const auto current = codes.read();
    return current->calibration_size == 0 || current->newest_options != requested;
}

/// Compares the calibration with the one that the same vectors would get in any other order.
bool HnswIndex::Impl::codes_are_stale(std::span<const Slot> arriving) const {
    const Codes current = *codes.read();
    const std::size_t size = graph.size() + arriving.size();
    if (current.calibration_size == 0 || requantized + graph.size() > kRequantizedPerRowMax * size)
        return false;
    const auto& newest = current.upcoming != nullptr ? current.upcoming : current.serving;
    // Automatic quantization that did not suit the earlier vectors may suit the whole set.
    if (newest == nullptr)
        return Quantizer::uses_quantization(current.newest_options, codec) &&
               size >= 2 * current.calibration_size;
    if (newest->quantizer().fits(rows, sample_of(all_slots(arriving)))) return false;
    // The old codes stay in use until the new ones are complete, so both must fit into memory.
    return !current.newest_options.directory.empty() || 2 * newest->bytes() <= memory_headroom();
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
        std::size_t page = 0;  // The saved page that holds this batch.
        Slot from = 0;
        Slot to = 0;
        {
            const auto current = codes.lock();
            if (current->upcoming == nullptr) return 0;
            if (done >= limit || current->next == current->until)
                return current->until - current->next;
            upcoming = current->upcoming;
            from = current->next;
            std::size_t batch_size = kQuantizeBatch;
            if (current->saved != nullptr) {
                const auto slots = slots_per_page(*upcoming);
                page = 1 + from / slots;
                if (page < current->saved->count()) {
                    saved = current->saved;
                    batch_size = slots;
                } else {
                    current->saved.reset();
                }
            }
            to = static_cast<Slot>(std::min<std::size_t>(current->until, from + batch_size));
            current->next = to;
        }
        const auto is_in_batch = [&](Slot slot) { return slot < to && graph.contains(slot); };
        if (saved != nullptr) read_page(*saved, page, *upcoming, is_in_batch);
        for (Slot slot = from; slot < to; ++slot) {
            if (graph.contains(slot)) upcoming->encode(slot);
        }
        done += to - from;
        bool is_complete = false;
        {
            const auto current = codes.lock();
            if (current->upcoming != upcoming) continue;
            current->done += to - from;
            is_complete = current->done == current->until;
        }
        if (!is_complete) continue;
        // Concurrent inserts have quantized their slots into both the old and the new set.
        const std::unique_lock mode(mode_mutex);
        const auto current = codes.lock();
        if (current->upcoming == upcoming) current->serving = std::move(current->upcoming);
    }
}

/// Leaves the candidates in context.chosen.
template <typename View>
void HnswIndex::Impl::find_nodes(View& view, const float* query, SearchStart start, std::size_t k,
                                 std::size_t ef, const SlotFilter& filter, SearchContext& context) {
    auto nodes = search_graph(graph, view, start, k, ef, filter, context);
    if (norms.norms_vary() && !nodes.empty()) {
        // Inverted edges connect the vectors above any positive inner product. For a query that
        // points away from the data, the best vectors are among the shortest, to which no path
        // leads.
        const bool points_away = candidate_similarity(nodes.back()) <= 0;
        if (points_away ||
            is_out_of_distribution(graph, rows, norms, query, nodes, *context.pair_scorer)) {
            const std::size_t wider = kOutOfDistributionBeams * ef;
            nodes = points_away || graph.size() <= kScannedPerBeamEntry * wider
                        ? scan_nodes(graph, view, start.bound, ef, filter, context)
                        : search_graph(graph, view, start, k, wider, filter, context);
        }
    }
    expand_duplicates(graph, nodes, k, filter, context.chosen);
}

std::vector<ScoredSlot> HnswIndex::Impl::search(const float* query, std::size_t k, std::size_t ef,
                                                const SlotFilter& filter,
                                                const ScoringOptions& scoring, SearchCost* cost) {
    // Read this before the quantized vectors, so that those cover every slot below the bound.
    const SearchStart start{graph.entry(), graph.slot_bound()};
    if (k == 0 || !options.linked || start.entry.slot == kNoSlot) return {};
    const auto context = contexts.borrow();
    prepare(*context);
    if (norms.norms_vary()) {
        norms.append_longest(context->seeds);
        retain_valid_seeds(start.bound, *context);
    }
    // Oversampling is a lower bound, so it never rescores fewer candidates than the default.
    const double oversampled = scoring.oversampling.value_or(0) * static_cast<double>(k);
    const auto rescore_min = static_cast<std::size_t>(std::clamp(oversampled, 0.0, 1e9));
    const std::size_t size = std::max<std::size_t>(graph.size(), 1);
    ef = std::min(std::max({ef, k, rescore_min}), size);
    k = std::min(k, ef);
    const auto quantized = scoring.ignore_quantization ? nullptr : codes.read()->serving;
    vec::VectorScorer& exact_scorer = *context->query_scorer;
    exact_scorer.set_vector(query);
    const bool by_codes = quantized != nullptr;
    const bool rescores = by_codes ? scoring.rescored.value_or(quantized->options().rescored)
                                   : graph.has_duplicates();
    const auto search_quantized = [&](const QuantizedVectors& vectors) {
        QuantizedView view(vectors, context->quantized_query);
        view.bind_query(query);
        find_nodes(view, query, start, k, ef, filter, *context);
    };
    std::size_t rescored_count = 0;
    const auto rescore_chosen = [&] {
        const std::size_t done = rescore(exact_scorer, rows, context->chosen, k,
                                         by_codes ? rescore_min : 0, context->results);
        rescored_count += done;
        return done;
    };
    const std::size_t coarse_ef_min = 2 * std::max(k, rescore_min) + kCoarseBeamMargin;
    const QuantizedVectors* coarse =
        by_codes && rescores && ef >= coarse_ef_min ? quantized->coarse() : nullptr;
    if (coarse != nullptr) {
        search_quantized(*coarse);
        // If all candidates needed rescoring, the vectors are too close together for coarse codes,
        // which may have misled the search.
        if (rescore_chosen() == context->chosen.size() && context->chosen.size() >= coarse_ef_min)
            coarse = nullptr;
    }
    if (coarse == nullptr) {
        if (by_codes) {
            search_quantized(*quantized);
        } else {
            ExactView view(rows, exact_scorer);
            find_nodes(view, query, start, k, ef, filter, *context);
        }
        if (rescores) rescore_chosen();
    }
    const std::span<const Candidate> best(rescores ? context->results.sorted() : context->chosen);
    if (cost != nullptr) {
        cost->scored += context->scored;
        cost->rows += rescored_count + (by_codes ? 0 : context->scored);
    }
    return first_hits(best, k);
}

struct QuantizedScorer::State {
    std::shared_ptr<const QuantizedVectors> codes;
    QuantizedQuery query;
    const QuantizedVectors* coarse = nullptr;  // Set only if the coarse codes have error bounds.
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
            best =
                std::max(best, quantizer.estimate(state_->query, products[i], codes.scale(first)));
    }
    return best;
}

bool QuantizedScorer::has_error_bounds() const noexcept {
    return state_->codes->quantizer().has_bounds();
}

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
        // For a slot without a code, any memory of the right size will do.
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
        // The margin may overflow for vectors that are too large to quantize.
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
    hnsw::BulkBuilder builder;
    MemoryBudget::Reservation memory = {};
};

BulkBuild::BulkBuild(std::unique_ptr<State> state) : state_(std::move(state)) {}
BulkBuild::~BulkBuild() = default;
std::optional<double> BulkBuild::work() { return state_->builder.work(); }

std::size_t HnswIndex::bulk_build_slots_max(std::size_t pending) const {
    // One share more than begin_bulk_build() requires, because the headroom may shrink until then.
    const std::size_t nodes =
        memory_headroom() / (kBatchShare + 1) / BulkBuilder::bytes(impl_->options.m, 1);
    return std::min(pending, nodes - std::min<std::size_t>(nodes, size()));
}

std::shared_ptr<BulkBuild> HnswIndex::begin_bulk_build(std::vector<Slot> slots) {
    Impl& impl = *impl_;
    const std::size_t nodes = impl.graph.size() + slots.size();
    auto memory = memory_budget().try_reserve(
        MemoryJob::kBulkBuild, BulkBuilder::bytes(impl.options.m, nodes), kBatchShare);
    if (!memory) return nullptr;
    if (!impl.duplicates_loaded.load(std::memory_order_acquire)) impl.load_duplicates();
    if (!impl.options.linked || impl.options.m > kBulkBuildEdgesMax ||
        impl.options.distance == model::Distance::kManhattan || slots.empty())
        return nullptr;
    const auto has_fine_codes = [](const Impl::Codes& codes) {
        return codes.serving != nullptr && codes.newest_options.bits == 8;
    };
    if (!has_fine_codes(*impl.codes.read())) return nullptr;
    const bool is_changing = impl.codes.read()->upcoming != nullptr;
    if (is_changing || impl.codes_are_stale(slots)) {
        const std::unique_lock mode(impl.mode_mutex);
        impl.requantized += impl.graph.size();
        impl.replace_codes(slots);
    }
    const Impl::Codes current = *impl.codes.read();
    if (!has_fine_codes(current) || current.upcoming != nullptr) return nullptr;
    if (impl.tracks_norms()) {
        for (const Slot slot : slots)
            impl.norms.observe(slot);
    }
    const BulkBuilder::Options options{impl.options.seed, impl.options.ef_construct};
    auto state = std::unique_ptr<BulkBuild::State>(
        new BulkBuild::State{{{&impl.graph, &impl.duplicates, &impl.contexts, &impl.mode_mutex,
                               current.serving, impl.inverted()},
                              options,
                              std::move(slots)}});
    state->memory = std::move(memory);
    return std::shared_ptr<BulkBuild>(new BulkBuild(std::move(state)));
}

bool HnswIndex::commit_bulk_build(BulkBuild& batch) {
    auto& builder = batch.state_->builder;
    if (builder.failed()) {
        // The duplicate table now contains nodes that will never reach the graph.
        const std::unique_lock mode(impl_->mode_mutex);
        impl_->duplicates.clear();
        impl_->duplicates_loaded = false;
        return false;
    }
    const std::shared_lock mode(impl_->mode_mutex);
    // The quantized vectors may have been replaced since the build began.
    const Impl::Codes current = *impl_->codes.read();
    for (const Slot slot : builder.slots()) {
        if (current.serving != nullptr) current.serving->encode(slot);
        if (current.upcoming != nullptr) current.upcoming->encode(slot);
    }
    builder.commit_to_graph();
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

std::vector<ScoredSlot> HnswIndex::search_by(const CustomScorer& custom_scorer, std::size_t k,
                                             std::size_t ef, SlotFilter filter,
                                             SearchCost& cost) const {
    Impl& impl = *impl_;
    const SearchStart start{impl.graph.entry(), impl.graph.slot_bound()};
    if (k == 0 || !impl.options.linked || start.entry.slot == kNoSlot) return {};
    const auto context = impl.contexts.borrow();
    impl.prepare(*context);
    context->seeds = custom_scorer.seeds;
    impl.retain_valid_seeds(start.bound, *context);
    FunctionView view(impl.rows, custom_scorer.score);
    const auto nodes = search_graph(impl.graph, view, start, k, std::max(ef, k), filter, *context);
    expand_duplicates(impl.graph, nodes, k, filter, context->chosen);
    cost.scored += context->scored;
    cost.rows += context->scored;
    return first_hits(context->chosen, k);
}

bool HnswIndex::may_scan() const { return impl_->norms.norms_vary(); }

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

void HnswIndex::set_quantization(const QuantizationOptions& codes) {
    *impl_->requested_codes.lock() = codes;
}

bool HnswIndex::uses_quantization() const {
    const auto current = impl_->codes.read();
    return current->serving != nullptr || current->upcoming != nullptr;
}

std::size_t HnswIndex::quantize_some(std::size_t limit) {
    return impl_->survey_some(limit) + impl_->quantize_some(limit);
}

std::size_t HnswIndex::size() const { return impl_->graph.size(); }

bool HnswIndex::contains(Slot slot) const { return impl_->graph.contains(slot); }

std::size_t HnswIndex::bytes() const {
    const auto codes = impl_->codes.read();
    return impl_->graph.bytes() + impl_->duplicates.bytes() + impl_->norms.bytes() +
           (codes->serving != nullptr ? codes->serving->bytes() : 0) +
           (codes->upcoming != nullptr ? codes->upcoming->bytes() : 0);
}

HnswIndex::Memory HnswIndex::memory() const {
    const Impl::Codes codes = *impl_->codes.read();
    Memory memory;
    memory.edges = impl_->graph.bytes() + impl_->duplicates.bytes() + impl_->norms.bytes();
    for (const auto& rows : {codes.serving, codes.upcoming}) {
        if (rows == nullptr) continue;
        (rows->options().directory.empty() ? memory.codes : memory.mapped_quantized) +=
            rows->bytes();
        memory.cached_quantized += rows->cached();
    }
    return memory;
}

Result<bool> HnswIndex::spill_some(const std::string& directory) {
    return impl_->move_memory([&](vec::PageArena& arena) { return arena.spill_region(directory); });
}

Result<bool> HnswIndex::restore_some() {
    return impl_->move_memory(&vec::PageArena::restore_region);
}

Status HnswIndex::save(const std::string& path) const {
    const GraphFileKey key{impl_->options.seed, impl_->rows.dimension(), impl_->options.distance};
    const bool is_inverted = impl_->edges == Impl::Edges::kCurrent && impl_->norms.norms_vary();
    return save_graph(impl_->graph, key,
                      is_inverted ? EdgeMetric::kInvertedDistance : EdgeMetric::kSimilarity, path);
}

std::optional<QuantizedPages> HnswIndex::quantized_pages() const {
    const auto current = impl_->codes.read();
    if (current->serving == nullptr || current->upcoming != nullptr ||
        current->serving->options().use != QuantizationOptions::Use::kAlways)
        return std::nullopt;
    return QuantizedPages(current->serving, current->calibration_size);
}

Result<std::unique_ptr<HnswIndex>> HnswIndex::load(
    HnswOptions options, const vec::VectorStorage& rows, const std::string& path,
    std::shared_ptr<const SavedQuantizedPages> codes) {
    auto index = std::make_unique<HnswIndex>(std::move(options), rows);
    Impl& impl = *index->impl_;
    impl.saved_codes = std::move(codes);
    const GraphFileKey key{impl.options.seed, rows.dimension(), impl.options.distance};
    QD_ASSIGN(const EdgeMetric metric, load_graph(impl.graph, key, rows, path));
    if (impl.tracks_norms() && impl.graph.size() > 0) {
        impl.survey_end = impl.graph.slot_bound();
        if (metric == EdgeMetric::kInvertedDistance) {
            impl.norms.assume_varying();
        } else {
            impl.edges = Impl::Edges::kUnchecked;
        }
    }
    impl.duplicates_loaded = impl.graph.size() == 0;
    // A larger graph is quantized in the background, concurrently with the first searches.
    if (impl.graph.size() <= kSyncQuantizedMax) {
        impl.survey_some(impl.survey_end);
        impl.start_codes();
    }
    return index;
}

}  // namespace qdrantd::index
