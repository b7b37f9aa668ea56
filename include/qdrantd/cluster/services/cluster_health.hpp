// SPDX-License-Identifier: Apache-2.0
// How the cluster is, as one peer sees it: a verdict, and the findings that it rests on
// (docs/cluster.md, health). How to use: HealthService::ask(), or last() where an answer must come
// at once. Thread safety: values; all methods of the service. Errors: kUnavailable while the server
// stops, kTimeout where nothing could be found out in time. Units: microseconds since the Unix
// epoch. Invariants: names are part of the API and never change.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// The worst one of all findings is the verdict.
enum class Severity : std::uint8_t {
    kInfo,         // nothing is wrong
    kDegraded,     // something is missing; all points are served, also after one more loss
    kAtRisk,       // one more loss, and some points are out of reach
    kUnavailable,  // some requests for points fail
};

enum class FindingKind : std::uint8_t {
    kNoMajority,
    kNoLeader,
    kQuorumMargin,
    kPeerUnreachable,
    kPeerRemoved,
    kPeerStarting,
    kConsensusStopped,
    kOlderVersion,
    kRecoveryMode,
    kBackupFailed,
    kShardLost,
    kShardUnavailable,
    kWritesStopped,
    kDegradedPrimary,
    kUnmergedWrites,
    kLastReplica,
    kReplicasMissing,
    kReplicaCorrupt,
    kShardNotOpened,
    kIndexNotBuilt,
    kTransferStuck,
    kDiskFull,
    kDiskLow,
    kMemoryLow,
};
inline constexpr std::size_t kFindingKinds = 24;

/// `no_quorum_timeout` and so on.
std::string_view finding_name(FindingKind kind);
/// `info`, `degraded`, `at_risk`, `unavailable`.
std::string_view severity_name(Severity severity);
/// The same of a verdict, which is `ok` where there is nothing worse than `info`.
std::string_view verdict_name(Severity severity);

struct Finding {
    FindingKind kind = FindingKind::kNoLeader;
    Severity severity = Severity::kInfo;
    std::string message;           // what is the matter
    std::string next;              // what happens without an operator; empty: nothing
    std::string action;            // what an operator can do; empty: nothing is needed
    std::string collection;        // empty: it is of none
    std::uint64_t uid = 0;         // of that collection
    std::optional<ShardId> shard;  // of it
    std::optional<PeerId> peer;
    struct ReplicaCounts {
        std::size_t there = 0, wanted = 0;
    };
    std::optional<ReplicaCounts> replicas;  // of the shard
    std::int64_t since = 0;        // when the peer that answers found it first, in this process
};

struct ClusterHealth {
    Severity verdict = Severity::kInfo;
    std::string summary;
    PeerId peer;                                      // who answers
    std::int64_t checked = 0;                         // when
    std::size_t peers = 1;                            // members, with those that did not answer
    std::vector<PeerId> unresponsive;                       // members that did not answer
    std::vector<Finding> findings;                    // the worst first; only so many of them
    std::array<std::size_t, kFindingKinds> counts{};  // of all, by kind
    std::size_t replicas_missing = 0;                   // of all shards, against the wanted number
    /// Of the peer that answers: 0 bytes in all where nothing is known.
    struct Resources {
        std::uint64_t disk_bytes = 0, disk_free = 0;
        std::uint64_t memory_bytes = 0, memory_free = 0;
    };
    Resources room;

    [[nodiscard]] std::size_t found() const;  // the sum of `counts`
};
using ClusterHealthPtr = std::shared_ptr<const ClusterHealth>;

class HealthService {
  public:
    virtual ~HealthService() = default;
    /// Looks now. Answers within two seconds, also where other peers are silent.
    virtual void ask(Reply<ClusterHealthPtr> reply) = 0;
    /// As of the last look, some seconds ago; null before the first one.
    [[nodiscard]] virtual ClusterHealthPtr last() const = 0;
};

}  // namespace qdrantd::cluster
