// SPDX-License-Identifier: Apache-2.0
// Bodies: docs/formats/replica-wire.md.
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
constexpr Duration kLookAround = std::chrono::milliseconds(200);
constexpr Duration kRatePause = std::chrono::milliseconds(20);
constexpr Duration kBrokenPause = std::chrono::seconds(1);

Error malformed_transfer_message() { return {ErrorCode::kFormat, "a call for files does not read"}; }

/// Positions `reader` behind the version.
bool is_readable(ByteReader& reader) { return reader.u8() == kTransferWireVersion && reader.ok(); }

void write_mark(ByteWriter& out, const replication::SnapshotPosition& mark) {
    out.u64(mark.primary_term.value);
    out.u64(mark.at.epoch.value);
    out.u64(mark.at.seq.value);
    out.varint(mark.history.size());
    for (const auto& start : mark.history) {
        out.u64(start.epoch.value);
        out.u64(start.first.value);
    }
}

replication::SnapshotPosition read_mark(ByteReader& in) {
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

class File {
  public:
    explicit File(int number) : number_(number) {}
    File(const File&) = delete;
    File& operator=(const File&) = delete;
    ~File() {
        if (number_ >= 0) ::close(number_);
    }
    [[nodiscard]] int get() const { return number_; }

  private:
    int number_;
};

}  // namespace

FileTransferSource::FileTransferSource(Options options)
    : options_(std::move(options)),
      rate_(options_.bytes_per_sec),
      // One for each that is being made, and others for those that are read meanwhile.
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

/// REQUIRES: the lock is held.
std::size_t FileTransferSource::count_open() const {
    return static_cast<std::size_t>(std::count_if(
        sessions_.begin(), sessions_.end(), [](const auto& copy) { return !copy.second.sent; }));
}

std::size_t FileTransferSource::open_sessions() const {
    const std::lock_guard lock(mutex_);
    return count_open();
}

std::optional<TransferStage> FileTransferSource::stage_of(const GlobalShardId& shard, PeerId reader) const {
    std::optional<TransferStage> stage;
    const std::lock_guard lock(mutex_);
    for (const auto& [number, copy] : sessions_) {
        if (!(copy.shard == shard) || copy.reader != reader) continue;
        if (stage && stage->since > copy.since) continue;
        using Kind = TransferStage::Kind;
        stage = TransferStage{copy.sent    ? Kind::kSent
                          : copy.state ? Kind::kSending
                                       : Kind::kPreparing,
                          copy.since, copy.read, copy.state ? copy.state->list.bytes() : 0};
    }
    return stage;
}

/// It is in the table no more. The log is kept on where the reader has begun anew: whoever begins
/// is in the table before the log is kept for it.
void FileTransferSource::end(const Session& copy) {
    drop(copy.directory);
    const std::lock_guard lock(mutex_);
    const bool has_newer = std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& other) {
        return other.second.shard == copy.shard && other.second.reader == copy.reader;
    });
    if (options_.release && !has_newer) options_.release(copy.shard, copy.reader);
}

void FileTransferSource::drop(const std::string& directory) const {
    const auto removed = storage::remove_tree(directory);
    if (!removed.ok())
        log_warn("cluster", "copy_not_removed", "error={:?}", describe(removed.error()));
}

void FileTransferSource::handle(PeerId from, CallKind kind, std::string body,
                            Reply<std::string> reply) {
    // Shared, for the pool destroys a task that it refuses.
    auto told = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto posted = pool_.post([this, from, kind, body = std::move(body), told] {
        sweep();
        (*told)(dispatch(from, kind, body));
    });
    if (!posted.ok()) (*told)(posted.error());
}

void FileTransferSource::sweep() {
    const auto now = options_.clock->now();
    std::vector<Session> old;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(sessions_, [&](auto& copy) {
            const auto most = copy.second.sent ? options_.installing_max : options_.idle_max;
            // One that is being made has no reader yet that could go away.
            const bool is_wanted =
                !options_.is_wanted || options_.is_wanted(copy.second.shard, copy.second.reader);
            if (!copy.second.state || (is_wanted && now - copy.second.used < most)) return false;
            old.push_back(std::move(copy.second));
            return true;
        });
    }
    for (const auto& copy : old) {
        log_info("cluster", "copy_forgotten", "folder={}", copy.directory);
        end(copy);
    }
}

void FileTransferSource::sweep_later() {
    ignore_result(pool_.post([this] { sweep(); }), "who fills the pool sweeps as well");
}

Result<std::string> FileTransferSource::dispatch(PeerId from, CallKind kind, std::string_view body) {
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
    Session copy;
    const bool readable = is_readable(reader);
    copy.shard.uid = reader.u64();
    copy.shard.incarnation = reader.u64();
    copy.shard.shard = ShardId(reader.u32());
    if (!readable || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    const auto number = Random::entropy();
    copy.reader = from;
    copy.directory = fmt::format("{}/{:016x}", options_.directory, number);
    copy.since = copy.used = options_.clock->now();
    std::vector<std::string> given_up;
    {
        const std::lock_guard lock(mutex_);
        bool is_making = false;
        // A reader asks anew when it has given up what it asked for before.
        std::erase_if(sessions_, [&](auto& other) {
            if (!(other.second.shard == copy.shard) || other.second.reader != from) return false;
            is_making = is_making || !other.second.state;
            if (other.second.state) given_up.push_back(other.second.directory);
            return other.second.state.has_value();
        });
        if (is_making || count_open() >= options_.sessions_max)
            return Error{ErrorCode::kUnavailable, "too many copies of shards are under way", 5};
        sessions_.emplace(number, copy);
    }
    for (const auto& directory : given_up)
        drop(directory);
    auto made = storage::create_directories_durably(options_.directory);
    auto state = made.ok() ? options_.snapshot(copy.shard, from, copy.directory)
                           : Result<TransferredSnapshot>(made.error());
    std::string out;
    ByteWriter writer(out);
    writer.u64(number);
    if (state.ok()) write_mark(writer, state->mark);
    const std::lock_guard lock(mutex_);
    if (!state.ok()) {
        sessions_.erase(number);
        return state.error();
    }
    out += state->list.encode();
    auto& kept = sessions_.at(number);
    kept.state = *std::move(state);
    kept.since = kept.used = options_.clock->now();
    return out;
}

Result<std::string> FileTransferSource::read(PeerId from, std::string_view body) {
    ByteReader reader(body);
    const bool readable = is_readable(reader);
    const auto number = reader.u64();
    const auto index = reader.u32();
    const auto offset = reader.u64();
    const std::uint64_t wanted = reader.u32();
    if (!readable || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    std::string path;
    std::uint64_t bytes = 0;
    {
        const std::lock_guard lock(mutex_);
        const auto copy = sessions_.find(number);
        if (copy == sessions_.end() || copy->second.reader != from || copy->second.sent ||
            !copy->second.state)
            return Error{ErrorCode::kNotFound, "this copy of a shard was forgotten"};
        copy->second.used = options_.clock->now();
        const auto& files = copy->second.state->list.files;
        if (index >= files.size() || offset > files[index].bytes) return malformed_transfer_message();
        path = copy->second.directory + "/" + files[index].name;
        bytes = std::min(
            {wanted, files[index].bytes - offset, rate_.part_bytes(options_.part_bytes_max)});
        copy->second.read += bytes;
    }
    QD_TRY(wait_for_rate(bytes));
    const File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0) return storage::file_error(errno, "open", path);
    std::string out(static_cast<std::size_t>(bytes), '\0');
    for (std::size_t done = 0; done < out.size();) {
        const auto n = ::pread(file.get(), out.data() + done, out.size() - done,
                               static_cast<off_t>(offset + done));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return storage::file_error(errno, "read", path);
        if (n == 0) return Error{ErrorCode::kChecksum, path + " is shorter than it was"};
        done += static_cast<std::size_t>(n);
    }
    return out;
}

/// Short, for parts are small where the rate is: the reader asks for the rest by itself.
Status FileTransferSource::wait_for_rate(std::uint64_t bytes) {
    const auto wait = rate_.reserve(bytes, SystemClock::instance().now());
    if (wait == Duration::zero()) return {};
    std::unique_lock lock(mutex_);
    if (!stopped_.wait_for(lock, wait, [this] { return stopping_; })) return {};
    return Error{ErrorCode::kUnavailable, "the server is stopping"};
}

Result<std::string> FileTransferSource::close(PeerId from, std::string_view body) {
    ByteReader reader(body);
    const bool readable = is_readable(reader);
    const auto number = reader.u64();
    const bool has_all = reader.u8() != 0;
    if (!readable || !reader.ok() || !reader.at_end()) return malformed_transfer_message();
    Session closed;
    {
        const std::lock_guard lock(mutex_);
        const auto copy = sessions_.find(number);
        if (copy == sessions_.end() || copy->second.reader != from || !copy->second.state)
            return std::string();
        closed = copy->second;
        if (has_all) {
            copy->second.sent = true;
            copy->second.since = copy->second.used = options_.clock->now();
        } else {
            sessions_.erase(copy);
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

/// One fetching: parts wanted, parts under way, parts that came.
class Fetch {
  public:
    Fetch(PeerCalls& calls, PeerId from, const FetchOptions& options)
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
    struct Arrived {
        Part part;
        Result<std::string> bytes;
    };
    /// Shared with answers that may come after the end.
    struct Inbox {
        std::mutex mutex;
        std::condition_variable changed;
        std::deque<Arrived> arrived;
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
        copy_ = reader.u64();
        mark_ = read_mark(reader);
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
        writer.u64(copy_);
        writer.u8(has_all ? 1 : 0);
        // Where it does not arrive the copy is forgotten in time.
        calls_.call(from_, CallKind::kFileTransferClose, std::move(body),
                    Deadline::after(options_.part_timeout), [](const Result<std::string>&) {});
    }

    Status fetch(const std::string& directory) {
        QD_TRY(check_room(directory));
        QD_TRY(make_files(directory));
        const auto begin = SystemClock::instance().now();
        std::uint64_t asked = 0;
        for (;;) {
            while (under_way_ < options_.parallel && (!again_.empty() || next_part())) {
                if (!within_rate(begin, asked)) break;
                asked += again_.front().bytes;
                ask(again_.front());
                again_.pop_front();
            }
            if (under_way_ == 0) {
                if (again_.empty()) break;
                QD_TRY(pause());
                continue;
            }
            QD_ASSIGN(auto arrived, wait());
            QD_TRY(take(std::move(arrived)));
        }
        return finish(directory);
    }

    Status check_room(const std::string& directory) const {
        const auto all = list_.bytes();
        const auto wanted = all + all / 16 + options_.spare_bytes;
        const auto free = storage::free_bytes(std::filesystem::path(directory).parent_path().string());
        if (free >= wanted) return {};
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("a copy of {} bytes needs {} free ones, and there are {}", all,
                                 wanted, free)};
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
            const File made(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
            if (made.get() < 0) return storage::file_error(errno, "open", path);
            paths_.push_back(path);
        }
        return {};
    }

    /// Puts the next part not asked for yet behind those to be asked; false at the end.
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
        again_.push_back(part);
        return true;
    }

    [[nodiscard]] bool within_rate(TimePoint begin, std::uint64_t asked) const {
        if (options_.bytes_per_sec == 0) return true;
        const auto seconds =
            std::chrono::duration<double>(SystemClock::instance().now() - begin).count();
        return static_cast<double>(asked) <= seconds * static_cast<double>(options_.bytes_per_sec);
    }

    /// Until the rate may allow the next part.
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

    void ask(const Part& part) {
        std::string body;
        ByteWriter writer(body);
        writer.u8(kTransferWireVersion);
        writer.u64(copy_);
        writer.u32(part.file);
        writer.u64(part.offset);
        writer.u32(part.bytes);
        call(part, CallKind::kFileTransferRead, std::move(body), options_.part_timeout);
    }

    void call(Part part, CallKind kind, std::string body, Duration time) {
        ++under_way_;
        calls_.call(from_, kind, std::move(body), Deadline::after(time),
                    [inbox = inbox_, part](Result<std::string> bytes) {
                        const std::lock_guard lock(inbox->mutex);
                        inbox->arrived.push_back({part, std::move(bytes)});
                        inbox->changed.notify_one();
                    });
    }

    /// The next answer. An error only from who says that it shall not go on.
    Result<Arrived> wait() {
        std::unique_lock lock(inbox_->mutex);
        while (inbox_->arrived.empty()) {
            if (options_.check_cancelled) {
                lock.unlock();
                QD_TRY(options_.check_cancelled());
                lock.lock();
            }
            inbox_->changed.wait_for(lock, kLookAround,
                                     [this] { return !inbox_->arrived.empty(); });
        }
        auto arrived = std::move(inbox_->arrived.front());
        inbox_->arrived.pop_front();
        --under_way_;
        return arrived;
    }

    Status take(Arrived arrived) {
        auto& part = arrived.part;
        if (!arrived.bytes.ok()) {
            const auto code = arrived.bytes.error().code;
            const bool is_transient = code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
            if (!is_transient || ++part.tries >= options_.tries) return arrived.bytes.error();
            again_.push_back(part);
            // A connection that broke refuses at once until it is there again.
            const bool refused = arrived.bytes.error().reason == ErrorReason::kNotSentText;
            return refused ? pause_for(kBrokenPause) : Status();
        }
        const auto& bytes = *arrived.bytes;
        if (bytes.empty() || bytes.size() > part.bytes) return malformed_transfer_message();
        QD_TRY(write(part, bytes));
        if (options_.progress != nullptr) options_.progress->done += bytes.size();
        if (bytes.size() == part.bytes) return {};
        // The other side hands out smaller parts.
        part.offset += bytes.size();
        part.bytes -= static_cast<std::uint32_t>(bytes.size());
        part.tries = 0;
        again_.push_back(part);
        return {};
    }

    Status write(const Part& part, std::string_view bytes) {
        const auto& path = paths_[part.file];
        const File file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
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
            const File file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
            if (file.get() < 0) return storage::file_error(errno, "open", path);
            QD_TRY(storage::sync_file(file.get(), path));
        }
        QD_TRY(storage::write_file_durably(fmt::format("{}/{}", directory, shard::kSnapshotListFile),
                                         list_.encode()));
        for (const auto& one : directories_)
            QD_TRY(storage::sync_directory(one));
        return {};
    }

    PeerCalls& calls_;
    const PeerId from_;
    const FetchOptions& options_;
    const std::shared_ptr<Inbox> inbox_;
    std::uint64_t copy_ = 0;
    replication::SnapshotPosition mark_;
    shard::SnapshotFileList list_;
    std::vector<std::string> paths_;
    std::set<std::string> directories_;
    std::deque<Part> again_;
    std::size_t under_way_ = 0;
    std::size_t file_ = 0;
    std::uint64_t offset_ = 0;
};

}  // namespace

Result<TransferredSnapshot> fetch_snapshot(PeerCalls& calls, PeerId from, const GlobalShardId& address,
                                   const std::string& directory, const FetchOptions& options) {
    Fetch fetch(calls, from, options);
    auto state = fetch.run(address, directory);
    if (!state.ok()) ignore_result(storage::remove_tree(directory), "why it failed says more");
    return state;
}

}  // namespace qdrantd::cluster
