// SPDX-License-Identifier: Apache-2.0
// Handlers that retrieve, scroll and count points.
#include <qdrantd/model/query/query_rules.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"
#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Decodes the payload and vector selectors. An absent selector keeps its default.
template <typename Message, typename Read>
Status decode_read_selectors(const Message& message, Read& decoded) {
    if (message.has_with_payload()) {
        QD_ASSIGN(decoded.with_payload, decode_payload_selector(message.with_payload()));
    }
    if (message.has_with_vectors()) {
        QD_ASSIGN(decoded.with_vector, decode_vector_selector(message.with_vectors()));
    }
    return {};
}

Result<model::RetrieveRequest> decode_get(const qdrant::GetPoints& message) {
    model::RetrieveRequest decoded;
    QD_ASSIGN(decoded.ids, decode_ids(message.ids()));
    QD_TRY(decode_read_selectors(message, decoded));
    return decoded;
}

Result<model::ScrollRequest> decode_scroll(const qdrant::ScrollPoints& message) {
    model::ScrollRequest decoded;
    if (message.has_offset()) {
        QD_ASSIGN(decoded.offset, decode_id(message.offset()));
    }
    if (message.has_limit()) {
        decoded.limit = message.limit();
        decoded.limit_given = true;
        if (const auto issue = model::validation_issue(decoded.limit, model::bounds::kLimit)) {
            return invalid("limit", *issue);
        }
    }
    if (message.has_filter()) {
        QD_ASSIGN(decoded.filter, decode_filter(message.filter()));
    }
    if (message.has_order_by()) {
        QD_ASSIGN(decoded.order_by, decode_order_by(message.order_by()));
    }
    QD_TRY(model::check_scroll_offset(decoded));
    QD_TRY(decode_read_selectors(message, decoded));
    return decoded;
}

Result<model::CountRequest> decode_count(const qdrant::CountPoints& message) {
    model::CountRequest decoded;
    if (message.has_filter()) {
        QD_ASSIGN(decoded.filter, decode_filter(message.filter()));
    }
    if (message.has_exact()) decoded.exact = message.exact();
    return decoded;
}

/// Frees each record after encoding it, so that a large response is not in memory twice.
template <typename Response>
Status put_records(std::vector<model::Record>& records, Response& response, VectorFormat format) {
    response.mutable_result()->Reserve(static_cast<int>(records.size()));
    for (auto& record : records) {
        QD_TRY(encode(record, *response.add_result(), format));
        record.payload_json.reset();
        record.vectors.reset();
    }
    return {};
}

void get(const Services& services, const CallContext& call, qdrant::GetPoints& request,
         Responder<qdrant::GetResponse> responder) {
    auto context = read_context(services, call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    auto decoded = decode_get(request);
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    const auto fill = [format = call.vector_format](auto& records, qdrant::GetResponse& response) {
        return put_records(records, response, format);
    };
    services.points.retrieve(request.collection_name(), *std::move(decoded), *std::move(context),
                             reply_with<std::vector<model::Record>>(std::move(responder), fill));
}

void scroll(const Services& services, const CallContext& call, qdrant::ScrollPoints& request,
            Responder<qdrant::ScrollResponse> responder) {
    auto context = read_context(services, call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (call.explain_requested) context->report = report_of(services, true, responder);
    auto decoded = decode_scroll(request);
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    const auto fill = [format = call.vector_format](auto& page, qdrant::ScrollResponse& response) {
        if (page.next_offset) encode(*page.next_offset, *response.mutable_next_page_offset());
        return put_records(page.points, response, format);
    };
    services.points.scroll(request.collection_name(), *std::move(decoded), *std::move(context),
                           reply_with<model::ScrollPage>(std::move(responder), fill));
}

void count(const Services& services, const CallContext& call, qdrant::CountPoints& request,
           Responder<qdrant::CountResponse> responder) {
    auto context = read_context(services, call, request, responder);
    if (!context.ok()) return responder.error(std::move(context).error());
    if (call.explain_requested) context->report = report_of(services, true, responder);
    auto decoded = decode_count(request);
    if (!decoded.ok()) return responder.error(std::move(decoded).error());
    const auto fill = [](std::uint64_t points, qdrant::CountResponse& response) {
        response.mutable_result()->set_count(points);
    };
    services.points.count(request.collection_name(), *std::move(decoded), *std::move(context),
                          reply_with<std::uint64_t>(std::move(responder), fill));
}

}  // namespace

void add_point_read_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Points/Get", get);
    methods.add("/qdrant.Points/Scroll", scroll);
    methods.add("/qdrant.Points/Count", count);
}

}  // namespace qdrantd::grpc_api
