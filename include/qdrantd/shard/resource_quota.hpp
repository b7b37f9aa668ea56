// SPDX-License-Identifier: Apache-2.0
// The resource quota of the process, which is passed in ShardOptions::growth. Shards check it
// before they append to their log, so that all replicas still apply the same operations.
// Thread safety: all methods are called concurrently by the writers of all shards.
// Errors: kInsufficientStorage, with a message for clients.
#pragma once

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

class ResourceQuota {
  public:
    virtual ~ResourceQuota() = default;

    /// Admits or rejects a client write that adds data.
    [[nodiscard]] virtual Status admit() = 0;
    /// Returns whether admit() has rejected a write recently, in which case a replica on another
    /// peer should become primary.
    [[nodiscard]] virtual bool reached() = 0;
    /// Returns whether writes that the primary has accepted are admitted. They still are for a
    /// while after the limit is reached, because replicas often fill up together.
    [[nodiscard]] virtual bool admits_replicated() = 0;
};

}  // namespace qdrantd::shard
