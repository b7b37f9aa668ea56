// SPDX-License-Identifier: Apache-2.0
// Stands in for a local shard that stays closed because the process runs in recovery mode.
// Thread safety: all methods.
// Ownership: owns its arguments.
// Errors: kInternal, in Qdrant's wording, for every request that needs points. A write that another
// replica can accept fails with kUnavailable, so that it is retried there.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::cluster {

/// `text` is the operator's recovery message. `has_others` is called for each write and returns
/// whether a remote replica can become primary instead of this one.
std::shared_ptr<collection::ShardClient> make_unloaded_shard(std::string text,
                                                             std::function<bool()> has_others);

}  // namespace qdrantd::cluster
