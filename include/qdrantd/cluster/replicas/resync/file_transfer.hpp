// SPDX-License-Identifier: Apache-2.0
// Transfers a shard's files between peers. FileTransferSource takes a snapshot of a local shard and
// serves parts of its files until the session is closed or expires; fetch_snapshot() downloads such
// a snapshot into a local directory. The source retains its log for the reader until the reader has
// installed the files and follows the log.
// How to use: call register_handlers() on the source. The receiver calls fetch_snapshot() on a
// thread that may block, and then verifies the directory with shard::prepare_snapshot().
// Thread safety: all methods; stop() once.
// Ownership: the source owns its directories. The directory of fetch_snapshot() belongs to the
// caller and is removed after an error.
// Errors: those of the remote peer; kUnavailable if too many sessions are open, kNotFound for an
// expired session, kFormat for a malformed message.
// Limits: the part size, the number of sessions and their idle time are bounded.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/cluster/transfer/byte_rate_limiter.hpp>
#include <qdrantd/cluster/transfer/peer_files.hpp>
#include <qdrantd/replication/replica.hpp>

namespace qdrantd::cluster {

/// A snapshot of a shard: its log position and its files.
struct TransferredSnapshot {
    replication::SnapshotPosition position;
    shard::SnapshotFileList list;
};

/// The progress of a transfer, for status reports.
struct TransferStage {
    enum class Kind : std::uint8_t { kPreparing, kSending, kSent };
    Kind kind = Kind::kPreparing;
    TimePoint since{};
    std::uint64_t done = 0;  // bytes, or log operations
    std::uint64_t all = 0;
};

struct OpenTransferRequest;
struct OpenTransferResponse;
struct CloseTransferRequest;

class FileTransferSource {
  public:
    struct Options {
        /// Exclusive to this source, on the file system of the shards, and emptied at start-up.
        std::string directory;
        /// Takes a snapshot of the local shard for `reader` in a new directory, and retains the log
        /// from that position. Blocks.
        std::function<Result<TransferredSnapshot>(const GlobalShardId&, PeerId reader,
                                                  const std::string& directory)>
            snapshot;
        /// Whether `reader` still needs the snapshot; called by sweep(). If null, it always does.
        std::function<bool(const GlobalShardId&, PeerId reader)> is_needed;
        /// Releases the log that was retained for `reader`.
        std::function<void(const GlobalShardId&, PeerId reader)> release;
        /// Names the shard's collection in log events. May be null.
        std::function<std::string(const GlobalShardId&)> collection_name = {};
        std::size_t sessions_max = 4;
        std::size_t part_bytes_max = std::size_t{1} << 20;
        std::uint64_t bytes_per_sec = 0;  // over all sessions; 0 means unlimited
        Duration idle_max = std::chrono::seconds(120);
        /// How long the log is retained for a reader that has all files and still needs it.
        /// Verifying and installing them takes time in proportion to the size of the shard.
        Duration installing_max = std::chrono::hours(12);
        const Clock* clock = &SystemClock::instance();
    };
    explicit FileTransferSource(Options options);
    ~FileTransferSource() { stop(); }

    void register_handlers(CallTable& table);
    /// Ends the sessions that have been idle for too long or are no longer needed. It runs
    /// periodically, and before every call from a peer.
    void sweep();
    [[nodiscard]] std::size_t open_sessions() const;
    /// The progress of the latest unfinished transfer of the shard to `reader`.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard,
                                                        PeerId reader) const;
    void stop();

  private:
    struct Session {
        GlobalShardId shard;
        PeerId reader;
        shard::SnapshotFileList list;
        TransferStage stage;  // after kSent, the files are deleted and the log is retained
        TimePoint used{};
    };
    using Sessions = std::map<std::uint64_t, Session>;  // at most one per shard and reader

    Result<std::uint64_t> add_session(const GlobalShardId& shard, PeerId reader);
    Result<OpenTransferResponse> open(PeerId from, const OpenTransferRequest& request);
    Result<FileChunkResponse> read(PeerId from, const FileChunkRequest& request);
    Result<NoFields> close(PeerId from, const CloseTransferRequest& request);
    // These two require the mutex.
    [[nodiscard]] Sessions::const_iterator find(const GlobalShardId& shard, PeerId reader) const;
    [[nodiscard]] std::size_t count_open() const;
    [[nodiscard]] std::string directory_of(std::uint64_t session) const;
    void end(std::uint64_t id, const Session& session);

    const Options options_;
    ByteRateLimiter rate_;
    std::atomic<bool> stopping_ = false;
    mutable std::mutex mutex_;
    Sessions sessions_;
    TaskQueue calls_;
    PeriodicTask sweeper_;
};

struct TransferProgress {
    std::atomic<std::uint64_t> done{0};  // bytes
    std::atomic<std::uint64_t> all{0};
};

struct FetchOptions {
    Chunking chunking{std::uint64_t{512} * 1024, 4};
    TransferProgress* progress = nullptr;
    CancellationCheck check_cancelled = {};  // called several times a second, on several threads
};

/// Downloads a snapshot into the new `directory`, as stage_snapshot() describes.
Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from,
                                           const GlobalShardId& address,
                                           const std::string& directory,
                                           const FetchOptions& options);

/// Removes a directory of snapshot transfers, and only logs a failure.
void remove_transfer_directory(const std::string& directory);

}  // namespace qdrantd::cluster
