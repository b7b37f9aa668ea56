// SPDX-License-Identifier: Apache-2.0
// Fuzzes the gRPC decoders. The first byte of the input selects the message type.
#include <google/protobuf/io/coded_stream.h>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/collection/collection_codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/collection/decode_cluster.hpp"
#include "api/grpc/codec/query/decode_query.hpp"
#include "api/grpc/codec/query/decode_search.hpp"
#include "api/grpc/server/message_arena.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::grpc_api {
namespace {

template <typename Message>
bool parse_fuzzed(std::string_view bytes, Message& message) {
    google::protobuf::io::CodedInputStream input(
        reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
    input.SetRecursionLimit(kMessageDepthMax);
    return message.ParseFromCodedStream(&input) && input.ConsumedEntireMessage();
}

/// Checks that a payload survives the round trip through its stored JSON form.
void expect_payload_round_trip(const qdrant::PointStruct& point) {
    const auto payload = decode_payload(point.payload());
    if (!payload.ok()) return;
    PayloadMap encoded;
    QD_HOLDS(encode_payload(payload->json(), encoded).ok());
    const auto again = decode_payload(encoded);
    QD_HOLDS(again.ok() && again->json() == payload->json());
}

Result<model::NamedVectors> decode_fuzzed_point(const qdrant::PointStruct& point) {
    expect_payload_round_trip(point);
    QD_TRY(decode_id(point.id()));
    return decode_vectors(point.vectors());
}

/// Decodes `bytes` with the decoder at index `selected`.
template <typename... T, typename... Message>
void decode_one_of(unsigned selected, std::string_view bytes,
                   Result<T> (*... decoders)(const Message&)) {
    unsigned index = 0;
    const auto decode =
        [&]<typename Value, typename Input>(Result<Value> (*decoder)(const Input&)) {
            if (index++ != selected) return;
            Input message;
            if (!parse_fuzzed(bytes, message)) return;
            const auto decoded = decoder(message);
            QD_HOLDS(decoded.ok() || !decoded.error().message.empty());
        };
    (decode(decoders), ...);
}

}  // namespace

QD_FUZZ_TARGET(message_fuzz) {
    if (input.empty()) return;
    decode_one_of(
        static_cast<unsigned char>(input.front()) % 25U, input.substr(1), decode_fuzzed_point,
        decode_filter, decode_query, decode_query_batch, decode_query_groups, decode_facet,
        decode_matrix, decode_search, decode_search_batch, decode_search_groups, decode_recommend,
        decode_recommend_batch, decode_recommend_groups, decode_discover, decode_discover_batch,
        decode_create_collection, decode_collection_patch, decode_alias_actions, decode_create_key,
        decode_delete_key, decode_cluster_operation, decode_field_schema, decode_new_vector,
        decode_order_by, decode_condition);
}

}  // namespace qdrantd::grpc_api
