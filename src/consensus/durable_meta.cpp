// SPDX-License-Identifier: Apache-2.0
#include "consensus/durable_meta.hpp"

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::consensus {

namespace {

// The keys of single rows. These are stored on disk. Do not change them.
constexpr std::string_view kIdentityKey = "identity";
constexpr std::string_view kHardStateKey = "hard_state";
constexpr std::string_view kMembershipKey = "membership";
constexpr std::string_view kBaseKey = "base";
constexpr std::string_view kAddressBookKey = "book";
constexpr std::string_view kAppliedKey = "applied";
constexpr std::string_view kWritesKey = "writes";

constexpr std::uint64_t kPeerIdMax = (1ULL << 53) - 1;
/// More rows than this are deleted with a range tombstone, which slows down later reads slightly.
constexpr raft::Index kSingleErasuresMax = 4096;

Error corrupt(std::string reason) { return {ErrorCode::kChecksum, std::move(reason)}; }

}  // namespace

Result<std::unique_ptr<DurableMeta>> DurableMeta::open(Opener opener, std::string watermark_path,
                                                       PeerId requested_id) {
    if (requested_id.value > kPeerIdMax) {
        return Error{ErrorCode::kValidation,
                     fmt::format("peer id {} is above 2^53 - 1", requested_id.value)};
    }
    auto meta =
        std::unique_ptr<DurableMeta>(new DurableMeta(std::move(opener), std::move(watermark_path)));
    QD_TRY(meta->load_all());
    if (meta->stored_.identity.peer == PeerId{}) QD_TRY(meta->make_identity(requested_id));
    if (!meta->watermark_path_.empty() && !meta->watermark_) {
        QD_ASSIGN(meta->watermark_,
                  StoreWatermark::create(meta->watermark_path_, meta->stored_.store_number,
                                         meta->writes_));
    }
    return meta;
}

Status DurableMeta::reopen() {
    QD_TRY(load_all());
    if (stored_.identity.peer != PeerId{}) return {};
    return corrupt("the metadata store has lost its identity");
}

Status DurableMeta::load_all() {
    store_.reset();
    watermark_.reset();
    QD_TRY(open_watermark());
    QD_ASSIGN(store_, opener_(watermark_ ? storage::OpenMode::kMustExist
                                         : storage::OpenMode::kOpenOrCreate));
    return load();
}

Status DurableMeta::open_watermark() {
    if (watermark_path_.empty()) return {};
    auto watermark = StoreWatermark::open(watermark_path_);
    if (watermark.ok()) {
        watermark_ = std::move(*watermark);
        return {};
    }
    if (watermark.error().code == ErrorCode::kNotFound) return {};
    return watermark.error();
}

Status DurableMeta::make_identity(PeerId requested_id) {
    if (watermark_) return corrupt("the metadata store has lost its identity");
    Random random(Random::entropy());
    is_new_ = true;
    stored_.store_number = random.next();
    MetaWrite first;
    first.identity = Identity{requested_id, 0, ""};
    if (requested_id == PeerId{}) first.identity->peer = PeerId(1 + random.below(kPeerIdMax));
    return write(first);
}

template <typename T>
Result<bool> DurableMeta::load_row(storage::ColumnFamily family, std::string_view key, T& out) {
    QD_ASSIGN(const auto row, store_->get(family, key));
    if (!row) return false;
    QD_ASSIGN(const auto payload, unseal(family, key, *row));
    QD_TRY(decode_row(payload, out));
    return true;
}

Status DurableMeta::load() {
    stored_ = {};
    writes_ = 0;
    QD_TRY(load_row(kIdentityFamily, kIdentityKey, stored_));
    QD_TRY(load_row(kRaftFamily, kWritesKey, writes_));
    if (watermark_) {
        if (watermark_->store_number() != stored_.store_number) {
            return corrupt("the metadata store does not match its watermark file");
        }
        if (writes_ < watermark_->writes()) {
            return corrupt(fmt::format("the metadata store ends at write {}, but {} was durable",
                                       writes_, watermark_->writes()));
        }
    }
    QD_TRY(load_raft_rows());
    QD_TRY(load_log());
    QD_TRY(load_tables());
    if (applied_ < base_.index)
        return corrupt("the metadata log was compacted beyond the applied index");
    return {};
}

Status DurableMeta::load_raft_rows() {
    raft::HardState hard;
    QD_ASSIGN(const bool is_member, load_row(kRaftFamily, kHardStateKey, hard));
    hard_state_.reset();
    if (is_member) hard_state_ = hard;
    membership_ = {};
    base_ = {};
    address_book_ = {};
    applied_ = 0;
    QD_TRY(load_row(kRaftFamily, kMembershipKey, membership_));
    QD_TRY(load_row(kRaftFamily, kBaseKey, base_));
    QD_TRY(load_row(kRaftFamily, kAddressBookKey, address_book_));
    QD_TRY(load_row(kRaftFamily, kAppliedKey, applied_));
    return {};
}

Status DurableMeta::load_log() {
    terms_.clear();
    const auto rows = store_->iterate(kLogFamily);
    for (rows->seek(""); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto index, index_of_log_key(rows->key()));
        if (index != last_index() + 1) {
            return corrupt(
                fmt::format("the metadata log has entry {} after entry {}", index, last_index()));
        }
        QD_ASSIGN(const auto payload, unseal(kLogFamily, rows->key(), rows->value()));
        raft::Entry entry;
        QD_TRY(decode_row(payload, entry));
        terms_.push_back(entry.term);
    }
    return rows->status();
}

Status DurableMeta::load_tables() {
    state_ = {};
    snapshot_.reset();
    const auto rows = store_->iterate(kTablesFamily);
    for (rows->seek(""); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto payload, unseal(kTablesFamily, rows->key(), rows->value()));
        QD_TRY(state_.load_row(rows->key(), payload));
    }
    return rows->status();
}

void DurableMeta::put(storage::WriteBatch& batch, storage::ColumnFamily family,
                      std::string_view key, std::string_view payload) const {
    batch.put(family, key, seal(family, key, payload));
}

Status DurableMeta::write(const MetaWrite& change) {
    QD_ASSERT(store_ != nullptr);
    storage::WriteBatch batch;
    if (change.identity) {
        put(batch, kIdentityFamily, kIdentityKey,
            encode_row(StoredIdentity{*change.identity, stored_.store_number}));
    }
    if (change.forget_raft) {
        for (const auto key :
             {kHardStateKey, kMembershipKey, kBaseKey, kAddressBookKey, kAppliedKey})
            batch.erase(kRaftFamily, key);
    }
    add_log(batch, change);
    if (change.hard_state) put(batch, kRaftFamily, kHardStateKey, encode_row(*change.hard_state));
    if (change.membership) put(batch, kRaftFamily, kMembershipKey, encode_row(*change.membership));
    if (change.applied) put(batch, kRaftFamily, kAppliedKey, encode_row(*change.applied));
    if (change.address_book && change.address_book->empty())
        batch.erase(kRaftFamily, kAddressBookKey);
    if (change.address_book && !change.address_book->empty()) {
        put(batch, kRaftFamily, kAddressBookKey, encode_row(*change.address_book));
    }
    add_tables(batch, change);
    const bool vote_changed =
        change.hard_state && (!hard_state_ || change.hard_state->term != hard_state_->term ||
                              change.hard_state->vote != hard_state_->vote);
    QD_TRY(commit(batch, change.sync, vote_changed));
    adopt(change);
    return {};
}

void DurableMeta::add_log(storage::WriteBatch& batch, const MetaWrite& change) const {
    const auto erase = [&](raft::Index from, raft::Index to) {
        if (to - from > kSingleErasuresMax) {
            batch.erase_range(kLogFamily, log_key(from), log_key(to));
            return;
        }
        for (auto index = from; index < to; ++index)
            batch.erase(kLogFamily, log_key(index));
    };
    auto end = last_index() + 1;
    if (change.base || change.forget_raft) {
        erase(first_index(), end);
        end = 0;
    }
    if (change.base) put(batch, kRaftFamily, kBaseKey, encode_row(*change.base));
    if (change.entries != nullptr && !change.entries->empty()) {
        const auto from = change.entries->front().index;
        QD_ASSERT(from > (change.base ? change.base->index : base_.index));
        if (from < end) erase(from, end);
        for (const auto& entry : *change.entries)
            put(batch, kLogFamily, log_key(entry.index), encode_row(entry));
    }
    if (change.compact_to && *change.compact_to > base_.index) {
        QD_ASSERT(!change.base && *change.compact_to <= applied_);
        erase(first_index(), *change.compact_to + 1);
        put(batch, kRaftFamily, kBaseKey,
            encode_row(LogBase{*change.compact_to, *term(*change.compact_to)}));
    }
}

void DurableMeta::add_tables(storage::WriteBatch& batch, const MetaWrite& change) const {
    const bool replace_all = change.base || change.forget_raft;
    if (replace_all) batch.erase_range(kTablesFamily, "", "\xff");
    if (change.state == nullptr) return;
    for (const auto& row : change.state->rows_since(replace_all ? meta::State{} : state_)) {
        if (row.value) {
            put(batch, kTablesFamily, row.key, *row.value);
        } else {
            batch.erase(kTablesFamily, row.key);
        }
    }
}

Status DurableMeta::commit(storage::WriteBatch& batch, bool sync, bool persist_watermark) {
    if (before_write_) before_write_();
    put(batch, kRaftFamily, kWritesKey, encode_row(writes_ + 1));
    QD_TRY(store_->write(batch, sync ? storage::Sync::kSync : storage::Sync::kNoSync));
    ++writes_;
    if (!sync || !watermark_) return {};
    const auto advanced = watermark_->advance(writes_);
    if (persist_watermark) {
        // After a vote, not even a power loss may roll back both the store and its watermark.
        QD_TRY(advanced);
        return watermark_->persist();
    }
    // The write succeeded. A stale watermark only means that losing this write would go undetected.
    if (!advanced.ok())
        log_warn("consensus", "metadata_watermark_not_saved", "error={}",
                 describe(advanced.error()));
    return {};
}

void DurableMeta::adopt(const MetaWrite& change) {
    if (change.identity) stored_.identity = *change.identity;
    if (change.forget_raft) {
        hard_state_.reset();
        membership_ = {};
        base_ = {};
        terms_.clear();
        address_book_ = {};
        applied_ = 0;
        state_ = {};
        snapshot_.reset();
    }
    if (change.base) {
        base_ = *change.base;
        terms_.clear();
        snapshot_.reset();
    }
    if (change.entries != nullptr && !change.entries->empty()) {
        terms_.resize(change.entries->front().index - base_.index - 1);
        for (const auto& entry : *change.entries)
            terms_.push_back(entry.term);
    }
    if (change.hard_state) hard_state_ = change.hard_state;
    if (change.membership) membership_ = *change.membership;
    if (change.address_book) address_book_ = *change.address_book;
    if (change.applied) applied_ = *change.applied;
    if (change.state != nullptr) state_ = *change.state;
    if (change.compact_to && *change.compact_to > base_.index) {
        const auto last_term = *term(*change.compact_to);
        terms_.erase(terms_.begin(), terms_.begin() + static_cast<std::ptrdiff_t>(
                                                          *change.compact_to - base_.index));
        base_ = {*change.compact_to, last_term};
    }
}

raft::InitialState DurableMeta::initial_state() const {
    // The membership did not change between its index and `applied`, which is never below the base.
    return {hard_state(), membership_.conf, std::max(membership_.index, base_.index), applied_};
}

std::optional<raft::Term> DurableMeta::term(raft::Index index) const {
    if (index == base_.index) return base_.term;
    if (index < base_.index || index > last_index()) return std::nullopt;
    return terms_[index - base_.index - 1];
}

Result<std::vector<raft::Entry>> DurableMeta::entries(raft::Index low, raft::Index high,
                                                      std::size_t max_bytes) const {
    if (low <= base_.index) return Error{ErrorCode::kNotFound, "log is compacted"};
    QD_ASSERT(low < high && high <= last_index() + 1);
    std::vector<raft::Entry> result;
    std::size_t bytes = 0;
    const auto rows = store_->iterate(kLogFamily, log_key(low), log_key(high));
    for (rows->seek(log_key(low)); rows->valid(); rows->next()) {
        QD_ASSIGN(const auto payload, unseal(kLogFamily, rows->key(), rows->value()));
        raft::Entry entry;
        QD_ASSIGN(entry.index, index_of_log_key(rows->key()));
        QD_TRY(decode_row(payload, entry));
        if (entry.index != low + result.size()) return corrupt("the metadata log has a gap");
        bytes += raft::entry_bytes(entry);
        if (bytes > max_bytes && !result.empty()) return result;
        result.push_back(std::move(entry));
    }
    QD_TRY(rows->status());
    if (result.size() != high - low) return corrupt("the metadata log has a gap");
    return result;
}

Result<std::shared_ptr<const raft::Snapshot>> DurableMeta::snapshot() const {
    if (!snapshot_ || snapshot_->index != applied_) {
        if (applied_ == 0) return Error{ErrorCode::kUnavailable, "nothing is applied yet"};
        snapshot_ = std::make_shared<const raft::Snapshot>(
            raft::Snapshot{applied_, *term(applied_), membership_.conf, state_.encode()});
    }
    return snapshot_;
}

}  // namespace qdrantd::consensus
