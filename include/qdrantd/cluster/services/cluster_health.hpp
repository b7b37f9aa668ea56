// SPDX-License-Identifier: Apache-2.0
// The health of the cluster as one peer sees it: a verdict and the findings behind it
// (docs/operations/monitoring.md#cluster-health).
// How to use: call HealthService::check_now(), or last() if the caller cannot wait.
// Thread safety: the structs are values; all methods of the service are thread-safe.
// Errors: kUnavailable during shutdown; kTimeout if the check produced no result in time.
// Units: times are microseconds since the Unix epoch.
// Invariants: the names of findings and severities are part of the API and never change.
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

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::cluster {

/// The highest severity of all findings is the verdict.
enum class Severity : std::uint8_t {
    kInfo,         // nothing is wrong
    kDegraded,     // redundancy is reduced, but the cluster survives one more failure
    kAtRisk,       // one more failure would make some points unavailable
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

/// Returns the API name of the kind, such as `no_majority`.
std::string_view finding_name(FindingKind kind);
/// Returns `info`, `degraded`, `at_risk` or `unavailable`.
std::string_view severity_name(Severity severity);
/// Like severity_name(), but returns `ok` for kInfo.
std::string_view verdict_name(Severity severity);

struct Finding {
    FindingKind kind = FindingKind::kNoLeader;
    Severity severity = Severity::kInfo;
    std::string message;     // describes the problem
    std::string next;        // what happens automatically; may be empty
    std::string action;      // what an operator can do; may be empty
    std::string collection;  // empty if no collection is affected
    std::uint64_t uid = 0;   // of the collection
    std::optional<ShardId> shard;
    std::optional<PeerId> peer;
    struct ReplicaCounts {
        std::size_t serving = 0, desired = 0;
    };
    std::optional<ReplicaCounts> replicas;  // of the shard
    std::int64_t since = 0;                 // when this process first observed it
};

struct ClusterHealth {
    Severity verdict = Severity::kInfo;
    std::string summary;
    PeerId peer;                                      // the peer that ran the check
    std::int64_t checked = 0;                         // the time of the check
    std::size_t peers = 1;                            // members, including unresponsive ones
    std::vector<PeerId> unresponsive;                 // members that did not respond
    std::vector<Finding> findings;                    // most severe first; may be truncated
    std::array<std::size_t, kFindingKinds> counts{};  // all findings, by kind
    std::size_t replicas_missing = 0;                 // summed over all shards
    /// The resources of `peer`. A total of 0 bytes means that it is unknown.
    struct Resources {
        std::uint64_t disk_bytes = 0, disk_free = 0;
        std::uint64_t memory_bytes = 0, memory_free = 0;
    };
    Resources resources;

    [[nodiscard]] std::size_t found() const;  // the sum of `counts`
};
using ClusterHealthPtr = std::shared_ptr<const ClusterHealth>;

class HealthService {
  public:
    virtual ~HealthService() = default;
    /// Runs a check now. Replies within two seconds, even if other peers are unresponsive.
    virtual void check_now(Reply<ClusterHealthPtr> reply) = 0;
    /// Returns the result of the last check, a few seconds old, or null before the first check.
    [[nodiscard]] virtual ClusterHealthPtr last() const = 0;
};

}  // namespace qdrantd::cluster
