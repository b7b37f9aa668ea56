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

/// A file that is mapped for reading and writing. Page i is filled with the byte i + 1.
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

    /// Accessing a page past the end of the file raises SIGBUS, as an unreadable page does.
    void truncate_to(std::size_t pages) const {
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

/// Raises the signal that the kernel sends for a write to a mapping on a full disk.
void raise_write_fault(const std::byte* address) {
    siginfo_t info{};
    info.si_signo = SIGBUS;
    info.si_code = BUS_ADRERR;
    info.si_addr = const_cast<std::byte*>(address);
    EXPECT_EQ(::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), SIGBUS, &info), 0);
}

TEST(MappingGuardTest, UnreadablePageReadsAsZerosAndIsReportedLost) {
    const MappedFile file;
    {
        const MappingGuard guard(file.bytes(), "/data/a");
        const MappingGuard other(std::span(file.bytes()).first(0), "/data/b");
        EXPECT_EQ(file.at(5), 6);
        file.truncate_to(4);
        EXPECT_TRUE(check_mapped_pages("/data/a").ok());
        EXPECT_EQ(file.at(5), 0);
        EXPECT_EQ(file.at(3), 4);
        EXPECT_EQ(check_mapped_pages("/data/a").error().code, ErrorCode::kIo);
        EXPECT_TRUE(check_mapped_pages("/data/b").ok());
    }
    // Destroying the guard clears the error.
    EXPECT_TRUE(check_mapped_pages("/data/a").ok());
}

TEST(MappingGuardTest, WriteToFullDiskGoesToAnonymousMemory) {
    const MappedFile file;
    const MappingGuard guard(file.bytes(), "/data/a");
    EXPECT_FALSE(is_detached(file.bytes()));
    raise_write_fault(&file.bytes()[2 * kPage + 7]);
    EXPECT_EQ(file.at(2), 3);
    file.put(2, 0, 99);
    EXPECT_EQ(file.at(2), 99);
    EXPECT_EQ(file.in_file(2), 3);
    EXPECT_TRUE(is_detached(file.bytes().subspan(0, kPage)));
    EXPECT_TRUE(check_mapped_pages("/data/a").ok());
    // A second thread faulted on the same page before it was replaced.
    raise_write_fault(&file.bytes()[2 * kPage]);
    EXPECT_EQ(file.at(2), 99);
    file.put(3, 0, 98);
    EXPECT_EQ(file.in_file(3), 98);
}

TEST(MappingGuardTest, HeapKeepsConcurrentWritesWhilePagesAreDetached) {
    const MappedFile file;
    const auto guard = MappingGuard::for_heap(file.bytes(), file.file());
    file.put(1, 1, 77);
    std::vector<std::thread> writers;
    for (std::size_t writer = 0; writer < 4; ++writer) {
        writers.emplace_back([&file, writer] {
            for (std::size_t i = 2 + writer; i < kPage; i += 4) {
                if (i > kPage / 2 && i < kPage / 2 + 5) raise_write_fault(&file.bytes()[kPage + i]);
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

TEST(MappingGuardDeathTest, OtherBusErrorsTerminateTheProcess) {
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    const auto touch_unguarded = [] {
        const MappedFile file;
        const MappedFile other;
        const MappingGuard guard(other.bytes(), "/data/a");
        file.truncate_to(1);
        std::_Exit(file.at(2));
    };
    EXPECT_EXIT(touch_unguarded(), ::testing::KilledBySignal(SIGBUS), "");
    const auto lose_heap = [] {
        const MappedFile file;
        const auto guard = MappingGuard::for_heap(file.bytes(), file.file());
        file.truncate_to(1);
        std::_Exit(file.at(2));
    };
    EXPECT_EXIT(lose_heap(), ::testing::KilledBySignal(SIGBUS), "failed to read a page");
    const auto raise_signal = [] {
        const MappedFile file;
        const MappingGuard guard(file.bytes(), "/data/a");
        std::raise(SIGBUS);
        std::_Exit(0);
    };
    EXPECT_EXIT(raise_signal(), ::testing::KilledBySignal(SIGBUS), "");
}

}  // namespace
}  // namespace qdrantd
