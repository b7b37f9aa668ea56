// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_query.hpp"
#include "api/grpc/handlers/query_dispatch.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

namespace {

struct PutFacetValue {
    qdrant::FacetValue& out;

    void operator()(const std::string& text) const { out.set_string_value(text); }
    void operator()(std::int64_t number) const { out.set_integer_value(number); }
    void operator()(bool flag) const { out.set_bool_value(flag); }
};

void encode_facet(const std::vector<model::FacetHit>& hits, qdrant::FacetResponse& response) {
    for (const auto& hit : hits) {
        auto& added = *response.add_hits();
        std::visit(PutFacetValue{*added.mutable_value()}, hit.value);
        added.set_count(hit.count);
    }
}

/// Encodes each distance with the ids of its two points.
void encode_matrix_pairs(const model::DistanceMatrix& matrix,
                         qdrant::SearchMatrixPairsResponse& response) {
    auto& pairs = *response.mutable_result()->mutable_pairs();
    for (const auto& cell : matrix.cells) {
        auto& pair = *pairs.Add();
        encode(matrix.ids[cell.row], *pair.mutable_a());
        encode(matrix.ids[cell.column], *pair.mutable_b());
        pair.set_score(cell.score);
    }
}

/// Encodes the distances as a sparse matrix in coordinate format.
void encode_matrix_offsets(const model::DistanceMatrix& matrix,
                           qdrant::SearchMatrixOffsetsResponse& response) {
    auto& result = *response.mutable_result();
    for (const auto& cell : matrix.cells) {
        result.add_offsets_row(cell.row);
        result.add_offsets_col(cell.column);
        result.add_scores(cell.score);
    }
    for (const auto& id : matrix.ids)
        encode(id, *result.add_ids());
}

void facet(const Services& services, const CallContext& call, qdrant::FacetCounts& request,
           Responder<qdrant::FacetResponse> responder) {
    handle_query_call(services, call, request, std::move(responder), decode_facet,
                      &cluster::QueryService::facet, encode_facet);
}

void matrix_pairs(const Services& services, const CallContext& call,
                  qdrant::SearchMatrixPoints& request,
                  Responder<qdrant::SearchMatrixPairsResponse> responder) {
    handle_query_call(services, call, request, std::move(responder), decode_matrix,
                      &cluster::QueryService::matrix, encode_matrix_pairs);
}

void matrix_offsets(const Services& services, const CallContext& call,
                    qdrant::SearchMatrixPoints& request,
                    Responder<qdrant::SearchMatrixOffsetsResponse> responder) {
    handle_query_call(services, call, request, std::move(responder), decode_matrix,
                      &cluster::QueryService::matrix, encode_matrix_offsets);
}

}  // namespace

void add_query_methods(MethodRegistry& methods) {
    methods.add<qdrant::QueryPoints, qdrant::QueryResponse>("/qdrant.Points/Query",
                                                            handle_query<decode_query>);
    methods.add<qdrant::QueryBatchPoints, qdrant::QueryBatchResponse>(
        "/qdrant.Points/QueryBatch", handle_query_batch<decode_query_batch>);
    methods.add<qdrant::QueryPointGroups, qdrant::QueryGroupsResponse>(
        "/qdrant.Points/QueryGroups", handle_groups<decode_query_groups>);
    methods.add("/qdrant.Points/Facet", facet);
    methods.add("/qdrant.Points/SearchMatrixPairs", matrix_pairs);
    methods.add("/qdrant.Points/SearchMatrixOffsets", matrix_offsets);
}

}  // namespace qdrantd::grpc_api
