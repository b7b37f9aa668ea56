// SPDX-License-Identifier: Apache-2.0
// Takes a consistent cut across all shards of all collections: if a backup contains a write, it
// also contains every write that was acknowledged before that one began
// (docs/operations/backups.md). New writes are paused on all peers. The primaries' files then hold
// every acknowledged write; they are hard-linked, and writes resume.
// How to use: call make_consistent_cut(), have the peers upload what they linked, and pass the
// uploaded shards to check_shards().
// Thread safety: free functions; only make_consistent_cut() blocks.
// Errors: kUnavailable if a shard stays without a reachable primary; the peers' errors for the
// target.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/backup_participants.hpp"
#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

using MetadataPtr = std::shared_ptr<const consensus::MetaSnapshot>;
using ShardsByPeer = std::map<PeerId, std::vector<ShardAddress>>;

/// What a cut covers, and which replicas it may read.
struct CutScope {
    std::set<std::string> collections = {};  // empty: all
    PeerId standalone = {};                  // the id of a single node, otherwise 0
    std::vector<PeerId> reachable = {};
    bool has_quorum = true;
    ShardsByPeer unusable = {};  // replicas that are corrupt or have failed

    [[nodiscard]] bool covers(const std::string& collection) const {
        return collections.empty() ? !meta::is_staged(collection)
                                   : collections.contains(collection);
    }
};

/// Which peer links which shard. That is the primary, or another in-sync replica if the primary is
/// unusable, or is unreachable while no failover can happen. kUnavailable if there is none.
Result<ShardsByPeer> choose_shards(const meta::State& state, const CutScope& scope);

struct ConsistentCut {
    MetadataPtr metadata;
    CutScope scope;
    ShardsByPeer shards;
    std::uint64_t pause_ms = 0;
};
/// Pausing writes does not pause configuration changes. Fails with kUnavailable if a vector that
/// the cut records has been removed in `now`, because the linked files may lack its values. A
/// restore tolerates every other difference between the recorded configuration and the files.
Status check_vectors_intact(const ConsistentCut& cut, const meta::State& now);
Result<ConsistentCut> make_consistent_cut(const BackupParticipants& peers, PeerId self,
                                          const consensus::MetaLog& log, std::uint64_t run,
                                          const std::set<std::string>& collections,
                                          const std::function<Status()>& check_cancelled);

/// Groups the uploaded shards by collection. Fails with kUnavailable if a shard is missing, or if
/// it failed over during the cut, because the new primary may have accepted writes.
Result<std::vector<BackupManifest::Collection>> check_shards(
    const ConsistentCut& cut, const std::vector<BackedUpShard>& stored);

}  // namespace qdrantd::cluster
