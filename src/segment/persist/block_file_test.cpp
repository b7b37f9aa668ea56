// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/block_file.hpp"

#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/mapped_chunks.hpp"

namespace qdrantd::segment {
namespace {

class BlockFileTest : public ::testing::Test {
  protected:
    void SetUp() override {
        directory_ = ::testing::TempDir() + "/block_file_" +
                     ::testing::UnitTest::GetInstance()->current_test_info()->name();
        ASSERT_TRUE(storage::remove_tree(directory_).ok());
        ASSERT_TRUE(storage::create_directories_durably(directory_).ok());
        Random random(1);
        content_.resize(2 * kBlockBytes + 777);
        for (auto& byte : content_)
            byte = static_cast<std::byte>(random.below(256));
    }
    void TearDown() override { ASSERT_TRUE(storage::remove_tree(directory_).ok()); }

    [[nodiscard]] std::string path() const { return directory_ + "/f"; }
    [[nodiscard]] std::span<const std::byte> content(std::size_t n) const {
        return std::span(content_).first(n);
    }
    [[nodiscard]] Status read(const SegmentManifest::File& file) const {
        std::vector<std::byte> target(file.bytes);
        auto status = read_verified(directory_, file, target);
        if (status.ok()) {
            EXPECT_TRUE(std::equal(target.begin(), target.end(), content_.begin()));
        }
        return status;
    }
    void flip(std::uint64_t at) const {
        std::fstream file(path(), std::ios::in | std::ios::out | std::ios::binary);
        file.seekg(static_cast<std::streamoff>(at));
        const auto byte = static_cast<char>(file.get() ^ 1);
        file.seekp(static_cast<std::streamoff>(at));
        file.put(byte);
    }

    std::string directory_;
    std::vector<std::byte> content_;
};

TEST_F(BlockFileTest, AppendsAndReadsBack) {
    SegmentManifest::File file{"f", 0, {}};
    for (const std::size_t n :
         {std::size_t{100}, std::size_t{4096}, kBlockBytes, kBlockBytes + 1, content_.size()}) {
        ASSERT_TRUE(write_durably(path(), file.bytes, content(n).subspan(file.bytes)).ok());
        extend_checksums(file, content(n));
        EXPECT_EQ(file.bytes, n);
        ASSERT_TRUE(read(file).ok());
    }
    EXPECT_EQ(checksum_file(directory_, "f").value(), file);
    EXPECT_TRUE(verify_file(directory_, file).ok());
    // An older manifest stays valid after the file has grown.
    SegmentManifest::File older{"f", 0, {}};
    extend_checksums(older, content(5000));
    EXPECT_TRUE(read(older).ok());
}

TEST_F(BlockFileTest, DetectsCorruption) {
    SegmentManifest::File file{"f", 0, {}};
    EXPECT_EQ(read({"f", 5, {1}}).error().code, ErrorCode::kChecksum);  // missing
    ASSERT_TRUE(write_durably(path(), 0, content_).ok());
    extend_checksums(file, content_);
    for (const std::uint64_t at :
         {std::uint64_t{0}, std::uint64_t{kBlockBytes}, std::uint64_t{content_.size() - 1}}) {
        flip(at);
        EXPECT_EQ(read(file).error().code, ErrorCode::kChecksum) << at;
        EXPECT_EQ(verify_file(directory_, file).error().code, ErrorCode::kChecksum) << at;
        flip(at);
    }
    ASSERT_TRUE(read(file).ok());
    std::filesystem::resize_file(path(), content_.size() - 1);
    EXPECT_EQ(read(file).error().code, ErrorCode::kChecksum);
    file.checksums.pop_back();
    EXPECT_EQ(read(file).error().code, ErrorCode::kChecksum);
}

TEST_F(BlockFileTest, AppendsBlocksUnderAnUnusedName) {
    ASSERT_TRUE(write_durably(path() + "1", 0, content(1)).ok());
    std::uint64_t last_number = 0;
    SegmentManifest::File file{unused_file_name(directory_, "f", last_number), 0, {}};
    EXPECT_EQ(file.name, "f2");
    ASSERT_TRUE(append_blocks(directory_, file, content(kBlockBytes)).ok());
    ASSERT_TRUE(append_blocks(directory_, file, std::span(content_).subspan(kBlockBytes)).ok());
    EXPECT_EQ(checksum_file(directory_, file.name).value(), file);
    std::vector<std::byte> last(777);
    ASSERT_TRUE(read_verified(directory_, file, last, 2).ok());
    EXPECT_TRUE(std::equal(last.rbegin(), last.rend(), content_.rbegin()));
}

class FailSync final : public storage::FileObserver {
  public:
    int before(storage::FileStep step, const std::string&) override {
        return step == storage::FileStep::kSyncFile && fail ? EIO : 0;
    }
    void after(storage::FileStep, const std::string&) override {}
    bool fail = true;
};

TEST_F(BlockFileTest, FailedAppendRemovesTheFile) {
    SegmentManifest::File file{"f", 0, {}};
    FailSync observer;
    storage::install_file_observer(&observer);
    EXPECT_FALSE(append_blocks(directory_, file, content(100)).ok());
    storage::install_file_observer(nullptr);
    EXPECT_FALSE(storage::file_exists(path()));
}

TEST_F(BlockFileTest, MappedChunkPersistsAndSyncFailureIsSticky) {
    {
        MappedChunks chunks(path());
        const auto memory = chunks.chunk(0, 8192).value();
        std::copy_n(content_.begin(), memory.size(), memory.begin());
        ASSERT_TRUE(chunks.sync(0, memory, 0).ok());
        EXPECT_EQ(chunks.chunk(0, 8192).value().data(), memory.data());
        FailSync observer;
        storage::install_file_observer(&observer);
        EXPECT_EQ(chunks.sync(0, memory, 0).error().code, ErrorCode::kIo);
        observer.fail = false;
        EXPECT_EQ(chunks.sync(0, memory, 0).error().code, ErrorCode::kIo);
        storage::install_file_observer(nullptr);
    }
    MappedChunks again(path());
    const auto memory = again.chunk(0, 8192).value();
    EXPECT_TRUE(std::equal(memory.begin(), memory.end(), content_.begin()));
}

TEST_F(BlockFileTest, SyncWritesPagesThatHitAFullDisk) {
    MappedChunks chunks(path());
    const auto memory = chunks.chunk(0, 8192).value();
    std::copy_n(content_.begin(), 4096, memory.begin());
    // Simulate the signal that the kernel sends when a mapped write finds the disk full.
    siginfo_t info{};
    info.si_signo = SIGBUS;
    info.si_code = BUS_ADRERR;
    info.si_addr = &memory[5000];
    ASSERT_EQ(::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), SIGBUS, &info), 0);
    std::copy_n(content_.begin() + 4096, 2000, memory.begin() + 4096);
    const auto file = [this] { return storage::read_file(path() + "0").value(); };
    const auto* bytes = reinterpret_cast<const char*>(content_.data());
    EXPECT_EQ(file().substr(4096), std::string(4096, '\0'));
    // The durable prefix must not be rewritten, because memory may have lost it.
    memory[4500] = ~memory[4500];
    ASSERT_TRUE(chunks.sync(0, memory.first(6096), 5000).ok());
    EXPECT_EQ(file().substr(5000, 1096), std::string(bytes + 5000, 1096));
    EXPECT_EQ(file().substr(4096, 904), std::string(904, '\0'));
}

TEST(MappedChunksTest, LeavesMappingsForOtherUses) {
    EXPECT_EQ(MappedChunks::chunks_max(65'530), 61'434U);
    EXPECT_EQ(MappedChunks::chunks_max(1'000), 500U);
}

}  // namespace
}  // namespace qdrantd::segment
