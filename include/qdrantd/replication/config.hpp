// SPDX-License-Identifier: Apache-2.0
// Options of one replica. Check them with validate() and pass them to Replica.
// Units: ticks of tick_ms each, and bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

struct Config {
    PeerId self;         // Non-zero.
    ProcessStart start;  // Non-zero, and different after every restart of the process.

    /// The tick length by the peer's own clock. Ticks may be late, but any sequence of ticks is
    /// early by at most tick_early_ms in total.
    std::uint32_t tick_ms = 100;
    std::uint32_t tick_early_ms = 0;
    /// The heartbeat interval of an idle primary.
    std::uint32_t heartbeat_ticks = 2;
    /// An in-sync replica is removed after it has been unresponsive or failing for this long.
    std::uint32_t unresponsive_ticks = 50;
    /// The interval at which a proposal without an outcome is repeated.
    std::uint32_t propose_ticks = 10;
    /// The delay before a failed disk write is retried.
    std::uint32_t retry_write_ticks = 5;
    /// The interval at which a resync request is repeated.
    std::uint32_t transfer_request_ticks = 50;
    /// A read barrier that is not reached within this time fails, and the read goes elsewhere.
    std::uint32_t read_ticks = 3;
    /// For this long after a read had to wait, a follower asks for immediate commit index updates.
    /// A follower without reads learns the commit index from the next append or heartbeat, and
    /// applies once per tick.
    std::uint32_t recent_read_ticks = 1;
    /// Sends every commit index update and applies every entry immediately, even without reads.
    bool eager = false;
    /// How long writes wait for a replica set change while the cluster has no quorum.
    std::uint32_t no_quorum_ticks = 100;
    /// How long an adopted degraded primary retains its writes in the log for the other replicas.
    std::uint32_t adopted_log_ticks = 3000;
    /// A leadership transfer is aborted unless its promotion commits within this time.
    std::uint32_t leadership_transfer_ticks = 30;

    std::size_t message_bytes_max = 1 << 20;  // One entry is always allowed.
    std::size_t message_entries_max = 1024;
    std::size_t inflight_messages_max = 64;  // Per replica.
    std::size_t uncommitted_operations_max = 4096;
    std::size_t uncommitted_bytes_max = 64UL << 20;
    // Limits the operations queued behind a state-dependent operation or a leadership transfer.
    std::size_t waiting_operations_max = 1024;
    std::size_t waiting_reads_max = 4096;
    std::size_t apply_entries_max = 1024;  // Per Apply.
    // A larger backlog is applied immediately instead of at the next tick.
    std::size_t deferred_apply_bytes_max = 1 << 17;
    /// An empty replica gets a snapshot if the log has more entries than this, because the
    /// snapshot's files include derived data such as HNSW graphs.
    std::size_t bootstrap_log_entries_max = 256;
    /// Limits the epochs listed in a message. A replica that is more epochs behind is rebuilt.
    std::size_t reported_epochs_max = 256;

    /// Returns one sentence for each invalid option.
    [[nodiscard]] std::vector<std::string> validate() const;
};

}  // namespace qdrantd::replication
