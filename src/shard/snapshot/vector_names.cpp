// SPDX-License-Identifier: Apache-2.0
#include "shard/snapshot/vector_names.hpp"

#include <algorithm>

#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

namespace {

using VectorKind = segment::SegmentManifest::Kind;

constexpr std::uint32_t kLastGeneration = UINT32_MAX;

bool fits(const segment::SegmentManifest::Vector& vector, const model::CollectionParams& target) {
    const std::string name(model::configured_name(vector.name));
    const bool is_sparse = target.sparse_vectors.contains(name);
    const auto found = target.vectors.by_name.find(name);
    const bool is_dense = found != target.vectors.by_name.end();
    if (vector.kind == VectorKind::kUnconfigured) return is_sparse || is_dense;
    if (vector.kind == VectorKind::kSparse || !is_dense)
        return vector.kind == VectorKind::kSparse && is_sparse;
    const auto& expected = found->second;
    return expected.size == vector.dimension &&
           expected.multivector == (vector.kind == VectorKind::kMulti) &&
           expected.datatype.value_or(model::Datatype::kFloat32) == vector.datatype;
}

void rename(model::NamedVectors& vectors, const std::map<std::string, std::string>& names) {
    std::erase_if(vectors, [&](const auto& vector) { return !names.contains(vector.name); });
    for (auto& vector : vectors)
        vector.name = names.at(vector.name);
}

/// With `exact`, the snapshot must have the target's vectors and no others. Otherwise it may lack
/// some, or have vectors that the target has not added yet or has already removed.
Status check_vectors(const segment::SegmentManifest& manifest,
                     const model::CollectionParams& target, bool exact) {
    if (manifest.slots == 0) return {};
    const auto& vectors = manifest.vectors;
    const auto count = target.vectors.by_name.size() + target.sparse_vectors.size();
    const auto is_known = [&](const auto& vector) {
        using model::VectorState;
        const auto state = vector_state(target, vector.name);
        if (exact || state == VectorState::kConfigured) return fits(vector, target);
        return state != VectorState::kUnknown;
    };
    const bool complete = !exact || vectors.size() == count;
    if (complete && std::all_of(vectors.begin(), vectors.end(), is_known)) return {};
    return Error{ErrorCode::kBadInput,
                 "Snapshot is not compatible with existing collection: other vectors"};
}

model::VectorGenerations generations_in(const segment::SegmentManifest& manifest) {
    std::vector<std::string> stored;
    stored.reserve(manifest.vectors.size());
    for (const auto& vector : manifest.vectors)
        stored.push_back(vector.name);
    return model::generations_of(stored);
}

}  // namespace

Result<model::CollectionConfig> trial_config(const segment::SegmentManifest& manifest,
                                             const std::vector<std::string>& dropped,
                                             const SnapshotTarget& target) {
    auto config = target.config;
    if (target.new_incarnation) {
        auto& generations = config.params.vector_generations;
        generations = target.source_generations.value_or(generations_in(manifest));
        // No stored name is newer than this, so all but the configured ones count as removed.
        generations.changes = kLastGeneration;
        // A vector that was removed after the configuration was recorded starts empty.
        for (const auto& name : dropped) {
            if (vector_state(config.params, name) == model::VectorState::kConfigured)
                generations.added_at[std::string(model::configured_name(name))] = kLastGeneration;
        }
    }
    const bool exact = target.new_incarnation && !target.source_generations;
    QD_TRY(check_vectors(manifest, config.params, exact));
    return config;
}

std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                       const model::CollectionParams& target) {
    std::map<std::string, std::string> names;
    for (const auto& vector : manifest.vectors)
        names.emplace(vector.name, model::stored_name(target, model::configured_name(vector.name)));
    return names;
}

Result<std::string> rename_mutation_vectors(std::string_view mutation,
                                            const std::map<std::string, std::string>& names) {
    QD_ASSIGN(auto decoded, segment::decode_mutation(mutation));
    if (auto* put = std::get_if<segment::PutPoints>(&decoded)) {
        for (auto& point : put->points)
            rename(point.vectors, names);
    } else if (auto* vectors = std::get_if<segment::PutVectors>(&decoded)) {
        for (auto& point : vectors->points)
            rename(point.vectors, names);
    }
    std::string out;
    segment::encode_mutation(decoded, out);
    return out;
}

}  // namespace qdrantd::shard
