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

/// A mapped file that is not in the page cache.
class MappedFile {
  public:
    MappedFile() {
        const char* configured = std::getenv("TEST_TMPDIR");
        std::string path =
            (configured != nullptr ? std::string(configured) : "/tmp") + "/rows-XXXXXX";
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

void cause_major_fault() {
    const MappedFile file;
    const DiskPrefetcher prefetcher;
    EXPECT_EQ(file.row(kBytes / 2)[0], std::byte{'r'});
}

TEST(DiskPrefetcher, ReadsOnlyTheRequestedVectors) {
    const MappedFile file;
    if (file.cached() != 0) GTEST_SKIP() << "this file system keeps its files in memory";
    cause_major_fault();
    {
        const DiskPrefetcher prefetcher;
        ASSERT_TRUE(prefetcher.from_disk());
        for (std::size_t at = 0; at < kBytes; at += kBytes / 8)
            prefetcher.read_ahead(file.row(at));
        for (std::size_t at = 0; at < kBytes; at += kBytes / 8)
            EXPECT_EQ(file.row(at)[kRow - 1], std::byte{'r'});
    }
    EXPECT_LE(file.cached(), 8U * 8192);
}

TEST(DiskPrefetcher, StopsPrefetchingWithoutMajorFaults) {
    bool from_disk = true;
    for (int batch = 0; batch < 100'000 && from_disk; ++batch)
        from_disk = DiskPrefetcher().from_disk();
    EXPECT_FALSE(from_disk);
}

}  // namespace
}  // namespace qdrantd::vec
