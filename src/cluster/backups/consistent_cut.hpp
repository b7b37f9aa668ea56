// SPDX-License-Identifier: Apache-2.0
// The moment of a backup: all shards of all collections as of one moment, so that a write is in it
// only with every write that was acknowledged before that one began (docs/backups.md). New writes
// are held on all peers; from then on, what was acknowledged is in the files of the primaries,
// which are linked; then writes go on. How to use: make_consistent_cut(); have the peers store what they
// linked; check_shards() of what they stored. Thread safety: pure functions, but make_consistent_cut(), which
// blocks. Errors: kUnavailable where shards have no primary that can be reached for long; those of
// the target as the peers see it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/backups/repository/manifest.hpp"
#include "cluster/backups/backup_participants.hpp"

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
Result<ConsistentCut> make_consistent_cut(const BackupParticipants& peers, PeerId self, const consensus::MetaLog& log,
                     std::uint64_t run, const std::set<std::string>& collections,
                     const std::function<Status()>& check_cancelled);

/// What the backup has, by collection. kUnavailable where a shard is missing, or another copy
/// became its primary during the cut: that one may have taken writes.
Result<std::vector<BackupManifest::Collection>> check_shards(
    const ConsistentCut& cut, const std::vector<BackedUpShard>& stored);

}  // namespace qdrantd::cluster
