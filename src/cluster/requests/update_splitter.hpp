// SPDX-License-Identifier: Apache-2.0
// Splits a batch of points that is too large for one message between peers.
#pragma once

#include <vector>

#include <qdrantd/model/point/update.hpp>

namespace qdrantd::cluster {

/// Returns the operations that replace `operation`, to be applied in order. All but very large
/// upserts and vector updates come back unchanged, as the only element.
std::vector<model::UpdateOperation> split_large_update(model::UpdateOperation operation);

}  // namespace qdrantd::cluster
