// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/decode_read.hpp"

#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

Result<std::variant<std::int64_t, double>> decode_start(const JsonValue& value) {
    using Start = std::variant<std::int64_t, double>;
    if (value.is(JsonKind::kString)) {
        QD_ASSIGN(const auto micros, decode_datetime(value));
        return Start(micros);
    }
    if (const auto integer = value.i64(); integer.ok()) return Start(*integer);
    QD_ASSIGN(const auto number, value.number());
    return Start(number);
}

}  // namespace

Result<model::OrderBy> decode_order_by(const JsonValue& value) {
    static constexpr EnumName kDescendingNames[]{{"asc", false}, {"desc", true}};
    model::OrderBy order;
    QD_TRY(value.is(JsonKind::kString)
               ? read_value(value, order.key)
               : read_object(value, "a path or an order object",
                             {{"key", order.key, kRequired},
                              {"direction", order.descending, kDescendingNames},
                              {"start_from", order.start_from, decode_start}}));
    return order;
}

Result<model::RetrieveRequest> decode_retrieve(const JsonValue& value) {
    model::RetrieveRequest request;
    QD_TRY(read_object(
        value.with_path_segment("point_request"), "struct PointRequest",
        {{"ids", request.ids, decode_point_ids, kRequired},
         {"with_payload", request.with_payload, decode_payload_selector},
         {{"with_vector", "with_vectors"}, request.with_vector, decode_vector_selector}}));
    return request;
}

Result<model::ScrollRequest> decode_scroll(const JsonValue& value) {
    model::ScrollRequest request;
    std::optional<std::uint64_t> limit;
    QD_TRY(
        read_object(value.with_path_segment("scroll_request"), "struct ScrollRequest",
                    {{"offset", request.offset, decode_point_id},
                     {"limit", limit, model::bounds::kLimit},
                     {"filter", request.filter, decode_filter},
                     {"with_payload", request.with_payload, decode_payload_selector},
                     {{"with_vector", "with_vectors"}, request.with_vector, decode_vector_selector},
                     {"order_by", request.order_by, decode_order_by}}));
    request.limit = limit.value_or(request.limit);
    request.limit_given = limit.has_value();
    QD_TRY(model::check_scroll_offset(request));
    return request;
}

Result<model::CountRequest> decode_count(const JsonValue& value) {
    model::CountRequest request;
    QD_TRY(read_object(value.with_path_segment("count_request"), "struct CountRequest",
                       {{"filter", request.filter, decode_filter}, {"exact", request.exact}}));
    return request;
}

Result<model::FacetRequest> decode_facet(const JsonValue& value) {
    model::FacetRequest request;
    QD_TRY(read_object(value.with_path_segment("facet_request"), "struct FacetRequest",
                       {{"key", request.key, kRequired},
                        {"limit", request.limit, model::bounds::kLimit},
                        {"filter", request.filter, decode_filter},
                        {"exact", request.exact}}));
    return request;
}

Result<model::MatrixRequest> decode_matrix(const JsonValue& value) {
    model::MatrixRequest request;
    QD_TRY(read_object(value.with_path_segment("search_request"), "struct SearchMatrixRequest",
                       {{"sample", request.sample, model::bounds::kMatrixSample},
                        {"limit", request.limit, model::bounds::kLimit},
                        {"filter", request.filter, decode_filter},
                        {"using", request.using_vector}}));
    return request;
}

}  // namespace qdrantd::rest
