// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/vector_generations.hpp>

#include <algorithm>
#include <charconv>
#include <optional>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

namespace {

/// Never part of a name (validate.hpp).
constexpr char kMark = '\x1F';

std::uint32_t birth_of(const CollectionParams& params, std::string_view name) {
    const auto found = params.vector_generations.added_at.find(std::string(name));
    return found == params.vector_generations.added_at.end() ? 0 : found->second;
}

/// The number in a stored name; 0 where it has none, nothing where nobody stored it.
std::optional<std::uint32_t> birth_in(std::string_view stored) {
    const auto at = stored.find(kMark);
    if (at == std::string_view::npos) return 0;
    const auto number = stored.substr(at + 1);
    const auto* end = number.data() + number.size();
    std::uint32_t added_at = 0;
    const auto read = std::from_chars(number.data(), end, added_at);
    if (read.ec != std::errc() || read.ptr != end || added_at == 0) return std::nullopt;
    return added_at;
}

void note_birth(CollectionParams& params, const std::string& name) {
    params.vector_generations.added_at[name] = ++params.vector_generations.changes;
}

bool has_vector(const CollectionParams& params, const std::string& name) {
    return params.vectors.by_name.contains(name) || params.sparse_vectors.contains(name);
}

}  // namespace

void add_vector(CollectionParams& params, const std::string& name, const VectorParams& vector) {
    params.vectors.single = false;
    params.vectors.by_name.insert_or_assign(name, vector);
    note_birth(params, name);
}

void add_vector(CollectionParams& params, const std::string& name,
                const SparseVectorParams& vector) {
    params.sparse_vectors.insert_or_assign(name, vector);
    note_birth(params, name);
}

bool remove_vector(CollectionParams& params, const std::string& name) {
    if (params.vectors.by_name.erase(name) + params.sparse_vectors.erase(name) == 0) return false;
    if (params.vectors.by_name.empty()) params.vectors.single = false;
    params.vector_generations.added_at.erase(name);
    ++params.vector_generations.changes;
    return true;
}

std::string stored_name(const CollectionParams& params, std::string_view name) {
    std::string stored(name);
    if (const auto added_at = birth_of(params, name); added_at != 0) stored += kMark + std::to_string(added_at);
    return stored;
}

std::string_view configured_name(std::string_view stored) {
    return stored.substr(0, stored.find(kMark));
}

VectorGenerations generations_of(const std::vector<std::string>& stored) {
    VectorGenerations lives;
    for (const auto& one : stored) {
        const auto added_at = birth_in(one).value_or(0);
        if (added_at == 0) continue;
        auto& latest = lives.added_at[std::string(configured_name(one))];
        latest = std::max(latest, added_at);
        lives.changes = std::max(lives.changes, added_at);
    }
    return lives;
}

VectorState vector_state(const CollectionParams& params, std::string_view stored) {
    const auto added_at = birth_in(stored);
    if (!added_at) return VectorState::kUnknown;
    const auto changes = params.vector_generations.changes;
    if (*added_at > changes) return VectorState::kNewerThanConfig;
    const auto name = configured_name(stored);
    if (has_vector(params, std::string(name)) && birth_of(params, name) == *added_at)
        return VectorState::kConfigured;
    return changes > 0 ? VectorState::kRemoved : VectorState::kUnknown;
}

}  // namespace qdrantd::model
