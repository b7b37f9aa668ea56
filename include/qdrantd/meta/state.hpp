// SPDX-License-Identifier: Apache-2.0
// The replicated metadata of a cluster: peers, collections with their payload schemas and
// placement, aliases, and cluster keys. The same commands in the same order produce the same state,
// hash and results on every peer. Call apply() in log order, persist rows_since() together with the
// log index, and use encode() and decode() for snapshots.
// Thread safety: none. A single owner modifies the state and publishes copies.
// Errors: a rejected command is an ordinary result. Its message is cached in the state and hashed,
// so all builds in a cluster must use the same wording.
// Invariants: every alias refers to a collection, and no alias has a collection's name. Uids and
// directory numbers are never reused.
// Format: docs/formats/meta-snapshot.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/delta.hpp>
#include <qdrantd/meta/proposal_result_cache.hpp>
#include <qdrantd/meta/shared_table.hpp>

namespace qdrantd::meta {

struct CollectionRecord {
    std::uint64_t uid = 0;             // Never reused within one metadata history.
    std::uint64_t incarnation = 0;     // Random; with the uid, it names the directories.
    std::uint64_t config_version = 1;  // Increases with every configuration change.
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    std::vector<ShardPlacement> shards;
    std::uint32_t next_shard = 1;     // The next shard id to assign; ids are never reused.
    std::vector<Transfer> transfers;  // In progress, in the order in which they started.
    std::uint64_t keys_version = 0;   // Increases with every change to request routing.
    std::optional<Resharding> resharding;
    /// Returns the shard keys, which exist only with custom sharding.
    [[nodiscard]] model::ShardKeys keys() const;
    bool operator==(const CollectionRecord&) const = default;
};

/// A record is immutable and shared between states; a change replaces it.
using CollectionPtr = std::shared_ptr<const CollectionRecord>;

/// One row of the stored state. A row without a value is to be deleted.
struct Row {
    std::string key;
    std::optional<std::string> value;
    bool operator==(const Row&) const = default;
};

class State {
  public:
    /// A retry gets the original result if it is among this many most recent proposals.
    static constexpr std::size_t kCachedProposalResults = ProposalResultCache::kCapacity;

    /// `term` is the term of the Raft entry, or 0 in standalone mode.
    Outcome apply(const Command& command, std::uint64_t term = 0);

    [[nodiscard]] const std::map<PeerId, std::string>& peers() const { return *peers_; }
    [[nodiscard]] const std::set<PeerId>& removed_peers() const { return *removed_peers_; }
    /// The pointers are never null.
    [[nodiscard]] const std::map<std::string, CollectionPtr>& collections() const {
        return *collections_;
    }
    /// Returns null if the collection does not exist.
    [[nodiscard]] CollectionPtr collection(const std::string& name) const;
    /// Maps aliases to collections.
    [[nodiscard]] const std::map<std::string, std::string>& aliases() const { return *aliases_; }
    [[nodiscard]] const std::map<std::string, std::string>& cluster_keys() const {
        return *cluster_keys_;
    }
    /// Returns the uid of the next collection. All smaller uids have been assigned.
    [[nodiscard]] std::uint64_t next_uid() const { return next_uid_; }
    /// Returns next_uid() as of the last admission of `peer`, or 0 if it never joined a cluster.
    /// Shards of older collections were not created on the peer since that admission.
    [[nodiscard]] std::uint64_t admitted_at(PeerId peer) const;
    /// Returns the latest known process start of `peer`, or 0.
    [[nodiscard]] replication::ProcessStart started(PeerId peer) const;
    /// Returns whether any shard has a replica on `peer`.
    [[nodiscard]] bool has_replicas(PeerId peer) const;

    /// Turns a standalone state into that of a new cluster with every shard on `self`. After this
    /// call and the next two, no shard has an active primary until one is promoted.
    void found_cluster(PeerId self, const std::string& uri);
    /// Turns a cluster state into a standalone one.
    /// REQUIRES: `self` has an in-sync replica of every shard.
    void become_standalone(PeerId self);
    /// Removes all other peers but keeps the placement. Epochs jump above any that the former peers
    /// may have issued or may still issue.
    void become_only_peer(PeerId self, const std::string& uri);
    /// Returns the feature version that all members support (feature_version.hpp).
    [[nodiscard]] std::uint32_t feature_version() const { return feature_version_; }
    /// Returns the epoch in which new replica sets start.
    [[nodiscard]] Epoch first_epoch() const { return first_epoch_; }

    /// Encodes the whole state. Equal states produce equal bytes.
    [[nodiscard]] std::string encode() const;
    static Result<State> decode(std::string_view bytes);
    /// Returns the checksum of encode(), which is the same on all peers at the same log index.
    [[nodiscard]] std::uint64_t hash() const;

    /// Returns the rows that turn the stored form of `before` into that of this state. This is
    /// cheap for tables that the two share. Format: docs/formats/meta-store.md.
    [[nodiscard]] std::vector<Row> rows_since(const State& before) const;
    /// Loads one stored row into this state. Errors: kFormat, kChecksum.
    Status load_row(std::string_view key, std::string_view value);

    bool operator==(const State& other) const;

  private:
    struct Applier;
    void remove_other_peers(PeerId self, const std::string& uri);

    SharedTable<std::map<PeerId, std::string>> peers_;
    SharedTable<std::set<PeerId>> removed_peers_;
    SharedTable<std::map<PeerId, std::uint64_t>> admitted_;
    SharedTable<std::map<PeerId, replication::ProcessStart>> starts_;
    SharedTable<std::map<std::string, CollectionPtr>> collections_;
    SharedTable<std::map<std::string, std::string>> aliases_;
    SharedTable<std::map<std::string, std::string>> cluster_keys_;
    std::uint64_t next_uid_ = 1;
    Epoch first_epoch_{1};
    std::uint32_t feature_version_ = 0;
    ProposalResultCache proposal_results_;
};

}  // namespace qdrantd::meta
