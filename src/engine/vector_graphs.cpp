// SPDX-License-Identifier: Apache-2.0
#include "engine/vector_graphs.hpp"

#include <algorithm>
#include <utility>

#include <qdrantd/common/fault_point.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/common/low_memory.hpp>
#include <qdrantd/store/file.hpp>

#include "engine/block_file.hpp"

namespace qdrantd::engine {

bool stays_on_disk(const model::VectorParams& params) {
    if (low_memory(LowMemory::kNoPopulate)) return true;
    if (params.memory) return *params.memory == model::Memory::kCold;
    return params.on_disk.value_or(false);
}

VectorGraphs::Tuning VectorGraphs::Tuning::of(const model::CollectionConfig& config,
                                              const std::string& vector) {
    auto hnsw = config.hnsw;
    auto quantization = config.quantization;
    const auto at = config.params.vectors.by_name.find(vector);
    if (at != config.params.vectors.by_name.end()) {
        if (at->second.hnsw_config) hnsw = at->second.hnsw_config->over(hnsw);
        if (at->second.quantization) quantization = at->second.quantization;
    }
    const auto& optimizers = config.optimizers;
    return {hnsw.m,
            hnsw.ef_construct,
            hnsw.full_scan_threshold,
            optimizers.switched_off() ? 0 : optimizers.indexing_threshold,
            quantization,
            optimizers.indexing_threshold};
}

Slot VectorGraphs::Tuning::served_until(Slot floor, std::uint64_t point_bytes) const {
    const auto few = (deferral_kib * 1024 + point_bytes - 1) / point_bytes;
    return few >= kNoSlot - floor ? kNoSlot : floor + static_cast<Slot>(few);
}

bool VectorGraphs::Tuning::wants_index(std::uint64_t bytes) const {
    if (indexing_kib == 0 || (m == 0 && !quantization)) return false;
    return bytes > indexing_kib * 1024;
}

VectorGraphs::VectorGraphs(Options options, const vec::VectorRows& rows, const Tuning& tuning)
    : options_(std::move(options)), rows_(rows), code_files_(options_.folder, options_.number) {
    set_tuning(tuning);
}

index::HnswOptions VectorGraphs::hnsw_options(const Tuning& tuning) const {
    constexpr std::uint64_t kMost = 1U << 20;
    index::HnswOptions options;
    options.m = static_cast<std::uint32_t>(std::min(tuning.m, kMost));
    options.ef_construct = static_cast<std::uint32_t>(std::min(tuning.ef_construct, kMost));
    options.distance = rows_.codec().distance();
    options.linked = tuning.m != 0;
    options.codes = code_options(tuning);
    return options;
}

index::CodeOptions VectorGraphs::code_options(const Tuning& tuning) const {
    if (!tuning.quantization) return {};
    const auto& quantization = *tuning.quantization;
    auto codes = index::CodeOptions::of(quantization);
    // Unless told otherwise codes are where their vectors are.
    bool in_files = options_.on_disk && !quantization.always_ram.value_or(false);
    if (quantization.memory) in_files = *quantization.memory != model::Memory::kPinned;
    if (in_files || low_memory(LowMemory::kNoResident)) codes.folder = options_.folder;
    return codes;
}

void VectorGraphs::set_tuning(const Tuning& tuning) {
    *tuning_.lock() = tuning;
    auto graphs = graphs_.lock();
    const auto options = hnsw_options(tuning);
    if (!options.linked && !tuning.quantization) {
        graphs->serving.reset();
        graphs->building.reset();
        return;
    }
    for (const auto& graph : {graphs->serving, graphs->building}) {
        if (graph != nullptr) graph->set_codes(options.codes);
    }
    const auto fits = [&](const std::shared_ptr<VectorGraph>& graph) {
        if (graph == nullptr || graph->options().linked != options.linked) return false;
        return !options.linked || (graph->options().m == options.m &&
                                   graph->options().ef_construct == options.ef_construct);
    };
    if (fits(graphs->building)) return;
    graphs->building.reset();
    if (fits(graphs->serving)) return;
    auto fresh = std::make_shared<VectorGraph>(options, rows_);
    (graphs->serving == nullptr ? graphs->serving : graphs->building) = std::move(fresh);
}

std::uint64_t VectorGraphs::linked() const {
    const auto graph = serving();
    return graph != nullptr && graph->options().linked ? graph->index().size() : 0;
}

std::size_t VectorGraphs::bytes() const {
    const auto graphs = graphs_.read();
    std::size_t sum = 0;
    if (graphs->serving != nullptr) sum += graphs->serving->index().bytes();
    if (graphs->building != nullptr) sum += graphs->building->index().bytes();
    return sum;
}

std::size_t VectorGraphs::link(std::size_t limit, Slot end, const std::function<bool(Slot)>& wanted,
                               bool grows) {
    // New codes for what is linked come first: they shorten every search.
    const auto now = serving();
    if (now != nullptr && now->code_some(limit) > 0) return limit;
    if (!grows) return 0;
    std::shared_ptr<VectorGraph> graph;
    {
        const auto graphs = graphs_.lock();
        if (graphs->awaits_rebuild())
            graphs->building = std::make_shared<VectorGraph>(hnsw_options(tuning()), rows_);
        graph = graphs->building != nullptr ? graphs->building : graphs->serving;
    }
    if (graph == nullptr) return 0;
    if (graph != now && graph->code_some(limit) > 0) return limit;
    const auto done = graph->link(limit, end, wanted);
    auto graphs = graphs_.lock();
    if (graphs->building == graph && graph->floor() >= graphs->serving->floor()) {
        graphs->serving = std::move(graphs->building);
        graphs->building.reset();
    }
    return done;
}

Slot VectorGraphs::next() const {
    const auto graphs = graphs_.read();
    const auto& graph = graphs->building != nullptr ? graphs->building : graphs->serving;
    return graph == nullptr ? 0 : graph->floor();
}

std::size_t VectorGraphs::pending(Slot end, bool grows) const {
    const auto graphs = graphs_.read();
    const std::size_t uncoded = graphs->serving == nullptr ? 0 : graphs->serving->code_some(0);
    const auto& graph = graphs->building != nullptr ? graphs->building : graphs->serving;
    if (graph == nullptr || !grows) return uncoded;
    const auto floor = graphs->awaits_rebuild() ? 0 : graph->floor();
    return uncoded + (floor < end ? end - floor : 0);
}

void VectorGraphs::load(const SegmentManifest& manifest, const SegmentManifest::Vector& saved,
                        Slot rows) {
    const auto tuning = this->tuning();
    if (saved.graph_file.empty() || tuning.m == 0) return;
    if (saved.m != tuning.m || saved.ef_construct != tuning.ef_construct) return;
    const auto* file = manifest.find_file(saved.graph_file);
    const auto drop = [&](const std::string& why) {
        log_warn("engine", "graph_dropped", "file={} reason=\"{}\"; it is linked anew",
                 saved.graph_file, why);
    };
    if (file == nullptr) return drop("not in the manifest");
    if (saved.graph_covers > rows) return drop("it links slots that no file has");
    if (const auto ok = verify_file(options_.folder, *file); !ok.ok()) {
        return drop(describe(ok.error()));
    }
    const auto options = hnsw_options(tuning);
    auto loaded = index::HnswIndex::load(options, rows_, options_.folder + "/" + saved.graph_file,
                                         code_files_.load(manifest));
    if (!loaded.ok()) return drop(describe(loaded.error()));
    const auto graph =
        std::make_shared<VectorGraph>(options, std::move(*loaded), saved.graph_covers);
    graphs_.lock()->serving = graph;
    saved_ = {*file, saved.graph_covers, saved.m, saved.ef_construct, graph};
}

Status VectorGraphs::save(bool always, bool with_codes) {
    const auto graph = serving();
    if (graph == nullptr || !graph->options().linked) {
        saved_ = {};
        code_files_.forget();
        return {};
    }
    QD_TRY(save_links(graph, always));
    if (!tuning().quantization) code_files_.forget();
    const auto floor = graph->floor();
    const auto pages = graph->index().code_pages();
    return pages && with_codes ? code_files_.save(*pages, floor) : Status();
}

Status VectorGraphs::save_links(const std::shared_ptr<VectorGraph>& graph, bool always) {
    const auto& options = graph->options();
    const auto known = saved_.graph.lock() == graph ? saved_.covers : Slot{0};
    const auto grown = graph->floor() - known;
    if (grown == 0 || (!always && grown <= known / 10)) return {};

    const VectorGraph::Pause pause(*graph);
    const auto covers = graph->floor();
    // Never a name that a manifest still in force may use.
    std::string name;
    do {
        name = "graph-" + std::to_string(options_.number) + "-" + std::to_string(++graph_number_);
    } while (store::file_exists(options_.folder + "/" + name));
    const auto path = options_.folder + "/" + name;
    if (fault_point("engine.graph.save")) {
        return Error{ErrorCode::kInsufficientStorage, "fault: engine.graph.save"};
    }
    QD_TRY(graph->index().save(path));
    auto covered = cover_file(options_.folder, name);
    if (!covered.ok()) {
        ignore_result(store::remove_file(path), "why it cannot be read says more");
        return covered.error();
    }
    saved_ = {std::move(covered).value(), covers, options.m, options.ef_construct, graph};
    return {};
}

void VectorGraphs::list(SegmentManifest::Vector& self, SegmentManifest& manifest) const {
    self.graph_file = saved_.file.name;
    self.graph_covers = saved_.covers;
    self.m = saved_.m;
    self.ef_construct = saved_.ef_construct;
    if (!saved_.file.name.empty()) manifest.files.push_back(saved_.file);
    code_files_.list(manifest);
}

}  // namespace qdrantd::engine
