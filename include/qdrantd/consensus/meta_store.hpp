// SPDX-License-Identifier: Apache-2.0
// Stores a peer's identity, its Raft log and the metadata tables in one RocksDB database under
// <storage>/meta (docs/formats/meta-store.md). A single database lets one batch hold the applied
// index together with its changes, and keeps the tables from getting ahead of the log. Pass the
// opened store to either StandaloneMeta or Consensus.
// Thread safety: none.
// Errors: kIo, kInsufficientStorage, kChecksum and kFormat. A store that has been deleted or
// truncated fails to open.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/meta/state.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::consensus {

struct Identity {
    PeerId peer;                   // Random in [1, 2^53 - 1], chosen at the first start.
    std::uint64_t cluster_id = 0;  // Chosen at random by the first peer; 0 in standalone mode.
    std::string uri;               // As last announced; empty in standalone mode.
    bool operator==(const Identity&) const = default;
};

class MetaStore {
  public:
    /// Opens the database in `directory`, creating it if necessary; its watermark is the file
    /// <directory>.mark. `requested_id` is the peer id for a new store, and 0 picks a random one.
    /// `before_write` runs on the owner's thread before each write and may free disk space.
    static Result<std::unique_ptr<MetaStore>> open(const std::string& directory,
                                                   storage::SharedResources& shared,
                                                   PeerId requested_id,
                                                   std::function<void()> before_write = {});
    virtual ~MetaStore() = default;

    [[nodiscard]] virtual const Identity& identity() const = 0;
    /// Returns whether this open() created the store.
    [[nodiscard]] virtual bool is_new() const = 0;
    /// Returns whether the peer is, or was, a member of a cluster.
    [[nodiscard]] virtual bool has_raft_state() const = 0;
    /// Returns the stored tables, from which the daemon decides how to start.
    [[nodiscard]] virtual const meta::State& state() const = 0;
};

}  // namespace qdrantd::consensus
