// SPDX-License-Identifier: Apache-2.0
// Writes parsed JSON in the canonical form in which payloads are stored.
#pragma once

#include <simdjson.h>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

/// Writes a value recursively, keeping the order of keys.
void write_element(JsonWriter& out, const simdjson::dom::element& value);
/// REQUIRES: the value is neither an array nor an object.
void write_scalar(JsonWriter& out, const simdjson::dom::element& value);

}  // namespace qdrantd::model
