// SPDX-License-Identifier: Apache-2.0
// Rejects writes that were routed by an outdated layout, because another shard may now own their
// points.
// How to use: call enter() before each write and leave() when it completes. Call reject_older()
// when the layout changes; stale_writes_drained() then reports when the older writes have finished.
// Thread safety: all methods.
// Units: versions are values of ShardLayout::keys_version. A write with version 0 is always
// admitted.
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
    /// True if no write that was routed before `version` is in flight or will be admitted.
    [[nodiscard]] bool stale_writes_drained(std::uint64_t version) const;

  private:
    mutable std::mutex mutex_;
    std::uint64_t oldest_ = 0;
    std::map<std::uint64_t, std::size_t> in_flight_;  // write counts by version
};

Error stale_routing_error();
/// True if the write must be rerouted with a newer layout.
bool is_stale_routing(const Error& error);

}  // namespace qdrantd::collection
