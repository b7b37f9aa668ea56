// SPDX-License-Identifier: Apache-2.0
// Passes each body to every decoder, because one may accept what another rejects.
#include <qdrantd/model/wire.hpp>

#include "api/rest/codec/collection/decode_cluster.hpp"
#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/json.hpp"
#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {
namespace {

/// Checks that a decoded request survives the round trip through the peer wire format, if it has
/// one.
template <typename T>
void check_wire_round_trip(const T& value) {
    if constexpr (std::is_same_v<T, model::UpdateOperation> ||
                  std::is_same_v<T, model::ScrollRequest> ||
                  std::is_same_v<T, model::CountRequest> ||
                  std::is_same_v<T, model::FacetRequest> ||
                  std::is_same_v<T, model::RetrieveRequest>) {
        std::string bytes;
        append_wire(value, bytes);
        const auto reread = model::read_wire<T>(bytes);
        // Pending inference vectors are never sent to peers.
        if (!reread.ok()) return;
        std::string rewritten;
        append_wire(*reread, rewritten);
        QD_HOLDS(rewritten == bytes);
    }
}

template <typename... T>
void decode_each(const JsonValue& body, Result<T> (*... decoders)(const JsonValue&)) {
    const auto decode = [&body](auto decoder) {
        const auto decoded = decoder(body);
        if (decoded.ok()) {
            check_wire_round_trip(*decoded);
        } else {
            QD_HOLDS(!decoded.error().message.empty());
        }
    };
    (decode(decoders), ...);
}

}  // namespace

QD_FUZZ_TARGET(body_fuzz) {
    JsonParser parser;
    ValidationIssues issues;
    std::string text(input);
    const auto body = parser.parse(text, issues);
    if (!body.ok()) return;
    decode_each(*body, decode_upsert, decode_delete_points, decode_clear_payload,
                decode_update_vectors, decode_delete_vectors, decode_set_payload,
                decode_overwrite_payload, decode_delete_payload, decode_update_batch);
    decode_each(*body, decode_retrieve, decode_scroll, decode_count, decode_facet, decode_matrix,
                decode_filter, decode_query, decode_query_batch, decode_query_groups);
    decode_each(*body, decode_search, decode_search_batch, decode_search_groups, decode_recommend,
                decode_recommend_batch, decode_recommend_groups, decode_discover,
                decode_discover_batch);
    decode_each(*body, decode_create_collection, decode_collection_patch, decode_alias_actions,
                decode_field_index, decode_cluster_operation, decode_create_sharding_key,
                decode_drop_sharding_key);
    static_cast<void>(issues.status());
}

}  // namespace qdrantd::rest
