// SPDX-License-Identifier: Apache-2.0
// Creates a payload from an already parsed document. Thread safety: thread-safe.
#pragma once

#include <qdrantd/model/point/payload.hpp>

namespace simdjson::dom {
class element;
}

namespace qdrantd::model {

/// Equivalent to Payload::parse() on the element's text.
Result<Payload> to_payload(const simdjson::dom::element& parsed);

}  // namespace qdrantd::model
