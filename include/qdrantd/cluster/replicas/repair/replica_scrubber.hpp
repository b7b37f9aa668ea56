// SPDX-License-Identifier: Apache-2.0
// Runs anti-entropy checks, one shard at a time, on the shards whose primary is local; see
// docs/internals/replication.md. All in-sync replicas compute a digest after the same operation. If
// a second check of the same replica set confirms a mismatch, the differing replicas are marked
// corrupt and so get resynced. The scrubber also computes the digests that other peers request.
// How to use: register_handlers(), then tick() several times a second.
// Thread safety: tick() on one thread, the rest on any.
// Ownership: borrows the Dependencies, which must outlive every response.
// Errors: none; a failed check is repeated.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>

namespace qdrantd::cluster {

class ReplicaScrubber {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        const Clock* clock = &SystemClock::instance();
    };
    explicit ReplicaScrubber(const Dependencies& dependencies) : deps_(dependencies) {}

    void register_handlers(CallTable& table);
    void tick();
    /// The result of the last check in which the local replica took part.
    [[nodiscard]] std::optional<ScrubResult> last_of(const GlobalShardId& shard) const;

    /// Limits the concurrent digest computations, each of which occupies a thread.
    static constexpr std::uint32_t kDigestsMax = 2;

  private:
    struct Participant {
        PeerId peer;
        replication::Incarnation incarnation;
    };
    struct Round {
        ScrubSchedule::ScrubTarget chosen;
        PeerId primary;
        std::vector<Participant> replicas;
    };
    /// Passes the digests of a round to the next tick. Shared with responses that arrive late.
    using Inbox = Guarded<std::optional<std::vector<ReplicaDigest>>>;
    struct SuspectedMismatch {
        replication::SetVersion set;
        std::vector<PeerId> different;
        bool operator==(const SuspectedMismatch&) const = default;
    };

    void poll();
    void begin(const ScrubSchedule::ScrubTarget& chosen);
    void end(const Round& round, const std::vector<ReplicaDigest>& votes);
    void send_outcome(const Round& round, const std::vector<PeerId>& different);
    void record_outcome(const GlobalShardId& shard, OpSeq at, bool equal);
    void digest(const GlobalShardId& shard, OpSeq at, Reply<replica_calls::DigestResponse> reply);
    Result<NoFields> handle_outcome(PeerId from, const replica_calls::ScrubOutcome& outcome);

    const Dependencies deps_;
    const std::shared_ptr<std::atomic<std::uint32_t>> digests_running_ =
        std::make_shared<std::atomic<std::uint32_t>>(0);
    mutable std::mutex mutex_;  // guards last_
    std::map<GlobalShardId, ScrubResult> last_;

    // The rest is used only by tick().
    ScrubSchedule plan_;
    TimePoint last_poll_{};
    std::optional<Round> round_;
    std::shared_ptr<Inbox> inbox_;
    std::map<GlobalShardId, SuspectedMismatch> suspected_mismatches_;
};

}  // namespace qdrantd::cluster
