// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/feature_version.hpp>

#include <algorithm>

#include <qdrantd/model/config/strict_mode.hpp>

namespace qdrantd::meta {

namespace {

constexpr std::uint32_t kOldest = 0;

bool is_plain(const model::VectorParams& vector) {
    const auto datatype = vector.datatype.value_or(model::Datatype::kFloat32);
    return datatype == model::Datatype::kFloat32 && !vector.multivector && !vector.quantization;
}

bool has_newer_limits(const std::string& strict_mode_json) {
    const auto limits = model::parse_strict_mode(strict_mode_json);
    return limits.ok() && model::has_vector_or_memory_limits(*limits);
}

}  // namespace

std::uint32_t required_feature_version(const model::CollectionConfig& config) {
    const auto& params = config.params;
    const auto& vectors = params.vectors.by_name;
    const bool plain = params.sparse_vectors.empty() && !params.id_tracker_memory &&
                       !config.quantization && !config.created_at &&
                       params.vector_generations.changes == 0 &&
                       !config.optimizers.prevent_unoptimized.value_or(false) &&
                       !has_newer_limits(config.strict_mode_json) &&
                       std::all_of(vectors.begin(), vectors.end(),
                                   [](const auto& vector) { return is_plain(vector.second); });
    return plain ? kOldest : kFeatureVersionAllDataTypes;
}

std::uint32_t required_feature_version(const model::FieldSchema& schema) {
    if (schema.nested) return kFeatureVersionAllDataTypes;
    switch (schema.type) {
        case model::FieldType::kKeyword:
        case model::FieldType::kInteger:
        case model::FieldType::kFloat:
        case model::FieldType::kBool:
            return kOldest;
        case model::FieldType::kGeo:
        case model::FieldType::kDatetime:
        case model::FieldType::kUuid:
        case model::FieldType::kText:
            break;
    }
    return kFeatureVersionAllDataTypes;
}

}  // namespace qdrantd::meta
