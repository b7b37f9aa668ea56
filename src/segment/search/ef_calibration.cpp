// SPDX-License-Identifier: Apache-2.0
#include "segment/search/ef_calibration.hpp"

#include <algorithm>

#include "segment/query/query_plan.hpp"
#include "segment/search/recall_measurement.hpp"

namespace qdrantd::segment {
namespace {

/// One step of a measurement takes about as long as this many inserts.
constexpr std::size_t kInsertsPerMeasurementStep = 8;

std::size_t uncalibrated_ef(const VectorGraph& graph, Slot indexed) {
    return effective_ef(std::max(graph.options().ef_construct, 1U), indexed);
}

}  // namespace

EfCalibration::EfCalibration(const vec::VectorStorage& rows, std::size_t nodes_min)
    : rows_(rows), nodes_min_(nodes_min) {}
EfCalibration::~EfCalibration() = default;

std::optional<std::size_t> EfCalibration::ef(const VectorGraph* graph, Slot indexed) const {
    const auto measured = measured_.read();
    if (graph == nullptr || !measured->ef || measured->graph.lock().get() != graph ||
        graph->index().may_scan())
        return std::nullopt;
    // Sustained ingestion postpones the next measurement, so the result must follow the size.
    return *measured->ef * uncalibrated_ef(*graph, indexed) /
           uncalibrated_ef(*graph, measured->indexed);
}

bool EfCalibration::is_due(const VectorGraph* graph) const {
    // If the lengths of Dot vectors vary, stored vectors say little about the queries.
    if (graph == nullptr || !graph->options().linked || graph->index().size() < nodes_min_ ||
        graph->index().may_scan())
        return false;
    const auto indexed = graph->indexed_end();
    const auto measured = measured_.read();
    return measured->is_expired || measured->graph.lock().get() != graph ||
           indexed > measured->indexed + measured->indexed / 2;
}

void EfCalibration::advance(const std::shared_ptr<const VectorGraph>& graph, std::size_t limit,
                            const std::function<bool(Slot)>& is_live) {
    const std::lock_guard lock(running_mutex_);
    if (!is_due(graph.get())) return;
    if (running_ == nullptr || running_graph_.lock() != graph) {
        const auto indexed = graph->indexed_end();
        // Calibration only lowers `ef`. Among well separated clusters the probes are much harder
        // than real queries, so a higher result would cost CPU without improving their recall.
        running_ =
            std::make_unique<RecallMeasurement>(rows_, indexed, uncalibrated_ef(*graph, indexed));
        running_graph_ = graph;
    }
    for (std::size_t done = 0; done < limit; done += kInsertsPerMeasurementStep) {
        if (running_->step(graph->index(), is_live)) continue;
        *measured_.lock() = {graph, running_->end(), running_->ef(), false};
        running_.reset();
        return;
    }
}

void EfCalibration::expire() {
    const std::lock_guard lock(running_mutex_);
    running_.reset();
    measured_.lock()->is_expired = true;
}

}  // namespace qdrantd::segment
