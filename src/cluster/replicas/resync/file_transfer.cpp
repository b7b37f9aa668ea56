// SPDX-License-Identifier: Apache-2.0
// The message formats are in docs/formats/replica-wire.md.
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/transfer/local_files.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

struct OpenTransferRequest {
    GlobalShardId shard;

    friend void serialize(WireCodec& codec, OpenTransferRequest& request) {
        codec.constant(kFileTransferVersion);
        codec.u64(request.shard.uid, request.shard.incarnation);
        codec.u32(request.shard.shard);
        codec.require_end();
    }
};

struct OpenTransferResponse {
    std::uint64_t session = 0;
    replication::SnapshotPosition position;
    std::string list;  // an encoded SnapshotFileList

    friend void serialize(WireCodec& codec, OpenTransferResponse& response) {
        auto& at = response.position;
        codec.u64(response.session, at.primary_term, at.at.epoch, at.at.seq);
        codec.list(at.history, [&codec](auto& start) { codec.u64(start.epoch, start.first); });
        codec.rest(response.list);
    }
};

struct CloseTransferRequest {
    std::uint64_t session = 0;
    bool is_complete = false;

    friend void serialize(WireCodec& codec, CloseTransferRequest& request) {
        codec.constant(kFileTransferVersion);
        codec.u64(request.session);
        codec.u8(request.is_complete);
        codec.require_end();
    }
};

namespace {

constexpr PeerMethod<OpenTransferRequest, OpenTransferResponse> kOpenFileTransfer{
    CallKind::kFileTransferOpen};
constexpr PeerMethod<CloseTransferRequest, NoFields> kCloseFileTransfer{
    CallKind::kFileTransferClose};

/// Generous, because the source takes the snapshot and reads all of it before it responds.
constexpr Duration kOpenFileTransferTimeout = std::chrono::hours(12);
constexpr Duration kSessionSweepInterval = std::chrono::seconds(10);

}  // namespace

void remove_transfer_directory(const std::string& directory) {
    if (const auto removed = storage::remove_tree(directory); !removed.ok())
        log_warn("cluster", "transfer_temp_not_removed", "error={:?}", describe(removed.error()));
}

FileTransferSource::FileTransferSource(Options options)
    : options_(std::move(options)),
      rate_(options_.bytes_per_sec),
      // One task per snapshot that is being taken, and two to serve reads meanwhile.
      calls_({.name = "resync-source",
              .concurrency = options_.sessions_max + 2,
              .queue_capacity = 256,
              .priority = TaskPriority::kLow}),
      sweeper_(calls_, kSessionSweepInterval, [this] { sweep(); }) {
    remove_transfer_directory(options_.directory);
    sweeper_.run_within(kSessionSweepInterval);
}

void FileTransferSource::register_handlers(CallTable& table) {
    const auto serve = [this, &table](auto method, auto handler) {
        method.serve(
            table, [this, handler](PeerId from, const auto& request, const Deadline&, auto reply) {
                reply_from(calls_, std::move(reply), [this, handler, from, request] {
                    sweep();
                    return (this->*handler)(from, request);
                });
            });
    };
    serve(kOpenFileTransfer, &FileTransferSource::open);
    serve(kReadFileChunk, &FileTransferSource::read);
    serve(kCloseFileTransfer, &FileTransferSource::close);
}

void FileTransferSource::stop() {
    stopping_ = true;
    sweeper_.stop();
    calls_.stop();
    const std::lock_guard lock(mutex_);
    sessions_.clear();
    remove_transfer_directory(options_.directory);
}

FileTransferSource::Sessions::const_iterator FileTransferSource::find(const GlobalShardId& shard,
                                                                      PeerId reader) const {
    return std::find_if(sessions_.begin(), sessions_.end(), [&](const auto& entry) {
        return entry.second.shard == shard && entry.second.reader == reader;
    });
}

std::size_t FileTransferSource::count_open() const {
    return static_cast<std::size_t>(std::count_if(
        sessions_.begin(), sessions_.end(),
        [](const auto& entry) { return entry.second.stage.kind != TransferStage::Kind::kSent; }));
}

std::size_t FileTransferSource::open_sessions() const {
    const std::lock_guard lock(mutex_);
    return count_open();
}

std::optional<TransferStage> FileTransferSource::stage_of(const GlobalShardId& shard,
                                                          PeerId reader) const {
    const std::lock_guard lock(mutex_);
    const auto session = find(shard, reader);
    return session == sessions_.end() ? std::nullopt : std::optional(session->second.stage);
}

std::string FileTransferSource::directory_of(std::uint64_t session) const {
    return fmt::format("{}/{:016x}", options_.directory, session);
}

/// Cleans up a session that was removed from the table. The log stays retained if the reader has
/// opened a new session, which enters the table before its log is retained.
void FileTransferSource::end(std::uint64_t id, const Session& session) {
    remove_transfer_directory(directory_of(id));
    const std::lock_guard lock(mutex_);
    if (options_.release && find(session.shard, session.reader) == sessions_.end())
        options_.release(session.shard, session.reader);
}

void FileTransferSource::sweep() {
    const auto now = options_.clock->now();
    const auto is_expired = [&](const Session& session) {
        if (session.stage.kind == TransferStage::Kind::kPreparing) return false;
        const bool is_sent = session.stage.kind == TransferStage::Kind::kSent;
        return now - session.used >= (is_sent ? options_.installing_max : options_.idle_max) ||
               (options_.is_needed && !options_.is_needed(session.shard, session.reader));
    };
    Sessions expired;
    {
        const std::lock_guard lock(mutex_);
        for (auto next = sessions_.begin(); next != sessions_.end();) {
            const auto current = next++;
            if (is_expired(current->second)) expired.insert(sessions_.extract(current));
        }
    }
    for (const auto& [id, session] : expired) {
        log_info("cluster", "snapshot_transfer_expired",
                 "collection={:?} uid={} shard={} peer={} directory={}",
                 options_.collection_name ? options_.collection_name(session.shard) : std::string(),
                 session.shard.uid, session.shard.shard.value, session.reader.value,
                 directory_of(id));
        end(id, session);
    }
}

/// A reader that opens a new session has abandoned its previous one.
Result<std::uint64_t> FileTransferSource::add_session(const GlobalShardId& shard, PeerId reader) {
    const Error busy{ErrorCode::kUnavailable,
                     "too many snapshot transfers are running on the source peer", 5};
    const auto id = Random::entropy();
    const auto now = options_.clock->now();
    Sessions::node_type abandoned;
    {
        const std::lock_guard lock(mutex_);
        if (const auto previous = find(shard, reader); previous != sessions_.end()) {
            if (previous->second.stage.kind == TransferStage::Kind::kPreparing) return busy;
            abandoned = sessions_.extract(previous);
        }
        if (count_open() >= options_.sessions_max) return busy;
        sessions_.emplace(id,
                          Session{shard, reader, {}, {TransferStage::Kind::kPreparing, now}, now});
    }
    if (abandoned) remove_transfer_directory(directory_of(abandoned.key()));
    return id;
}

Result<OpenTransferResponse> FileTransferSource::open(PeerId from,
                                                      const OpenTransferRequest& request) {
    QD_TRY(storage::create_directories_durably(options_.directory));
    QD_ASSIGN(const auto id, add_session(request.shard, from));
    auto snapshot = options_.snapshot(request.shard, from, directory_of(id));
    const std::lock_guard lock(mutex_);
    if (!snapshot.ok()) {
        sessions_.erase(id);
        return std::move(snapshot).error();
    }
    auto& session = sessions_.at(id);
    session.list = std::move(snapshot->list);
    session.used = options_.clock->now();
    session.stage = {TransferStage::Kind::kSending, session.used, 0, session.list.bytes()};
    return OpenTransferResponse{id, std::move(snapshot->position), session.list.encode()};
}

Result<FileChunkResponse> FileTransferSource::read(PeerId from, const FileChunkRequest& request) {
    auto chunk = request.chunk;
    std::unique_lock lock(mutex_);
    const auto found = sessions_.find(request.session);
    if (found == sessions_.end() || found->second.reader != from ||
        found->second.stage.kind != TransferStage::Kind::kSending)
        return Error{ErrorCode::kNotFound, "the snapshot transfer has expired on the source peer"};
    auto& session = found->second;
    session.used = options_.clock->now();
    if (chunk.file >= session.list.files.size() ||
        chunk.offset > session.list.files[chunk.file].bytes)
        return malformed_peer_message(from, CallKind::kFileTransferRead);
    const auto file = session.list.files[chunk.file];
    chunk.bytes = std::min(
        {chunk.bytes, file.bytes - chunk.offset, rate_.part_bytes(options_.part_bytes_max)});
    session.stage.done += chunk.bytes;
    lock.unlock();
    // The wait is short, because a low rate makes the parts small. The reader requests the rest.
    QD_TRY(pause_for(rate_.reserve(chunk.bytes, SystemClock::instance().now()), [this] {
        return stopping_ ? Error{ErrorCode::kUnavailable, "the server is stopping"} : Status();
    }));
    LocalFileSource source(directory_of(request.session), {file});
    QD_ASSIGN(auto bytes, source.read({0, chunk.offset, chunk.bytes}));
    return FileChunkResponse{std::move(bytes)};
}

Result<NoFields> FileTransferSource::close(PeerId from, const CloseTransferRequest& request) {
    std::unique_lock lock(mutex_);
    const auto found = sessions_.find(request.session);
    if (found == sessions_.end() || found->second.reader != from ||
        found->second.stage.kind == TransferStage::Kind::kPreparing)
        return NoFields{};
    if (request.is_complete) {
        auto& session = found->second;
        session.stage.kind = TransferStage::Kind::kSent;
        session.stage.since = session.used = options_.clock->now();
        lock.unlock();
        remove_transfer_directory(directory_of(request.session));
    } else {
        const auto closed = sessions_.extract(found);
        lock.unlock();
        end(request.session, closed.mapped());
    }
    return NoFields{};
}

Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from,
                                           const GlobalShardId& address,
                                           const std::string& directory,
                                           const FetchOptions& options) {
    const auto open = [&](Reply<OpenTransferResponse> reply) {
        kOpenFileTransfer.call(calls, from, {address}, Deadline::after(kOpenFileTransferTimeout),
                               std::move(reply));
    };
    QD_ASSIGN(auto opened, sync_wait<OpenTransferResponse>(open, options.check_cancelled));
    QD_ASSIGN(auto list, shard::SnapshotFileList::decode(opened.list));
    TransferContext context{options.check_cancelled};
    if (options.progress != nullptr) {
        options.progress->all = list.bytes();
        context.done = &options.progress->done;
    }
    PeerFileSource source(calls, from, opened.session, options.check_cancelled);
    const auto staged = stage_snapshot(list, source, directory, context, options.chunking);
    // If this call is lost, the session expires by itself.
    kCloseFileTransfer.call(calls, from, {opened.session, staged.ok()},
                            Deadline::after(kFileChunkTimeout), [](const Result<NoFields>&) {});
    if (!staged.ok()) return staged.error();
    return TransferredSnapshot{std::move(opened.position), std::move(list)};
}

}  // namespace qdrantd::cluster
