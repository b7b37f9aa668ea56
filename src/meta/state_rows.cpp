// SPDX-License-Identifier: Apache-2.0
// The stored form of meta::State, as key-value rows (docs/formats/meta-store.md).
#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/state.hpp>

#include "meta/record_codec.hpp"

namespace qdrantd::meta {

namespace {

// The first byte of each key. These values are stored on disk. Do not change them.
constexpr char kPeerKey = 'p';
constexpr char kRemovedPeerKey = 'x';
constexpr char kAdmittedKey = 'j';
constexpr char kStartKey = 's';
constexpr char kCollectionKey = 'c';
constexpr char kAliasKey = 'a';
constexpr char kClusterKey = 'k';
constexpr char kNextUidKey = 'n';
constexpr char kFirstEpochKey = 'e';
constexpr char kFeatureVersionKey = 'l';
constexpr char kProposalResultKey = 'r';

std::string text_key(char kind, std::string_view name) {
    std::string key(1, kind);
    key += name;
    return key;
}

std::string number_key(char kind, std::uint64_t number) {
    std::string key(1, kind);
    ByteWriter(key).u64_be(number);
    return key;
}

std::string number_value(std::uint64_t number) {
    std::string bytes;
    ByteWriter(bytes).u64(number);
    return bytes;
}

std::string encode_record(const CollectionRecord& record) {
    std::string bytes;
    ByteWriter out(bytes);
    write_collection(out, record);
    return bytes;
}

/// Merges two sorted tables and appends a row for every difference.
template <typename Table, typename Same, typename Key, typename Value>
void diff_tables(const Table& before, const Table& after, Same same, Key key, Value value,
                 std::vector<Row>& rows) {
    auto old = before.begin();
    auto current = after.begin();
    const auto order = before.key_comp();
    while (old != before.end() || current != after.end()) {
        if (current == after.end() || (old != before.end() && order(old->first, current->first))) {
            rows.push_back({key(old->first), std::nullopt});
            ++old;
        } else if (old == before.end() || order(current->first, old->first)) {
            rows.push_back({key(current->first), value(current->second)});
            ++current;
        } else {
            if (!same(old->second, current->second)) {
                rows.push_back({key(current->first), value(current->second)});
            }
            ++old;
            ++current;
        }
    }
}

void diff_string_maps(char kind, const SharedTable<std::map<std::string, std::string>>& before,
                      const SharedTable<std::map<std::string, std::string>>& after,
                      std::vector<Row>& rows) {
    if (after.same(before)) return;
    diff_tables(
        *before, *after, std::equal_to<>(),
        [kind](const std::string& name) { return text_key(kind, name); },
        [](const std::string& text) { return text; }, rows);
}

Error unknown_row(std::string_view key) {
    return {ErrorCode::kFormat, fmt::format("metadata row of unknown kind {}",
                                            key.empty() ? -1 : static_cast<int>(key.front()))};
}

}  // namespace

std::vector<Row> State::rows_since(const State& before) const {
    std::vector<Row> rows;
    if (!peers_.same(before.peers_)) {
        diff_tables(
            *before.peers_, *peers_, std::equal_to<>(),
            [](PeerId peer) { return number_key(kPeerKey, peer.value); },
            [](const std::string& uri) { return uri; }, rows);
    }
    if (!removed_peers_.same(before.removed_peers_)) {
        for (const auto peer : *before.removed_peers_) {
            if (removed_peers_->contains(peer)) continue;
            rows.push_back({number_key(kRemovedPeerKey, peer.value), std::nullopt});
        }
        for (const auto peer : *removed_peers_) {
            if (before.removed_peers_->contains(peer)) continue;
            rows.push_back({number_key(kRemovedPeerKey, peer.value), ""});
        }
    }
    if (!admitted_.same(before.admitted_)) {
        diff_tables(
            *before.admitted_, *admitted_, std::equal_to<>(),
            [](PeerId peer) { return number_key(kAdmittedKey, peer.value); }, number_value, rows);
    }
    if (!starts_.same(before.starts_)) {
        diff_tables(
            *before.starts_, *starts_, std::equal_to<>(),
            [](PeerId peer) { return number_key(kStartKey, peer.value); },
            [](replication::ProcessStart start) { return number_value(start.value); }, rows);
    }
    if (!collections_.same(before.collections_)) {
        diff_tables(
            *before.collections_, *collections_,
            [](const CollectionPtr& a, const CollectionPtr& b) { return a == b || *a == *b; },
            [](const std::string& name) { return text_key(kCollectionKey, name); },
            [](const CollectionPtr& record) { return encode_record(*record); }, rows);
    }
    diff_string_maps(kAliasKey, before.aliases_, aliases_, rows);
    diff_string_maps(kClusterKey, before.cluster_keys_, cluster_keys_, rows);
    if (next_uid_ != before.next_uid_) {
        rows.push_back({std::string(1, kNextUidKey), number_value(next_uid_)});
    }
    if (first_epoch_ != before.first_epoch_)
        rows.push_back({std::string(1, kFirstEpochKey), number_value(first_epoch_.value)});
    if (feature_version_ != before.feature_version_)
        rows.push_back({std::string(1, kFeatureVersionKey), number_value(feature_version_)});
    // A number always refers to the same result, so only the newer ones differ. Each overwrites the
    // row of the result that it evicted.
    for (auto number = std::max(before.proposal_results_.next(), proposal_results_.first());
         number < proposal_results_.next(); ++number) {
        std::string bytes;
        ByteWriter out(bytes);
        out.varint(number);
        write_proposal_result(out, proposal_results_.at(number));
        rows.push_back({number_key(kProposalResultKey, number % ProposalResultCache::kCapacity),
                        std::move(bytes)});
    }
    return rows;
}

Status State::load_row(std::string_view key, std::string_view value) {
    if (key.empty()) return unknown_row(key);
    const auto name = std::string(key.substr(1));
    ByteReader number(key.substr(1));
    ByteReader in(value);
    switch (key.front()) {
        case kPeerKey:
            peers_.edit()[PeerId(number.u64_be())] = value;
            break;
        case kRemovedPeerKey:
            removed_peers_.edit().emplace(number.u64_be());
            break;
        case kAdmittedKey:
            admitted_.edit()[PeerId(number.u64_be())] = in.u64();
            break;
        case kStartKey:
            starts_.edit()[PeerId(number.u64_be())] = replication::ProcessStart(in.u64());
            break;
        case kCollectionKey: {
            QD_ASSIGN(auto record, read_collection(in));
            if (!in.ok() || !in.at_end()) {
                return Error{ErrorCode::kChecksum,
                             fmt::format("the metadata of collection `{}` is corrupt", name)};
            }
            collections_.edit()[name] = std::make_shared<const CollectionRecord>(std::move(record));
            break;
        }
        case kAliasKey:
            aliases_.edit()[name] = value;
            break;
        case kClusterKey:
            cluster_keys_.edit()[name] = value;
            break;
        case kNextUidKey:
            next_uid_ = in.u64();
            break;
        case kFirstEpochKey:
            first_epoch_ = Epoch(in.u64());
            break;
        case kFeatureVersionKey:
            feature_version_ = static_cast<std::uint32_t>(in.u64());
            break;
        case kProposalResultKey: {
            const auto result_number = in.varint();
            proposal_results_.restore(result_number, read_proposal_result(in));
            break;
        }
        default:
            return unknown_row(key);
    }
    return {};
}

}  // namespace qdrantd::meta
