// SPDX-License-Identifier: Apache-2.0
// What a replicated shard asks of its surroundings, and what it is told of them when it opens.
// How to use: fill ShardOptions::replication; then feed the shard with Shard::receive(),
// set_replicas() and set_quorum_available(). Thread safety: the port is called on the shard's writer, or
// by who reads (lease_valid), and must not block; it may be called until Shard::stop() returned.
// Ownership: the port is borrowed and outlives the shard. Source: docs/replication.md.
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
    /// To `message.to`; may be lost, doubled, late. Entries share their bytes with the shard's.
    virtual void send(replication::Message message) = 0;
    /// To consensus, whose leader screens it (replication::screen). Repeated by the shard until the
    /// set has moved.
    virtual void propose(const replication::SetChange& change) = 0;
    virtual void transfer_needed(const replication::ResyncRequest& need) = 0;
    /// Is the serving lease of this peer valid now? Of its own clock, and only where every set
    /// change up to the lease's commit index was given to set_replicas().
    [[nodiscard]] virtual bool lease_valid() = 0;
    /// The common time of the peers, in microseconds since 1970; never falls. 0 while some member
    /// of the cluster does not know of times: what is logged here has none then.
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
    /// Of the process. The shard reigns by it once; where its files are opened again (a disk that
    /// failed, a state installed) it draws another one, which report() names.
    replication::ProcessStart start;
    replication::ReplicaSet set;  // as applied now; newer ones by set_replicas()
    ReplicationPort* port = nullptr;
    /// Of the running kernel (/proc/sys/kernel/random/boot_id): another one after an unclean stop
    /// under durability `interval` or `os` means that acknowledged writes may be lost.
    std::string boot_id;
    /// What is made empty now takes the place of files that may have answered other copies, which
    /// count on it: the copy doubts until they do not.
    bool replaces_lost_files = false;
    replication::Config limits = {};  // self and start are filled in
    /// `start` reigned over this shard until rest() closed it as its only copy, and nothing opened
    /// it since: it goes on with that reign.
    bool resumes_term = false;
};

}  // namespace qdrantd::shard
