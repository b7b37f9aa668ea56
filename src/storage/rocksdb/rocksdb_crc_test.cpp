// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/rocksdb_crc.hpp"

#include <dlfcn.h>

#include <string>

#include <gtest/gtest.h>

extern "C" std::uint32_t qdrantd_rocksdb_crc(std::uint32_t crc, const char* data, std::size_t size);

namespace qdrantd::storage {
namespace {

using Extend = std::uint32_t (*)(std::uint32_t, const char*, std::size_t);
constexpr const char* kSymbol = "_ZN7rocksdb6crc32c6ExtendEjPKcm";

// The test vectors are from RFC 3720, appendix B.4.
TEST(RocksdbCrc, MatchesStandardTestVectors) {
    const std::string zeros(32, '\0');
    const std::string ones(32, '\xff');
    EXPECT_EQ(rocksdb::crc32c::Extend(0, zeros.data(), zeros.size()), 0x8a9136aaU);
    EXPECT_EQ(rocksdb::crc32c::Extend(0, ones.data(), ones.size()), 0x62a8ab43U);
    EXPECT_EQ(rocksdb::crc32c::Extend(0, "123456789", 9), 0xe3069283U);
    EXPECT_EQ(rocksdb::crc32c::Extend(rocksdb::crc32c::Extend(0, "1234", 4), "56789", 5),
              0xe3069283U);
}

TEST(RocksdbCrc, OverridesAndMatchesTheLibraryFunction) {
    EXPECT_EQ(&rocksdb::crc32c::Extend, &qdrantd_rocksdb_crc);
    if (dlsym(RTLD_NEXT, kSymbol) != nullptr) {
        // The shared library resolves the symbol through the dynamic linker.
        EXPECT_EQ(dlsym(RTLD_DEFAULT, kSymbol), reinterpret_cast<void*>(&qdrantd_rocksdb_crc));
    }
    void* library = dlopen("librocksdb.so", RTLD_NOW | RTLD_LOCAL);
    ASSERT_NE(library, nullptr) << dlerror();
    void* original = dlsym(library, kSymbol);
    ASSERT_NE(original, nullptr) << "RocksDB has renamed the function";
    ASSERT_NE(original, reinterpret_cast<void*>(&qdrantd_rocksdb_crc));
    std::string text;
    for (int i = 0; i < 300; ++i) {
        EXPECT_EQ(rocksdb::crc32c::Extend(7, text.data(), text.size()),
                  reinterpret_cast<Extend>(original)(7, text.data(), text.size()));
        text.push_back(static_cast<char>(i * 37));
    }
}

}  // namespace
}  // namespace qdrantd::storage
