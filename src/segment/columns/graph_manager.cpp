// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/graph_manager.hpp"

#include <algorithm>
#include <utility>

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/low_memory.hpp>
#include <qdrantd/model/config/effective_config.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {

bool stays_on_disk(const model::VectorParams& params) {
    if (is_low_memory_mode(LowMemoryMode::kNoPopulate)) return true;
    if (params.memory) return *params.memory == model::Memory::kCold;
    return params.on_disk.value_or(false);
}

GraphManager::Tuning GraphManager::Tuning::of(const model::CollectionConfig& config,
                                              const std::string& vector) {
    auto hnsw = config.hnsw;
    auto quantization = config.quantization;
    const auto at = config.params.vectors.by_name.find(vector);
    if (at != config.params.vectors.by_name.end()) {
        if (at->second.hnsw_config) hnsw = at->second.hnsw_config->applied_to(hnsw);
        if (at->second.quantization) quantization = at->second.quantization;
        if (at->second.multivector) hnsw.payload_m.reset();
    }
    const auto& optimizers = config.optimizers;
    return {hnsw.m,
            hnsw.ef_construct,
            hnsw.full_scan_threshold,
            optimizers.is_disabled() ? 0 : optimizers.indexing_threshold,
            quantization,
            optimizers.indexing_threshold,
            hnsw.payload_m.value_or(0),
            model::selects_disk_index(config, vector)};
}

Slot GraphManager::Tuning::indexed_until(Slot indexed_end, std::uint64_t point_bytes) const {
    const auto allowance = (deferral_kib * 1024 + point_bytes - 1) / point_bytes;
    return allowance >= kNoSlot - indexed_end ? kNoSlot
                                              : indexed_end + static_cast<Slot>(allowance);
}

bool GraphManager::Tuning::wants_index(std::uint64_t bytes) const {
    if (indexing_kib == 0 || (m == 0 && payload_m == 0 && !quantization)) return false;
    return bytes > indexing_kib * 1024;
}

GraphManager::GraphManager(Options options, const vec::VectorStorage& rows, const Tuning& tuning)
    : options_(std::move(options)),
      storage_(rows),
      quantized_files_(options_.directory, options_.number) {
    set_tuning(tuning);
}

index::HnswOptions GraphManager::hnsw_options(const Tuning& tuning) const {
    constexpr std::uint64_t kParameterMax = 1U << 20;
    index::HnswOptions options;
    options.m = static_cast<std::uint32_t>(std::min(tuning.m, kParameterMax));
    options.ef_construct = static_cast<std::uint32_t>(std::min(tuning.ef_construct, kParameterMax));
    options.distance = storage_.codec().distance();
    options.linked = tuning.m != 0;
    options.codes = quantization_options(tuning);
    return options;
}

index::QuantizationOptions GraphManager::quantization_options(const Tuning& tuning) const {
    if (!tuning.quantization) return {};
    const auto& quantization = *tuning.quantization;
    auto result = index::QuantizationOptions::of(quantization);
    // By default, quantized vectors are stored like their originals.
    bool in_files = options_.on_disk && !quantization.always_ram.value_or(false);
    if (quantization.memory) in_files = *quantization.memory != model::Memory::kPinned;
    if (in_files || is_low_memory_mode(LowMemoryMode::kNoResident))
        result.directory = options_.directory;
    return result;
}

void GraphManager::set_tuning(const Tuning& tuning) {
    *tuning_.lock() = tuning;
    auto graphs = graphs_.lock();
    const auto options = hnsw_options(tuning);
    if (!options.linked && tuning.payload_m == 0 && !tuning.quantization) {
        graphs->serving.reset();
        graphs->building.reset();
        graphs->rebuild_memory.reset();
        return;
    }
    for (const auto& graph : {graphs->serving, graphs->building}) {
        if (graph != nullptr) graph->set_quantization(options.codes);
    }
    const auto fits = [&](const std::shared_ptr<VectorGraph>& graph) {
        if (graph == nullptr || graph->options().linked != options.linked) return false;
        return !options.linked || (graph->options().m == options.m &&
                                   graph->options().ef_construct == options.ef_construct);
    };
    if (fits(graphs->building)) return;
    graphs->building.reset();
    graphs->rebuild_memory.reset();
    if (fits(graphs->serving)) return;
    auto new_graph = std::make_shared<VectorGraph>(options, storage_);
    (graphs->serving == nullptr ? graphs->serving : graphs->building) = std::move(new_graph);
}

void GraphManager::clear() {
    Graphs old;  // destroyed after the lock, which searches need
    const auto graphs = graphs_.lock();
    if (graphs->serving == nullptr) return;
    auto empty = std::make_shared<VectorGraph>(hnsw_options(tuning()), storage_);
    old = std::exchange(*graphs, {std::move(empty), nullptr});
}

std::uint64_t GraphManager::indexed_count() const {
    const auto graph = serving();
    return graph != nullptr && graph->options().linked ? graph->index().size() : 0;
}

std::size_t GraphManager::bytes() const {
    const auto graphs = graphs_.read();
    std::size_t sum = 0;
    if (graphs->serving != nullptr) sum += graphs->serving->index().bytes();
    if (graphs->building != nullptr) sum += graphs->building->index().bytes();
    return sum;
}

void GraphManager::add_memory(model::VectorMemory& usage) const {
    const bool uses_quantization = tuning().quantization.has_value();
    const auto graphs = graphs_.read();
    for (const auto& graph : {graphs->serving, graphs->building}) {
        if (graph == nullptr) continue;
        const auto memory = graph->index().memory();
        // Quantized vectors that the user did not configure exist to speed up the graph, so they
        // count as part of the index.
        auto& quantized_usage = uses_quantization ? usage.quantized : usage.index;
        usage.index.ram_bytes += memory.edges;
        quantized_usage.ram_bytes += memory.codes;
        quantized_usage.disk_bytes += memory.mapped_quantized;
        quantized_usage.cached_bytes += memory.cached_quantized;
        quantized_usage.expected_cache_bytes += memory.mapped_quantized;
    }
}

void GraphManager::start_rebuild() {
    const std::uint64_t available = options_.free_memory();
    std::uint64_t needed = 0;
    {
        const auto graphs = graphs_.lock();
        if (!graphs->awaits_rebuild()) return;
        // The old graph serves until the new one is complete. Running out of memory in between
        // would end the process, and every restart would begin the same rebuild.
        needed = 2 * graphs->serving->index().bytes();
        if (needed <= available)
            graphs->rebuild_memory =
                memory_budget().try_reserve(MemoryJob::kGraphRebuild, needed / 2, 2);
        if (graphs->rebuild_memory) {
            graphs->building = std::make_shared<VectorGraph>(hnsw_options(tuning()), storage_);
            return;
        }
        graphs->rebuild_skipped = true;
    }
    log_warn("engine", "hnsw_rebuild_skipped",
             "directory={:?} column={} needed_bytes={} available_bytes={}; the old graph keeps "
             "serving with lower recall; restart with more memory to rebuild it",
             options_.directory, options_.number, needed, available);
}

std::size_t GraphManager::index_pending(std::size_t limit, Slot end,
                                        const std::function<bool(Slot)>& is_indexable, bool grows) {
    // Requantizing indexed vectors comes first, because it speeds up every search.
    const auto serving_graph = serving();
    if (serving_graph != nullptr && serving_graph->quantize_some(limit) > 0) return limit;
    if (!grows) return 0;
    if (graphs_.read()->awaits_rebuild()) start_rebuild();
    const auto graph = graphs_.read()->newest();
    if (graph == nullptr) return 0;
    if (graph != serving_graph && graph->quantize_some(limit) > 0) return limit;
    const auto done = graph->index_pending(limit, end, is_indexable);
    auto graphs = graphs_.lock();
    if (graphs->building == graph && graph->indexed_end() >= graphs->serving->indexed_end()) {
        graphs->serving = std::move(graphs->building);
        graphs->building.reset();
        graphs->rebuild_memory.reset();
    }
    return done;
}

Slot GraphManager::next() const {
    const auto graph = graphs_.read()->newest();
    return graph == nullptr ? 0 : graph->indexed_end();
}

std::size_t GraphManager::pending(Slot end, bool grows) const {
    const auto graphs = graphs_.read();
    const std::size_t unquantized =
        graphs->serving == nullptr ? 0 : graphs->serving->quantize_some(0);
    const auto graph = graphs->newest();
    if (graph == nullptr || !grows) return unquantized;
    const auto indexed_end = graphs->awaits_rebuild() ? 0 : graph->indexed_end();
    return unquantized + (indexed_end < end ? end - indexed_end : 0);
}

bool GraphManager::uses_quantization() const {
    const auto graph = serving();
    return expects_quantization_ || (graph != nullptr && graph->index().uses_quantization());
}

std::unique_ptr<index::HnswCompaction> GraphManager::begin_compaction(
    const VectorGraph& source, std::vector<Slot> new_nodes) const {
    if (serving() == nullptr) return nullptr;
    return index::HnswCompaction::begin(source.index(), hnsw_options(tuning()), storage_,
                                        std::move(new_nodes));
}

void GraphManager::finish_compaction(index::HnswCompaction& compaction) {
    auto compacted = compaction.finish();
    if (compacted == nullptr) return;
    graphs_.lock()->serving = std::make_shared<VectorGraph>(
        hnsw_options(tuning()), std::move(compacted), compaction.indexed_end());
}

void GraphManager::load(const SegmentManifest& manifest, const SegmentManifest::Vector& saved,
                        Slot rows) {
    const auto tuning = this->tuning();
    if (saved.graph_file.empty() || tuning.m == 0) return;
    if (saved.m != tuning.m || saved.ef_construct != tuning.ef_construct) return;
    const auto* file = manifest.find_file(saved.graph_file);
    const auto discard = [&](const std::string& reason) {
        log_warn("engine", "hnsw_graph_discarded",
                 "file={}/{} reason=\"{}\"; the graph will be rebuilt", options_.directory,
                 saved.graph_file, reason);
    };
    if (file == nullptr) return discard("not in the manifest");
    if (saved.graph_covers > rows) return discard("it contains slots beyond the checkpoint");
    if (const auto ok = verify_file(options_.directory, *file); !ok.ok()) {
        return discard(describe(ok.error()));
    }
    const auto options = hnsw_options(tuning);
    auto loaded =
        index::HnswIndex::load(options, storage_, options_.directory + "/" + saved.graph_file,
                               quantized_files_.load(manifest));
    if (!loaded.ok()) return discard(describe(loaded.error()));
    const auto graph =
        std::make_shared<VectorGraph>(options, std::move(*loaded), saved.graph_covers);
    graphs_.lock()->serving = graph;
    saved_ = {*file, saved.graph_covers, saved.m, saved.ef_construct, graph};
}

Status GraphManager::save(bool always, bool with_quantized) {
    const auto graph = serving();
    if (graph == nullptr || !graph->options().linked || graph->indexed_end() == 0) {
        saved_ = {};
        quantized_files_.invalidate();
        return {};
    }
    QD_TRY(save_edges(graph, always));
    if (!tuning().quantization) quantized_files_.invalidate();
    const auto indexed_end = graph->indexed_end();
    const auto pages = graph->index().quantized_pages();
    return pages && with_quantized ? quantized_files_.save(*pages, indexed_end) : Status();
}

Status GraphManager::save_edges(const std::shared_ptr<VectorGraph>& graph, bool always) {
    const auto& options = graph->options();
    const auto saved_end = saved_.graph.lock() == graph ? saved_.covers : Slot{0};
    const auto grown = graph->indexed_end() - saved_end;
    if (grown == 0 || (!always && grown <= saved_end / 10)) return {};

    const VectorGraph::Pause pause(*graph);
    const auto covers = graph->indexed_end();
    const auto name = unused_file_name(
        options_.directory, "graph-" + std::to_string(options_.number) + "-", graph_number_);
    const auto path = options_.directory + "/" + name;
    if (fault_point("engine.graph.save")) {
        return Error{ErrorCode::kInsufficientStorage, "fault: engine.graph.save"};
    }
    QD_TRY(graph->index().save(path));
    auto covered = checksum_file(options_.directory, name);
    if (!covered.ok()) {
        ignore_result(storage::remove_file(path), "the read error is reported instead");
        return covered.error();
    }
    saved_ = {std::move(covered).value(), covers, options.m, options.ef_construct, graph};
    return {};
}

void GraphManager::list(SegmentManifest::Vector& entry, SegmentManifest& manifest) const {
    entry.graph_file = saved_.file.name;
    entry.graph_covers = saved_.covers;
    entry.m = saved_.m;
    entry.ef_construct = saved_.ef_construct;
    if (!saved_.file.name.empty()) manifest.files.push_back(saved_.file);
    quantized_files_.list(manifest);
}

}  // namespace qdrantd::segment
