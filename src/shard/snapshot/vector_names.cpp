// SPDX-License-Identifier: Apache-2.0
#include "shard/snapshot/vector_names.hpp"

#include <algorithm>

#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/model/config/vector_generations.hpp>

namespace qdrantd::shard {

namespace {

using VectorKind = segment::SegmentManifest::Kind;

bool fits(const segment::SegmentManifest::Vector& vector, const model::CollectionParams& home) {
    const std::string name(model::configured_name(vector.name));
    const bool is_sparse = home.sparse_vectors.contains(name);
    const auto found = home.vectors.by_name.find(name);
    const bool is_dense = found != home.vectors.by_name.end();
    if (vector.kind == VectorKind::kUnconfigured) return is_sparse || is_dense;
    if (vector.kind == VectorKind::kSparse || !is_dense)
        return vector.kind == VectorKind::kSparse && is_sparse;
    const auto& wanted = found->second;
    return wanted.size == vector.dimension &&
           wanted.multivector == (vector.kind == VectorKind::kMulti) &&
           wanted.datatype.value_or(model::Datatype::kFloat32) == vector.datatype;
}

void rename(model::NamedVectors& vectors, const std::map<std::string, std::string>& names) {
    for (auto& vector : vectors) {
        if (const auto found = names.find(vector.name); found != names.end())
            vector.name = found->second;
    }
}

}  // namespace

Status check_vectors(const segment::SegmentManifest& manifest, const model::CollectionParams& home,
                     bool new_incarnation) {
    if (manifest.slots == 0) return {};
    const auto& vectors = manifest.vectors;
    const auto count = home.vectors.by_name.size() + home.sparse_vectors.size();
    const auto is_known = [&](const auto& vector) {
        using model::VectorState;
        const auto state = vector_state(home, vector.name);
        if (new_incarnation || state == VectorState::kConfigured) return fits(vector, home);
        return state != VectorState::kUnknown;
    };
    const bool complete = !new_incarnation || vectors.size() == count;
    if (complete && std::all_of(vectors.begin(), vectors.end(), is_known)) return {};
    return Error{ErrorCode::kBadInput,
                 "Snapshot is not compatible with existing collection: other vectors"};
}

model::CollectionConfig stored_config(const segment::SegmentManifest& manifest,
                                      model::CollectionConfig home) {
    std::vector<std::string> stored;
    for (const auto& vector : manifest.vectors)
        stored.push_back(vector.name);
    home.params.vector_generations = model::generations_of(stored);
    return home;
}

std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                 const model::CollectionParams& home) {
    std::map<std::string, std::string> names;
    for (const auto& vector : manifest.vectors) {
        auto name = model::stored_name(home, model::configured_name(vector.name));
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
