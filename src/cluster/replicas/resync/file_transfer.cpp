// SPDX-License-Identifier: Apache-2.0
// The message formats are in docs/formats/replica-wire.md.
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kTransferWireVersion = 1;
constexpr Duration kFetchCancelCheckInterval = std::chrono::milliseconds(200);
constexpr Duration kRatePause = std::chrono::milliseconds(20);
constexpr Duration kReconnectDelay = std::chrono::seconds(1);

Error malformed_transfer_message() {
    return {ErrorCode::kFormat, "malformed file transfer message from another peer"};
}

/// Consumes the version byte and returns whether it is known.
bool read_transfer_version(ByteReader& reader) {
    return reader.u8() == kTransferWireVersion && reader.ok();
}

void write_snapshot_position(ByteWriter& out, const replication::SnapshotPosition& mark) {
    out.u64(mark.primary_term.value);
    out.u64(mark.at.epoch.value);
    out.u64(mark.at.seq.value);
    out.varint(mark.history.size());
    for (const auto& start : mark.history) {
        out.u64(start.epoch.value);
        out.u64(start.first.value);
    }
}

replication::SnapshotPosition read_snapshot_position(ByteReader& in) {
    replication::SnapshotPosition mark;
    mark.primary_term = Epoch(in.u64());
    mark.at.epoch = Epoch(in.u64());
    mark.at.seq = OpSeq(in.u64());
    const auto count = in.varint();
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
        replication::EpochStart start;
        start.epoch = Epoch(in.u64());
        start.first = OpSeq(in.u64());
        if (in.ok()) mark.history.push_back(start);
    }
    return mark;
}

class ScopedFd {
  public:
    explicit ScopedFd(int fd) : fd_(fd) {}
    ScopedFd(const ScopedFd&) = delete;
    ScopedFd& operator=(const ScopedFd&) = delete;
    ~ScopedFd() {
        if (fd_ >= 0) ::close(fd_);
    }
    [[nodiscard]] int get() const { return fd_; }

  private:
    int fd_;
};

}  // namespace

FileTransferSource::FileTransferSource(Options options)
    : options_(std::move(options)),
      rate_(options_.bytes_per_sec),
      // One thread per snapshot that is being taken, and two to serve reads meanwhile.
      pool_({.name = "file-copy",
             .threads = options_.sessions_max + 2,
             .queue_capacity = 256,
             .nice = 10}) {
    drop(options_.directory);
}

FileTransferSource::~FileTransferSource() { stop(); }

void FileTransferSource::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    stopped_.notify_all();
    pool_.stop();
    const std::lock_guard lock(mutex_);
    sessions_.clear();
    drop(options_.directory);
}

/// Requires the mutex.
std::size_t FileTransferSource::count_open() const {
    return static_cast<std::size_t>(
        std::count_if(sessions_.begin(), sessions_.end(),
                      [](const auto& session) { return !session.second.sent; }));
}

std::size_t FileTransferSource::open_sessions() const {
    const std::lock_guard lock(mutex_);
    return count_open();
}

std::optional<TransferStage> FileTransferSource::stage_of(const GlobalShardId& shard,
                                                          PeerId reader) const {
    std::optional<TransferStage> stage;
    const std::lock_guard lock(mutex_);
    for (const auto& [number, session] : sessions_) {
        if (!(session.shard == shard) || session.reader != reader) continue;
        if (stage && stage->since > session.since) continue;
        using Kind = TransferStage::Kind;
        stage = TransferStage{session.sent    ? Kind::kSent
                              : session.state ? Kind::kSending
                                              : Kind::kPreparing,
                              session.since, session.read,
                              session.state ? session.state->list.bytes() : 0};
    }
    return stage;
}

/// Cleans up a session that was removed from the table. The log stays retained if the reader has
/// opened a new session, which enters the table before its log is retained.
void FileTransferSource::end(const Session& session) {
    drop(session.directory);
    const std::lock_guard lock(mutex_);
    const bool has_newer = std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& other) {
        return other.second.shard == session.shard && other.second.reader == session.reader;
    });
    if (options_.release && !has_newer) options_.release(session.shard, session.reader);
}

void FileTransferSource::drop(const std::string& directory) const {
    const auto removed = storage::remove_tree(directory);
    if (!removed.ok())
        log_warn("cluster", "transfer_temp_not_removed", "error={:?}", describe(removed.error()));
}

void FileTransferSource::handle(PeerId from, CallKind kind, std::string body,
                                Reply<std::string> reply) {
    // The reply is shared because the pool destroys a task that it rejects.
    auto shared_reply = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = pool_.post([this, from, kind, body = std::move(body), shared_reply] {
        sweep();
        (*shared_reply)(dispatch(from, kind, body));
    });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

void FileTransferSource::sweep() {
    const auto now = options_.clock->now();
    std::vector<Session> expired;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(sessions_, [&](auto& session) {
            const auto idle_limit =
                session.second.sent ? options_.installing_max : options_.idle_max;
            // A session whose snapshot is still being taken cannot be idle.
            const bool is_wanted = !options_.is_wanted ||
                                   options_.is_wanted(session.second.shard, session.second.reader);
            if (!session.second.state || (is_wanted && now - session.second.used < idle_limit))
                return false;
            expired.push_back(std::move(session.second));
            return true;
        });
    }
    for (const auto& session : expired) {
        log_info("cluster", "snapshot_transfer_expired", "uid={} shard={} peer={} directory={}",
                 session.shard.uid, session.shard.shard.value, session.reader.value,
                 session.directory);
        end(session);
    }
}

void FileTransferSource::sweep_later() {
    ignore_result(pool_.post([this] { sweep(); }), "the tasks that fill the queue also sweep");
}

Result<std::string> FileTransferSource::dispatch(PeerId from, CallKind kind,
                                                 std::string_view body) {
    switch (kind) {
        case CallKind::kFileTransferOpen:
            return open(from, body);
        case CallKind::kFileTransferRead:
            return read(from, body);
        case CallKind::kFileTransferClose:
            return close(from, body);
        default:
            return malformed_transfer_message();
    }
}

Result<std::string> FileTransferSource::open(PeerId from, std::string_view body) {
    ByteReader reader(body);
    Session session;
    const bool known_version = read_transfer_version(reader);
    session.shard.uid = reader.u64();
    session.shard.incarnation = reader.u64();
    session.shard.shard = ShardId(reader.u32());
    if (!known_version || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    const auto number = Random::entropy();
    session.reader = from;
    session.directory = fmt::format("{}/{:016x}", options_.directory, number);
    session.since = session.used = options_.clock->now();
    std::vector<std::string> abandoned;
    {
        const std::lock_guard lock(mutex_);
        bool is_preparing = false;
        // A reader that opens a new session has abandoned its previous one.
        std::erase_if(sessions_, [&](auto& other) {
            if (!(other.second.shard == session.shard) || other.second.reader != from) return false;
            is_preparing = is_preparing || !other.second.state;
            if (other.second.state) abandoned.push_back(other.second.directory);
            return other.second.state.has_value();
        });
        if (is_preparing || count_open() >= options_.sessions_max)
            return Error{ErrorCode::kUnavailable,
                         "too many snapshot transfers are running on the source peer", 5};
        sessions_.emplace(number, session);
    }
    for (const auto& directory : abandoned)
        drop(directory);
    auto prepared = storage::create_directories_durably(options_.directory);
    auto state = prepared.ok() ? options_.snapshot(session.shard, from, session.directory)
                               : Result<TransferredSnapshot>(prepared.error());
    std::string out;
    ByteWriter writer(out);
    writer.u64(number);
    if (state.ok()) write_snapshot_position(writer, state->mark);
    const std::lock_guard lock(mutex_);
    if (!state.ok()) {
        sessions_.erase(number);
        return state.error();
    }
    out += state->list.encode();
    auto& stored = sessions_.at(number);
    stored.state = *std::move(state);
    stored.since = stored.used = options_.clock->now();
    return out;
}

Result<std::string> FileTransferSource::read(PeerId from, std::string_view body) {
    ByteReader reader(body);
    const bool known_version = read_transfer_version(reader);
    const auto number = reader.u64();
    const auto index = reader.u32();
    const auto offset = reader.u64();
    const std::uint64_t wanted = reader.u32();
    if (!known_version || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    std::string path;
    std::uint64_t bytes = 0;
    {
        const std::lock_guard lock(mutex_);
        const auto session = sessions_.find(number);
        if (session == sessions_.end() || session->second.reader != from || session->second.sent ||
            !session->second.state)
            return Error{ErrorCode::kNotFound,
                         "the snapshot transfer has expired on the source peer"};
        session->second.used = options_.clock->now();
        const auto& files = session->second.state->list.files;
        if (index >= files.size() || offset > files[index].bytes)
            return malformed_transfer_message();
        path = session->second.directory + "/" + files[index].name;
        bytes = std::min(
            {wanted, files[index].bytes - offset, rate_.part_bytes(options_.part_bytes_max)});
        session->second.read += bytes;
    }
    QD_TRY(wait_for_rate(bytes));
    const ScopedFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0) return storage::file_error(errno, "open", path);
    std::string out(static_cast<std::size_t>(bytes), '\0');
    for (std::size_t done = 0; done < out.size();) {
        const auto n = ::pread(file.get(), out.data() + done, out.size() - done,
                               static_cast<off_t>(offset + done));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return storage::file_error(errno, "read", path);
        if (n == 0)
            return Error{ErrorCode::kChecksum,
                         path + " is shorter than when the snapshot was taken"};
        done += static_cast<std::size_t>(n);
    }
    return out;
}

/// The wait is short, because a low rate makes the parts small. The reader requests the rest.
Status FileTransferSource::wait_for_rate(std::uint64_t bytes) {
    const auto wait = rate_.reserve(bytes, SystemClock::instance().now());
    if (wait == Duration::zero()) return {};
    std::unique_lock lock(mutex_);
    if (!stopped_.wait_for(lock, wait, [this] { return stopping_; })) return {};
    return Error{ErrorCode::kUnavailable, "the server is stopping"};
}

Result<std::string> FileTransferSource::close(PeerId from, std::string_view body) {
    ByteReader reader(body);
    const bool known_version = read_transfer_version(reader);
    const auto number = reader.u64();
    const bool has_all = reader.u8() != 0;
    if (!known_version || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    Session closed;
    {
        const std::lock_guard lock(mutex_);
        const auto session = sessions_.find(number);
        if (session == sessions_.end() || session->second.reader != from || !session->second.state)
            return std::string();
        closed = session->second;
        if (has_all) {
            session->second.sent = true;
            session->second.since = session->second.used = options_.clock->now();
        } else {
            sessions_.erase(session);
        }
    }
    if (has_all) {
        drop(closed.directory);
    } else {
        end(closed);
    }
    return std::string();
}

namespace {

/// One download, with its queued, in-flight and received parts.
class SnapshotDownload {
  public:
    SnapshotDownload(PeerCalls& calls, PeerId from, const FetchOptions& options)
        : calls_(calls), from_(from), options_(options), inbox_(std::make_shared<Inbox>()) {}

    Result<TransferredSnapshot> run(const GlobalShardId& address, const std::string& directory) {
        QD_TRY(open(address));
        auto status = fetch(directory);
        close(status.ok());
        if (!status.ok()) return status.error();
        return TransferredSnapshot{mark_, list_};
    }

  private:
    struct Part {
        std::uint32_t file = 0;
        std::uint64_t offset = 0;
        std::uint32_t bytes = 0;
        std::size_t tries = 0;
    };
    struct PartResponse {
        Part part;
        Result<std::string> bytes;
    };
    /// Shared with responses that may arrive after the download has ended.
    struct Inbox {
        std::mutex mutex;
        std::condition_variable changed;
        std::deque<PartResponse> arrived;
    };

    Status open(const GlobalShardId& address) {
        std::string body;
        ByteWriter writer(body);
        writer.u8(kTransferWireVersion);
        writer.u64(address.uid);
        writer.u64(address.incarnation);
        writer.u32(address.shard.value);
        call({}, CallKind::kFileTransferOpen, std::move(body), options_.open_timeout);
        QD_ASSIGN(auto arrived, wait());
        if (!arrived.bytes.ok()) return arrived.bytes.error();
        ByteReader reader(*arrived.bytes);
        session_id_ = reader.u64();
        mark_ = read_snapshot_position(reader);
        if (!reader.ok()) return malformed_transfer_message();
        auto list = shard::SnapshotFileList::decode(reader.take(reader.left()));
        if (!list.ok()) return list.error();
        list_ = *std::move(list);
        if (options_.progress != nullptr) options_.progress->all = list_.bytes();
        return {};
    }

    void close(bool has_all) {
        std::string body;
        ByteWriter writer(body);
        writer.u8(kTransferWireVersion);
        writer.u64(session_id_);
        writer.u8(has_all ? 1 : 0);
        // If this call is lost, the session expires by itself.
        calls_.call(from_, CallKind::kFileTransferClose, std::move(body),
                    Deadline::after(options_.part_timeout), [](const Result<std::string>&) {});
    }

    Status fetch(const std::string& directory) {
        QD_TRY(check_free_space(directory));
        QD_TRY(make_files(directory));
        const auto begin = SystemClock::instance().now();
        std::uint64_t requested = 0;
        for (;;) {
            while (in_flight_ < options_.parallel && (!queue_.empty() || next_part())) {
                if (!within_rate(begin, requested)) break;
                requested += queue_.front().bytes;
                request_part(queue_.front());
                queue_.pop_front();
            }
            if (in_flight_ == 0) {
                if (queue_.empty()) break;
                QD_TRY(pause());
                continue;
            }
            QD_ASSIGN(auto arrived, wait());
            QD_TRY(handle_part(std::move(arrived)));
        }
        return finish(directory);
    }

    Status check_free_space(const std::string& directory) const {
        const auto total = list_.bytes();
        const auto wanted = total + total / 16 + options_.spare_bytes;
        const auto free =
            storage::free_bytes(std::filesystem::path(directory).parent_path().string());
        if (free >= wanted) return {};
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("a snapshot of {} bytes needs {} bytes of free disk space, but "
                                 "only {} are available",
                                 total, wanted, free)};
    }

    Status make_files(const std::string& directory) {
        QD_TRY(storage::create_directories_durably(directory));
        directories_.insert(directory);
        for (const auto& file : list_.files) {
            const auto path = directory + "/" + file.name;
            auto parent = std::filesystem::path(path).parent_path().string();
            if (!directories_.contains(parent)) {
                QD_TRY(storage::create_directories_durably(parent));
                directories_.insert(std::move(parent));
            }
            const ScopedFd created(
                ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
            if (created.get() < 0) return storage::file_error(errno, "open", path);
            paths_.push_back(path);
        }
        return {};
    }

    /// Queues the next part that has not been requested yet. Returns false at the end.
    bool next_part() {
        while (file_ < list_.files.size() && offset_ >= list_.files[file_].bytes) {
            ++file_;
            offset_ = 0;
        }
        if (file_ >= list_.files.size()) return false;
        Part part;
        part.file = static_cast<std::uint32_t>(file_);
        part.offset = offset_;
        part.bytes = static_cast<std::uint32_t>(
            std::min<std::uint64_t>(options_.part_bytes, list_.files[file_].bytes - offset_));
        offset_ += part.bytes;
        queue_.push_back(part);
        return true;
    }

    [[nodiscard]] bool within_rate(TimePoint begin, std::uint64_t requested) const {
        if (options_.bytes_per_sec == 0) return true;
        const auto seconds =
            std::chrono::duration<double>(SystemClock::instance().now() - begin).count();
        return static_cast<double>(requested) <=
               seconds * static_cast<double>(options_.bytes_per_sec);
    }

    /// Waits briefly, until the rate may allow the next part.
    Status pause() {
        if (options_.check_cancelled) QD_TRY(options_.check_cancelled());
        std::unique_lock lock(inbox_->mutex);
        inbox_->changed.wait_for(lock, kRatePause);
        return {};
    }
    Status pause_for(Duration time) {
        const auto until = Deadline::after(time);
        while (!until.passed())
            QD_TRY(pause());
        return {};
    }

    void request_part(const Part& part) {
        std::string body;
        ByteWriter writer(body);
        writer.u8(kTransferWireVersion);
        writer.u64(session_id_);
        writer.u32(part.file);
        writer.u64(part.offset);
        writer.u32(part.bytes);
        call(part, CallKind::kFileTransferRead, std::move(body), options_.part_timeout);
    }

    void call(Part part, CallKind kind, std::string body, Duration time) {
        ++in_flight_;
        calls_.call(from_, kind, std::move(body), Deadline::after(time),
                    [inbox = inbox_, part](Result<std::string> bytes) {
                        const std::lock_guard lock(inbox->mutex);
                        inbox->arrived.push_back({part, std::move(bytes)});
                        inbox->changed.notify_one();
                    });
    }

    /// Returns the next response. Fails only if the download is cancelled.
    Result<PartResponse> wait() {
        std::unique_lock lock(inbox_->mutex);
        while (inbox_->arrived.empty()) {
            if (options_.check_cancelled) {
                lock.unlock();
                QD_TRY(options_.check_cancelled());
                lock.lock();
            }
            inbox_->changed.wait_for(lock, kFetchCancelCheckInterval,
                                     [this] { return !inbox_->arrived.empty(); });
        }
        auto arrived = std::move(inbox_->arrived.front());
        inbox_->arrived.pop_front();
        --in_flight_;
        return arrived;
    }

    Status handle_part(PartResponse arrived) {
        auto& part = arrived.part;
        if (!arrived.bytes.ok()) {
            const auto code = arrived.bytes.error().code;
            const bool is_transient =
                code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
            if (!is_transient || ++part.tries >= options_.tries) return arrived.bytes.error();
            queue_.push_back(part);
            // A broken connection fails calls immediately until it is re-established.
            const bool not_sent = arrived.bytes.error().reason == ErrorReason::kNotSent;
            return not_sent ? pause_for(kReconnectDelay) : Status();
        }
        const auto& bytes = *arrived.bytes;
        if (bytes.empty() || bytes.size() > part.bytes) return malformed_transfer_message();
        QD_TRY(write(part, bytes));
        if (options_.progress != nullptr) options_.progress->done += bytes.size();
        if (bytes.size() == part.bytes) return {};
        // The source returned a smaller part, so request the rest.
        part.offset += bytes.size();
        part.bytes -= static_cast<std::uint32_t>(bytes.size());
        part.tries = 0;
        queue_.push_back(part);
        return {};
    }

    Status write(const Part& part, std::string_view bytes) {
        const auto& path = paths_[part.file];
        const ScopedFd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
        if (file.get() < 0) return storage::file_error(errno, "open", path);
        for (std::size_t done = 0; done < bytes.size();) {
            const auto n = ::pwrite(file.get(), bytes.data() + done, bytes.size() - done,
                                    static_cast<off_t>(part.offset + done));
            if (n < 0 && errno == EINTR) continue;
            if (n < 0) return storage::file_error(errno, "write", path);
            done += static_cast<std::size_t>(n);
        }
        return {};
    }

    Status finish(const std::string& directory) {
        for (const auto& path : paths_) {
            const ScopedFd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
            if (file.get() < 0) return storage::file_error(errno, "open", path);
            QD_TRY(storage::sync_file(file.get(), path));
        }
        QD_TRY(storage::write_file_durably(
            fmt::format("{}/{}", directory, shard::kSnapshotListFile), list_.encode()));
        for (const auto& subdirectory : directories_)
            QD_TRY(storage::sync_directory(subdirectory));
        return {};
    }

    PeerCalls& calls_;
    const PeerId from_;
    const FetchOptions& options_;
    const std::shared_ptr<Inbox> inbox_;
    std::uint64_t session_id_ = 0;
    replication::SnapshotPosition mark_;
    shard::SnapshotFileList list_;
    std::vector<std::string> paths_;
    std::set<std::string> directories_;
    std::deque<Part> queue_;
    std::size_t in_flight_ = 0;
    std::size_t file_ = 0;
    std::uint64_t offset_ = 0;
};

}  // namespace

Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from,
                                           const GlobalShardId& address,
                                           const std::string& directory,
                                           const FetchOptions& options) {
    SnapshotDownload fetch(calls, from, options);
    auto state = fetch.run(address, directory);
    if (!state.ok())
        ignore_result(storage::remove_tree(directory), "the download's error matters more");
    return state;
}

}  // namespace qdrantd::cluster
