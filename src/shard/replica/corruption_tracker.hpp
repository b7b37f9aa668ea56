// SPDX-License-Identifier: Apache-2.0
// Tracks whether this replica is corrupt, and what follows from its place in the replica set. A
// corrupt replica keeps running while it is in sync, and closes once it is not. It may be replaced
// after a removal that names the incident has committed, which voids its acknowledgements.
// Corruption in files that still open is recorded in the marker file `damaged`, so that it survives
// a restart.
// Usage: call load() before opening the shard, and on_replica_set_changed() before the replica sees
// the set.
// Thread safety: all methods are thread-safe. load() and record_bad_content() block on the disk.
// Errors: none. If the marker cannot be written, the corruption is detected again later.
// Format: docs/formats/shard-store.md.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/replication/replica_set.hpp>
#include <qdrantd/shard/replica_corruption.hpp>

#include "shard/shard_name.hpp"

namespace qdrantd::shard {

class CorruptionTracker {
  public:
    /// `self` is kNoPeer for a standalone shard, for which nothing is recorded. Borrows `name`.
    CorruptionTracker(const ShardName& name, PeerId self, replication::ReplicaSet set)
        : name_(name), self_(self), set_(std::move(set)) {}

    void load();
    /// Records that the files cannot be opened.
    void record_open_failure(const Error& reason);
    /// Records that the files open but their content is wrong.
    void record_bad_content(const Error& reason);
    /// Clears an open failure.
    void opened();
    /// Clears everything, because the files have been replaced.
    void forget();
    void on_replica_set_changed(const replication::ReplicaSet& set);

    [[nodiscard]] std::optional<ReplicaCorruption> found() const;
    /// Returns an error if the content is wrong and the replica is out of sync, so it must not
    /// open.
    [[nodiscard]] std::optional<Error> open_blocker() const;
    /// Returns whether the content is wrong but the replica is in sync, and must serve as it is.
    [[nodiscard]] bool is_corrupt_in_sync() const;
    /// Returns whether this replica and at least one other are in sync.
    [[nodiscard]] bool has_in_sync_peer() const;
    /// Another replica is in sync, so this one can be replaced.
    [[nodiscard]] bool is_replaceable() const;
    /// Returns whether this replica is corrupt and another in-sync replica can serve instead.
    [[nodiscard]] bool others_serve_reads() const;
    /// Returns the id of the incident once this replica's acknowledgements have been voided.
    [[nodiscard]] std::optional<replication::ProcessStart> released_start() const;

  private:
    [[nodiscard]] std::string path() const;
    /// REQUIRES: `mutex_` is held.
    void record(const Error& reason);

    const ShardName& name_;
    const PeerId self_;
    std::atomic<bool> is_corrupt_{false};  // mirrors found_ for the read path
    mutable std::mutex mutex_;
    replication::ReplicaSet set_;
    std::optional<ReplicaCorruption> found_;
    bool has_bad_content_ = false;
};

}  // namespace qdrantd::shard
