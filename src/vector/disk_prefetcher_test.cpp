// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/disk_prefetcher.hpp>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::vec {
namespace {

constexpr std::size_t kBytes = std::size_t{4} << 20;
constexpr std::size_t kRow = 3072;

/// A mapped file of which memory has nothing.
class MappedFile {
  public:
    MappedFile() {
        const char* given = std::getenv("TEST_TMPDIR");
        std::string path = (given != nullptr ? std::string(given) : "/tmp") + "/rows-XXXXXX";
        file_ = ::mkstemp(path.data());
        ::unlink(path.c_str());
        const std::vector<char> content(kBytes, 'r');
        EXPECT_EQ(::write(file_, content.data(), kBytes), static_cast<ssize_t>(kBytes));
        ::fsync(file_);
        ::posix_fadvise(file_, 0, 0, POSIX_FADV_DONTNEED);
        void* memory = ::mmap(nullptr, kBytes, PROT_READ, MAP_SHARED, file_, 0);
        EXPECT_NE(memory, MAP_FAILED);
        bytes_ = {static_cast<const std::byte*>(memory), kBytes};
    }
    ~MappedFile() {
        ::munmap(const_cast<std::byte*>(bytes_.data()), kBytes);
        ::close(file_);
    }
    MappedFile(const MappedFile&) = delete;
    MappedFile& operator=(const MappedFile&) = delete;

    [[nodiscard]] std::span<const std::byte> row(std::size_t at) const {
        return bytes_.subspan(at, kRow);
    }
    [[nodiscard]] std::uint64_t cached() const { return cached_bytes(bytes_); }

  private:
    int file_ = -1;
    std::span<const std::byte> bytes_;
};

/// Reads a row that memory does not hold.
void wait_for_the_disk() {
    const MappedFile file;
    const DiskPrefetcher reads;
    EXPECT_EQ(file.row(kBytes / 2)[0], std::byte{'r'});
}

TEST(DiskPrefetcher, ReadsTheRowsAskedForAndNothingAround) {
    const MappedFile file;
    if (file.cached() != 0) GTEST_SKIP() << "this file system keeps its files in memory";
    wait_for_the_disk();
    {
        const DiskPrefetcher reads;
        ASSERT_TRUE(reads.from_disk());
        for (std::size_t at = 0; at < kBytes; at += kBytes / 8)
            reads.read_ahead(file.row(at));
        for (std::size_t at = 0; at < kBytes; at += kBytes / 8)
            EXPECT_EQ(file.row(at)[kRow - 1], std::byte{'r'});
    }
    EXPECT_LE(file.cached(), 8U * 8192);
}

TEST(DiskPrefetcher, AsksNoLongerOnceMemoryHasAll) {
    bool from_disk = true;
    for (int turn = 0; turn < 100'000 && from_disk; ++turn)
        from_disk = DiskPrefetcher().from_disk();
    EXPECT_FALSE(from_disk);
}

}  // namespace
}  // namespace qdrantd::vec
