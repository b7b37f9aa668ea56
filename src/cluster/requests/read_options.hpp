// SPDX-License-Identifier: Apache-2.0
// How a collection is asked for a read of the facade. Thread safety: free function.
#pragma once

#include <string_view>

#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/collection/collection.hpp>

namespace qdrantd::cluster {

/// REQUIRES: the context has a deadline. The shard keys are those of its first request. `stage`: a
/// new one of that name in the request's report, if there is one; empty: none.
collection::ReadOptions read_options(const collection::Collection& target,
                                     const ReadContext& context, std::string_view stage = {});

}  // namespace qdrantd::cluster
