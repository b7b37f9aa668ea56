// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/codec/query/decode_field.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Bounds the recursion of filter evaluation.
constexpr int kFilterDepthMax = 64;

Result<model::Filter> decode_filter_at(const qdrant::Filter& filter, int depth);

Result<model::Condition> decode_has_id(const qdrant::HasIdCondition& condition) {
    QD_ASSIGN(auto ids, decode_ids(condition.has_id()));
    std::sort(ids.begin(), ids.end());
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return model::Condition(model::HasIdCondition{std::move(ids)});
}

Result<model::Condition> decode_slice(const qdrant::SliceCondition& slice) {
    if (slice.total() == 0) return malformed("Slice total must be greater than 0");
    if (slice.index() >= slice.total()) return invalid("slice", "index must be less than total");
    return model::Condition(model::SliceCondition{slice.total(), slice.index()});
}

/// Returns false for an empty condition, which clients expect to be ignored. A condition of a kind
/// that only a later version knows is an error: ignoring it would let a deletion remove points that
/// the condition excludes.
Result<bool> has_kind(const qdrant::Condition& condition) {
    if (condition.condition_one_of_case() != qdrant::Condition::CONDITION_ONE_OF_NOT_SET) {
        return true;
    }
    if (condition.GetReflection()->GetUnknownFields(condition).empty()) return false;
    return malformed("the filter has a condition of a kind that this version does not know");
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by kFilterDepthMax.
Result<model::Condition> decode_condition_at(const qdrant::Condition& condition, int depth) {
    using Case = qdrant::Condition;
    switch (condition.condition_one_of_case()) {
        case Case::kField:
            return decode_field_condition(condition.field());
        case Case::kIsEmpty: {
            QD_ASSIGN(auto key, decode_path(condition.is_empty().key()));
            return model::Condition(model::IsEmptyCondition{std::move(key)});
        }
        case Case::kIsNull: {
            QD_ASSIGN(auto key, decode_path(condition.is_null().key()));
            return model::Condition(model::IsNullCondition{std::move(key)});
        }
        case Case::kHasId:
            return decode_has_id(condition.has_id());
        case Case::kHasVector:
            return model::Condition(model::HasVectorCondition{condition.has_vector().has_vector()});
        case Case::kSlice:
            return decode_slice(condition.slice());
        case Case::kNested: {
            const auto& nested = condition.nested();
            if (!nested.has_filter()) return malformed("Nested condition must have a filter");
            QD_ASSIGN(const auto key, decode_path(nested.key()));
            QD_ASSIGN(auto filter, decode_filter_at(nested.filter(), depth + 1));
            return model::Condition(model::NestedCondition{
                key.with_all_elements(), std::make_shared<const model::Filter>(std::move(filter))});
        }
        case Case::kFilter:
        case Case::CONDITION_ONE_OF_NOT_SET:
            break;
    }
    QD_ASSIGN(auto filter, decode_filter_at(condition.filter(), depth + 1));
    return model::Condition(
        model::SubFilter{std::make_shared<const model::Filter>(std::move(filter))});
}

Status decode_conditions(const google::protobuf::RepeatedPtrField<qdrant::Condition>& conditions,
                         int depth, std::vector<model::Condition>& out) {
    out.reserve(static_cast<std::size_t>(conditions.size()));
    for (const auto& condition : conditions) {
        QD_ASSIGN(const bool is_set, has_kind(condition));
        if (!is_set) continue;
        QD_ASSIGN(auto decoded, decode_condition_at(condition, depth));
        out.push_back(std::move(decoded));
    }
    return {};
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by kFilterDepthMax.
Result<model::Filter> decode_filter_at(const qdrant::Filter& filter, int depth) {
    if (depth > kFilterDepthMax) {
        return malformed(
            fmt::format("filters must not be nested deeper than {} levels", kFilterDepthMax));
    }
    model::Filter decoded;
    QD_TRY(decode_conditions(filter.must(), depth, decoded.must));
    QD_TRY(decode_conditions(filter.should(), depth, decoded.should));
    QD_TRY(decode_conditions(filter.must_not(), depth, decoded.must_not));
    if (!filter.has_min_should()) return decoded;
    auto& min_should = decoded.min_should.emplace();
    min_should.min_count = filter.min_should().min_count();
    if (min_should.min_count == 0) {
        return invalid("min_should.min_count", "min_count must be greater than 0");
    }
    QD_TRY(decode_conditions(filter.min_should().conditions(), depth, min_should.conditions));
    return decoded;
}

}  // namespace

Result<model::Filter> decode_filter(const qdrant::Filter& filter) {
    return decode_filter_at(filter, 1);
}

Result<model::Filter> decode_condition(const qdrant::Condition& condition) {
    QD_ASSIGN(const bool is_set, has_kind(condition));
    if (!is_set) return malformed("Malformed condition: it is empty");
    model::Filter filter;
    QD_ASSIGN(auto decoded, decode_condition_at(condition, 1));
    filter.must.push_back(std::move(decoded));
    return filter;
}

}  // namespace qdrantd::grpc_api
