// SPDX-License-Identifier: Apache-2.0
// Requests and answers of points as bytes, from one peer to another (docs/formats/peer-wire.md):
// version, what it is, then its fields. How to use: append_wire() behind what the message has in
// front, read_wire<T>() what follows it. T is one of UpdateOperation, QueryRequest,
// RetrieveRequest, ScrollRequest, CountRequest, UpdateResult, StoredSizes, TermStatistics,
// ScrollPage and lists of ScoredPoint and Record. Thread safety: pure functions. Ownership: values
// own their data. Errors: kFormat for bytes that are cut, damaged, of another version or of another
// T; payloads are trusted to be what a peer wrote. Bounds: nothing is allocated by a number that
// was read and not covered by bytes.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::model {

template <typename T>
void append_wire(const T& value, std::string& out);

template <typename T>
Result<T> read_wire(std::string_view bytes);

}  // namespace qdrantd::model
