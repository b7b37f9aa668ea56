// SPDX-License-Identifier: Apache-2.0
// Transfers a shard's files between peers. FileTransferSource takes a snapshot of a local shard and
// serves parts of its files until the session is closed or expires; fetch_snapshot() downloads such
// a snapshot into a local directory. The source retains its log for the reader until the reader has
// installed the files and follows the log.
// How to use: route the kFileTransfer* calls to handle(). The receiver calls fetch_snapshot() on a
// thread that may block, and then verifies the directory with shard::prepare_snapshot().
// Thread safety: all methods; stop() once.
// Ownership: the source owns its directories. The directory of fetch_snapshot() belongs to the
// caller and is removed after an error.
// Errors: those of the remote peer; kUnavailable if too many sessions are open, kNotFound for an
// expired session, kFormat for a malformed message.
// Limits: the part size, the number of sessions and their idle time are bounded.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/cluster/replicas/resync/byte_rate_limiter.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/snapshot.hpp>

namespace qdrantd::cluster {

/// A snapshot of a shard: its log position and its files.
struct TransferredSnapshot {
    replication::SnapshotPosition mark;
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
        std::function<bool(const GlobalShardId&, PeerId reader)> is_wanted;
        /// Releases the log that was retained for `reader`.
        std::function<void(const GlobalShardId&, PeerId reader)> release;
        std::size_t sessions_max = 4;
        std::size_t part_bytes_max = std::size_t{1} << 20;
        std::uint64_t bytes_per_sec = 0;  // over all sessions; 0 means unlimited
        Duration idle_max = std::chrono::seconds(120);
        /// How long the log is retained for a reader that has all files and is still wanted.
        /// Verifying and installing them takes time in proportion to the size of the shard.
        Duration installing_max = std::chrono::hours(12);
        const Clock* clock = &SystemClock::instance();
    };
    explicit FileTransferSource(Options options);
    ~FileTransferSource();

    /// Handles kFileTransferOpen, kFileTransferRead and kFileTransferClose on the source's own
    /// pool.
    void handle(PeerId from, CallKind kind, std::string body, Reply<std::string> reply);
    /// Ends the sessions that have been idle for too long or are no longer wanted. Every call from
    /// a peer also runs it.
    void sweep();
    void sweep_later();
    [[nodiscard]] std::size_t open_sessions() const;
    /// The progress of the latest unfinished transfer of the shard to `reader`.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard,
                                                        PeerId reader) const;
    void stop();

  private:
    struct Session {
        GlobalShardId shard;
        PeerId reader;
        std::string directory;
        std::optional<TransferredSnapshot> state;  // nullopt while the snapshot is taken
        TimePoint since{};                         // the start of the current stage
        TimePoint used{};
        std::uint64_t read = 0;  // bytes
        bool sent = false;       // its files are deleted; the log is retained
    };
    using Sessions = std::map<std::uint64_t, Session>;  // at most one per shard and reader

    Result<std::string> dispatch(PeerId from, CallKind kind, std::string_view body);
    Result<std::string> open(PeerId from, std::string_view body);
    Result<std::string> read(PeerId from, std::string_view body);
    Result<std::string> close(PeerId from, std::string_view body);
    /// Blocks until the rate allows that many bytes, or the source stops.
    Status wait_for_rate(std::uint64_t bytes);
    [[nodiscard]] std::size_t count_open() const;
    void end(const Session& session);
    void drop(const std::string& directory) const;

    const Options options_;
    ByteRateLimiter rate_;
    mutable std::mutex mutex_;  // guards the next three
    std::condition_variable stopped_;
    bool stopping_ = false;
    Sessions sessions_;
    ThreadPool pool_;
};

struct TransferProgress {
    std::atomic<std::uint64_t> done{0};  // bytes
    std::atomic<std::uint64_t> all{0};
};

struct FetchOptions {
    std::size_t part_bytes = std::size_t{512} * 1024;
    std::size_t parallel = 4;         // parts in flight
    std::uint64_t bytes_per_sec = 0;  // 0 means unlimited
    std::size_t tries = 5;            // per part
    /// Generous, because the source takes the snapshot and reads all of it before it responds.
    Duration open_timeout = std::chrono::hours(12);
    Duration part_timeout = std::chrono::seconds(15);
    TransferProgress* progress = nullptr;
    std::function<Status()> check_cancelled;  // called several times a second
    /// This much must stay free on the disk, plus a sixteenth of the snapshot's size.
    std::uint64_t spare_bytes = 16UL << 20;
};

/// Downloads a snapshot into the new `directory`. Fails with kInsufficientStorage, before anything
/// is written, if the disk lacks the space.
Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from,
                                           const GlobalShardId& address,
                                           const std::string& directory,
                                           const FetchOptions& options);

}  // namespace qdrantd::cluster
