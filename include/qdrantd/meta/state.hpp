// SPDX-License-Identifier: Apache-2.0
// The replicated metadata of a cluster: peers, collections with their payload schemas and
// placement, aliases, cluster keys. Deterministic: equal commands in equal order give equal states,
// hashes and answers on every peer. How to use: apply() entries in log order; persist() what
// changed together with the index; encode()/decode() for snapshots. Thread safety: none; one owner,
// who publishes copies. Ownership: owns its tables. Errors: apply() never fails; a refused change
// is an answer. Invariants: an alias names a collection; no alias has a collection's name; uids and
// folder numbers are never used twice. Format of the snapshot: docs/formats/meta-snapshot.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/meta/proposal_result_cache.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/delta.hpp>
#include <qdrantd/meta/shared_table.hpp>

namespace qdrantd::meta {

struct CollectionRecord {
    std::uint64_t uid = 0;             // never used twice by one line of metadata
    std::uint64_t incarnation = 0;     // drawn at its creation; with the uid names its folders
    std::uint64_t config_version = 1;  // grows with every change of the configuration
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    std::vector<ShardPlacement> shards;
    std::uint32_t next_shard = 1;  // number of the next shard that a key brings; never used twice
    std::vector<Transfer> transfers;  // listed, in the order of their beginning
    std::uint64_t keys_version = 0;   // grows with every change of what requests are routed by
    std::optional<Resharding> resharding;
    /// Of a collection with custom sharding; else empty.
    [[nodiscard]] model::ShardKeys keys() const;
    bool operator==(const CollectionRecord&) const = default;
};

/// Shared by all states that have it; never changed, only replaced.
using CollectionPtr = std::shared_ptr<const CollectionRecord>;

/// One row of the durable form; without a value it is to be removed.
struct Row {
    std::string key;
    std::optional<std::string> value;
    bool operator==(const Row&) const = default;
};

class State {
  public:
    /// Remembered proposals; a retry of a younger one is answered as the first time.
    static constexpr std::size_t kCachedProposalResults = ProposalResultCache::kCapacity;

    /// `term`: of the Raft entry; a process that stands alone has none.
    Outcome apply(const Command& command, std::uint64_t term = 0);

    [[nodiscard]] const std::map<PeerId, std::string>& peers() const { return *peers_; }
    [[nodiscard]] const std::set<PeerId>& removed_peers() const { return *removed_peers_; }
    /// Pointers are never null.
    [[nodiscard]] const std::map<std::string, CollectionPtr>& collections() const {
        return *collections_;
    }
    /// Null when there is none of that name.
    [[nodiscard]] CollectionPtr collection(const std::string& name) const;
    /// Alias to collection.
    [[nodiscard]] const std::map<std::string, std::string>& aliases() const { return *aliases_; }
    [[nodiscard]] const std::map<std::string, std::string>& cluster_keys() const {
        return *cluster_keys_;
    }
    /// The uid of the next collection; all smaller ones were allotted.
    [[nodiscard]] std::uint64_t next_uid() const { return next_uid_; }
    /// next_uid() when `peer` was last admitted: its shards of older collections were not made for
    /// it since. 0 where it was not admitted by others.
    [[nodiscard]] std::uint64_t admitted_at(PeerId peer) const;
    /// The start of the newest known process of `peer`; 0 when none is known.
    [[nodiscard]] replication::ProcessStart started(PeerId peer) const;
    /// True when some shard has a replica on `peer`.
    [[nodiscard]] bool has_replicas(PeerId peer) const;

    /// What a process had alone, as the beginning of a cluster: every shard is on `self`.
    /// Nobody reigns over a shard until a promotion, here and below.
    void found_cluster(PeerId self, const std::string& uri);
    /// The other way: what `self` has alone, outside of any cluster. REQUIRES: a copy in sync of
    /// every shard is on `self`.
    void become_standalone(PeerId self);
    /// Forgets all other peers; placements stay. Epochs go on above all that those who are left
    /// behind may have given since, or may still give.
    void become_only_peer(PeerId self, const std::string& uri);
    /// What every member reads (metadata_level.hpp).
    [[nodiscard]] std::uint32_t feature_version() const { return feature_version_; }
    /// In which new sets begin.
    [[nodiscard]] Epoch first_epoch() const { return first_epoch_; }

    /// The whole state; equal states give equal bytes.
    [[nodiscard]] std::string encode() const;
    static Result<State> decode(std::string_view bytes);
    /// Of encode(): equal on all peers at equal index.
    [[nodiscard]] std::uint64_t hash() const;

    /// Rows that turn the durable form of `before` into that of this state. Cheap where the two
    /// share their tables. Form: docs/formats/meta-store.md.
    [[nodiscard]] std::vector<Row> rows_since(const State& before) const;
    /// Reads one row of the durable form into this state. Errors: kFormat, kChecksum.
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
