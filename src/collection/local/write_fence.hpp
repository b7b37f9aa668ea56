// SPDX-License-Identifier: Apache-2.0
// Keeps writes out of a copy that were routed by keys that have changed since: then points of this
// shard may be served by another one. How to use: enter() in front of each write and leave() when
// it is answered; reject_older() when the keys change; stale_writes_drained() once no older one is under way.
// Thread safety: all methods. Units: versions of a collection's keys; 0 belongs to writes that are
// let in always.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::collection {

class WriteFence {
  public:
    [[nodiscard]] Status enter(std::uint64_t version);
    void leave(std::uint64_t version);
    void reject_older(std::uint64_t version);
    /// Nothing that was routed before `version` is under way, nor will be.
    [[nodiscard]] bool stale_writes_drained(std::uint64_t version) const;

  private:
    mutable std::mutex mutex_;
    std::uint64_t oldest_ = 0;
    std::map<std::uint64_t, std::size_t> open_;  // writes under way, by version
};

Error stale_routing_error();
/// Whether the write must be routed anew, by newer keys.
bool is_stale_routing(const Error& error);

}  // namespace qdrantd::collection
