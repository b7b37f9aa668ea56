// SPDX-License-Identifier: Apache-2.0
// Merges the writes that local replicas acknowledged without quorum into the shards that now own
// their points. The source is either a replica outside the in-sync set, which is resynced
// afterwards, or a quarantined replica, whose files are deleted afterwards. See
// docs/internals/replication.md and docs/formats/replica-wire.md.
// How to use: register_handlers() during start-up; tick() several times a second, on one thread.
// Thread safety: all methods; only stop() blocks.
// Ownership: borrows the Dependencies until stop(); late responses hold it weakly.
// Errors: a failed call is retried, which is harmless; unreadable files are reported to the
// tracker.
// Limits: a call carries at most 4 MiB, unless a single point is larger.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>

namespace qdrantd::cluster {

/// The merges of one shard since this process started.
struct MergeSummary {
    PeerId peer;  // that accepted the writes
    std::uint64_t operations = 0;
    std::uint64_t lost_conflicts = 0;  // points lost to last write wins
    TimePoint at{};                    // of the latest merged batch
};

class DivergentLogMerger : public std::enable_shared_from_this<DivergentLogMerger> {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        Executor* readers = nullptr;  // for blocking reads of the log
        std::function<OperationId()> next_id;
        UnmergedTracker* tracker = nullptr;
        const consensus::MetaLog* log = nullptr;
        storage::SharedResources* shared = nullptr;  // for opening quarantined replicas
        /// Whether this peer's metadata is current. A stale hash ring would misplace points.
        std::function<bool()> metadata_is_current;
    };
    static std::shared_ptr<DivergentLogMerger> make(Dependencies dependencies) {
        return std::shared_ptr<DivergentLogMerger>(new DivergentLogMerger(std::move(dependencies)));
    }

    void register_handlers(CallTable& table);
    void tick();
    /// Waits for running reads of the log.
    void stop();

    /// Describes the collection's merges to or from this peer within the last day, for operators.
    [[nodiscard]] std::vector<std::string> status_messages(std::uint64_t uid) const;

  private:
    using MergeRequest = replica_calls::MergeRequest;
    using MergeResponse = replica_calls::MergeResponse;
    struct Source {
        GlobalShardId shard;
        std::string directory;
        bool quarantined = false;
        auto operator<=>(const Source&) const = default;
    };
    /// The mutex guards the first two members; the others belong to the running step.
    struct Run {
        bool in_progress = false;
        TimePoint retry_at{};
        shard::DivergentLogCursor merged;  // everything before it was acknowledged
        shard::DivergentLogCursor read;    // the end of the page that `calls` were made from
        std::vector<MergeRequest> calls;   // not acknowledged yet
        std::uint64_t keys_version = 0;    // by which `calls` were routed
        std::unique_ptr<shard::DetachedReplica> detached;
        MergeSummary sum;
    };
    /// The outcome of a step.
    enum class Progress : std::uint8_t { kMore, kMerged, kObsolete };

    explicit DivergentLogMerger(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    void track_divergence(const GlobalShardId& shard, collection::ShardReplica* replica);
    void receive(PeerId from, MergeRequest call, Deadline deadline, Reply<MergeResponse> reply);
    [[nodiscard]] Run& run_of(const Source& source);
    void step(const Source& source);
    Result<Progress> prepare(const Source& source, Run& run, const meta::CollectionRecord& record);
    /// Returns the range of entries to merge, or nullopt if there are none.
    Result<std::optional<replication::DivergentRange>> open_source(
        const Source& source, Run& run, const meta::CollectionRecord& record);
    void send(const Source& source, const MergeRequest& call, PeerId primary);
    void on_response(const Source& source, PeerId primary, const Result<MergeResponse>& response);
    void fail(const Source& source, const Error& error);
    void end(const Source& source, Run& run, Progress progress);
    void pause(const Source& source, Duration time);
    void post(const Source& source);
    void record_outcome(const GlobalShardId& shard, PeerId from,
                        const shard::MergeOutcome& outcome);

    const Dependencies deps_;
    Gate gate_;
    TimePoint last_poll_{};     // used only by tick()
    mutable std::mutex mutex_;  // guards the rest
    std::map<Source, Run> runs_;
    std::map<GlobalShardId, MergeSummary> merged_;
    std::set<GlobalShardId> diverged_;  // local replicas with writes to merge
    std::set<GlobalShardId> finished_;  // those of them whose merge has finished
};

}  // namespace qdrantd::cluster
