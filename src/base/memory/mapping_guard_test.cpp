// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/mapping_guard.hpp>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

constexpr std::size_t kPage = 4096;
constexpr std::size_t kPages = 8;

/// A file of pages, each full of its number plus one, mapped for reading and writing.
class MappedFile {
  public:
    MappedFile() : path_(::testing::TempDir() + "/file_pages_test_XXXXXX") {
        file_ = ::mkstemp(path_.data());
        for (std::size_t page = 0; page < kPages; ++page) {
            const std::string bytes(kPage, static_cast<char>(page + 1));
            EXPECT_EQ(::write(file_, bytes.data(), kPage), static_cast<ssize_t>(kPage));
        }
        void* const memory =
            ::mmap(nullptr, kPages * kPage, PROT_READ | PROT_WRITE, MAP_SHARED, file_, 0);
        EXPECT_NE(memory, MAP_FAILED);
        bytes_ = {static_cast<std::byte*>(memory), kPages * kPage};
    }
    ~MappedFile() {
        ::munmap(bytes_.data(), bytes_.size());
        ::close(file_);
        ::unlink(path_.c_str());
    }
    MappedFile(const MappedFile&) = delete;
    MappedFile& operator=(const MappedFile&) = delete;

    /// Pages behind the end of a file are not to be had, as those that a disk refuses.
    void cut(std::size_t pages) const {
        EXPECT_EQ(::ftruncate(file_, static_cast<off_t>(pages * kPage)), 0);
    }
    [[nodiscard]] int file() const { return file_; }
    [[nodiscard]] std::span<std::byte> bytes() const { return bytes_; }
    [[nodiscard]] int at(std::size_t page) const {
        return std::to_integer<int>(*static_cast<volatile std::byte*>(&bytes_[page * kPage]));
    }
    void put(std::size_t page, std::size_t offset, int value) const {
        *static_cast<volatile std::byte*>(&bytes_[page * kPage + offset]) =
            static_cast<std::byte>(value);
    }
    [[nodiscard]] int in_file(std::size_t page) const {
        char byte = 0;
        EXPECT_EQ(::pread(file_, &byte, 1, static_cast<off_t>(page * kPage)), 1);
        return byte;
    }

  private:
    std::string path_;
    int file_ = -1;
    std::span<std::byte> bytes_;
};

/// What the system sends for a write without room; a process may send it to itself.
void refuse_write(const std::byte* address) {
    siginfo_t info{};
    info.si_signo = SIGBUS;
    info.si_code = BUS_ADRERR;
    info.si_addr = const_cast<std::byte*>(address);
    EXPECT_EQ(::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), SIGBUS, &info), 0);
}

TEST(FilePagesTest, APageThatIsNotToBeHadIsReadAsZerosAndCountsAsLost) {
    const MappedFile file;
    {
        const MappingGuard cover(file.bytes(), "/data/a");
        const MappingGuard other(std::span(file.bytes()).first(0), "/data/b");
        EXPECT_EQ(file.at(5), 6);
        file.cut(4);
        EXPECT_TRUE(check_mapped_pages("/data/a").ok());
        EXPECT_EQ(file.at(5), 0);
        EXPECT_EQ(file.at(3), 4);
        EXPECT_EQ(check_mapped_pages("/data/a").error().code, ErrorCode::kIo);
        EXPECT_TRUE(check_mapped_pages("/data/b").ok());
    }
    // Whoever maps it anew begins anew.
    EXPECT_TRUE(check_mapped_pages("/data/a").ok());
}

TEST(FilePagesTest, AWriteWithoutRoomGoesToMemory) {
    const MappedFile file;
    const MappingGuard cover(file.bytes(), "/data/a");
    EXPECT_FALSE(is_detached(file.bytes()));
    refuse_write(&file.bytes()[2 * kPage + 7]);
    EXPECT_EQ(file.at(2), 3);
    file.put(2, 0, 99);
    EXPECT_EQ(file.at(2), 99);
    EXPECT_EQ(file.in_file(2), 3);
    EXPECT_TRUE(is_detached(file.bytes().subspan(0, kPage)));
    EXPECT_TRUE(check_mapped_pages("/data/a").ok());
    // Another thread was told the same before the page was replaced.
    refuse_write(&file.bytes()[2 * kPage]);
    EXPECT_EQ(file.at(2), 99);
    file.put(3, 0, 98);
    EXPECT_EQ(file.in_file(3), 98);
}

TEST(FilePagesTest, AHeapKeepsWhatThreadsWriteWhilePagesLeaveItsFile) {
    const MappedFile file;
    const auto cover = MappingGuard::for_heap(file.bytes(), file.file());
    file.put(1, 1, 77);
    std::vector<std::thread> writers;
    for (std::size_t writer = 0; writer < 4; ++writer) {
        writers.emplace_back([&file, writer] {
            for (std::size_t i = 2 + writer; i < kPage; i += 4) {
                if (i > kPage / 2 && i < kPage / 2 + 5) refuse_write(&file.bytes()[kPage + i]);
                file.put(1, i, 55);
            }
        });
    }
    for (auto& writer : writers)
        writer.join();
    const auto page = file.bytes().subspan(kPage, kPage);
    EXPECT_EQ(std::to_integer<int>(page[0]), 2);
    EXPECT_EQ(std::to_integer<int>(page[1]), 77);
    EXPECT_EQ(std::count(page.begin() + 2, page.end(), std::byte{55}),
              static_cast<std::ptrdiff_t>(kPage - 2));
}

TEST(FilePagesDeathTest, OtherBusErrorsEndTheProcessAsEver) {
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    const auto touch_uncovered = [] {
        const MappedFile file;
        const MappedFile other;
        const MappingGuard cover(other.bytes(), "/data/a");
        file.cut(1);
        std::_Exit(file.at(2));
    };
    EXPECT_EXIT(touch_uncovered(), ::testing::KilledBySignal(SIGBUS), "");
    const auto lose_heap = [] {
        const MappedFile file;
        const auto cover = MappingGuard::for_heap(file.bytes(), file.file());
        file.cut(1);
        std::_Exit(file.at(2));
    };
    EXPECT_EXIT(lose_heap(), ::testing::KilledBySignal(SIGBUS), "did not give back memory");
    const auto be_sent_one = [] {
        const MappedFile file;
        const MappingGuard cover(file.bytes(), "/data/a");
        std::raise(SIGBUS);
        std::_Exit(0);
    };
    EXPECT_EXIT(be_sent_one(), ::testing::KilledBySignal(SIGBUS), "");
}

}  // namespace
}  // namespace qdrantd
