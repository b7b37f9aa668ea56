// SPDX-License-Identifier: Apache-2.0
// Options of one replica. Use: fill, call validate(), hand to Replica.
// Thread safety: value. Ownership: value. Units: ticks of tick_ms each, bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

struct Config {
    PeerId self;         // not 0
    ProcessStart start;  // not 0; differs at each start of the process

    /// Of the peer's own clock. Ticks may come late; any number of them comes early by no more than
    /// tick_early_ms together.
    std::uint32_t tick_ms = 100;
    std::uint32_t tick_early_ms = 0;
    /// An idle primary says this often that it is there.
    std::uint32_t heartbeat_ticks = 2;
    /// A replica of the set that was silent, or answered with errors, this long is removed.
    std::uint32_t unresponsive_ticks = 50;
    /// A proposal without an outcome is repeated this often.
    std::uint32_t propose_ticks = 10;
    /// Wait before a failed write is tried again.
    std::uint32_t retry_write_ticks = 5;
    /// Need of a transfer is told again this often.
    std::uint32_t transfer_request_ticks = 50;
    /// A read whose log does not settle within this time goes elsewhere.
    std::uint32_t read_ticks = 3;
    /// For so long after a read had to wait, a copy wants to be told each confirmed mark at once.
    /// One that nobody reads learns it with the next entries or sign of life, and applies once a
    /// tick.
    std::uint32_t recent_read_ticks = 1;
    /// Every copy is told at once and applies at once, read or not.
    bool eager = false;
    /// Writes wait this long for a change of the set while there is no majority of peers.
    std::uint32_t no_quorum_ticks = 100;
    /// What a copy took alone is kept in its log for the others this long after it was adopted.
    std::uint32_t adopted_log_ticks = 3000;
    /// A handing over that has not come to its promotion by then is given up.
    std::uint32_t leadership_transfer_ticks = 30;

    std::size_t message_bytes_max = 1 << 20;  // entries of one message; one is always allowed
    std::size_t message_entries_max = 1024;
    std::size_t inflight_messages_max = 64;  // under way to one replica
    std::size_t uncommitted_operations_max = 4096;
    std::size_t uncommitted_bytes_max = 64UL << 20;
    std::size_t waiting_operations_max = 1024;  // behind a state-dependent one or a handing over
    std::size_t waiting_reads_max = 4096;
    std::size_t apply_entries_max = 1024;     // of one application
    std::size_t deferred_apply_bytes_max = 1 << 17;  // more than that is not kept for the next tick
    /// A copy that has nothing gets a whole state where the log has more entries: its files bring
    /// what was made of them, such as graphs.
    std::size_t bootstrap_log_entries_max = 256;
    /// Epochs named in an answer; a replica that is behind by more is rebuilt.
    std::size_t reported_epochs_max = 256;

    /// Every mistake, one sentence each; empty when the options are good.
    [[nodiscard]] std::vector<std::string> validate() const;
};

}  // namespace qdrantd::replication
