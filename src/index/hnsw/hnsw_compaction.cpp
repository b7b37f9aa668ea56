// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/hnsw_compaction.hpp>

#include <algorithm>
#include <functional>
#include <utility>

#include "index/hnsw/bulk/staged_job.hpp"
#include "index/hnsw/graph_copier.hpp"
#include "index/hnsw/hnsw_index_impl.hpp"
#include "index/hnsw/node_inserter.hpp"
#include "index/hnsw/scoring_views.hpp"

namespace qdrantd::index {
namespace {

/// A graph of which a smaller fraction remains is built from scratch.
constexpr double kRemainingFractionMin = 0.4;
constexpr std::size_t kCompactedPerPart = 1024;

}  // namespace

struct HnswCompaction::State {
    State(const HnswIndex::Impl& from, std::unique_ptr<HnswIndex> to, std::vector<Slot> slots)
        : source(from), index(std::move(to)), target(*index->impl_), new_slots(std::move(slots)) {}

    [[nodiscard]] bool has_suitable_edges() const {
        return source.edges == HnswIndex::Impl::Edges::kCurrent &&
               source.options.linked == target.options.linked &&
               source.options.m == target.options.m &&
               source.options.ef_construct == target.options.ef_construct;
    }
    /// Moves the slots that the source has not indexed from `new_slots` to `missing`, and returns
    /// the others.
    std::vector<Slot> split_slots();
    void calibrate(const std::vector<Slot>& carried);
    void add_stages();
    /// `run` receives ranges of the slots below `count`.
    void add_stage(std::size_t count, std::function<void(Slot, Slot)> run);
    void copy_codes(Slot begin, Slot end) const;
    void copy_edges(Slot begin, Slot end) const;
    /// Completes `missing` and returns its size.
    std::size_t find_missing();

    const HnswIndex::Impl& source;
    std::unique_ptr<HnswIndex> index;
    HnswIndex::Impl& target;
    std::vector<Slot> new_slots;
    std::vector<Slot> missing;  // Target slots below `indexed_end` that have to be inserted.
    Slot indexed_end = 0;
    std::shared_ptr<hnsw::QuantizedVectors> codes;
    std::shared_ptr<const hnsw::QuantizedVectors> source_codes;  // Null if they cannot be copied.
    hnsw::GraphCopier copier{source.graph, target.graph, new_slots};
    hnsw::StagedJob job;
};

std::vector<Slot> HnswCompaction::State::split_slots() {
    std::vector<Slot> carried;
    for (Slot old = 0; old < new_slots.size(); ++old) {
        Slot& slot = new_slots[old];
        if (slot == kNoSlot) continue;
        if (source.graph.contains(old)) {
            carried.push_back(slot);
            indexed_end = std::max(indexed_end, slot + 1);
        } else {
            missing.push_back(std::exchange(slot, kNoSlot));
        }
    }
    std::erase_if(missing, [this](Slot slot) { return slot >= indexed_end; });
    return carried;
}

void HnswCompaction::State::calibrate(const std::vector<Slot>& carried) {
    const QuantizationOptions& options = target.options.codes;
    if (hnsw::Quantizer::uses_quantization(options, target.codec)) {
        const auto sample = hnsw::sample_of(carried);
        const auto make = [&] {
            return std::make_shared<hnsw::QuantizedVectors>(options, target.codec, target.rows);
        };
        codes = make();
        // These are read after split_slots(), so they cover every carried slot.
        source_codes = source.codes.read()->serving;
        if (source_codes == nullptr || !codes->copy_calibration(*source_codes) ||
            !codes->quantizer().fits(target.rows, sample)) {
            source_codes.reset();
            codes = make();
            if (!codes->calibrate(sample)) codes.reset();
        }
    }
    const auto current = target.codes.lock();
    current->serving = codes;
    current->newest_options = options;
    current->calibration_size = carried.size();
    target.has_begun_codes = true;
}

void HnswCompaction::State::copy_codes(Slot begin, Slot end) const {
    for (Slot old = begin; old < end; ++old) {
        const Slot slot = new_slots[old];
        if (slot == kNoSlot) continue;
        if (target.tracks_norms()) target.norms.observe(slot);
        if (source_codes != nullptr) {
            codes->copy_code(slot, *source_codes, old);
        } else if (codes != nullptr) {
            codes->encode(slot);
        }
    }
}

void HnswCompaction::State::copy_edges(Slot begin, Slot end) const {
    const auto context = target.contexts.borrow();
    target.prepare(*context);
    const auto copy = [&](auto& inserter, auto& /*query*/) {
        copier.copy_edges(begin, end, context->visited,
                          [&](Slot slot, std::span<const Slot> near, std::size_t limit) {
                              return inserter.select_neighbours_among(slot, near, limit);
                          });
    };
    target.with_best_inserter(codes.get(), *context, copy);
}

std::size_t HnswCompaction::State::find_missing() {
    // A duplicate is not copied if the source was still inserting its node.
    for (const Slot slot : new_slots) {
        if (slot != kNoSlot && !target.graph.contains(slot)) missing.push_back(slot);
    }
    return missing.size();
}

void HnswCompaction::State::add_stage(std::size_t count, std::function<void(Slot, Slot)> run) {
    job.add({[=] { return (count + kCompactedPerPart - 1) / kCompactedPerPart; },
             [=, run = std::move(run)](std::size_t part) {
                 run(static_cast<Slot>(part * kCompactedPerPart),
                     static_cast<Slot>(std::min(count, (part + 1) * kCompactedPerPart)));
             }});
}

void HnswCompaction::State::add_stages() {
    const auto each = [](auto step) {
        return [step](Slot begin, Slot end) {
            for (Slot at = begin; at < end; ++at)
                step(at);
        };
    };
    const std::size_t old_slots = new_slots.size();
    add_stage(old_slots, std::bind_front(&State::copy_codes, this));
    add_stage(old_slots, each([this](Slot old) { copier.add_node(old); }));
    add_stage(old_slots, std::bind_front(&State::copy_edges, this));
    add_stage(indexed_end, each([this](Slot slot) { copier.add_reverse_edges(slot); }));
    job.add({[this] { return find_missing(); },
             [this](std::size_t part) { target.insert(missing[part]); }});
}

HnswCompaction::HnswCompaction(std::unique_ptr<State> state) : state_(std::move(state)) {}
HnswCompaction::~HnswCompaction() = default;

std::unique_ptr<HnswCompaction> HnswCompaction::begin(const HnswIndex& source, HnswOptions options,
                                                      const vec::VectorStorage& rows,
                                                      std::vector<Slot> new_slots) {
    auto state = std::make_unique<State>(
        *source.impl_, std::make_unique<HnswIndex>(std::move(options), rows), std::move(new_slots));
    if (!state->has_suitable_edges()) return nullptr;
    const auto carried = state->split_slots();
    const auto carried_min = kRemainingFractionMin * static_cast<double>(source.size());
    if (carried.size() < std::max(hnsw::kCalibrationNodes, state->missing.size()) ||
        static_cast<double>(carried.size()) < carried_min)
        return nullptr;
    state->calibrate(carried);
    if (source.impl_->norms.norms_vary()) state->target.norms.assume_varying();
    // An index without edges has no use for the duplicate table.
    state->target.duplicates_loaded = !state->target.options.linked;
    state->add_stages();
    return std::unique_ptr<HnswCompaction>(new HnswCompaction(std::move(state)));
}

bool HnswCompaction::work() { return state_->job.work().has_value(); }

Slot HnswCompaction::indexed_end() const { return state_->indexed_end; }

std::unique_ptr<HnswIndex> HnswCompaction::finish() {
    return state_->job.failed() ? nullptr : std::move(state_->index);
}

}  // namespace qdrantd::index
