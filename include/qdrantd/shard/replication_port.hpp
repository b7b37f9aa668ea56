// SPDX-License-Identifier: Apache-2.0
// The interface from a replicated shard to the cluster, and the options with which it opens. See
// docs/internals/replication.md.
// Usage: set ShardOptions::replication, then drive the shard with Shard::receive(), set_replicas()
// and set_quorum_available().
// Thread safety: the port is called on the shard's writer strand, and lease_valid() also by
// readers. It must not block, and may be called until Shard::stop() returns.
// Ownership: the port is borrowed and must outlive the shard.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/replication/config.hpp>
#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/ready.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::shard {

class ReplicationPort {
  public:
    virtual ~ReplicationPort() = default;
    /// Sends to `message.to`. Messages may be lost, duplicated or delayed. Their entries share
    /// buffers with the shard.
    virtual void send(replication::Message message) = 0;
    /// Proposes a change to consensus, whose leader validates it (replication::screen). The shard
    /// repeats the proposal until the replica set changes.
    virtual void propose(const replication::SetChange& change) = 0;
    virtual void transfer_needed(const replication::ResyncRequest& need) = 0;
    /// Returns whether this peer's serving lease is valid by its own clock, and every set change up
    /// to the lease's commit index has been passed to set_replicas().
    [[nodiscard]] virtual bool lease_valid() = 0;
    /// Returns the cluster time in microseconds since the Unix epoch, which never decreases. It is
    /// 0, and log entries carry no time, while any member lacks support for write times.
    [[nodiscard]] virtual replication::WriteTime now() { return {}; }
    /// False while any peer may hold unmerged writes of this collection, even one that is no longer
    /// a replica of this shard. A merge needs the times of the writes that happened meanwhile.
    [[nodiscard]] virtual bool may_forget_times() { return true; }
    /// The shards on the hash ring by which this peer routes writes to this shard. Empty if
    /// unknown.
    [[nodiscard]] virtual std::vector<ShardId> ring() { return {}; }
};

struct ReplicationOptions {
    PeerId self;
    /// Identifies the process. The shard uses it for one primary term. If the shard is reopened,
    /// after a disk failure or a snapshot installation, it draws a new one, which report() returns.
    replication::ProcessStart start;
    replication::ReplicaSet set;  // the current set; set_replicas() delivers updates
    ReplicationPort* port = nullptr;
    /// The content of /proc/sys/kernel/random/boot_id. If it has changed after an unclean stop
    /// under durability `interval` or `os`, acknowledged writes may have been lost.
    std::string boot_id;
    /// The new, empty shard replaces files that may have acknowledged writes to other replicas. The
    /// replica is fenced until those no longer count on it.
    bool replaces_lost_files = false;
    replication::Config limits = {};  // the shard fills in `self` and `start`
    /// `start` was the primary and only replica when close_idle() closed the shard, and nothing has
    /// opened it since, so the same term continues.
    bool resumes_term = false;
};

}  // namespace qdrantd::shard
