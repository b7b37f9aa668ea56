// SPDX-License-Identifier: Apache-2.0
// Requests as JSON, for people who look for slow ones: in the words of the public API, with long
// lists cut. Takes some microseconds and more. Thread safety: free functions.
#pragma once

#include <string>

#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

/// So many elements of a list are shown.
inline constexpr std::size_t kListElementsMax = 64;

std::string request_json(const QueryRequest& request);
std::string request_json(const ScrollRequest& request);
std::string request_json(const CountRequest& request);
std::string request_json(const FacetRequest& request);
std::string request_json(const RetrieveRequest& request);

}  // namespace qdrantd::model
