// SPDX-License-Identifier: Apache-2.0
// Decodes a score formula into model::Formula.
// Errors: as in codec.hpp; kBadInput for an invalid variable.
#pragma once

#include <memory>

#include <qdrantd/model/query/expression.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<std::shared_ptr<const model::Formula>> decode_formula(const qdrant::Formula& formula);

}  // namespace qdrantd::grpc_api
