// SPDX-License-Identifier: Apache-2.0
// Formulas of queries (spec search.md §2.9, new-in-1.20.md §7) into model::Formula. Thread safety:
// free function. Errors: as codec.hpp; kBadInput for a variable that is none.
#pragma once

#include <memory>

#include <qdrantd/model/query/expression.hpp>

#include "api/grpc/codec/codec.hpp"

namespace qdrantd::grpc_api {

Result<std::shared_ptr<const model::Formula>> decode_formula(const qdrant::Formula& formula);

}  // namespace qdrantd::rpc
