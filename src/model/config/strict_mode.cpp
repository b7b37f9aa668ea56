// SPDX-License-Identifier: Apache-2.0
// Parses the strict mode limits of a configuration.
#include <qdrantd/model/config/strict_mode.hpp>

#include <algorithm>
#include <array>

#include <fmt/core.h>

#include <qdrantd/model/config/effective_config.hpp>

#include "model/json/stored_json.hpp"

namespace qdrantd::model {

namespace {

struct CountField {
    const char* name;
    std::optional<std::uint64_t> StrictMode::*member;
    std::uint64_t min;
};
struct FlagField {
    const char* name;
    bool StrictMode::*member;
};

constexpr std::array<CountField, 14> kCounts{{
    {"max_query_limit", &StrictMode::max_query_limit, 1},
    {"max_timeout", &StrictMode::max_timeout, 1},
    {"search_max_hnsw_ef", &StrictMode::search_max_hnsw_ef, 0},
    {"search_max_batchsize", &StrictMode::search_max_batchsize, 0},
    {"upsert_max_batchsize", &StrictMode::upsert_max_batchsize, 0},
    {"max_collection_vector_size_bytes", &StrictMode::max_collection_vector_size_bytes, 0},
    {"max_collection_payload_size_bytes", &StrictMode::max_collection_payload_size_bytes, 0},
    {"max_points_count", &StrictMode::max_points_count, 1},
    {"filter_max_conditions", &StrictMode::filter_max_conditions, 0},
    {"condition_max_size", &StrictMode::condition_max_size, 0},
    {"max_payload_index_count", &StrictMode::max_payload_index_count, 0},
    {"read_rate_limit", &StrictMode::read_rate_limit, 1},
    {"write_rate_limit", &StrictMode::write_rate_limit, 1},
    {"max_resident_memory_percent", &StrictMode::max_resident_memory_percent, 1},
}};

constexpr std::array<FlagField, 4> kFlags{{
    {"enabled", &StrictMode::enabled},
    {"search_allow_exact", &StrictMode::search_allow_exact},
    {"unindexed_filtering_retrieve", &StrictMode::unindexed_filtering_retrieve},
    {"unindexed_filtering_update", &StrictMode::unindexed_filtering_update},
}};

constexpr const char* kOversamplingLimit = "search_max_oversampling";

/// A section of the form `{vector name: {limit: number}}`.
struct PerVectorField {
    const char* name;
    const char* limit;
    std::map<std::string, std::uint64_t> StrictMode::*member;
};
constexpr std::array<PerVectorField, 2> kPerVector{{
    {"multivector_config", "max_vectors", &StrictMode::max_rows},
    {"sparse_config", "max_length", &StrictMode::max_indices},
}};

bool is_enforced_limit(std::string_view name) {
    const auto named = [name](const auto& field) { return name == field.name; };
    return name == kOversamplingLimit || std::ranges::any_of(kCounts, named) ||
           std::ranges::any_of(kFlags, named) || std::ranges::any_of(kPerVector, named);
}

/// Removes the keys of an object that `keep` rejects. Other values are left for validation.
template <typename Keep>
void keep_keys(Json& json, Keep keep) {
    if (!json.is_object()) return;
    auto kept = Json::object();
    for (const auto& item : json.items()) {
        if (keep(item.key())) kept[item.key()] = std::move(item.value());
    }
    json = std::move(kept);
}

Error wrong_type(std::string_view name, const char* expected) {
    return {ErrorCode::kFormat,
            fmt::format("strict_mode_config.{}: invalid type, expected {}", name, expected)};
}

/// Returns the field, or null if it is absent or null.
const Json* find_non_null(const Json& json, const char* name) {
    const auto found = json.find(name);
    return found == json.end() || found->is_null() ? nullptr : &*found;
}

/// `name` is the field's path in error messages.
Result<std::optional<std::uint64_t>> read_number(const Json* value, std::string_view name,
                                                 std::uint64_t min) {
    if (value == nullptr) return std::optional<std::uint64_t>();
    if (!value->is_number_unsigned()) return wrong_type(name, "an unsigned integer");
    const auto number = value->get<std::uint64_t>();
    if (number < min) {
        return Error{ErrorCode::kValidation,
                     fmt::format("strict_mode_config.{}: value {} invalid, must be {} or larger",
                                 name, number, min)};
    }
    return std::optional<std::uint64_t>(number);
}

Status read_count(const Json& json, const CountField& field, StrictMode& out) {
    QD_ASSIGN(out.*field.member,
              read_number(find_non_null(json, field.name), field.name, field.min));
    return {};
}

/// Reads a section of the form `{vector name: {limit: number}}`.
Status read_by_vector(const Json& json, const char* section, const char* limit,
                      std::map<std::string, std::uint64_t>& out) {
    const auto* vectors = find_non_null(json, section);
    if (vectors == nullptr) return {};
    if (!vectors->is_object()) return wrong_type(section, "a map");
    for (const auto& [name, limits] : vectors->items()) {
        const auto path = fmt::format("{}.?.{}", section, limit);
        if (!limits.is_object()) return wrong_type(section, "a map of maps");
        QD_ASSIGN(const auto number, read_number(find_non_null(limits, limit), path, 1));
        if (number) out.emplace(name, *number);
    }
    return {};
}

Status read_flag(const Json& json, const FlagField& field, StrictMode& out) {
    const auto* value = find_non_null(json, field.name);
    if (value == nullptr) return {};
    if (!value->is_boolean()) return wrong_type(field.name, "a boolean");
    out.*field.member = value->get<bool>();
    return {};
}

}  // namespace

Result<StrictMode> parse_strict_mode(std::string_view text) {
    StrictMode limits;
    if (text.empty()) return limits;
    const auto json = Json::parse(text, nullptr, false);
    if (!json.is_object())
        return Error{ErrorCode::kFormat, "strict_mode_config: expected an object"};
    for (const auto& field : kCounts)
        QD_TRY(read_count(json, field, limits));
    for (const auto& field : kFlags)
        QD_TRY(read_flag(json, field, limits));
    if (const auto* value = find_non_null(json, kOversamplingLimit)) {
        if (!value->is_number()) return wrong_type(kOversamplingLimit, "a number");
        limits.search_max_oversampling = value->get<double>();
    }
    if (limits.max_resident_memory_percent.value_or(0) > 100) {
        return Error{
            ErrorCode::kValidation,
            fmt::format("strict_mode_config.max_resident_memory_percent: value {} invalid, "
                        "must be from 1 to 100",
                        *limits.max_resident_memory_percent)};
    }
    for (const auto& field : kPerVector)
        QD_TRY(read_by_vector(json, field.name, field.limit, limits.*field.member));
    return limits;
}

std::string strip_unknown_limits(std::string_view strict_mode_json) {
    auto json = Json::parse(strict_mode_json, nullptr, false);
    if (!json.is_object()) return std::string(strict_mode_json);
    keep_keys(json, is_enforced_limit);
    for (const auto& field : kPerVector) {
        const auto section = json.find(field.name);
        if (section == json.end()) continue;
        for (auto& limits : *section)
            keep_keys(limits, [&field](const std::string& key) { return key == field.limit; });
    }
    return json.dump();
}

bool has_vector_or_memory_limits(const StrictMode& limits) {
    return limits.max_resident_memory_percent || !limits.max_rows.empty() ||
           !limits.max_indices.empty();
}

}  // namespace qdrantd::model
