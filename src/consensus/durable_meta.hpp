// SPDX-License-Identifier: Apache-2.0
// The metadata store from within: identity, Raft log and state, and the tables, as they are on the
// disk. How to use: open(); write() what changed as one atomic batch; what it shows is what the
// last successful write left. After a failed write call reopen() before anything else.
// Thread safety: none. Ownership: owns the database. Errors: as MetaStore says; after an error of
// write() nothing in memory has changed, and what is on the disk is unknown.
// Invariants: base <= applied <= last; the log is gapless behind base; tables and membership are
// those of `applied`; has_raft_state() when a hard state was ever written.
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

/// One atomic batch; what is not set stays.
struct MetaWrite {
    std::optional<Identity> identity;
    /// The log begins anew behind this place, empty; needs `applied`, `state` and `membership`.
    std::optional<LogBase> base;
    /// Whatever stood at or behind the first one is cut off.
    const std::vector<raft::Entry>* entries = nullptr;
    std::optional<raft::HardState> hard_state;
    std::optional<raft::Index> applied;
    const meta::State* state = nullptr;  // the tables at `applied`
    std::optional<IndexedMembership> membership;
    /// Addresses that a joining peer was told; empty removes them.
    std::optional<AddressBook> address_book;
    /// Entries up to here are dropped. At most `applied`.
    std::optional<raft::Index> compact_to;
    /// The whole Raft state goes: what is left is an identity.
    bool forget_raft = false;
    bool sync = true;
};

class DurableMeta final : public MetaStore, public raft::LogReader {
  public:
    using Opener = std::function<Result<std::unique_ptr<storage::KvStore>>(storage::OpenMode)>;
    /// `mark_path` empty: no mark is kept (stores in memory).
    static Result<std::unique_ptr<DurableMeta>> open(Opener opener, std::string mark_path,
                                                     PeerId wanted);
    Status reopen();
    /// Called before each write of the store.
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
    /// Made of the tables as they are, so that none is ever stored.
    [[nodiscard]] Result<std::shared_ptr<const raft::Snapshot>> snapshot() const override;

  private:
    DurableMeta(Opener opener, std::string mark_path)
        : opener_(std::move(opener)), watermark_path_(std::move(mark_path)) {}
    Status load_all();
    Status load();
    Status open_watermark();
    Status load_raft_rows();
    Status load_log();
    Status load_tables();
    Status make_identity(PeerId wanted);
    template <typename T>
    Result<bool> load_row(storage::ColumnFamily family, std::string_view key, T& out);
    void put(storage::WriteBatch& batch, storage::ColumnFamily family, std::string_view key,
             std::string_view payload) const;
    void add_log(storage::WriteBatch& batch, const MetaWrite& change) const;
    void add_tables(storage::WriteBatch& batch, const MetaWrite& change) const;
    Status commit(storage::WriteBatch& batch, bool sync, bool persist_mark);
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
    std::deque<raft::Term> terms_;  // of the entries behind base_
    AddressBook address_book_;
    raft::Index applied_ = 0;
    meta::State state_;
    mutable std::shared_ptr<const raft::Snapshot> snapshot_;  // the last one made
};

/// The database of a metadata store.
Result<std::unique_ptr<storage::KvStore>> open_meta_database(const std::string& directory,
                                                      storage::SharedResources& shared,
                                                      storage::OpenMode mode);

}  // namespace qdrantd::consensus
