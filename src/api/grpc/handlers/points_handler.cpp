// SPDX-License-Identifier: Apache-2.0
// Calls that read points by their ids or in their order, and count them (spec data.md §3.4-3.6).
#include <qdrantd/model/query/query_rules.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/handlers/contexts.hpp"
#include "api/grpc/server/method_registry.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Whatever both calls show of points; what is not given stays as it is.
template <typename Message, typename Wanted>
Status decode_shown(const Message& message, Wanted& wanted) {
    if (message.has_with_payload()) {
        QD_ASSIGN(wanted.with_payload, decode_payload_selector(message.with_payload()));
    }
    if (message.has_with_vectors()) {
        QD_ASSIGN(wanted.with_vector, decode_vector_selector(message.with_vectors()));
    }
    return {};
}

Result<model::RetrieveRequest> decode_get(const qdrant::GetPoints& message) {
    model::RetrieveRequest wanted;
    QD_ASSIGN(wanted.ids, decode_ids(message.ids()));
    QD_TRY(decode_shown(message, wanted));
    return wanted;
}

Result<model::ScrollRequest> decode_scroll(const qdrant::ScrollPoints& message) {
    model::ScrollRequest wanted;
    if (message.has_offset()) {
        QD_ASSIGN(wanted.offset, decode_id(message.offset()));
    }
    if (message.has_limit()) {
        wanted.limit = message.limit();
        wanted.limit_given = true;
        if (const auto fault = model::validation_issue(wanted.limit, model::bounds::kLimit)) {
            return invalid("limit", *fault);
        }
    }
    if (message.has_filter()) {
        QD_ASSIGN(wanted.filter, decode_filter(message.filter()));
    }
    if (message.has_order_by()) {
        QD_ASSIGN(wanted.order_by, decode_order_by(message.order_by()));
    }
    QD_TRY(model::check_scroll_offset(wanted));
    QD_TRY(decode_shown(message, wanted));
    return wanted;
}

Result<model::CountRequest> decode_count(const qdrant::CountPoints& message) {
    model::CountRequest wanted;
    if (message.has_filter()) {
        QD_ASSIGN(wanted.filter, decode_filter(message.filter()));
    }
    if (message.has_exact()) wanted.exact = message.exact();
    return wanted;
}

/// Frees point by point, so that a large answer is not in memory twice.
template <typename Response>
Status put_records(std::vector<model::Record>& records, Response& response, VectorFormat form) {
    response.mutable_result()->Reserve(static_cast<int>(records.size()));
    for (auto& record : records) {
        QD_TRY(encode(record, *response.add_result(), form));
        record.payload_json.reset();
        record.vectors.reset();
    }
    return {};
}

void get(const Services& services, const CallContext& head, qdrant::GetPoints& request,
         Responder<qdrant::GetResponse> answer) {
    auto context = read_context(services, head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    auto wanted = decode_get(request);
    if (!wanted.ok()) return answer.error(std::move(wanted).error());
    services.points.retrieve(request.collection_name(), *std::move(wanted), *std::move(context),
                             [answer = std::move(answer), form = head.vector_format](
                                 Result<std::vector<model::Record>> records) mutable {
                                 if (!records.ok()) return answer.error(std::move(records).error());
                                 answer.ok([&](qdrant::GetResponse& response) {
                                     return put_records(*records, response, form);
                                 });
                             });
}

void scroll(const Services& services, const CallContext& head, qdrant::ScrollPoints& request,
            Responder<qdrant::ScrollResponse> answer) {
    auto context = read_context(services, head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (head.explain_requested) context->report = report_of(services, true, answer);
    auto wanted = decode_scroll(request);
    if (!wanted.ok()) return answer.error(std::move(wanted).error());
    services.points.scroll(request.collection_name(), *std::move(wanted), *std::move(context),
                           [answer = std::move(answer),
                            form = head.vector_format](Result<model::ScrollPage> page) mutable {
                               if (!page.ok()) return answer.error(std::move(page).error());
                               answer.ok([&](qdrant::ScrollResponse& response) {
                                   if (page->next_offset)
                                       encode(*page->next_offset,
                                              *response.mutable_next_page_offset());
                                   return put_records(page->points, response, form);
                               });
                           });
}

void count(const Services& services, const CallContext& head, qdrant::CountPoints& request,
           Responder<qdrant::CountResponse> answer) {
    auto context = read_context(services, head, request, answer);
    if (!context.ok()) return answer.error(std::move(context).error());
    if (head.explain_requested) context->report = report_of(services, true, answer);
    auto wanted = decode_count(request);
    if (!wanted.ok()) return answer.error(std::move(wanted).error());
    services.points.count(request.collection_name(), *std::move(wanted), *std::move(context),
                          [answer = std::move(answer)](Result<std::uint64_t> points) mutable {
                              if (!points.ok()) return answer.error(std::move(points).error());
                              answer.ok([&](qdrant::CountResponse& response) {
                                  response.mutable_result()->set_count(*points);
                              });
                          });
}

}  // namespace

void add_point_read_methods(MethodRegistry& methods) {
    methods.add("/qdrant.Points/Get", get);
    methods.add("/qdrant.Points/Scroll", scroll);
    methods.add("/qdrant.Points/Count", count);
}

}  // namespace qdrantd::rpc
