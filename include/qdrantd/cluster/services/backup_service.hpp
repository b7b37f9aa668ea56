// SPDX-License-Identifier: Apache-2.0
// The service for backups of the whole cluster (docs/operations/backups.md), with one method per
// API operation.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: kBadRequest if no target is configured; kNotFound for an unknown backup; kAlreadyExists
// if another job of this kind is running or a collection would be overwritten. Errors of the target
// keep its message but never contain its credentials.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// The current or most recent job on a backup.
struct BackupJobStatus {
    enum class Kind : std::uint8_t { kCreate, kVerify, kRestore };
    enum class State : std::uint8_t { kRunning, kDone, kFailed };
    Kind kind = Kind::kCreate;
    State state = State::kRunning;
    std::uint64_t done = 0, total = 0;  // bytes; `total` is 0 while unknown
    std::string error;                  // set if the job failed
};

struct BackupDescription {
    std::string name;
    std::int64_t time_sec = 0;    // the start time, since the Unix epoch
    std::uint64_t bytes = 0;      // the size of all its files
    std::uint64_t new_bytes = 0;  // the part that the target did not have yet
    std::uint64_t pause_ms = 0;   // how long writes were paused
    /// True if the backup is stored completely. Otherwise `work` describes its state.
    bool complete = false;
    std::uint64_t collection_count = 0;
    bool partial = false;         // it was limited to chosen collections
    bool without_quorum = false;  // it may lack writes that unreachable peers acknowledged
    bool this_cluster = true;     // retention never removes the backups of other clusters
    struct Verified {
        std::int64_t time_sec = 0;
        std::uint64_t corrupt = 0;  // missing or altered file parts
    };
    std::optional<Verified> verified;
    std::optional<BackupJobStatus> work;
    struct Collection {
        std::string name;
        std::uint64_t shards = 0, bytes = 0;
    };
    std::vector<Collection> collections;         // set only by find()
    std::map<std::string, std::string> aliases;  // alias -> collection; set only by find()
};

struct BackupRestoreOptions {
    std::set<std::string> collections;           // empty: all
    std::map<std::string, std::string> renamed;  // name in the backup -> new name
    bool overwrite = false;                      // replaces existing collections of the same names
};

class BackupService {
  public:
    virtual ~BackupService() = default;

    /// An empty set of `collections` means all of them. In this and the following methods, the
    /// reply comes when the job has finished if `wait` is set, and otherwise when it has started.
    virtual void make(std::set<std::string> collections, bool wait,
                      Reply<BackupDescription> reply) = 0;
    /// Replies with the newest backup first.
    virtual void list(Reply<std::vector<BackupDescription>> reply) = 0;
    virtual void find(std::string name, Reply<BackupDescription> reply) = 0;
    virtual void remove(std::string name, Reply<bool> reply) = 0;
    /// Reads back and checks every byte of the backup.
    virtual void verify(std::string name, bool wait, Reply<BackupDescription> reply) = 0;
    virtual void restore(std::string name, BackupRestoreOptions options, bool wait,
                         Reply<BackupDescription> reply) = 0;
};

}  // namespace qdrantd::cluster
