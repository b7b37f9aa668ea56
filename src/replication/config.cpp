// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/config.hpp>

namespace qdrantd::replication {

std::vector<std::string> Config::validate() const {
    std::vector<std::string> mistakes;
    const auto need = [&](bool good, const char* text) {
        if (!good) mistakes.emplace_back(text);
    };
    need(self != kNoPeer, "self must not be 0");
    need(start != ProcessStart{}, "start must not be 0");
    need(tick_ms > 0, "tick_ms must not be 0");
    need(tick_early_ms < tick_ms, "tick_early_ms must be below tick_ms");
    need(heartbeat_ticks > 0, "heartbeat_ticks must not be 0");
    need(unresponsive_ticks > 2 * heartbeat_ticks, "silent_ticks must be above twice heartbeat_ticks");
    need(propose_ticks > 0, "propose_ticks must not be 0");
    need(transfer_request_ticks > 0, "transfer_ticks must not be 0");
    need(message_entries_max > 0, "message_entries_max must not be 0");
    need(inflight_messages_max > 0, "inflight_messages_max must not be 0");
    need(uncommitted_operations_max > 0, "unconfirmed_operations_max must not be 0");
    need(apply_entries_max > 0, "apply_entries_max must not be 0");
    need(reported_epochs_max > 0, "history_told_max must not be 0");
    return mistakes;
}

}  // namespace qdrantd::replication
