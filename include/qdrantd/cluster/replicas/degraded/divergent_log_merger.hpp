// SPDX-License-Identifier: Apache-2.0
// Merges the writes that replicas on this peer acknowledged without quorum into the shards that own
// their points now. The source is either a replica outside the in-sync set, which is resynced
// afterwards, or a quarantined replica, whose files are deleted afterwards. How to use: register_handlers()
// while the node is assembled; tick() several times a second, on one thread. Thread safety: all
// methods; only stop() blocks. Ownership: borrows what Parts names until stop(); late responses
// find it by a weak pointer. Errors: a failed call is repeated, which is harmless; unreadable files
// are reported to the tracker. Units: calls of at most 4 MiB, but for one larger point. Format:
// docs/formats/replica-wire.md. Source: docs/replication.md.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>

namespace qdrantd::cluster {

/// One call to the primary.
struct MergeRequest {
    GlobalShardId shard;
    OperationId id;  // the same in every try
    std::vector<replication::Entry> entries;
};
std::string encode(const MergeRequest& call);
Result<MergeRequest> decode_merge_request(std::string_view bytes);
/// Its answer, without the points that it names.
std::string encode(const shard::MergeOutcome& outcome);
Result<shard::MergeOutcome> decode_merge_outcome(std::string_view bytes);

/// Of one shard, since this process began.
struct MergeSummary {
    PeerId peer;  // that had taken the writes
    std::uint64_t operations = 0;
    std::uint64_t overruled = 0;  // points that kept a later write
    TimePoint at{};               // the last part of it
};

class DivergentLogMerger : public std::enable_shared_from_this<DivergentLogMerger> {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        Executor* readers = nullptr;  // read the log, and so block
        std::function<OperationId()> next_id;
        UnmergedTracker* tracker = nullptr;
        const consensus::MetaLog* log = nullptr;
        storage::SharedResources* shared = nullptr;  // for opening quarantined replicas
        /// Whether this peer's metadata is current. A stale hash ring would misplace points.
        std::function<bool()> metadata_is_current;
    };
    static std::shared_ptr<DivergentLogMerger> make(Dependencies parts) {
        return std::shared_ptr<DivergentLogMerger>(new DivergentLogMerger(std::move(parts)));
    }

    void register_handlers(CallTable& table);
    void tick();
    /// Waits for what reads the log.
    void stop();

    /// What of a collection was merged at this peer or from it within a day, for who looks at it.
    [[nodiscard]] std::vector<std::string> status_messages(std::uint64_t uid) const;

  private:
    struct Source {
        GlobalShardId shard;
        std::string directory;
        bool quarantined = false;
        auto operator<=>(const Source&) const = default;
    };
    /// The mutex guards the first two members; the others belong to the step that is under way.
    struct Run {
        bool in_progress = false;
        TimePoint retry_at{};
        shard::DivergentLogCursor merged;      // everything before it was acknowledged
        shard::DivergentLogCursor read;        // the end of the page that `calls` were made from
        std::vector<MergeRequest> calls;    // not acknowledged yet
        std::uint64_t keys_version = 0;  // by which `calls` were routed
        std::unique_ptr<shard::DetachedReplica> detached;
        MergeSummary sum;
    };
    /// What a step leaves to do.
    enum class Progress : std::uint8_t { kMore, kMerged, kObsolete };

    explicit DivergentLogMerger(Dependencies parts) : deps_(std::move(parts)) {}

    void track_divergence(const GlobalShardId& shard, collection::ShardReplica* copy);
    void receive(PeerId from, MergeRequest call, Deadline deadline, Reply<std::string> reply);
    [[nodiscard]] Run& run_of(const Source& source);
    void step(const Source& source);
    Result<Progress> prepare(const Source& source, Run& run, const meta::CollectionRecord& record);
    /// The first and the last entry to merge; nothing if there are none.
    Result<std::optional<replication::DivergentRange>> open_source(const Source& source, Run& run,
                                                           const meta::CollectionRecord& record);
    void send(const Source& source, const MergeRequest& call, PeerId primary);
    void on_response(const Source& source, const Result<shard::MergeOutcome>& outcome);
    void fail(const Source& source, const Error& error);
    void end(const Source& source, Run& run, Progress progress);
    void pause(const Source& source, Duration time);
    void post(const Source& source);
    void record_outcome(const GlobalShardId& shard, PeerId from, const shard::MergeOutcome& outcome);

    const Dependencies deps_;
    Gate gate_;
    TimePoint last_poll_{};        // of tick()
    mutable std::mutex mutex_;  // guards what follows
    std::map<Source, Run> runs_;
    std::map<GlobalShardId, MergeSummary> merged_;
    std::set<GlobalShardId> diverged_;  // copies here that are to be merged
    std::set<GlobalShardId> finished_;   // of them, those that are
};

}  // namespace qdrantd::cluster
