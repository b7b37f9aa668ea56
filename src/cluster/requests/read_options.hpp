// SPDX-License-Identifier: Apache-2.0
// Converts the context of a service call into the read options of a collection.
#pragma once

#include <string_view>

#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/collection/collection.hpp>

namespace qdrantd::cluster {

/// Uses the shard keys of the context's first request. If the context has a report and `stage` is
/// not empty, adds a stage of that name to the report.
/// REQUIRES: the context has a deadline.
collection::ReadOptions read_options(const collection::Collection& target,
                                     const ReadContext& context, std::string_view stage = {});

}  // namespace qdrantd::cluster
