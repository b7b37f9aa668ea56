// SPDX-License-Identifier: Apache-2.0
// The durable home of a peer's identity, its Raft log and the metadata tables: one RocksDB below
// <storage>/meta (docs/formats/meta-store.md). One database, so that one batch can hold the applied
// index with what it changed, and so that the tables are never ahead of the log.
// How to use: open(), then hand to StandaloneMeta or Consensus, never to both at once.
// Thread safety: none; one owner's thread. Ownership: owns its database.
// Errors: kIo, kInsufficientStorage, kChecksum, kFormat; a store that was there and is lost or
// shortened refuses to open.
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
    PeerId peer;                   // 1 … 2^53 - 1, drawn at the first start
    std::uint64_t cluster_id = 0;  // drawn by the first peer; 0 while this peer stands alone
    std::string uri;               // as last announced; empty while this peer stands alone
    bool operator==(const Identity&) const = default;
};

class MetaStore {
  public:
    /// `directory` is the database's own, made when it is not there; beside it stands <folder>.mark.
    /// `wanted` is honoured only when there is no identity yet; 0 draws one. `before_write` is
    /// called by the owner's thread: it may make room on the disk.
    static Result<std::unique_ptr<MetaStore>> open(const std::string& directory,
                                                   storage::SharedResources& shared, PeerId wanted,
                                                   std::function<void()> before_write = {});
    virtual ~MetaStore() = default;

    [[nodiscard]] virtual const Identity& identity() const = 0;
    /// True when this open() made the store.
    [[nodiscard]] virtual bool is_new() const = 0;
    /// True when there is Raft state: the peer is, or was, a member of a cluster.
    [[nodiscard]] virtual bool has_raft_state() const = 0;
    /// The tables as they are on the disk: what a start is decided by.
    [[nodiscard]] virtual const meta::State& state() const = 0;
};

}  // namespace qdrantd::consensus
