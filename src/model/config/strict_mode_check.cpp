// SPDX-License-Identifier: Apache-2.0
// Checks requests against the strict mode limits of their collection.
#include <algorithm>
#include <numeric>
#include <set>
#include <string>

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/strict_mode.hpp>

namespace qdrantd::model {

namespace {

Error rejection(std::string_view problem, std::string_view help) {
    return {ErrorCode::kBadRequest, fmt::format("{}. Help: {}", problem, help)};
}

template <typename T>
Status check_at_most(std::optional<T> maximum, T value, std::string_view name) {
    if (!maximum || value <= *maximum) return {};
    return rejection(fmt::format("Limit exceeded {} > {} for \"{}\"", value, *maximum, name),
                     fmt::format("Reduce the \"{}\" parameter to or below {}.", name, *maximum));
}

/// The index types that can serve a condition. A match against an empty list needs no index.
struct IndexNeed {
    bool needed = false;
    std::set<std::string> types;  // Named and ordered as in error messages.
};

constexpr const char* kKeyword = "keyword";
constexpr const char* kPrefixKeyword = "keyword (with prefix: true)";
constexpr const char* kPhraseText = "text (with phrase_matching: true)";
constexpr const char* kIntegerLookup = "integer (with range: false, lookup: true)";
constexpr const char* kIntegerRange = "integer (with range: true, lookup: false)";

bool all_uuids(const std::vector<std::string>& values) {
    return std::all_of(values.begin(), values.end(), [](const std::string& value) {
        const auto id = PointId::parse(value);
        return id.ok() && id->is_uuid();
    });
}

IndexNeed need_of_strings(const std::vector<std::string>& values) {
    if (values.empty()) return {};
    if (all_uuids(values)) return {true, {kKeyword, "uuid"}};
    return {true, {kKeyword}};
}

IndexNeed need_of_list(
    const std::variant<std::vector<std::string>, std::vector<std::int64_t>>& list) {
    if (const auto* strings = std::get_if<std::vector<std::string>>(&list))
        return need_of_strings(*strings);
    if (std::get<std::vector<std::int64_t>>(list).empty()) return {};
    return {true, {kIntegerLookup}};
}

struct MatchNeed {
    IndexNeed operator()(const MatchValue& match) const {
        if (const auto* text = std::get_if<std::string>(&match.value))
            return need_of_strings({*text});
        if (std::holds_alternative<bool>(match.value)) return {true, {"bool"}};
        return {true, {kIntegerLookup}};
    }
    IndexNeed operator()(const MatchAny& match) const { return need_of_list(match.values); }
    IndexNeed operator()(const MatchExcept& match) const { return need_of_list(match.values); }
    IndexNeed operator()(const MatchText& match) const {
        switch (match.kind) {
            case MatchText::Kind::kPhrase:
                return {true, {kPhraseText}};
            case MatchText::Kind::kPrefix:
            case MatchText::Kind::kSubstring:
                return {true, {kPrefixKeyword}};
            case MatchText::Kind::kText:
            case MatchText::Kind::kTextAny:
                break;
        }
        return {true, {"text"}};
    }
};

IndexNeed any_index() {
    return {true, {"bool", "datetime", "float", "geo", "integer", kKeyword, "text", "uuid"}};
}

struct ClauseNeed {
    IndexNeed operator()(const Match& match) const { return std::visit(MatchNeed{}, match); }
    IndexNeed operator()(const Range&) const { return {true, {"float", kIntegerRange}}; }
    IndexNeed operator()(const ExactRange&) const { return {true, {"float", kIntegerRange}}; }
    IndexNeed operator()(const GeoRadius&) const { return {true, {"geo"}}; }
    IndexNeed operator()(const GeoBoundingBox&) const { return {true, {"geo"}}; }
    IndexNeed operator()(const GeoPolygon&) const { return {true, {"geo"}}; }
    IndexNeed operator()(const DatetimeRange&) const { return {true, {"datetime"}}; }
    IndexNeed operator()(const ValuesCount&) const { return any_index(); }
    IndexNeed operator()(const FieldIsEmpty&) const { return any_index(); }
    IndexNeed operator()(const FieldIsNull&) const { return any_index(); }
};

bool serves(const FieldSchema& schema, const IndexNeed& need) {
    const auto offers = [&](const char* type) { return need.types.contains(type); };
    switch (schema.type) {
        case FieldType::kKeyword:
            return offers(kKeyword) || (offers(kPrefixKeyword) && schema.prefix.value_or(false));
        case FieldType::kInteger:
            return offers("integer") || (offers(kIntegerLookup) && schema.lookup.value_or(true)) ||
                   (offers(kIntegerRange) && schema.range.value_or(true));
        case FieldType::kFloat:
            return offers("float");
        case FieldType::kBool:
            return offers("bool");
        case FieldType::kGeo:
            return offers("geo");
        case FieldType::kDatetime:
            return offers("datetime");
        case FieldType::kUuid:
            return offers("uuid");
        case FieldType::kText:
            return offers("text") ||
                   (offers(kPhraseText) && schema.text.phrase_matching.value_or(false));
    }
    return false;
}

template <typename Visit>
Status each_condition(const Filter& filter, Visit&& visit) {
    for (const auto* clause : {&filter.must, &filter.should, &filter.must_not}) {
        for (const auto& condition : *clause)
            QD_TRY(visit(condition));
    }
    if (!filter.min_should) return {};
    for (const auto& condition : filter.min_should->conditions)
        QD_TRY(visit(condition));
    return {};
}

Error not_indexed(const JsonPath& path, const IndexNeed& need) {
    return rejection(
        fmt::format("Index required but not found for \"{}\" of one of the following types: [{}]",
                    path.to_string(), fmt::join(need.types, ", ")),
        "Create an index for this key or use a different filter.");
}

/// Checks that every condition of a filter has an index. `outer` is the enclosing nested array.
struct IndexCheck {
    const FieldSchemas& schema;
    const JsonPath* outer = nullptr;
    // If null, the first missing index is an error.
    std::map<JsonPath, IndexNeed>* missing = nullptr;

    Status operator()(const FieldCondition& condition) const {
        return look_up(condition.key, std::visit(ClauseNeed{}, condition.clause));
    }
    Status operator()(const IsEmptyCondition& condition) const {
        return look_up(condition.key, any_index());
    }
    Status operator()(const IsNullCondition& condition) const {
        return look_up(condition.key, any_index());
    }
    Status operator()(const HasIdCondition&) const { return {}; }
    Status operator()(const HasVectorCondition&) const { return {}; }
    Status operator()(const SliceCondition&) const { return {}; }
    Status operator()(const HashRangesCondition&) const { return {}; }
    Status operator()(const NestedCondition& condition) const {
        const auto path = full(condition.key).with_all_elements();
        return IndexCheck{schema, &path, missing}.check(*condition.filter);
    }
    Status operator()(const SubFilter& sub) const { return check(*sub.filter); }

    [[nodiscard]] Status check(const Filter& filter) const {
        return each_condition(
            filter, [this](const Condition& condition) { return std::visit(*this, condition); });
    }

  private:
    [[nodiscard]] JsonPath full(const JsonPath& key) const {
        return outer == nullptr ? key : outer->join(key);
    }
    [[nodiscard]] Status look_up(const JsonPath& key, const IndexNeed& need) const {
        if (!need.needed) return {};
        const auto path = full(key);
        const auto found = schema.find(path);
        if (found != schema.end() && serves(found->second, need)) return {};
        if (missing == nullptr) return not_indexed(path, need);
        missing->emplace(path, need);
        return {};
    }
};

/// Returns the simplest index definition for a type named in an IndexNeed.
FieldSchema schema_of(const std::string& type) {
    FieldSchema schema;
    const auto is = [&type](const char* name) { return type.starts_with(name); };
    if (is("integer")) schema.type = FieldType::kInteger;
    if (is("float")) schema.type = FieldType::kFloat;
    if (is("bool")) schema.type = FieldType::kBool;
    if (is("geo")) schema.type = FieldType::kGeo;
    if (is("datetime")) schema.type = FieldType::kDatetime;
    if (is("uuid")) schema.type = FieldType::kUuid;
    if (is("text")) schema.type = FieldType::kText;
    if (type == kPrefixKeyword) schema.prefix = true;
    if (type == kPhraseText) schema.text.phrase_matching = true;
    schema.object_form = schema.prefix.has_value() || schema.text.phrase_matching.has_value();
    return schema;
}

IndexNeed need_of(FieldUsage use) {
    switch (use) {
        case FieldUsage::kNumber:
            return {true, {"float", "integer"}};
        case FieldUsage::kGeoPoint:
            return {true, {"geo"}};
        case FieldUsage::kDatetime:
            return {true, {"datetime"}};
        case FieldUsage::kGroups:
            break;
    }
    return {true, {"bool", kIntegerLookup, kKeyword, "uuid"}};
}

/// As in Qdrant, grouping needs an explicit `lookup` on an integer index given in object form.
bool hides_lookup(const FieldSchema& schema) {
    return schema.type == FieldType::kInteger && schema.object_form && !schema.lookup;
}

std::size_t list_size(
    const std::variant<std::vector<std::string>, std::vector<std::int64_t>>& list) {
    return std::visit([](const auto& values) { return values.size(); }, list);
}

/// Returns the number of values that one condition lists.
std::size_t condition_size(const Condition& condition) {
    if (const auto* ids = std::get_if<HasIdCondition>(&condition)) return ids->ids.size();
    const auto* field = std::get_if<FieldCondition>(&condition);
    if (field == nullptr) return 0;
    if (const auto* polygon = std::get_if<GeoPolygon>(&field->clause)) {
        return std::accumulate(polygon->interiors.begin(), polygon->interiors.end(),
                               polygon->exterior.size(),
                               [](std::size_t sum, const auto& ring) { return sum + ring.size(); });
    }
    const auto* match = std::get_if<Match>(&field->clause);
    if (match == nullptr) return 0;
    if (const auto* any = std::get_if<MatchAny>(match)) return list_size(any->values);
    if (const auto* except = std::get_if<MatchExcept>(match)) return list_size(except->values);
    return 0;
}

const Filter* inner_filter(const Condition& condition) {
    if (const auto* nested = std::get_if<NestedCondition>(&condition)) return nested->filter.get();
    if (const auto* sub = std::get_if<SubFilter>(&condition)) return sub->filter.get();
    return nullptr;
}

Status check_condition_sizes(const Filter& filter, std::uint64_t maximum) {
    return each_condition(filter, [maximum](const Condition& condition) -> Status {
        if (const auto* inner = inner_filter(condition))
            return check_condition_sizes(*inner, maximum);
        const auto size = condition_size(condition);
        if (size <= maximum) return {};
        return rejection(fmt::format("Condition size limit reached ({} > {})", size, maximum),
                         "Reduce the number of values of the condition.");
    });
}

/// If `allows_unindexed` is set, the filter needs no indexes.
Status check_filter(const StrictModeContext& context, const Filter& filter, bool allows_unindexed) {
    const auto& limits = context.limits;
    if (!allows_unindexed) QD_TRY(IndexCheck{context.schema}.check(filter));
    if (limits.filter_max_conditions) {
        const auto count = count_conditions(filter);
        if (count > *limits.filter_max_conditions) {
            return rejection(fmt::format("Filter condition limit reached ({} > {})", count,
                                         *limits.filter_max_conditions),
                             "Reduce the number of conditions of the filter.");
        }
    }
    if (limits.condition_max_size)
        QD_TRY(check_condition_sizes(filter, *limits.condition_max_size));
    return {};
}

Status check_read_filter(const StrictModeContext& context, const std::optional<Filter>& filter) {
    if (!filter) return {};
    return check_filter(context, *filter, context.limits.unindexed_filtering_retrieve);
}

Status check_exact(const StrictMode& limits, bool exact) {
    if (!exact || limits.search_allow_exact) return {};
    return rejection("Exact search disabled!", "Set exact=false.");
}

/// Whether the filter selects a tenant, which Qdrant searches in a per-tenant graph.
bool names_tenant(const StrictModeContext& context, const std::optional<Filter>& filter) {
    if (!filter) return false;
    return std::any_of(filter->must.begin(), filter->must.end(), [&](const Condition& condition) {
        const auto* field = std::get_if<FieldCondition>(&condition);
        if (field == nullptr) return false;
        const auto found = context.schema.find(field->key);
        return found != context.schema.end() && found->second.is_tenant.value_or(false);
    });
}

/// A vector without a graph is searched exactly, whatever the request says.
Status check_has_graph(const StrictModeContext& context, const QueryRequest& request) {
    if (context.limits.search_allow_exact || !request.nearest) return {};
    const auto& vectors = context.config.params.vectors.by_name;
    const auto found = vectors.find(request.using_vector);
    if (found == vectors.end()) return {};  // validate_query() rejects this.
    const auto hnsw =
        found->second.hnsw_config.value_or(HnswConfigDiff{}).applied_to(context.config.hnsw);
    if (hnsw.m > 0) return {};
    if (!names_tenant(context, request.filter)) {
        return rejection(
            "Request is forbidden because global vector indexing is disabled (hnsw_config.m = 0)",
            "Filter by a tenant, set hnsw_config.m, or allow exact search.");
    }
    if (hnsw.payload_m.value_or(0) > 0) return {};
    return rejection(
        "Request is forbidden because vector indexing is disabled (hnsw_config.m = 0 and "
        "hnsw_config.payload_m = 0)",
        "Set hnsw_config.payload_m, or allow exact search.");
}

Status check_selector_filter(const StrictModeContext& context, const PointSelector& selector) {
    const auto* filter = std::get_if<Filter>(&selector);
    if (filter == nullptr) return {};
    return check_filter(context, *filter, context.limits.unindexed_filtering_update);
}

struct UpdateCheck {
    const StrictModeContext& context;

    Status operator()(const UpsertPoints& upsert) const {
        QD_TRY(check_at_most<std::uint64_t>(context.limits.upsert_max_batchsize,
                                            upsert.points.size(), "upsert limit"));
        return check_condition(upsert.update_filter);
    }
    Status operator()(const UpdateVectors& update) const {
        QD_TRY(check_at_most<std::uint64_t>(context.limits.upsert_max_batchsize,
                                            update.points.size(), "update limit"));
        return check_condition(update.update_filter);
    }
    Status operator()(const DeleteVectors& removal) const {
        if (!removal.filter) return {};
        return check_filter(context, *removal.filter, context.limits.unindexed_filtering_update);
    }
    Status operator()(const auto& operation) const {
        return check_selector_filter(context, operation.selector);
    }

  private:
    /// An update filter is evaluated only on the points of the request, so it needs no index.
    [[nodiscard]] Status check_condition(const std::optional<Filter>& filter) const {
        return filter ? check_filter(context, *filter, true) : Status();
    }
};

bool adds_vectors(const UpdateOperation& operation) {
    return std::holds_alternative<UpsertPoints>(operation) ||
           std::holds_alternative<UpdateVectors>(operation);
}

bool adds_payload(const UpdateOperation& operation) {
    return std::holds_alternative<SetPayload>(operation) ||
           std::holds_alternative<OverwritePayload>(operation);
}

Error storage_full(std::string_view storage, std::uint64_t limit) {
    const auto mebibytes = static_cast<float>(limit) / (1024.0F * 1024.0F);
    return {ErrorCode::kBadRequest,
            fmt::format("Max {} storage size limit of {}MB reached!", storage, mebibytes)};
}

}  // namespace

std::size_t count_conditions(const Filter& filter) {
    std::size_t count = 0;
    ignore_result(each_condition(filter,
                                 [&count](const Condition& condition) -> Status {
                                     const auto* inner = inner_filter(condition);
                                     count += inner == nullptr ? 1 : count_conditions(*inner);
                                     return {};
                                 }),
                  "counting does not fail");
    return count;
}

std::size_t count_conditions(const std::optional<Filter>& filter) {
    return filter ? count_conditions(*filter) : 0;
}

std::vector<MissingIndex> missing_indexes(const FieldSchemas& schema, const Filter& filter) {
    std::map<JsonPath, IndexNeed> needs;
    ignore_result(IndexCheck{schema, nullptr, &needs}.check(filter),
                  "missing indexes are collected, not returned as errors");
    std::vector<MissingIndex> missing;
    for (const auto& [field, need] : needs) {
        auto& entry = missing.emplace_back(MissingIndex{field, {}});
        for (const auto& type : need.types)
            entry.choices.push_back(schema_of(type));
    }
    return missing;
}

Status check_timeout(const StrictMode& limits, std::optional<std::uint64_t> timeout_sec) {
    if (!timeout_sec) return {};
    return check_at_most(limits.max_timeout, *timeout_sec, "timeout");
}

Status check_queries(const StrictModeContext& context, const std::vector<QueryRequest>& requests) {
    QD_TRY(check_batch_size(context.limits, requests.size()));
    for (const auto& request : requests)
        QD_TRY(check_query_stage(context, request));
    return {};
}

Status check_batch_size(const StrictMode& limits, std::size_t queries) {
    return check_at_most<std::uint64_t>(limits.search_max_batchsize, queries, "search batch size");
}

Status check_query_stage(const StrictModeContext& context, const QueryRequest& request) {
    const auto& limits = context.limits;
    QD_TRY(check_at_most(limits.max_query_limit, request.limit, "limit"));
    QD_TRY(check_read_filter(context, request.filter));
    QD_TRY(check_read_filter(context, request.params.idf_corpus));
    QD_TRY(check_exact(limits, request.params.exact));
    if (request.params.oversampling) {
        QD_TRY(check_at_most(limits.search_max_oversampling, *request.params.oversampling,
                             "oversampling"));
    }
    if (request.params.hnsw_ef)
        QD_TRY(check_at_most(limits.search_max_hnsw_ef, *request.params.hnsw_ef, "hnsw_ef"));
    return check_has_graph(context, request);
}

Status check_field_use(const StrictModeContext& context, const JsonPath& key, FieldUsage use) {
    if (context.limits.unindexed_filtering_retrieve) return {};
    const auto need = need_of(use);
    const auto found = context.schema.find(key);
    const bool indexed = found != context.schema.end();
    const bool groups = use == FieldUsage::kGroups;
    if (indexed && serves(found->second, need) && !(groups && hides_lookup(found->second)))
        return {};
    if (!groups) return not_indexed(key, need);
    const auto problem =
        indexed ? fmt::format("Index of type \"{}\" found for \"{}\"",
                              field_type_name(found->second.type), key.to_string())
                : fmt::format("Index required but not found for \"{}\"", key.to_string());
    return rejection(problem, "Create an index that supports match for this key.");
}

Status check_scroll(const StrictModeContext& context, const ScrollRequest& request) {
    QD_TRY(check_at_most(context.limits.max_query_limit, request.limit, "limit"));
    return check_read_filter(context, request.filter);
}

Status check_count(const StrictModeContext& context, const CountRequest& request) {
    QD_TRY(check_read_filter(context, request.filter));
    return check_exact(context.limits, request.exact);
}

Status check_update(const StrictModeContext& context, const UpdateOperation& operation) {
    QD_TRY(check_vector_lengths(context.limits, operation));
    return std::visit(UpdateCheck{context}, operation);
}

Status check_index_count(const StrictMode& limits, std::size_t existing) {
    if (!limits.max_payload_index_count || existing < *limits.max_payload_index_count) return {};
    return rejection(
        fmt::format("Collection already has the maximum number of payload indices ({})",
                    *limits.max_payload_index_count),
        "Delete an existing index before creating a new one.");
}

bool is_subject_to_size_limits(const StrictMode& limits, const UpdateOperation& operation) {
    if (limits.max_resident_memory_percent && (adds_vectors(operation) || adds_payload(operation)))
        return true;
    if (adds_vectors(operation)) {
        return limits.max_collection_vector_size_bytes ||
               limits.max_collection_payload_size_bytes || limits.max_points_count;
    }
    return adds_payload(operation) && limits.max_collection_payload_size_bytes;
}

Status check_size_limits(const StrictMode& limits, const UpdateOperation& operation,
                         const StoredSizes& stored) {
    const auto& vector_bytes = limits.max_collection_vector_size_bytes;
    const auto& payload_bytes = limits.max_collection_payload_size_bytes;
    const auto& points = limits.max_points_count;
    const bool vectors = adds_vectors(operation);
    if (const auto percent = limits.max_resident_memory_percent;
        percent && stored.resident_percent > *percent) {
        return rejection(
            fmt::format("Resident memory usage is at {}% of total memory, exceeding the "
                        "configured limit of {}%",
                        stored.resident_percent, *percent),
            "Free memory or raise the limit.");
    }
    if (vectors && vector_bytes && stored.vector_bytes >= *vector_bytes)
        return storage_full("vector", *vector_bytes);
    if (payload_bytes && stored.payload_bytes >= *payload_bytes)
        return storage_full("payload", *payload_bytes);
    if (vectors && points && stored.points >= *points) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("Max points count limit of {} reached!", *points)};
    }
    return {};
}

}  // namespace qdrantd::model
