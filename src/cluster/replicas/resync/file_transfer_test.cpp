// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>

#include <unistd.h>

#include <filesystem>
#include <mutex>
#include <set>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {
namespace {

namespace fs = std::filesystem;

constexpr PeerId kReader{7};
constexpr GlobalShardId kSourceShard{3, 99, ShardId(2)};

/// Passes calls directly to the source, and can lose those that read parts.
class LoopbackCalls final : public PeerCalls {
  public:
    explicit LoopbackCalls(FileTransferSource& source) { source.register_handlers(table_); }
    void call(PeerId /*to*/, CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override {
        const auto number = ++calls_;
        if (loses && kind == CallKind::kFileTransferRead && loses(body)) {
            reply(Error{ErrorCode::kUnavailable, "the stream broke"});
            return;
        }
        if (on_call) on_call(number);
        table_.handle(reader, kind, std::move(body), deadline, std::move(reply));
    }
    void send_message(PeerId, std::string) override {}
    [[nodiscard]] bool connection_refused(PeerId) const override { return false; }

    std::function<bool(const std::string& body)> loses;
    PeerId reader = kReader;
    std::function<void(std::uint64_t)> on_call;

  private:
    CallTable table_;
    std::atomic<std::uint64_t> calls_{0};
};

class FileTransferTest : public ::testing::Test {
  protected:
    FileTransferTest() {
        fs::remove_all(root_);
        fs::create_directories(root_);
        for (const auto& [name, size] : {std::pair("store/CURRENT", 16UL),
                                         {"store/empty", 0UL},
                                         {"segments/1/vec-0-0", 300'000UL}}) {
            std::string content(size, '\0');
            for (std::size_t i = 0; i < size; ++i)
                content[i] = static_cast<char>(i * 7 >> 2);
            list_.files.push_back({name, size, 1});
            contents_.push_back(content);
        }
        list_.applied = OpSeq(5);
    }
    ~FileTransferTest() override { fs::remove_all(root_); }

    FileTransferSource::Options options() {
        FileTransferSource::Options options;
        options.directory = root_ + "/work";
        options.part_bytes_max = 10'000;
        options.clock = &clock_;
        options.snapshot = [this](const GlobalShardId& address, PeerId,
                                  const std::string& directory) -> Result<TransferredSnapshot> {
            if (!(address == kSourceShard)) return Error{ErrorCode::kNotFound, "no such shard"};
            for (std::size_t i = 0; i < list_.files.size(); ++i) {
                const auto path = directory + "/" + list_.files[i].name;
                QD_TRY(storage::create_directories_durably(fs::path(path).parent_path().string()));
                // Hard-linked files may keep growing.
                QD_TRY(storage::write_file_durably(path, contents_[i] + "more"));
            }
            return TransferredSnapshot{position_, list_};
        };
        options.release = [this](const GlobalShardId&, PeerId) { ++released_; };
        return options;
    }
    void expect_downloaded(const std::string& directory) {
        for (std::size_t i = 0; i < list_.files.size(); ++i)
            EXPECT_EQ(storage::read_file(directory + "/" + list_.files[i].name).value(),
                      contents_[i]);
        EXPECT_EQ(shard::read_snapshot_list(directory).value(), list_);
    }

    const std::string root_ =
        ::testing::TempDir() + "/file_transfer_test." + std::to_string(::getpid());
    const std::string target_ = root_ + "/target";
    ManualClock clock_;
    shard::SnapshotFileList list_;
    const replication::SnapshotPosition position_{
        Epoch(4), {Epoch(4), OpSeq(5)}, {{Epoch(1), OpSeq(1)}, {Epoch(4), OpSeq(3)}}};
    std::atomic<int> released_{0};
    std::vector<std::string> contents_;
};

TEST_F(FileTransferTest, SourceRespectsRateLimit) {
    auto slow = options();
    slow.bytes_per_sec = 1'000'000;
    FileTransferSource source(std::move(slow));
    LoopbackCalls calls(source);
    const auto begin = SystemClock::instance().now();
    ASSERT_TRUE(fetch_snapshot(calls, PeerId(1), kSourceShard, target_, {}).ok());
    // 300 KB, of which the last part is sent without waiting for its own share of time.
    EXPECT_GE(SystemClock::instance().now() - begin, std::chrono::milliseconds(280));
    expect_downloaded(target_);
}

TEST_F(FileTransferTest, DownloadsEveryFileAndCleansUp) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    TransferProgress progress;
    FetchOptions fetch;
    fetch.progress = &progress;
    const auto state = fetch_snapshot(calls, PeerId(1), kSourceShard, target_, fetch);
    ASSERT_TRUE(state.ok()) << describe(state.error());
    EXPECT_EQ(state->list, list_);
    EXPECT_EQ(state->position.primary_term, position_.primary_term);
    EXPECT_EQ(state->position.at, position_.at);
    EXPECT_EQ(state->position.history, position_.history);
    expect_downloaded(target_);
    EXPECT_EQ(progress.all.load(), list_.bytes());
    EXPECT_EQ(progress.done.load(), list_.bytes());
    source.stop();  // waits for the calls that it has received
    EXPECT_FALSE(fs::exists(root_ + "/work"));
    EXPECT_EQ(released_.load(), 0);
}

TEST_F(FileTransferTest, RetainsLogWhileReaderInstalls) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    ASSERT_TRUE(fetch_snapshot(calls, PeerId(1), kSourceShard, target_, {}).ok());
    const auto stage = [&] { return source.stage_of(kSourceShard, kReader); };
    // The reader does not wait for its closing call.
    while (!stage() || stage()->kind != TransferStage::Kind::kSent)
        std::this_thread::yield();
    EXPECT_EQ(stage()->done, list_.bytes());
    EXPECT_EQ(source.open_sessions(), 0U);
    clock_.advance(std::chrono::hours(10));
    source.sweep();
    EXPECT_EQ(released_.load(), 0);
    clock_.advance(std::chrono::hours(3));
    source.sweep();
    EXPECT_EQ(released_.load(), 1);
    EXPECT_FALSE(stage().has_value());
}

TEST_F(FileTransferTest, NewSessionReplacesPreviousOneOfSameReader) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    FetchOptions fetch;
    fetch.chunking.concurrency = 1;
    calls.on_call = [&](std::uint64_t number) {
        if (number == 3) {
            EXPECT_TRUE(fetch_snapshot(calls, PeerId(1), kSourceShard, target_ + "2", {}).ok());
        }
    };
    EXPECT_EQ(fetch_snapshot(calls, PeerId(1), kSourceShard, target_, fetch).error().code,
              ErrorCode::kNotFound);
    expect_downloaded(target_ + "2");
    EXPECT_EQ(released_.load(), 0);
}

TEST_F(FileTransferTest, RetriesLostParts) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    // Lose the first attempt of every part.
    std::mutex mutex;
    std::set<std::string> lost;
    calls.loses = [&](const std::string& body) {
        const std::lock_guard lock(mutex);
        return lost.insert(body).second;
    };
    ASSERT_TRUE(
        fetch_snapshot(calls, PeerId(1), kSourceShard, target_, {.chunking = {5000, 4}}).ok());
    expect_downloaded(target_);
    EXPECT_GE(lost.size(), 300'000U / 5000);
}

TEST_F(FileTransferTest, LeavesNothingAfterAnError) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    calls.loses = [](const std::string&) { return true; };
    EXPECT_EQ(fetch_snapshot(calls, PeerId(1), kSourceShard, target_, {}).error().code,
              ErrorCode::kUnavailable);
    EXPECT_FALSE(fs::exists(target_));
    calls.loses = nullptr;
    EXPECT_EQ(fetch_snapshot(calls, PeerId(1), {3, 98, ShardId(2)}, target_, {}).error().code,
              ErrorCode::kNotFound);
    FetchOptions fetch;
    fetch.check_cancelled = [] { return Status(Error{ErrorCode::kCancelled, "cancelled"}); };
    EXPECT_FALSE(fetch_snapshot(calls, PeerId(1), kSourceShard, target_, fetch).ok());
    EXPECT_FALSE(fs::exists(target_));
}

TEST_F(FileTransferTest, BoundsAndExpiresSessions) {
    auto bounded = options();
    bounded.sessions_max = 1;
    FileTransferSource source(std::move(bounded));
    LoopbackCalls calls(source);
    std::atomic<bool> second{false};
    calls.on_call = [&](std::uint64_t number) {
        if (number != 3) return;
        // The first reader dies here, and another one arrives.
        calls.reader = PeerId(8);
        const auto rejected = fetch_snapshot(calls, PeerId(1), kSourceShard, target_ + "2", {});
        second.store(!rejected.ok() && rejected.error().code == ErrorCode::kUnavailable);
        calls.reader = kReader;
        clock_.advance(std::chrono::hours(1));
        source.sweep();
    };
    const auto list =
        fetch_snapshot(calls, PeerId(1), kSourceShard, target_, {.chunking = {5000, 1}});
    ASSERT_FALSE(list.ok());
    EXPECT_EQ(list.error().code, ErrorCode::kNotFound);
    EXPECT_TRUE(second.load());
    EXPECT_EQ(source.open_sessions(), 0U);
    EXPECT_EQ(released_.load(), 1);
}

Result<std::string> call_source(PeerCalls& calls, CallKind kind, const std::string& body) {
    return sync_wait<std::string>([&](Reply<std::string> reply) {
        calls.call(PeerId(1), kind, body, Deadline::never(), std::move(reply));
    });
}

TEST_F(FileTransferTest, RejectsMalformedCalls) {
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    for (const auto kind :
         {CallKind::kFileTransferOpen, CallKind::kFileTransferRead, CallKind::kFileTransferClose}) {
        for (const std::string body : {"", "\x01", "\x02xxxxxxxxxxxxxxxxxxxxxxxxxxxx"})
            EXPECT_EQ(call_source(calls, kind, body).error().code, ErrorCode::kFormat);
    }
}

TEST_F(FileTransferTest, KeepsTheReleasedWireFormat) {
    const auto u32 = [](char low) { return low + std::string(3, '\0'); };
    const auto u64 = [](char low) { return low + std::string(7, '\0'); };
    FileTransferSource source(options());
    LoopbackCalls calls(source);
    const auto opened =
        call_source(calls, CallKind::kFileTransferOpen, "\x01" + u64(3) + u64(99) + u32(2));
    ASSERT_TRUE(opened.ok()) << describe(opened.error());
    EXPECT_EQ(opened->substr(8), u64(4) + u64(4) + u64(5) + "\x02" + u64(1) + u64(1) + u64(4) +
                                     u64(3) + list_.encode());
    const auto session = "\x01" + opened->substr(0, 8);
    EXPECT_EQ(
        call_source(calls, CallKind::kFileTransferRead, session + u32(2) + u64(7) + u32(9)).value(),
        contents_[2].substr(7, 9));
    EXPECT_EQ(call_source(calls, CallKind::kFileTransferRead, session + u32(3) + u64(0) + u32(9))
                  .error()
                  .code,
              ErrorCode::kFormat);
    EXPECT_EQ(call_source(calls, CallKind::kFileTransferClose, session + "\x01").value(), "");
    EXPECT_EQ(source.stage_of(kSourceShard, kReader).value().kind, TransferStage::Kind::kSent);
}

}  // namespace
}  // namespace qdrantd::cluster
