// SPDX-License-Identifier: Apache-2.0
// The condition on one payload field: match, range, areas, counts (spec data.md §5.2-5.6).
// Thread safety: free function. Errors: as codec.hpp.
#pragma once

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::Condition> decode_field_condition(const qdrant::FieldCondition& condition);

}  // namespace qdrantd::rpc
