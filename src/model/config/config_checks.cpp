// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/config_checks.hpp>

#include <algorithm>
#include <limits>

#include <fmt/core.h>

#include <qdrantd/model/json/json_value.hpp>
#include <qdrantd/model/json/utf8.hpp>
#include <qdrantd/model/query/query_rules.hpp>

namespace qdrantd::model {

namespace {

constexpr std::uint32_t kLargestVector = 65536;
constexpr std::size_t kNameCharactersMax = 255;

/// The section of a request that contains the checked fields.
struct Section {
    const IssueSink& report;
    std::string path = {};  // Empty, or ends with a dot.

    [[nodiscard]] Section in(std::string_view name) const {
        return {report, fmt::format("{}{}.", path, name)};
    }
    void issue(std::string_view field, std::string_view detail) const {
        report(fmt::format("{}{}", path, field), detail);
    }
    void at_least(std::uint64_t min, std::string_view field, const auto& value) const {
        if (!value) return;
        if (const auto detail = validation_issue(std::uint64_t{*value}, CountBounds{min}))
            issue(field, *detail);
    }
    void within(const NumberBounds& bounds, std::string_view field,
                const std::optional<double>& value) const {
        if (!value) return;
        if (const auto detail = validation_issue(*value, bounds)) issue(field, *detail);
    }
    void not_pinned(const std::optional<Memory>& memory, std::string_view storage) const {
        if (memory == Memory::kPinned) {
            issue("memory", fmt::format("`pinned` memory placement is not supported for {} storage",
                                        storage));
        }
    }
};

void check_section(const HnswConfigDiff& hnsw, const Section& at) {
    at.at_least(4, "ef_construct", hnsw.ef_construct);
}

void check_section(const OptimizersConfigDiff& optimizers, const Section& at) {
    at.within({0, 1}, "deleted_threshold", optimizers.deleted_threshold);
    at.at_least(100, "vacuum_min_vector_number", optimizers.vacuum_min_vector_number);
    at.at_least(1, "max_segment_size", optimizers.max_segment_size);
}

void check_section(const std::optional<QuantizationConfig>& quantization, const Section& at) {
    if (!quantization) return;
    if (const auto* scalar = std::get_if<ScalarQuantization>(&quantization->method))
        at.in("scalar").within({0.5, 1}, "quantile", scalar->quantile);
}

void check_section(const VectorParams& vector, const Section& at) {
    if (vector.size < 1 || vector.size > kLargestVector) {
        at.issue("size", fmt::format("value {} invalid, must be from 1 to {}", vector.size,
                                     kLargestVector));
    }
    if (vector.hnsw_config) check_section(*vector.hnsw_config, at.in("hnsw_config"));
    at.not_pinned(vector.memory, "dense vector");
    check_section(vector.quantization, at.in("quantization_config"));
}

void check_section(const CollectionPatch::VectorPatch& vector, const Section& at) {
    if (vector.hnsw_config) check_section(*vector.hnsw_config, at.in("hnsw_config"));
    at.not_pinned(vector.memory, "dense vector");
    if (vector.quantization) check_section(*vector.quantization, at.in("quantization_config"));
}

Result<std::string> known_language(std::string_view given, std::optional<std::string_view> known) {
    if (known) return std::string(*known);
    return Error{ErrorCode::kFormat, fmt::format("unknown language `{}`", given)};
}

void add_unique(std::vector<std::string>& list, std::string_view word) {
    if (std::find(list.begin(), list.end(), word) == list.end()) list.emplace_back(word);
}

}  // namespace

IssueSink issue_sink(const JsonValue& value) {
    return
        [&value](std::string_view path, std::string_view detail) { value.issue_at(path, detail); };
}

void check(const CreateCollection& request, const IssueSink& report) {
    const Section root{report};
    const auto vectors = root.in("vectors");
    // Paths show a `?` instead of a name that the client chose.
    for (const auto& [name, vector] : request.vectors.by_name)
        check_section(vector, request.vectors.single ? vectors : vectors.in("?"));
    root.at_least(1, "shard_number", request.shard_number);
    root.at_least(1, "replication_factor", request.replication_factor);
    root.at_least(1, "write_consistency_factor", request.write_consistency_factor);
    root.in("payload").not_pinned(request.payload_memory, "payload");
    check_section(request.hnsw, root.in("hnsw_config"));
    check_section(request.optimizers, root.in("optimizers_config"));
    const auto wal = root.in("wal_config");
    wal.at_least(1, "wal_capacity_mb", request.wal_capacity_mb);
    wal.at_least(1, "wal_retain_closed", request.wal_retain_closed);
    check_section(request.quantization, root.in("quantization_config"));
}

void check(const CollectionPatch& patch, const IssueSink& report) {
    const Section root{report};
    for (const auto& [name, vector] : patch.vectors)
        check_section(vector, root.in("vectors").in("?"));
    const auto params = root.in("params");
    params.at_least(1, "replication_factor", patch.replication_factor);
    params.at_least(1, "write_consistency_factor", patch.write_consistency_factor);
    params.in("payload").not_pinned(patch.payload_memory, "payload");
    check_section(patch.hnsw, root.in("hnsw_config"));
    check_section(patch.optimizers, root.in("optimizers_config"));
    if (patch.quantization) check_section(*patch.quantization, root.in("quantization_config"));
}

void check(const NewVector& vector, const IssueSink& report) {
    if (const auto* dense = std::get_if<VectorParams>(&vector))
        check_section(*dense, Section{report}.in("dense"));
}

void check(const FieldSchema& schema, const IssueSink& report) {
    if (schema.type == FieldType::kInteger && !schema.lookup.value_or(true) &&
        !schema.range.value_or(true)) {
        report({}, "the 'lookup' and 'range' capabilities can't be both disabled");
    }
    const auto& text = schema.text;
    if (text.min_token_len && text.max_token_len && *text.min_token_len > *text.max_token_len)
        report({}, "min_token_len can't be greater than max_token_len");
}

Result<std::string> resolve_stemmer_language(std::string_view language) {
    return known_language(language, text::stemmer_language(language));
}

Status add_stopword_language(text::Stopwords& words, std::string_view language) {
    QD_ASSIGN(const auto known, known_language(language, text::stopwords_language(language)));
    add_unique(words.languages, known);
    return {};
}

void add_stopword(text::Stopwords& words, std::string_view word) { add_unique(words.custom, word); }

Error missing_field_type_error() {
    return {ErrorCode::kBadRequest,
            "Can't auto-detect field type, please specify `field_schema` in the request"};
}

Status check_collection_name(std::string_view name) {
    const auto length = count_characters(name);
    if (length < 1 || length > kNameCharactersMax) {
        return make_error(
            ErrorCode::kValidation, ErrorReason::kPathParameter,
            fmt::format("collection_name: value \"{}\" invalid, must be from 1 to {} characters",
                        name.substr(0, 1024), kNameCharactersMax));
    }
    const auto bad = name.find_first_of(std::string_view("/\0", 2));
    if (bad == std::string_view::npos) return {};
    return make_error(ErrorCode::kValidation, ErrorReason::kPathParameter,
                      fmt::format("collection_name: collection name cannot contain \"{}\" char",
                                  name[bad] == '/' ? "/" : "\\u{0}"));
}

Status check_vector_name_length(std::string_view name) {
    const auto length = count_characters(name);
    if (length >= 1 && length <= kNameCharactersMax) return {};
    return make_error(ErrorCode::kValidation, ErrorReason::kPathParameter,
                      fmt::format("vector_name: value invalid, must be from 1 to {} characters",
                                  kNameCharactersMax));
}

std::uint32_t vector_size(std::uint64_t given) {
    constexpr std::uint64_t kSizeMax = std::numeric_limits<std::uint32_t>::max();
    return static_cast<std::uint32_t>(std::min(given, kSizeMax));
}

std::vector<std::string> config_warnings(const CollectionConfig& config) {
    std::string names;
    std::size_t count = 0;
    bool unquantized = false;
    bool multivector = false;
    for (const auto& [name, vector] : config.params.vectors.by_name) {
        const auto hnsw = vector.hnsw_config.value_or(HnswConfigDiff()).applied_to(config.hnsw);
        const bool quantized = vector.quantization || config.quantization;
        if (!hnsw.inline_storage.value_or(false) || (quantized && !vector.multivector)) continue;
        names += fmt::format("{}`{}`", count++ > 0 ? ", " : "", name);
        if (!quantized) unquantized = true;
        if (vector.multivector) multivector = true;
    }
    if (count == 0) return {};
    return {fmt::format(
        "`inline_storage` of {} {} has no effect: {}{}{}", count > 1 ? "vectors" : "vector", names,
        unquantized ? "it needs quantization" : "", unquantized && multivector ? ", and " : "",
        multivector ? "it does not work with multivectors" : "")};
}

}  // namespace qdrantd::model
