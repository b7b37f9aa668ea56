// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/config.hpp>

namespace qdrantd::replication {

std::vector<std::string> Config::validate() const {
    std::vector<std::string> errors;
    const auto require = [&](bool valid, const char* message) {
        if (!valid) errors.emplace_back(message);
    };
    require(self != kNoPeer, "self must not be 0");
    require(start != ProcessStart{}, "start must not be 0");
    require(tick_ms > 0, "tick_ms must not be 0");
    require(tick_early_ms < tick_ms, "tick_early_ms must be below tick_ms");
    require(heartbeat_ticks > 0, "heartbeat_ticks must not be 0");
    require(unresponsive_ticks > 2 * heartbeat_ticks,
            "unresponsive_ticks must be above twice heartbeat_ticks");
    require(propose_ticks > 0, "propose_ticks must not be 0");
    require(transfer_request_ticks > 0, "transfer_request_ticks must not be 0");
    require(message_entries_max > 0, "message_entries_max must not be 0");
    require(inflight_messages_max > 0, "inflight_messages_max must not be 0");
    require(uncommitted_operations_max > 0, "uncommitted_operations_max must not be 0");
    require(apply_entries_max > 0, "apply_entries_max must not be 0");
    require(reported_epochs_max > 0, "reported_epochs_max must not be 0");
    return errors;
}

}  // namespace qdrantd::replication
