// SPDX-License-Identifier: Apache-2.0
// Validates the names and configurations of collections.
#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/config_checks.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/validate.hpp>

namespace qdrantd::model {

namespace {

constexpr std::size_t kVectorNameBytesMax = 200;
constexpr std::string_view kForbiddenInNames = "<>:\"/\\|?*";
constexpr std::uint32_t kVectorSizeMax = 65536;
/// These settings size allocations, so they are capped where no graph benefits from larger values.
constexpr std::uint64_t kHnswEdgesMax = 2048;
constexpr std::uint64_t kEfConstructMax = 65536;

Error bad_input(std::string message) { return Error{ErrorCode::kBadInput, std::move(message)}; }

std::optional<char> forbidden_character(std::string_view name) {
    for (const char c : name) {
        if (c == '\0' || c == '\x1F' || kForbiddenInNames.find(c) != std::string_view::npos)
            return c;
    }
    return std::nullopt;
}

std::string printable(char c) {
    if (static_cast<unsigned char>(c) < 0x20)
        return fmt::format("\\u{{{:x}}}", static_cast<unsigned>(c));
    return std::string(1, c);
}

/// Returns why `name` is invalid for the given `kind` of object, or an empty string if it is valid.
std::string name_issue(std::string_view kind, std::string_view name) {
    if (name == "." || name == "..") {
        return fmt::format("{} name cannot be \"{}\", it is used as a directory name on disk", kind,
                           name);
    }
    if (const auto c = forbidden_character(name))
        return fmt::format("{} name cannot contain \"{}\" char", kind, printable(*c));
    return {};
}

Status check_vector_name(std::string_view kind, std::string_view name) {
    const auto invalid = [&](std::string_view reason) {
        return bad_input(fmt::format("Invalid {} vector name `{}`: {}", kind,
                                     name.substr(0, kVectorNameBytesMax), reason));
    };
    if (name.size() > kVectorNameBytesMax)
        return invalid(fmt::format("it is longer than {} bytes", kVectorNameBytesMax));
    if (const auto issue = name_issue("vector", name); !issue.empty()) return invalid(issue);
    return {};
}

Status check_hnsw(const HnswConfig& hnsw) {
    const auto too_large = [](std::string_view field, std::uint64_t value, std::uint64_t limit) {
        return Error{ErrorCode::kValidation,
                     fmt::format("hnsw_config.{}: value {} invalid, must be {} or smaller", field,
                                 value, limit)};
    };
    if (hnsw.m > kHnswEdgesMax) return too_large("m", hnsw.m, kHnswEdgesMax);
    if (hnsw.payload_m.value_or(0) > kHnswEdgesMax)
        return too_large("payload_m", *hnsw.payload_m, kHnswEdgesMax);
    if (hnsw.ef_construct > kEfConstructMax)
        return too_large("ef_construct", hnsw.ef_construct, kEfConstructMax);
    return {};
}

Status check_sparse(const std::string& name, const SparseVectorParams& vector,
                    const VectorsConfig& dense) {
    if (name.empty()) return bad_input("Sparse vector name cannot be empty");
    QD_TRY(check_vector_name("sparse", name));
    if (dense.by_name.contains(name)) {
        return bad_input(fmt::format(
            "Dense and sparse vector names must be unique - duplicate found with '{}'", name));
    }
    if (!vector.index || !vector.index->datatype) return {};
    switch (*vector.index->datatype) {
        case Datatype::kFloat32:
        case Datatype::kFloat16:
        case Datatype::kUint8:
            return {};
        case Datatype::kTurbo4:
        case Datatype::kTurbo8:
        case Datatype::kTurbo16:
            break;
    }
    return bad_input(fmt::format("sparse vectors do not support the `{}` datatype",
                                 datatype_name(*vector.index->datatype)));
}

}  // namespace

Status validate_collection_name(std::string_view name) {
    QD_TRY(check_collection_name(name));
    if (const auto issue = name_issue("collection", name); !issue.empty())
        return make_error(ErrorCode::kValidation, ErrorReason::kPathParameter,
                          "collection_name: " + issue);
    return {};
}

Result<FieldSchema> validate_field_index(const JsonPath& field, FieldSchema schema) {
    if (!schema.nested) return schema;
    schema.nested = schema.nested->with_all_elements();
    const auto nested = schema.nested->to_string();
    const auto& outer = schema.nested->steps();
    const auto is_key = [](const JsonPath::Step& step) {
        return std::holds_alternative<JsonPath::Key>(step);
    };
    if (!std::all_of(outer.begin(), outer.end() - 1, is_key)) {
        return bad_input(fmt::format(
            "nested `{}` must point to a single array level, like `offers` or `offers[]`", nested));
    }
    const auto& steps = field.steps();
    const bool inside = steps.size() > outer.size() &&
                        std::equal(outer.begin(), outer.end(), steps.begin()) &&
                        is_key(steps[outer.size()]);
    if (!inside) {
        return bad_input(
            fmt::format("field `{}` must be inside the elements of nested `{}`, like `{}.price`",
                        field.to_string(), nested, nested));
    }
    if (schema.is_tenant.value_or(false) || schema.is_principal.value_or(false)) {
        return bad_input(fmt::format(
            "nested `{}` can't be combined with `is_tenant` or `is_principal`", nested));
    }
    return schema;
}

Status validate_config(const CollectionConfig& config) {
    QD_TRY(check_hnsw(config.hnsw));
    QD_TRY(parse_strict_mode(config.strict_mode_json));
    const auto& params = config.params;
    for (const auto& [name, vector] : params.vectors.by_name) {
        QD_TRY(check_vector_name("dense", name));
        if (vector.size < 1 || vector.size > kVectorSizeMax) {
            return bad_input(fmt::format("Vector size {} is invalid: it must be from 1 to {}",
                                         vector.size, kVectorSizeMax));
        }
        if (vector.hnsw_config) QD_TRY(check_hnsw(vector.hnsw_config->applied_to(config.hnsw)));
    }
    for (const auto& [name, vector] : params.sparse_vectors)
        QD_TRY(check_sparse(name, vector, params.vectors));
    return {};
}

}  // namespace qdrantd::model
