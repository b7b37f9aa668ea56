// SPDX-License-Identifier: Apache-2.0
// A payload out of a document that was parsed already. Thread safety: free function.
#pragma once

#include <qdrantd/model/point/payload.hpp>

namespace simdjson::dom {
class element;
}

namespace qdrantd::model {

/// As Payload::parse() of its text.
Result<Payload> to_payload(const simdjson::dom::element& parsed);

}  // namespace qdrantd::model
