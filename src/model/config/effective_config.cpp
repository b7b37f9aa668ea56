// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/effective_config.hpp>

#include <algorithm>

namespace qdrantd::model {

bool selects_disk_index(const CollectionConfig& config, const std::string& vector) {
    const auto found = config.params.vectors.by_name.find(vector);
    if (found == config.params.vectors.by_name.end()) return false;
    const auto& params = found->second;
    const auto hnsw =
        params.hnsw_config ? params.hnsw_config->applied_to(config.hnsw) : config.hnsw;
    return params.memory == Memory::kCold && hnsw.memory == Memory::kCold && hnsw.m != 0 &&
           !params.multivector && params.distance != Distance::kManhattan;
}

std::vector<std::string> ignored_settings(const CollectionConfig& config) {
    std::vector<std::string> paths;
    const auto add_if = [&paths](bool is_set, std::string path) {
        if (is_set) paths.push_back(std::move(path));
    };
    // HNSW graphs are always in memory, so `memory` matters only if it selects the disk index.
    const auto add_hnsw = [&add_if](const std::string& prefix, const HnswConfig& hnsw,
                                    bool has_disk_index) {
        add_if(hnsw.on_disk, prefix + "hnsw_config.on_disk");
        add_if(!has_disk_index && hnsw.memory.value_or(Memory::kPinned) != Memory::kPinned,
               prefix + "hnsw_config.memory");
        add_if(hnsw.inline_storage.value_or(false), prefix + "hnsw_config.inline_storage");
    };
    for (const auto& [name, vector] : config.params.vectors.by_name) {
        if (!vector.hnsw_config) continue;
        add_hnsw(name.empty() ? "params.vectors." : "params.vectors." + name + ".",
                 vector.hnsw_config->applied_to(HnswConfig()), selects_disk_index(config, name));
    }
    add_if(config.params.id_tracker_memory.value_or(Memory::kPinned) != Memory::kPinned,
           "params.id_tracker.memory");
    const bool inherits_disk_index =
        config.hnsw.memory == Memory::kCold &&
        std::ranges::any_of(config.params.vectors.by_name, [&](const auto& vector) {
            return selects_disk_index(config, vector.first);
        });
    add_hnsw("", config.hnsw, inherits_disk_index);
    // A shard is one segment, and its log has no files of its own.
    const auto& optimizers = config.optimizers;
    add_if(optimizers.default_segment_number > 1, "optimizer_config.default_segment_number");
    add_if(optimizers.max_segment_size.has_value(), "optimizer_config.max_segment_size");
    add_if(optimizers.memmap_threshold.value_or(0) > 0, "optimizer_config.memmap_threshold");
    add_if(config.wal.wal_segments_ahead > 0, "wal_config.wal_segments_ahead");
    add_if(config.wal.wal_retain_closed > 1, "wal_config.wal_retain_closed");
    return paths;
}

}  // namespace qdrantd::model
