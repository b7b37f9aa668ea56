// SPDX-License-Identifier: Apache-2.0
// Decodes the configuration sections that creating and updating a collection share.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp.
#pragma once

#include <optional>

#include <qdrantd/model/config/config_checks.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::HnswConfigDiff> decode_hnsw(const JsonValue* value);
Result<model::OptimizersConfigDiff> decode_optimizers(const JsonValue* value);
Result<std::optional<model::Memory>> optional_memory(const JsonValue* value);
/// Decodes the `payload` section, `{"memory": "cold"|"cached"}`.
Result<std::optional<model::Memory>> optional_payload_memory(const JsonValue* value);
/// Decodes the `id_tracker` section, `{"memory": …}`.
Result<std::optional<model::Memory>> optional_id_tracker_memory(const JsonValue* value);
Result<std::optional<std::uint32_t>> optional_u32(const JsonValue* value);
/// Returns the text of a JSON object, or an empty string if the field is absent.
Result<std::string> optional_object_json(const JsonValue* value);
/// Returns a sink for the validation that REST shares with gRPC. It records issues at paths below
/// `value`, which must outlive it.
model::IssueSink issue_sink(const JsonValue& value);

}  // namespace qdrantd::rest
