// SPDX-License-Identifier: Apache-2.0
// Records which shards of a collection were created on this peer, so that a shard whose files are
// lost can be distinguished from a new one. The file is `<collection directory>.shards`.
// Usage: create one registry per collection and pass it in ShardOptions. A shard checks it before
// opening, and adds itself before accepting writes. Remove a shard from the registry before
// deleting its files, and clear() before deleting the collection's directory. Directory names are
// never reused.
// Thread safety: all methods are thread-safe and block on the disk.
// Errors: kChecksum if the file is corrupt or belongs to another directory, kFormat, kIo and
// kInsufficientStorage.
// Format: docs/formats/shard-store.md.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

class ShardRegistry {
  public:
    static constexpr const char* kExtension = ".shards";

    explicit ShardRegistry(const std::string& collection_directory);

    /// Returns the registry's file, for callers that remove a collection without opening it.
    static std::string path_of(const std::string& collection_directory);
    /// Returns the location that a shard records in its store: "<collection directory>/<shard>".
    [[nodiscard]] std::string place_of(ShardId id) const;

    /// Sets the shards from which a corrupt registry is rebuilt. If the files of one of them are
    /// missing, it counts as corrupt instead of new.
    void assume(std::set<ShardId> ids);
    Result<bool> contains(ShardId id);
    /// add() and remove() are durable when they return.
    Status add(ShardId id);
    Status remove(ShardId id);
    /// Makes contains() and add(), and therefore opening the shard, fail until the process
    /// restarts.
    void block_opening(ShardId id);
    /// Empties the registry and deletes its file.
    Status clear();

  private:
    /// REQUIRES: `mutex_` is held, for load() and save().
    Status load();
    Status save(std::set<ShardId> ids);
    /// REQUIRES: `mutex_` is held.
    [[nodiscard]] Status may_open(ShardId id) const;

    const std::string path_;
    const std::string name_;  // the name of the collection's directory
    std::mutex mutex_;
    std::optional<std::set<ShardId>> ids_;  // empty until the file is read
    std::set<ShardId> closed_;
    std::set<ShardId> assumed_;
};

}  // namespace qdrantd::shard
