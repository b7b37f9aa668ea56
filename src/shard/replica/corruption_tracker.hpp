// SPDX-License-Identifier: Apache-2.0
// Whether this copy is damaged, and what follows from that and from its place in the set: a damaged
// member works on while it must, and closes once it is out; it may be replaced once a removal that
// names the damage is committed, which voids whatever it promised. What was found in files that
// open is kept in the shard's folder (`corrupt`), so that a restart does not forget it; it goes
// with the folder. How to use: load() before the shard opens, on_replica_set_changed() with each set before
// the replica hears of it. Thread safety: all methods; load(), record_bad_content() and forget() write or
// read a file. Ownership: value. Errors: none; where the disk does not keep the note, it is found
// again. Format: docs/formats/shard-store.md.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/replication/replica_set.hpp>
#include <qdrantd/shard/replica_corruption.hpp>

namespace qdrantd::shard {

class CorruptionTracker {
  public:
    /// `self`: kNoPeer where there are no other copies; then nothing is ever noted.
    CorruptionTracker(std::string directory, PeerId self, replication::ReplicaSet set)
        : directory_(std::move(directory)), self_(self), set_(std::move(set)) {}

    void load();
    /// The files do not open.
    void record_open_failure(const Error& reason);
    /// The files open, and what is in them is wrong. False: it is known.
    bool record_bad_content(const Error& reason);
    /// The files opened after all.
    void opened();
    /// Others take the place of these files.
    void forget();
    void on_replica_set_changed(const replication::ReplicaSet& set);

    [[nodiscard]] std::optional<ReplicaCorruption> found() const;
    /// It is wrong and out of the set: it must not be opened as it is.
    [[nodiscard]] std::optional<Error> open_blocker() const;
    /// It is wrong and in the set: whoever put it there takes it as it is.
    [[nodiscard]] bool is_corrupt_in_sync() const;
    /// This copy is in the set, and so is another one.
    [[nodiscard]] bool has_in_sync_peer() const;
    /// Another replica is in sync, so this one can be replaced.
    [[nodiscard]] bool is_replaceable() const;
    /// Another member answers in its place.
    [[nodiscard]] bool others_serve_reads() const;
    /// The name of the damage, once nothing that this copy promised counts any more.
    [[nodiscard]] std::optional<replication::ProcessStart> released_start() const;

  private:
    [[nodiscard]] std::string path() const;
    /// REQUIRES: the lock is held.
    void note(const Error& reason);

    const std::string directory_;
    const PeerId self_;
    std::atomic<bool> any_{false};  // found_ is there; for who asks often
    mutable std::mutex mutex_;
    replication::ReplicaSet set_;
    std::optional<ReplicaCorruption> found_;
    bool content_ = false;
};

}  // namespace qdrantd::shard
