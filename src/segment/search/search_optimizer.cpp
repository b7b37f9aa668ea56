// SPDX-License-Identifier: Apache-2.0
#include "segment/search/search_optimizer.hpp"

#include <algorithm>

#include "segment/columns/dense_column.hpp"

namespace qdrantd::segment {

void SearchOptimizer::work(std::size_t limit) {
    if (limit == 0) return;
    survey_.run();
    const auto end = points_.views().current().slots;
    const auto reachable = [this, oldest = points_.views().oldest()](Slot slot) {
        return points_.columns().is_reachable(slot, oldest);
    };
    for (const auto set = vectors_.snapshot(); const auto& column : set->all) {
        auto* dense = dynamic_cast<DenseColumn*>(column.get());
        if (dense == nullptr || !dense->needs_index()) continue;
        for (const auto graphs = dense->tenants().all(); const auto& entry : *graphs) {
            limit -= std::min(limit, entry.second->index_pending(limit, reachable));
            if (limit == 0) return;
        }
        const auto graph = dense->graphs().serving();
        if (dense->pending(end) == 0 && dense->calibration().is_due(graph.get()))
            return dense->calibration().advance(graph, limit, reachable);
    }
}

std::size_t SearchOptimizer::pending() const {
    // A survey queues its work before it stops being due, so it must be checked first.
    std::size_t sum = survey_.is_due() ? 1 : 0;
    for (const auto set = vectors_.snapshot(); const auto& column : set->all) {
        const auto* dense = dynamic_cast<const DenseColumn*>(column.get());
        if (dense == nullptr || !dense->needs_index()) continue;
        for (const auto graphs = dense->tenants().all(); const auto& entry : *graphs)
            sum += entry.second->pending();
        sum += dense->calibration().is_due(dense->graphs().serving().get()) ? 1U : 0U;
    }
    return sum;
}

}  // namespace qdrantd::segment
