// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/segment_compaction.hpp>

#include <algorithm>
#include <numeric>
#include <vector>

#include "segment/columns/dense_column.hpp"
#include "segment/columns/multi_vector_column.hpp"
#include "segment/columns/vector_columns.hpp"

namespace qdrantd::segment {
namespace {

/// Holding a smaller index twice costs less than writing it to a file.
constexpr std::size_t kSpilledBytesMin = std::size_t{16} << 20;

/// Returns null if `column` is null or has no graph.
GraphManager* graph_manager_of(VectorColumn* column) {
    if (auto* dense = dynamic_cast<DenseColumn*>(column)) return &dense->graphs();
    auto* multi = dynamic_cast<MultiVectorColumn*>(column);
    return multi != nullptr ? &multi->graphs() : nullptr;
}

std::shared_ptr<VectorGraph> serving_graph_of(VectorColumn* column) {
    const auto* manager = graph_manager_of(column);
    return manager != nullptr ? manager->serving() : nullptr;
}

std::vector<Slot> renumber_inner_vectors(InnerVectors& from, InnerVectors& to,
                                         std::span<const Slot> new_slots, Slot slots) {
    const auto old_slots = static_cast<Slot>(new_slots.size());
    from.number(old_slots, UINT64_MAX);
    to.number(slots, UINT64_MAX);
    // Numbering stops early if there are more inner vectors than a graph can hold.
    if (from.complete_below(kNoSlot) < old_slots) return {};
    std::vector<Slot> nodes(from.count(), kNoSlot);
    for (Slot old = 0; old < old_slots; ++old) {
        if (new_slots[old] == kNoSlot) continue;
        const auto range = from.of(old);
        const auto renumbered = std::span(nodes).subspan(range.first, range.count);
        std::iota(renumbered.begin(), renumbered.end(), to.of(new_slots[old]).first);
    }
    return nodes;
}

/// Maps the nodes of the source column's graph to those of the target column.
std::vector<Slot> renumber_nodes(VectorColumn& source, VectorColumn& target,
                                 std::span<const Slot> new_slots, Slot slots) {
    if (auto* multi = dynamic_cast<MultiVectorColumn*>(&target)) {
        return renumber_inner_vectors(dynamic_cast<MultiVectorColumn&>(source).inner(),
                                      multi->inner(), new_slots, slots);
    }
    std::vector<Slot> nodes(new_slots.size());
    for (Slot old = 0; old < nodes.size(); ++old)
        nodes[old] = source.has(old) ? new_slots[old] : kNoSlot;
    return nodes;
}

/// Calls `move` on the serving graphs until it returns true.
template <typename Move>
Result<bool> move_some_graph(const VectorColumns& columns, const Move& move) {
    for (const auto set = columns.snapshot(); const auto& column : set->all) {
        const auto graph = serving_graph_of(column.get());
        if (graph == nullptr) continue;
        QD_ASSIGN(const bool moved, move(*graph));
        if (moved) return true;
    }
    return false;
}

}  // namespace

struct SegmentCompaction::State {
    struct Graph {
        GraphManager* target = nullptr;
        std::shared_ptr<const VectorGraph> source;
        std::unique_ptr<index::HnswCompaction> compaction;
    };

    std::shared_ptr<const VectorColumnSet> source;
    std::shared_ptr<const VectorColumnSet> target;
    std::vector<Graph> graphs;
};

SegmentCompaction::SegmentCompaction(const Segment& source, Segment& target)
    : state_(std::make_unique<State>(
          State{source.vector_columns().snapshot(), target.vector_columns().snapshot(), {}})) {}

SegmentCompaction::~SegmentCompaction() = default;

Status SegmentCompaction::offload_vectors(Slot slots) {
    SegmentManifest unused;
    for (const auto& column : state_->target->all) {
        const auto* from = graph_manager_of(state_->source->stored(column->name()));
        auto* to = graph_manager_of(column.get());
        if (to != nullptr) to->expect_quantization(from != nullptr && from->uses_quantization());
        auto saved = column->save_vectors(slots, unused);
        if (to != nullptr) to->expect_quantization(false);
        QD_TRY(saved);
    }
    return {};
}

void SegmentCompaction::begin_graphs(std::span<const Slot> new_slots, Slot slots) {
    for (const auto& column : state_->target->all) {
        auto* from = state_->source->stored(column->name());
        auto source = serving_graph_of(from);
        auto* target = graph_manager_of(column.get());
        if (source == nullptr || target == nullptr) continue;
        auto compaction =
            target->begin_compaction(*source, renumber_nodes(*from, *column, new_slots, slots));
        if (compaction)
            state_->graphs.push_back({target, std::move(source), std::move(compaction)});
    }
}

bool SegmentCompaction::work() {
    return std::ranges::any_of(state_->graphs,
                               [](const auto& graph) { return graph.compaction->work(); });
}

void SegmentCompaction::finish_graphs() {
    for (const auto& graph : state_->graphs)
        graph.target->finish_compaction(*graph.compaction);
    state_->graphs.clear();
}

Result<bool> SegmentCompaction::spill_some(const Segment& segment, const std::string& directory) {
    return move_some_graph(segment.vector_columns(), [&](VectorGraph& graph) {
        return graph.index().bytes() < kSpilledBytesMin ? Result<bool>(false)
                                                        : graph.spill_some(directory);
    });
}

Result<bool> SegmentCompaction::restore_some(const Segment& segment) {
    return move_some_graph(segment.vector_columns(),
                           [](VectorGraph& graph) { return graph.restore_some(); });
}

}  // namespace qdrantd::segment
