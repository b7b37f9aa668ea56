// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/raft/config.hpp>

namespace qdrantd::raft {

std::vector<std::string> Config::validate() const {
    std::vector<std::string> errors;
    const auto require = [&](bool valid, const char* message) {
        if (!valid) errors.emplace_back(message);
    };
    require(id.value != 0, "id must not be 0");
    require(heartbeat_ticks > 0, "heartbeat_ticks must be at least 1");
    require(election_ticks >= 3 * static_cast<std::uint64_t>(heartbeat_ticks),
            "election_ticks must be at least three times heartbeat_ticks");
    require(election_ticks <= 1'000'000, "election_ticks must be at most 1000000");
    require(snapshot_ticks > 0, "snapshot_ticks must be at least 1");
    require(max_message_bytes > 0, "max_message_bytes must be at least 1");
    require(max_inflight_messages > 0, "max_inflight_messages must be at least 1");
    require(max_inflight_bytes > 0, "max_inflight_bytes must be at least 1");
    require(max_entry_bytes > 0, "max_entry_bytes must be at least 1");
    require(max_uncommitted_bytes >= max_entry_bytes,
            "max_uncommitted_bytes must be at least max_entry_bytes");
    require(max_apply_bytes > 0, "max_apply_bytes must be at least 1");
    require(max_pending_reads > 0, "max_pending_reads must be at least 1");
    return errors;
}

}  // namespace qdrantd::raft
