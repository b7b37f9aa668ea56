// SPDX-License-Identifier: Apache-2.0
// Parsed JSON written out again in the form in which payloads are kept. Thread safety: free
// functions; the writer has one user.
#pragma once

#include <simdjson.h>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

/// A whole value with all below it, keys as they come.
void write_element(JsonWriter& out, const simdjson::dom::element& value);
/// REQUIRES: neither an array nor an object.
void write_scalar(JsonWriter& out, const simdjson::dom::element& value);

}  // namespace qdrantd::model
