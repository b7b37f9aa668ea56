// SPDX-License-Identifier: Apache-2.0
#include "shard/snapshot/vector_names.hpp"

#include <algorithm>

#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

namespace {

using VectorKind = segment::SegmentManifest::Kind;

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
    for (auto& vector : vectors) {
        if (const auto found = names.find(vector.name); found != names.end())
            vector.name = found->second;
    }
}

}  // namespace

Status check_vectors(const segment::SegmentManifest& manifest,
                     const model::CollectionParams& target, bool new_incarnation) {
    if (manifest.slots == 0) return {};
    const auto& vectors = manifest.vectors;
    const auto count = target.vectors.by_name.size() + target.sparse_vectors.size();
    const auto is_known = [&](const auto& vector) {
        using model::VectorState;
        const auto state = vector_state(target, vector.name);
        if (new_incarnation || state == VectorState::kConfigured) return fits(vector, target);
        return state != VectorState::kUnknown;
    };
    const bool complete = !new_incarnation || vectors.size() == count;
    if (complete && std::all_of(vectors.begin(), vectors.end(), is_known)) return {};
    return Error{ErrorCode::kBadInput,
                 "Snapshot is not compatible with existing collection: other vectors"};
}

model::CollectionConfig stored_config(const segment::SegmentManifest& manifest,
                                      model::CollectionConfig target) {
    std::vector<std::string> stored;
    for (const auto& vector : manifest.vectors)
        stored.push_back(vector.name);
    target.params.vector_generations = model::generations_of(stored);
    return target;
}

std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                       const model::CollectionParams& target) {
    std::map<std::string, std::string> names;
    for (const auto& vector : manifest.vectors) {
        auto name = model::stored_name(target, model::configured_name(vector.name));
        if (name != vector.name) names.emplace(vector.name, std::move(name));
    }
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
