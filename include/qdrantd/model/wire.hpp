// SPDX-License-Identifier: Apache-2.0
// The binary encoding of point requests and responses between peers (docs/formats/peer-wire.md): a
// version, a type tag, and the fields.
// How to use: append_wire() appends a value to a message, and read_wire<T>() decodes those bytes. T
// is UpdateOperation, QueryRequest, RetrieveRequest, ScrollRequest, CountRequest, FacetRequest,
// UpdateResult, StoredSizes, TermStatistics, ScrollPage, or a vector of ScoredPoint, Record or
// FacetHit.
// Ownership: decoded values own their data.
// Errors: kFormat for input that is truncated, malformed, or of another version or type. Payloads
// are not validated again. No allocation is sized by a length that the input does not cover.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

template <typename T>
void append_wire(const T& value, std::string& out);

template <typename T>
Result<T> read_wire(std::string_view bytes);

}  // namespace qdrantd::model
