// SPDX-License-Identifier: Apache-2.0
// Every decoder reads each body: what one refuses, another may take.
#include <qdrantd/model/wire.hpp>

#include "api/rest/codec/collection/decode_cluster.hpp"
#include "api/rest/codec/collection/decode_collection.hpp"
#include "api/rest/codec/decode_common.hpp"
#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/query/decode_query.hpp"
#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/query/decode_search.hpp"
#include "api/rest/json/json_text.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::rest {
namespace {

/// What a body asks for reaches another peer as it was read, where it has a form for that.
template <typename T>
void pass_on(const T& value) {
    if constexpr (std::is_same_v<T, model::UpdateOperation> ||
                  std::is_same_v<T, model::ScrollRequest> ||
                  std::is_same_v<T, model::CountRequest> ||
                  std::is_same_v<T, model::FacetRequest> ||
                  std::is_same_v<T, model::RetrieveRequest>) {
        std::string bytes;
        append_wire(value, bytes);
        const auto again = model::read_wire<T>(bytes);
        // Vectors that a model is to make never get there.
        if (!again.ok()) return;
        std::string same;
        append_wire(*again, same);
        QD_HOLDS(same == bytes);
    }
}

template <typename... T>
void decode_each(const JsonValue& body, Result<T> (*... decoders)(const JsonValue&)) {
    const auto decode = [&body](auto decoder) {
        const auto decoded = decoder(body);
        if (decoded.ok()) {
            pass_on(*decoded);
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
