// SPDX-License-Identifier: Apache-2.0
// What the whole process may take of its machine, asked by its shards in front of their logs, so
// that all copies of a shard apply the same. How to use: ShardOptions::growth. Thread safety: all
// methods, from the lanes of all shards. Errors: kInsufficientStorage with the text for clients.
#pragma once

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

class ResourceQuota {
  public:
    virtual ~ResourceQuota() = default;

    /// Of a client's write that takes more.
    [[nodiscard]] virtual Status admit() = 0;
    /// Whether admit() has refused since a moment ago: a copy elsewhere should rather take writes.
    [[nodiscard]] virtual bool reached() = 0;
    /// Whether what another copy let in is taken. It is for some time after the limit was reached,
    /// for copies often fill up together.
    [[nodiscard]] virtual bool admits_replicated() = 0;
};

}  // namespace qdrantd::shard
