// SPDX-License-Identifier: Apache-2.0
#include "segment/tenants/tenant_graph.hpp"

#include <algorithm>

namespace qdrantd::segment {

TenantGraph::TenantGraph(const index::HnswOptions& options, const vec::VectorStorage& vectors)
    : vectors_(vectors),
      rows_(vectors.codec()),
      graph_(std::make_shared<VectorGraph>(options, rows_)),
      quantization_(options.codes) {}

void TenantGraph::update(const TenantSlots& tenant, const std::function<bool(Slot)>& needs_node,
                         bool grows) {
    auto next = std::make_shared<Members>(*members());
    const Roaring arrived = grows ? tenant.all - next->slots : Roaring();
    for (const auto slot : arrived) {
        if (needs_node(slot)) {
            // Without memory, the remaining slots are scanned until a later update.
            if (!rows_.reserve(next->nodes).ok()) break;
            rows_.place(next->nodes, vectors_.encoded(slot));
            slots_.reserve(next->nodes);
            slots_[next->nodes++] = slot;
            slots_with_node_.add(slot);
        }
        next->slots.add(slot);
    }
    next->live_points = tenant.live.cardinality();
    next->live_nodes = tenant.live.and_cardinality(slots_with_node_);
    *members_.lock() = std::move(next);
}

void TenantGraph::set_quantization(const index::QuantizationOptions& quantization) {
    if (quantization == quantization_) return;
    quantization_ = quantization;
    graph_->set_quantization(quantization);
    calibration_.expire();
}

std::size_t TenantGraph::unindexed(Slot nodes) const {
    return graph_->quantize_some(0) + (nodes - std::min(nodes, graph_->indexed_end()));
}

std::size_t TenantGraph::index_pending(std::size_t limit,
                                       const std::function<bool(Slot)>& reachable) {
    if (graph_->quantize_some(limit) > 0) return limit;
    const auto nodes = members()->nodes;
    const auto is_live = [&](Slot node) { return reachable(slot_of(node)); };
    const auto done = graph_->index_pending(limit, nodes, is_live);
    if (done >= limit || unindexed(nodes) > 0 || !calibration_.is_due(graph_.get())) return done;
    calibration_.advance(graph_, limit - done, is_live);
    return limit;
}

std::size_t TenantGraph::pending() const {
    return unindexed(members()->nodes) + (calibration_.is_due(graph_.get()) ? 1 : 0);
}

}  // namespace qdrantd::segment
