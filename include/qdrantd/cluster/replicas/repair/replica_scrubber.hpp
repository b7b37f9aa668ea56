// SPDX-License-Identifier: Apache-2.0
// Compares the copies of the shards that reign here, one shard after the other, and has those that
// differ filled anew: all copies in sync make a digest after one and the same operation; a
// difference counts when a second comparison finds it again, in the same set. Also makes the
// digests that other peers ask for. How to use: register_handlers() a table of calls, tick() some times a
// second on one thread. Thread safety: tick() on one thread, the rest on any. Ownership: borrows
// Parts, which outlive every answer. Errors: none; what failed is done again. Source:
// docs/replication.md, damage.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/repair/scrub_schedule.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/base/clock.hpp>

namespace qdrantd::cluster {

class ReplicaScrubber {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        const Clock* clock = &SystemClock::instance();
    };
    explicit ReplicaScrubber(const Dependencies& parts) : deps_(parts) {}

    void register_handlers(CallTable& table);
    void tick();
    /// The last comparison in which the copy here took part.
    [[nodiscard]] std::optional<ScrubResult> last_of(const GlobalShardId& shard) const;

    /// Digests made at once for comparisons, each on a thread.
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
    /// What a round found, for the next turn. Shared with answers that come late.
    struct Inbox {
        std::mutex mutex;
        std::optional<std::vector<ReplicaDigest>> votes;
    };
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
    void digest(const GlobalShardId& shard, OpSeq at, Reply<shard::StateDigest> reply);
    void handle_digest_request(const std::string& body, Reply<std::string> reply);
    Status handle_outcome(PeerId from, const std::string& body);

    const Dependencies deps_;
    const std::shared_ptr<std::atomic<std::uint32_t>> digests_running_ =
        std::make_shared<std::atomic<std::uint32_t>>(0);
    mutable std::mutex mutex_;  // guards the next
    std::map<GlobalShardId, ScrubResult> last_;

    // Of tick().
    ScrubSchedule plan_;
    TimePoint last_poll_{};
    std::optional<Round> round_;
    std::shared_ptr<Inbox> inbox_;
    std::map<GlobalShardId, SuspectedMismatch> suspected_mismatches_;
};

}  // namespace qdrantd::cluster
