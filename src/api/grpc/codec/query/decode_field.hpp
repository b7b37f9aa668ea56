// SPDX-License-Identifier: Apache-2.0
// Decodes a condition on one payload field: match, range, geo area or values count.
// Errors: as in codec.hpp.
#pragma once

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<model::Condition> decode_field_condition(const qdrant::FieldCondition& condition);

}  // namespace qdrantd::grpc_api
