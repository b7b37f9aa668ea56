// SPDX-License-Identifier: Apache-2.0
// Formats requests as JSON for diagnosing slow requests, using the field names of the public API
// and truncating long lists. A call takes microseconds or more.
#pragma once

#include <string>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

/// Lists are truncated to this many elements.
inline constexpr std::size_t kListElementsMax = 64;

std::string request_json(const QueryRequest& request);
std::string request_json(const ScrollRequest& request);
std::string request_json(const CountRequest& request);
std::string request_json(const FacetRequest& request);
std::string request_json(const RetrieveRequest& request);

}  // namespace qdrantd::model
