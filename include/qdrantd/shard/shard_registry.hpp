// SPDX-License-Identifier: Apache-2.0
// Which shards of one collection were made on this peer, kept beside the collection's folder
// (`<folder>.shards`), so that a shard whose files are gone is told from one that was never made.
// How to use: one object per collection, given to its shards in ShardOptions; they ask before they
// open and note themselves before they take writes. Remove a shard here before its files are
// removed, and the whole record before the collection's folder is; folder names are never reused.
// Thread safety: all methods; they block on the disk. Ownership: owns the file. Errors: kChecksum
// for a damaged record or that of another folder, kFormat, kIo, kInsufficientStorage.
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

    explicit ShardRegistry(const std::string& collection_folder);

    /// The record's file, for who removes a collection's folder without having it open.
    static std::string path_of(const std::string& collection_folder);
    /// What a shard writes into its own store: "<collection folder's name>/<shard>".
    [[nodiscard]] std::string place_of(ShardId id) const;

    /// Where the record turns out to be damaged, these count as made, and it is written anew: what
    /// is missing of them is damage, and no new shard.
    void assume(std::set<ShardId> ids);
    Result<bool> contains(ShardId id);
    /// Durable when it returns.
    Status add(ShardId id);
    Status remove(ShardId id);
    /// Until the process ends: contains() and add() fail for it, and so does opening it.
    void block_opening(ShardId id);
    /// Nothing was made. Nothing is left on the disk.
    Status clear();

  private:
    /// REQUIRES: the lock is held, as for the next.
    Status load();
    Status save(std::set<ShardId> ids);
    /// REQUIRES: the lock is held.
    [[nodiscard]] Status may_open(ShardId id) const;

    const std::string path_;
    const std::string name_;  // of the collection's folder
    std::mutex mutex_;
    std::optional<std::set<ShardId>> ids_;  // none: not read yet
    std::set<ShardId> closed_;
    std::set<ShardId> assumed_;
};

}  // namespace qdrantd::shard
