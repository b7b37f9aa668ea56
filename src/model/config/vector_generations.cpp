// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/vector_generations.hpp>

#include <algorithm>
#include <charconv>
#include <optional>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

namespace {

/// Validation forbids this character in vector names (validate.hpp).
constexpr char kGenerationSeparator = '\x1F';

std::uint32_t current_generation(const CollectionParams& params, std::string_view name) {
    const auto found = params.vector_generations.added_at.find(std::string(name));
    return found == params.vector_generations.added_at.end() ? 0 : found->second;
}

/// Returns the generation in a stored name: 0 if it has none, and nullopt if it is malformed.
std::optional<std::uint32_t> parse_generation(std::string_view stored) {
    const auto at = stored.find(kGenerationSeparator);
    if (at == std::string_view::npos) return 0;
    const auto number = stored.substr(at + 1);
    const auto* end = number.data() + number.size();
    std::uint32_t added_at = 0;
    const auto read = std::from_chars(number.data(), end, added_at);
    if (read.ec != std::errc() || read.ptr != end || added_at == 0) return std::nullopt;
    return added_at;
}

void start_generation(CollectionParams& params, const std::string& name) {
    params.vector_generations.added_at[name] = ++params.vector_generations.changes;
}

bool has_vector(const CollectionParams& params, const std::string& name) {
    return params.vectors.by_name.contains(name) || params.sparse_vectors.contains(name);
}

}  // namespace

void add_vector(CollectionParams& params, const std::string& name, const VectorParams& vector) {
    params.vectors.single = false;
    params.vectors.by_name.insert_or_assign(name, vector);
    start_generation(params, name);
}

void add_vector(CollectionParams& params, const std::string& name,
                const SparseVectorParams& vector) {
    params.sparse_vectors.insert_or_assign(name, vector);
    start_generation(params, name);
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
    if (const auto added_at = current_generation(params, name); added_at != 0)
        stored += kGenerationSeparator + std::to_string(added_at);
    return stored;
}

std::string_view configured_name(std::string_view stored) {
    return stored.substr(0, stored.find(kGenerationSeparator));
}

VectorGenerations generations_of(const std::vector<std::string>& stored) {
    VectorGenerations generations;
    for (const auto& name : stored) {
        const auto added_at = parse_generation(name).value_or(0);
        if (added_at == 0) continue;
        auto& latest = generations.added_at[std::string(configured_name(name))];
        latest = std::max(latest, added_at);
        generations.changes = std::max(generations.changes, added_at);
    }
    return generations;
}

VectorState vector_state(const CollectionParams& params, std::string_view stored) {
    const auto added_at = parse_generation(stored);
    if (!added_at) return VectorState::kUnknown;
    const auto changes = params.vector_generations.changes;
    if (*added_at > changes) return VectorState::kNewerThanConfig;
    const auto name = configured_name(stored);
    if (has_vector(params, std::string(name)) && current_generation(params, name) == *added_at)
        return VectorState::kConfigured;
    return changes > 0 ? VectorState::kRemoved : VectorState::kUnknown;
}

}  // namespace qdrantd::model
