// SPDX-License-Identifier: Apache-2.0
#include "segment/search/recall_measurement.hpp"

#include <algorithm>
#include <cfloat>

namespace qdrantd::segment {
namespace {

constexpr std::size_t kProbeCount = 256;
constexpr std::size_t kProbeNeighbours = 10;
constexpr std::size_t kMissedNeighboursMax = kProbeCount * kProbeNeighbours / 100;
/// Probes are made from a sample, which bounds the random reads of on-disk vectors.
constexpr std::size_t kProbeSampleSize = 4096;
constexpr std::size_t kProbeSampleAttempts = 16 * kProbeSampleSize;
/// A vector counts as related to an anchor if it is the nearest of this many random ones.
constexpr std::size_t kRelatedDrawSize = 256;

}  // namespace

std::optional<std::size_t> RecallMeasurement::ef() const {
    if (probes_.empty()) return std::nullopt;
    // With this many probes, the measured value varies by about a fifth, so add a margin.
    return std::max(std::min(ef_ + ef_ / 4, ef_max_), kEfMin);
}

bool RecallMeasurement::step(const index::HnswIndex& graph,
                             const std::function<bool(Slot)>& is_live) {
    const auto is_node = [&](Slot node) { return graph.contains(node) && is_live(node); };
    if (sample_.empty()) return draw_sample(is_node);
    if (probes_.size() < kProbeCount) {
        add_probe(graph);
    } else if (scanned_end_ < end_) {
        scan_block(is_node);
    } else {
        return search_next(graph);
    }
    return true;
}

bool RecallMeasurement::draw_sample(const std::function<bool(Slot)>& is_node) {
    for (std::size_t i = 0; i < kProbeSampleAttempts && end_ > 0; ++i) {
        const auto node = static_cast<Slot>(random_.below(end_));
        if (is_node(node)) sample_.push_back(node);
        if (sample_.size() == kProbeSampleSize) break;
    }
    return sample_.size() >= kRelatedDrawSize;
}

const std::byte* RecallMeasurement::nearest_of_draw(const vec::VectorScorer& anchor) {
    std::array<const std::byte*, kRelatedDrawSize> drawn{};
    std::array<float, kRelatedDrawSize> scores{};
    for (auto& row : drawn)
        row = rows_.encoded(sample_[random_.below(sample_.size())]);
    anchor.score_batch(drawn.data(), drawn.size(), scores.data());
    const auto best = std::max_element(scores.begin(), scores.end()) - scores.begin();
    return drawn[static_cast<std::size_t>(best)];
}

/// A stored vector is a far easier query than a real one, because the graph's edges lead to it and
/// its neighbours are close. Real queries lie in the regions of the data, but between the vectors.
/// So does b + c + d - e - a, where b to e are related to a random anchor a. On sentence embeddings
/// it needs the same `ef` as queries from another corpus.
void RecallMeasurement::add_probe(const index::HnswIndex& graph) {
    const auto& codec = rows_.codec();
    Probe probe{std::vector<float>(codec.dimension()), vec::VectorScorer(codec), std::nullopt,
                index::BoundedHeap<float, std::greater<>>(kProbeNeighbours), kProbeNeighbours};
    std::vector<float> term(codec.dimension());
    const auto add = [&](const std::byte* row, float sign) {
        codec.decode(row, term.data());
        for (std::size_t i = 0; i < term.size(); ++i)
            probe.query[i] += sign * term[i];
    };
    const auto* anchor = rows_.encoded(sample_[random_.below(sample_.size())]);
    probe.scorer.set_stored_vector(anchor);
    add(anchor, -1);
    for (const float sign : {1.0F, 1.0F, 1.0F, -1.0F})
        add(nearest_of_draw(probe.scorer), sign);
    // The sum may leave the range of the datatype.
    const bool is_bytes = codec.datatype() == model::Datatype::kUint8;
    for (auto& component : probe.query)
        component = std::clamp(component, is_bytes ? 0 : -FLT_MAX, is_bytes ? UINT8_MAX : FLT_MAX);
    probe.scorer.set_vector(probe.query.data());
    if (auto quantized = graph.scorer(probe.query.data());
        quantized && quantized->has_error_bounds())
        probe.quantized.emplace(*std::move(quantized));
    probes_.push_back(std::move(probe));
}

void RecallMeasurement::scan_block(const std::function<bool(Slot)>& is_node) {
    Block nodes{};
    std::size_t count = 0;
    for (const Slot end = std::min(end_, scanned_end_ + kBlockNodes); scanned_end_ < end;
         ++scanned_end_) {
        if (is_node(scanned_end_)) nodes[count++] = scanned_end_;
    }
    scanned_.addMany(count, nodes.data());
    for (auto& probe : probes_)
        scan_for(probe, nodes, count);
}

void RecallMeasurement::scan_for(Probe& probe, Block nodes, std::size_t count) const {
    using Codes = index::QuantizedScorer::Codes;
    auto& best = probe.exact_scores;
    for (const auto codes : {Codes::kCoarse, Codes::kFine}) {
        if (probe.quantized && best.full() && count > 0)
            count = probe.quantized->prune(codes, best.worst(), nodes.data(), count, 0);
    }
    for (std::size_t i = 0; i < count; ++i)
        best.insert(probe.scorer.raw(rows_.encoded(nodes[i])));
}

bool RecallMeasurement::search_next(const index::HnswIndex& graph) {
    if (!probes_.front().exact_scores.full()) {
        probes_.clear();
        return false;
    }
    // A wider search rarely loses a neighbour, so probes that have found all are not repeated.
    while (next_probe_ < probes_.size() && probes_[next_probe_].missed == 0)
        ++next_probe_;
    if (next_probe_ == probes_.size()) {
        std::size_t missed = 0;
        for (const auto& probe : probes_)
            missed += probe.missed;
        if (missed <= kMissedNeighboursMax || ef_ >= ef_max_) return false;
        ef_ = std::min(ef_ + ef_ / 8, ef_max_);
        next_probe_ = 0;
        return true;
    }
    auto& probe = probes_[next_probe_++];
    const auto accepts = [](const void* nodes, Slot node) noexcept {
        return static_cast<const Roaring*>(nodes)->contains(node);
    };
    const auto share =
        static_cast<double>(scanned_.cardinality()) / static_cast<double>(graph.size());
    const auto hits = graph.search(probe.query.data(), kProbeNeighbours, ef_,
                                   {accepts, &scanned_, std::min(share, 1.0)}, {.rescored = true});
    // Comparing scores instead of nodes accepts any of several tied neighbours.
    probe.missed = kProbeNeighbours;
    for (const auto& hit : hits)
        probe.missed -= hit.raw >= probe.exact_scores.worst() ? 1U : 0U;
    return true;
}

}  // namespace qdrantd::segment
