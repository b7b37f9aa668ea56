// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of point updates into model::UpdateOperation.
// Errors: as in decode_common.hpp.
#pragma once

#include <vector>

#include <qdrantd/model/point/update.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// Accepts both the list form (`points`) and the columnar form (`batch`).
Result<model::UpdateOperation> decode_upsert(const JsonValue& value);
Result<model::UpdateOperation> decode_delete_points(const JsonValue& value);
Result<model::UpdateOperation> decode_clear_payload(const JsonValue& value);
Result<model::UpdateOperation> decode_update_vectors(const JsonValue& value);
Result<model::UpdateOperation> decode_delete_vectors(const JsonValue& value);
Result<model::UpdateOperation> decode_set_payload(const JsonValue& value);
Result<model::UpdateOperation> decode_overwrite_payload(const JsonValue& value);
Result<model::UpdateOperation> decode_delete_payload(const JsonValue& value);
Result<std::vector<model::UpdateOperation>> decode_update_batch(const JsonValue& value);

}  // namespace qdrantd::rest
