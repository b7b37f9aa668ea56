// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_read.hpp"

#include <qdrantd/model/filter/datetime.hpp>

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

Result<std::variant<std::int64_t, double>> decode_start(const JsonValue& value) {
    using Start = std::variant<std::int64_t, double>;
    if (value.is(Kind::kString)) {
        QD_ASSIGN(const auto text, value.string());
        const auto micros = model::parse_filter_datetime(text);
        if (!micros.ok()) return value.fail(micros.error().message);
        return Start(*micros);
    }
    if (const auto integer = value.i64(); integer.ok()) return Start(*integer);
    QD_ASSIGN(const auto number, value.number());
    return Start(number);
}

}  // namespace

Result<model::OrderBy> decode_order_by(const JsonValue& value) {
    model::OrderBy order;
    if (value.is(Kind::kString)) {
        QD_ASSIGN(order.key, decode_path(value));
        return order;
    }
    constexpr std::array<Field, 3> kFields{{{"key"}, {"direction"}, {"start_from"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "a path or an order object"));
    if (fields[0] == nullptr) return missing_field(value, "key");
    QD_ASSIGN(order.key, decode_path(*fields[0]));
    if (fields[1] != nullptr) {
        constexpr std::array<std::string_view, 2> kDirections{"asc", "desc"};
        QD_ASSIGN(const auto direction, decode_enum(*fields[1], kDirections));
        order.descending = direction == 1;
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(order.start_from, decode_start(*fields[2]));
    }
    return order;
}

Result<model::RetrieveRequest> decode_retrieve(const JsonValue& value) {
    constexpr std::array<Field, 4> kFields{
        {{"ids"}, {"with_payload"}, {"with_vector", "with_vectors"}, {"shard_key"}}};
    const auto inner = value.with_path_segment("point_request");
    QD_ASSIGN(const auto fields, read_fields(inner, kFields, "struct PointRequest"));
    if (fields[0] == nullptr) return missing_field(value, "ids");
    model::RetrieveRequest request;
    QD_ASSIGN(request.ids, decode_point_ids(*fields[0]));
    if (fields[1] != nullptr) {
        QD_ASSIGN(request.with_payload, decode_payload_selector(*fields[1]));
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(request.with_vector, decode_vector_selector(*fields[2]));
    }
    return request;
}

Result<model::ScrollRequest> decode_scroll(const JsonValue& value) {
    constexpr std::array<Field, 7> kFields{{{"offset"},
                                            {"limit"},
                                            {"filter"},
                                            {"with_payload"},
                                            {"with_vector", "with_vectors"},
                                            {"order_by"},
                                            {"shard_key"}}};
    const auto inner = value.with_path_segment("scroll_request");
    QD_ASSIGN(const auto fields, read_fields(inner, kFields, "struct ScrollRequest"));
    model::ScrollRequest request;
    if (fields[0] != nullptr) {
        QD_ASSIGN(request.offset, decode_point_id(*fields[0]));
    }
    QD_ASSIGN(const auto limit, optional_within(fields[1], model::bounds::kLimit));
    request.limit = limit.value_or(request.limit);
    request.limit_given = limit.has_value();
    QD_ASSIGN(request.filter, optional_filter(fields[2]));
    if (fields[3] != nullptr) {
        QD_ASSIGN(request.with_payload, decode_payload_selector(*fields[3]));
    }
    if (fields[4] != nullptr) {
        QD_ASSIGN(request.with_vector, decode_vector_selector(*fields[4]));
    }
    if (fields[5] != nullptr) {
        QD_ASSIGN(request.order_by, decode_order_by(*fields[5]));
    }
    QD_TRY(model::check_scroll_offset(request));
    return request;
}

Result<model::CountRequest> decode_count(const JsonValue& value) {
    constexpr std::array<Field, 3> kFields{{{"filter"}, {"exact"}, {"shard_key"}}};
    const auto inner = value.with_path_segment("count_request");
    QD_ASSIGN(const auto fields, read_fields(inner, kFields, "struct CountRequest"));
    model::CountRequest request;
    QD_ASSIGN(request.filter, optional_filter(fields[0]));
    QD_ASSIGN(const auto exact, optional_bool(fields[1]));
    request.exact = exact.value_or(true);
    return request;
}

Result<model::FacetRequest> decode_facet(const JsonValue& value) {
    constexpr std::array<Field, 5> kFields{
        {{"key"}, {"limit"}, {"filter"}, {"exact"}, {"shard_key"}}};
    const auto inner = value.with_path_segment("facet_request");
    QD_ASSIGN(const auto fields, read_fields(inner, kFields, "struct FacetRequest"));
    if (fields[0] == nullptr) return missing_field(value, "key");
    model::FacetRequest request;
    QD_ASSIGN(request.key, decode_path(*fields[0]));
    QD_ASSIGN(const auto limit, optional_within(fields[1], model::bounds::kLimit));
    request.limit = limit.value_or(request.limit);
    QD_ASSIGN(request.filter, optional_filter(fields[2]));
    QD_ASSIGN(const auto exact, optional_bool(fields[3]));
    request.exact = exact.value_or(request.exact);
    return request;
}

Result<model::MatrixRequest> decode_matrix(const JsonValue& value) {
    constexpr std::array<Field, 5> kFields{
        {{"sample"}, {"limit"}, {"filter"}, {"using"}, {"shard_key"}}};
    const auto inner = value.with_path_segment("search_request");
    QD_ASSIGN(const auto fields, read_fields(inner, kFields, "struct SearchMatrixRequest"));
    model::MatrixRequest request;
    QD_ASSIGN(const auto sample, optional_within(fields[0], model::bounds::kMatrixSample));
    request.sample = sample.value_or(request.sample);
    QD_ASSIGN(const auto limit, optional_within(fields[1], model::bounds::kLimit));
    request.limit = limit.value_or(request.limit);
    QD_ASSIGN(request.filter, optional_filter(fields[2]));
    if (fields[3] != nullptr) {
        QD_ASSIGN(request.using_vector, decode_string(*fields[3]));
    }
    return request;
}

}  // namespace qdrantd::rest
