// SPDX-License-Identifier: Apache-2.0
// Sections of a collection's configuration that create and patch bodies share (spec data.md §2.4).
// Thread safety: free functions. Errors: as decode_common.hpp.
#pragma once

#include <optional>

#include <qdrantd/model/config/config_checks.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::HnswConfigDiff> decode_hnsw(const JsonValue* value);
Result<model::OptimizersConfigDiff> decode_optimizers(const JsonValue* value);
Result<std::optional<model::Memory>> optional_memory(const JsonValue* value);
/// `{"memory": "cold"|"cached"}` of the payload section.
Result<std::optional<model::Memory>> optional_payload_memory(const JsonValue* value);
/// `{"memory": …}` of the section for ids.
Result<std::optional<model::Memory>> optional_id_tracker_memory(const JsonValue* value);
Result<std::optional<std::uint32_t>> optional_u32(const JsonValue* value);
/// Text of a JSON object, empty when absent.
Result<std::string> optional_object_json(const JsonValue* value);
/// For the checks that all doors share: notes what they find below `value`, which must stay.
model::IssueSink issue_sink(const JsonValue& value);

}  // namespace qdrantd::rest
