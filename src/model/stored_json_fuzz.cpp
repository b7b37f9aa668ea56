// SPDX-License-Identifier: Apache-2.0
// Fuzzes the JSON that comes from disk, snapshots, other peers and the inference service.
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/model/query/inference_json.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::model {

QD_FUZZ_TARGET(stored_json_fuzz) {
    if (const auto config = decode_collection_config(input); config.ok()) {
        const auto text = encode_collection_config(*config);
        const auto again = decode_collection_config(text);
        QD_HOLDS(again.ok() && *again == *config && encode_collection_config(*again) == text);
    }
    if (const auto schema = decode_field_schema(input); schema.ok()) {
        const auto again = decode_field_schema(encode_field_schema(*schema));
        QD_HOLDS(again.ok() && *again == *schema);
    }
    if (const auto response = parse_inference_response(input); response.ok()) {
        for (const auto& vector : response->vectors)
            QD_HOLDS(!std::holds_alternative<PendingVector>(vector));
    }
    static_cast<void>(parse_strict_mode(input));
    static_cast<void>(parse_bm25_options(input));
    static_cast<void>(parse_datetime(input));
}

}  // namespace qdrantd::model
