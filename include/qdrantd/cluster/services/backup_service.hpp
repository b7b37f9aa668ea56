// SPDX-License-Identifier: Apache-2.0
// The facade for backups of the whole cluster (docs/backups.md). How to use: one method per public
// operation. Thread safety: all methods. Replies come exactly once, on any thread, and must not
// block. Errors: kBadRequest where no target is set, kNotFound for a backup that is not there,
// kAlreadyExists where other work of this kind is under way or a collection would be overwritten;
// those of the target with its own words, never with its keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// What is done with a backup, or was done last.
struct BackupJobStatus {
    enum class Kind : std::uint8_t { kCreate, kVerify, kRestore };
    enum class State : std::uint8_t { kRunning, kDone, kFailed };
    Kind kind = Kind::kCreate;
    State state = State::kRunning;
    std::uint64_t done = 0, total = 0;  // bytes; `total` is 0 while it is not known
    std::string error;                // of a failed one
};

struct BackupDescription {
    std::string name;
    std::int64_t time_sec = 0;    // when it was begun, since 1970
    std::uint64_t bytes = 0;      // of all files in it
    std::uint64_t new_bytes = 0;  // that the target did not have before
    std::uint64_t pause_ms = 0;   // for which writes were held
    /// It is there, whole. Else `work` says what became of it.
    bool complete = false;
    std::uint64_t collection_count = 0;
    bool partial = false;         // it was limited to chosen collections
    bool without_quorum = false;  // it may lack writes that unreachable peers acknowledged
    bool this_cluster = true;     // retention never removes the backups of other clusters
    struct Verified {
        std::int64_t time_sec = 0;
        std::uint64_t corrupt = 0;  // parts of files that are missing or changed
    };
    std::optional<Verified> verified;
    std::optional<BackupJobStatus> work;
    struct Collection {
        std::string name;
        std::uint64_t shards = 0, bytes = 0;
    };
    std::vector<Collection> collections;         // of find() alone
    std::map<std::string, std::string> aliases;  // to collections; the same
};

struct BackupRestoreOptions {
    std::set<std::string> collections;           // empty: all
    std::map<std::string, std::string> renamed;  // name in the backup -> new name
    bool overwrite = false;                      // collections of these names
};

class BackupService {
  public:
    virtual ~BackupService() = default;

    /// `wait`: replies at the end, else once the work has begun; here and below.
    /// An empty set of `collections` means all of them.
    virtual void make(std::set<std::string> collections, bool wait,
                      Reply<BackupDescription> reply) = 0;
    /// The newest first.
    virtual void list(Reply<std::vector<BackupDescription>> reply) = 0;
    virtual void find(std::string name, Reply<BackupDescription> reply) = 0;
    virtual void remove(std::string name, Reply<bool> reply) = 0;
    /// Reads every byte of it back.
    virtual void verify(std::string name, bool wait, Reply<BackupDescription> reply) = 0;
    virtual void restore(std::string name, BackupRestoreOptions how, bool wait,
                         Reply<BackupDescription> reply) = 0;
};

}  // namespace qdrantd::cluster
