// SPDX-License-Identifier: Apache-2.0
// The implementation of the metadata store: identity, Raft log, Raft state and tables. write()
// stores changes as one atomic batch, and the accessors reflect the last successful write.
// Thread safety: none.
// Errors: see MetaStore. After write() fails, the state in memory is unchanged and the state on
// disk is unknown, so call reopen() before anything else.
// Invariants: base <= applied <= last, and the log has no gaps after base. The tables and the
// membership are those at `applied`. has_raft_state() is true once a hard state has been written.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include <qdrantd/consensus/meta_store.hpp>
#include <qdrantd/meta/state.hpp>
#include <qdrantd/raft/log_reader.hpp>

#include "consensus/record.hpp"
#include "consensus/store_watermark.hpp"

namespace qdrantd::consensus {

/// One atomic batch. Anything that is not set stays unchanged.
struct MetaWrite {
    std::optional<Identity> identity;
    /// Restarts the log, empty, after this position. Requires `applied`, `state` and `membership`.
    std::optional<LogBase> base;
    /// These replace the log from their first index on.
    const std::vector<raft::Entry>* entries = nullptr;
    std::optional<raft::HardState> hard_state;
    std::optional<raft::Index> applied;
    const meta::State* state = nullptr;  // The tables at `applied`.
    std::optional<IndexedMembership> membership;
    /// The addresses that a joining peer received. An empty map deletes them.
    std::optional<AddressBook> address_book;
    /// Drops the entries up to this index, which is at most `applied`.
    std::optional<raft::Index> compact_to;
    /// Deletes all Raft state and keeps only the identity.
    bool forget_raft = false;
    bool sync = true;
};

class DurableMeta final : public MetaStore, public raft::LogReader {
  public:
    using Opener = std::function<Result<std::unique_ptr<storage::KvStore>>(storage::OpenMode)>;
    /// An empty `watermark_path` disables the watermark, as in-memory stores require.
    static Result<std::unique_ptr<DurableMeta>> open(Opener opener, std::string watermark_path,
                                                     PeerId requested_id);
    Status reopen();
    /// Sets a function that runs before each write.
    void set_before_write(std::function<void()> call) { before_write_ = std::move(call); }

    Status write(const MetaWrite& change);

    [[nodiscard]] const Identity& identity() const override { return stored_.identity; }
    [[nodiscard]] bool is_new() const override { return is_new_; }
    [[nodiscard]] bool has_raft_state() const override { return hard_state_.has_value(); }

    [[nodiscard]] const meta::State& state() const override { return state_; }
    [[nodiscard]] raft::Index applied() const { return applied_; }
    [[nodiscard]] const IndexedMembership& membership() const { return membership_; }
    [[nodiscard]] const AddressBook& address_book() const { return address_book_; }
    [[nodiscard]] raft::HardState hard_state() const {
        return hard_state_.value_or(raft::HardState{});
    }

    // LogReader
    [[nodiscard]] raft::InitialState initial_state() const override;
    [[nodiscard]] raft::Index first_index() const override { return base_.index + 1; }
    [[nodiscard]] raft::Index last_index() const override { return base_.index + terms_.size(); }
    [[nodiscard]] std::optional<raft::Term> term(raft::Index index) const override;
    [[nodiscard]] Result<std::vector<raft::Entry>> entries(raft::Index low, raft::Index high,
                                                           std::size_t max_bytes) const override;
    /// Builds the snapshot from the current tables, so that snapshots never need to be stored.
    [[nodiscard]] Result<std::shared_ptr<const raft::Snapshot>> snapshot() const override;

  private:
    DurableMeta(Opener opener, std::string watermark_path)
        : opener_(std::move(opener)), watermark_path_(std::move(watermark_path)) {}
    Status load_all();
    Status load();
    Status open_watermark();
    Status load_raft_rows();
    Status load_log();
    Status load_tables();
    Status make_identity(PeerId requested_id);
    template <typename T>
    Result<bool> load_row(storage::ColumnFamily family, std::string_view key, T& out);
    void put(storage::WriteBatch& batch, storage::ColumnFamily family, std::string_view key,
             std::string_view payload) const;
    void add_log(storage::WriteBatch& batch, const MetaWrite& change) const;
    void add_tables(storage::WriteBatch& batch, const MetaWrite& change) const;
    Status commit(storage::WriteBatch& batch, bool sync, bool persist_watermark);
    void adopt(const MetaWrite& change);

    const Opener opener_;
    const std::string watermark_path_;
    std::function<void()> before_write_;
    std::unique_ptr<storage::KvStore> store_;
    std::unique_ptr<StoreWatermark> watermark_;
    bool is_new_ = false;
    std::uint64_t writes_ = 0;

    StoredIdentity stored_;
    std::optional<raft::HardState> hard_state_;
    IndexedMembership membership_;
    LogBase base_;
    std::deque<raft::Term> terms_;  // The terms of the entries after base_.
    AddressBook address_book_;
    raft::Index applied_ = 0;
    meta::State state_;
    mutable std::shared_ptr<const raft::Snapshot> snapshot_;  // Caches the last snapshot built.
};

/// Opens the RocksDB database of a metadata store.
Result<std::unique_ptr<storage::KvStore>> open_meta_database(const std::string& directory,
                                                             storage::SharedResources& shared,
                                                             storage::OpenMode mode);

}  // namespace qdrantd::consensus
