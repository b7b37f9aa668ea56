// SPDX-License-Identifier: Apache-2.0
// A shard's files from one peer to another, by calls: FileTransferSource makes a snapshot of a shard
// here and hands out parts of its files until it is closed or forgotten; fetch_snapshot() brings
// one into a folder here. How to use: the door gives the kFiles… calls to handle(); who needs a
// copy calls fetch_snapshot() on a thread that may block, then shard::prepare_snapshot() on the
// folder, which verifies it. The log is kept for the reader until it has the files and follows it.
// Thread safety: all methods; stop() once. Ownership: the source owns
// its folders; fetch_snapshot()'s folder is the caller's, and is gone after an error. Errors: those
// of the other side; kUnavailable where too many copies are open, kNotFound for one that was
// forgotten, kFormat for bytes that do not read. Limits: parts, open copies and the time one may
// stand still are bounded.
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

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/resync/byte_rate_limiter.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/snapshot.hpp>

namespace qdrantd::cluster {

/// A state of a shard: its files, and where it stands.
struct TransferredSnapshot {
    replication::SnapshotPosition mark;
    shard::SnapshotFileList list;
};

/// How far a copying is, for who looks at it.
struct TransferStage {
    enum class Kind : std::uint8_t { kPreparing, kSending, kSent };
    Kind kind = Kind::kPreparing;
    TimePoint since{};
    std::uint64_t done = 0;  // bytes, or operations of the log
    std::uint64_t all = 0;
};

class FileTransferSource {
  public:
    struct Options {
        std::string directory;  // for this alone, on the file system of the shards; emptied at start
        /// Makes a snapshot of the shard here in a new folder, for `reader`, and keeps the log from
        /// there. Blocks.
        std::function<Result<TransferredSnapshot>(const GlobalShardId&, PeerId reader,
                                          const std::string& directory)>
            snapshot;
        /// Whether `reader` still waits for the shard's state; asked by sweep(). Null: always.
        std::function<bool(const GlobalShardId&, PeerId reader)> is_wanted;
        /// The log needs to be kept no longer for `reader`.
        std::function<void(const GlobalShardId&, PeerId reader)> release;
        std::size_t sessions_max = 4;
        std::size_t part_bytes_max = std::size_t{1} << 20;
        std::uint64_t bytes_per_sec = 0;  // of all copies together; 0: no limit
        Duration idle_max = std::chrono::seconds(120);
        /// The log is kept so long for a reader that has all files and is still wanted: it verifies
        /// and installs them, which takes as long as the shard is large.
        Duration installing_max = std::chrono::hours(12);
        const Clock* clock = &SystemClock::instance();
    };
    explicit FileTransferSource(Options options);
    ~FileTransferSource();

    /// Answers kFileTransferOpen, kFileTransferRead and kFileTransferClose, later and on a thread of its own.
    void handle(PeerId from, CallKind kind, std::string body, Reply<std::string> reply);
    /// Forgets copies that stood still for too long, or that nobody waits for. Called by itself at
    /// each call, too.
    void sweep();
    void sweep_later();
    [[nodiscard]] std::size_t open_sessions() const;
    /// The newest copying of the shard for `reader` that is not over.
    [[nodiscard]] std::optional<TransferStage> stage_of(const GlobalShardId& shard, PeerId reader) const;
    void stop();

  private:
    struct Session {
        GlobalShardId shard;
        PeerId reader;
        std::string directory;
        std::optional<TransferredSnapshot> state;  // none while it is made
        TimePoint since{};                 // of its stage
        TimePoint used{};
        std::uint64_t read = 0;  // bytes
        bool sent = false;       // its files are gone; the log is kept
    };
    using Sessions = std::map<std::uint64_t, Session>;  // one at most of a shard for a reader

    Result<std::string> dispatch(PeerId from, CallKind kind, std::string_view body);
    Result<std::string> open(PeerId from, std::string_view body);
    Result<std::string> read(PeerId from, std::string_view body);
    Result<std::string> close(PeerId from, std::string_view body);
    /// Until the rate allows so many bytes, or the end.
    Status wait_for_rate(std::uint64_t bytes);
    [[nodiscard]] std::size_t count_open() const;
    void end(const Session& copy);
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
    std::size_t parallel = 4;         // parts under way
    std::uint64_t bytes_per_sec = 0;  // 0: as fast as it goes
    std::size_t tries = 5;            // of one part
    /// The other side makes the snapshot meanwhile, and reads all of it.
    Duration open_timeout = std::chrono::hours(12);
    Duration part_timeout = std::chrono::seconds(15);
    TransferProgress* progress = nullptr;
    std::function<Status()> check_cancelled;  // asked several times a second
    /// Stays free on the disk, besides a sixteenth of what comes.
    std::uint64_t spare_bytes = 16UL << 20;
};

/// Into the new folder. kInsufficientStorage, before anything is written, where it has no room.
Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from, const GlobalShardId& address,
                                   const std::string& directory, const FetchOptions& options);

}  // namespace qdrantd::cluster
