// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/collection_patch.hpp>

#include <fmt/core.h>

#include "model/json/stored_json.hpp"

namespace qdrantd::model {

namespace {

/// Merges the top level of `patch` into `base`. A null removes the key if `null_removes` is set,
/// and is ignored otherwise.
std::string merge_objects(const std::string& base, const std::string& patch, bool null_removes) {
    auto merged = base.empty() ? Json::object() : Json::parse(base);
    const auto changes = Json::parse(patch);
    for (const auto& [key, value] : changes.items()) {
        if (!value.is_null()) {
            merged[key] = value;
        } else if (null_removes) {
            merged.erase(key);
        }
    }
    return merged.empty() ? std::string() : merged.dump();
}

template <typename T>
void replace(T& target, const T& given) {
    if (given) target = given;
}

Error unknown_name(std::string_view name) {
    return {ErrorCode::kBadInput, fmt::format("Not existing vector name error: {}", name)};
}

void apply(VectorParams& vector, const CollectionPatch::VectorPatch& change) {
    if (change.hnsw_config) {
        if (!vector.hnsw_config) vector.hnsw_config.emplace();
        vector.hnsw_config->merge(*change.hnsw_config);
    }
    if (change.quantization) vector.quantization = *change.quantization;
    replace(vector.on_disk, change.on_disk);
    replace(vector.memory, change.memory);
}

void apply(SparseVectorParams& vector, const SparseVectorParams& change) {
    replace(vector.modifier, change.modifier);
    if (!change.index) return;
    if (!vector.index) vector.index.emplace();
    replace(vector.index->full_scan_threshold, change.index->full_scan_threshold);
    replace(vector.index->on_disk, change.index->on_disk);
    replace(vector.index->memory, change.index->memory);
    replace(vector.index->datatype, change.index->datatype);
}

Status apply(CollectionParams& params, const CollectionPatch& patch) {
    for (const auto& [name, change] : patch.vectors) {
        const auto found = params.vectors.by_name.find(name);
        if (found == params.vectors.by_name.end()) return unknown_name(name);
        apply(found->second, change);
    }
    for (const auto& [name, change] : patch.sparse_vectors) {
        const auto found = params.sparse_vectors.find(name);
        if (found == params.sparse_vectors.end()) return unknown_name(name);
        apply(found->second, change);
    }
    if (patch.replication_factor) params.replication_factor = *patch.replication_factor;
    if (patch.write_consistency_factor)
        params.write_consistency_factor = *patch.write_consistency_factor;
    replace(params.read_fan_out_factor, patch.read_fan_out_factor);
    replace(params.read_fan_out_delay_ms, patch.read_fan_out_delay_ms);
    if (patch.on_disk_payload) params.on_disk_payload = *patch.on_disk_payload;
    replace(params.payload_memory, patch.payload_memory);
    replace(params.id_tracker_memory, patch.id_tracker_memory);
    return {};
}

/// Compares the settings that a request to add a vector can give. Patches change the others.
bool same_settings(const VectorParams& a, const VectorParams& b) {
    return a.size == b.size && a.distance == b.distance && a.multivector == b.multivector &&
           a.datatype.value_or(Datatype::kFloat32) == b.datatype.value_or(Datatype::kFloat32);
}
bool same_settings(const SparseVectorParams& a, const SparseVectorParams& b) {
    const auto datatype = [](const SparseVectorParams& params) {
        const auto given = params.index ? params.index->datatype : std::nullopt;
        return given.value_or(Datatype::kFloat32);
    };
    return a.uses_idf() == b.uses_idf() && datatype(a) == datatype(b);
}

Error vector_conflict(std::string_view name, std::string_view detail) {
    return {ErrorCode::kBadInput, fmt::format("Vector `{}` already exists {}", name, detail)};
}

/// `existing` holds the vectors of the same kind.
template <typename Params>
Result<bool> add_new(CollectionParams& params, const std::string& name, const Params& vector,
                     const std::map<std::string, Params>& existing) {
    if (const auto found = existing.find(name); found != existing.end()) {
        if (same_settings(found->second, vector)) return false;
        return vector_conflict(name, "with a different configuration");
    }
    add_vector(params, name, vector);
    return true;
}

}  // namespace

Result<bool> add_named_vector(CollectionParams& params, const std::string& name,
                              const NewVector& vector) {
    if (const auto* dense = std::get_if<VectorParams>(&vector)) {
        if (params.sparse_vectors.contains(name))
            return vector_conflict(name, "as a sparse vector");
        return add_new(params, name, *dense, params.vectors.by_name);
    }
    if (params.vectors.by_name.contains(name)) return vector_conflict(name, "as a dense vector");
    return add_new(params, name, std::get<SparseVectorParams>(vector), params.sparse_vectors);
}

Result<CollectionConfig> apply_patch(CollectionConfig config, const CollectionPatch& patch) {
    QD_TRY(apply(config.params, patch));
    config.hnsw = patch.hnsw.applied_to(config.hnsw);
    patch.optimizers.apply_to(config.optimizers);
    if (patch.quantization) config.quantization = *patch.quantization;
    try {
        if (!patch.strict_mode_json.empty()) {
            config.strict_mode_json =
                merge_objects(config.strict_mode_json, patch.strict_mode_json, false);
        }
        if (!patch.metadata_json.empty()) {
            config.metadata_json = merge_objects(config.metadata_json, patch.metadata_json, true);
        }
    } catch (const Json::exception& error) {
        return Error{ErrorCode::kFormat, error.what()};
    }
    return config;
}

}  // namespace qdrantd::model
