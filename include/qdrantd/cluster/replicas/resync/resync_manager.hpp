// SPDX-License-Identifier: Apache-2.0
// Whole states of shards from the copy that reigns to one that its log does not reach. How to use:
// register_handlers() a table of calls; tell request_resync() on the peer of the reigning copy, whose call has the
// other peer fetch the files, verify them and let them take the place of its copy; stop() while the
// pools of the shards still run. Thread safety: all methods; stop() once. Ownership: borrows Parts;
// owns its folder. Errors: none to the caller: what failed is logged, leaves nothing, and is begun
// anew when the reigning copy asks again. Limits: copies fetched at once here, copies read at once
// from here, bytes under way of each. Source: docs/replication.md, catching up.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/replication/ready.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class ResyncManager {
  public:
    using SetPtr = std::shared_ptr<const replication::ReplicaSet>;
    struct Dependencies {
        PeerId self;
        std::string directory;  // for this alone, on the file system of the shards; emptied at start
        PeerCalls* calls = nullptr;
        const CollectionRegistry* registry = nullptr;
        /// The newest applied set; null for a shard that is not known.
        std::function<SetPtr(const GlobalShardId&)> set_of;
        std::size_t concurrency_max = 2;
        std::uint64_t bytes_per_sec = 0;  // that go from here, of all copies; 0: no limit
    };
    explicit ResyncManager(Dependencies parts);
    ~ResyncManager() { stop(); }
    ResyncManager(const ResyncManager&) = delete;
    ResyncManager& operator=(const ResyncManager&) = delete;

    void register_handlers(CallTable& table);
    /// The copy here reigns, and what `need` names waits for a whole state. Must not block.
    void request_resync(const GlobalShardId& shard, const replication::ResyncRequest& need);
    /// Has the copy here, of that life in its set, filled by the reigning one on `from`; refused
    /// where that is not so, nothing where it is under way.
    Status fetch(const GlobalShardId& shard, replication::Incarnation incarnation, PeerId from);
    void stop();

    /// Of a state that goes from here to `reader`.
    [[nodiscard]] std::optional<TransferStage> outgoing_stage(const GlobalShardId& shard, PeerId reader) const {
        return source_.stage_of(shard, reader);
    }
    /// Of a state that comes here.
    [[nodiscard]] std::optional<TransferStage> incoming_stage(const GlobalShardId& shard) const;
    /// Why the last try to fill the copy here failed; empty where it did not.
    [[nodiscard]] std::string last_failure(const GlobalShardId& shard) const;
    /// Tries to fill a copy of that collection here that failed, since the start.
    [[nodiscard]] std::uint64_t failures(std::uint64_t uid) const;

  private:
    struct IncomingResync {
        TimePoint since{};
        std::shared_ptr<TransferProgress> progress;
    };
    struct FailedResync {
        Duration pause{};
        TimePoint until{};
        std::string why;
    };
    struct ResyncTask {
        GlobalShardId shard;
        replication::Incarnation incarnation;
        PeerId from;
    };

    Result<TransferredSnapshot> create_snapshot(const GlobalShardId& shard, PeerId reader, const std::string& directory);
    void release(const GlobalShardId& shard, PeerId reader);
    [[nodiscard]] std::shared_ptr<collection::ShardReplica> local_replica(const GlobalShardId& shard) const;
    Status begin(PeerId from, std::string_view body);
    void begin_async(PeerId from, std::string body, Reply<std::string> reply);
    void run(const ResyncTask& wanted, TransferProgress& progress);
    Status fetch_and_install(const ResyncTask& wanted, TransferProgress& progress);
    /// Whether the copy on `reader` is to be filled from here.
    [[nodiscard]] bool needs_resync(const GlobalShardId& shard, PeerId reader) const;
    /// An error once the copy here is not to be filled by that peer any more.
    [[nodiscard]] Status check_still_needed(const ResyncTask& wanted) const;
    void schedule();

    const Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    std::condition_variable stopped_;
    mutable std::mutex mutex_;  // guards the next four
    std::map<GlobalShardId, IncomingResync> incoming_;
    std::map<GlobalShardId, FailedResync> failed_;  // not begun again for a while
    std::map<std::uint64_t, std::uint64_t> failures_;
    Timer::Ticket timer_{};
    FileTransferSource source_;
    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
