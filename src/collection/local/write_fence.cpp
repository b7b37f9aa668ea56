// SPDX-License-Identifier: Apache-2.0
#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

Status WriteFence::enter(std::uint64_t version) {
    if (version == 0) return {};
    const std::lock_guard lock(mutex_);
    if (version < oldest_) return stale_routing_error();
    ++in_flight_[version];
    return {};
}

void WriteFence::leave(std::uint64_t version) {
    if (version == 0) return;
    const std::lock_guard lock(mutex_);
    const auto entry = in_flight_.find(version);
    if (--entry->second == 0) in_flight_.erase(entry);
}

void WriteFence::reject_older(std::uint64_t version) {
    const std::lock_guard lock(mutex_);
    oldest_ = std::max(oldest_, version);
}

bool WriteFence::stale_writes_drained(std::uint64_t version) const {
    const std::lock_guard lock(mutex_);
    return oldest_ >= version && (in_flight_.empty() || in_flight_.begin()->first >= version);
}

Error stale_routing_error() {
    return {ErrorCode::kPreconditionFailed,
            "the shard keys of the collection have changed meanwhile", 1,
            ErrorReason::kShardKeysChanged};
}

bool is_stale_routing(const Error& error) {
    return error.code == ErrorCode::kPreconditionFailed &&
           error.reason == ErrorReason::kShardKeysChanged;
}

}  // namespace qdrantd::collection
