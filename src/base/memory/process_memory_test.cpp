// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/process_memory.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>
#include <memory>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

constexpr std::size_t kMappedBytes = std::size_t{32} << 20;

/// How much resident_memory() grows while every page of a new mapping is written.
std::int64_t growth_by_mapping(int flags, int file) {
    void* mapping = ::mmap(nullptr, kMappedBytes, PROT_READ | PROT_WRITE, flags, file, 0);
    EXPECT_NE(mapping, MAP_FAILED);
    const auto before = static_cast<std::int64_t>(resident_memory());
    for (std::size_t at = 0; at < kMappedBytes; at += 4096)
        static_cast<volatile char*>(mapping)[at] = 1;
    const auto after = static_cast<std::int64_t>(resident_memory());
    ::munmap(mapping, kMappedBytes);
    return after - before;
}

TEST(ResidentMemory, CountsAnonymousPagesButNotMappedFiles) {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::tmpfile(), std::fclose);
    ASSERT_NE(file, nullptr);
    ASSERT_EQ(::ftruncate(::fileno(file.get()), kMappedBytes), 0);
    // The two are compared, because sanitizers add anonymous shadow memory to both.
    const auto by_file = growth_by_mapping(MAP_SHARED, ::fileno(file.get()));
    const auto anonymous = growth_by_mapping(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    EXPECT_GT(anonymous - by_file, static_cast<std::int64_t>(kMappedBytes / 2));
}

}  // namespace
}  // namespace qdrantd
