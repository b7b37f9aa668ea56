// SPDX-License-Identifier: Apache-2.0
// Disk space that is set aside while plenty is free, so that a peer with a full disk can still open
// its metadata and commit a change, such as deleting a collection. The reserve consists of the
// files `spare-0` and `spare-1` in the storage directory, which are safe to delete.
// Usage: call maintain() before each metadata write. If a write still fails for lack of space, as
// it does under a quota that the file system does not report, call release_one() and retry.
// Thread safety: not thread-safe.
// Ownership: the files outlive the process.
// Errors: none. If the files cannot be created, there is no reserve.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace qdrantd::storage {

class MetadataReserve {
  public:
    static constexpr int kFileCount = 2;
    static constexpr std::uint64_t kFileBytes = std::uint64_t{8} << 20U;
    /// The free space below which a file is released, and above which the files are created.
    static constexpr std::uint64_t kReleaseBelowBytes = std::uint64_t{4} << 20U;
    static constexpr std::uint64_t kAcquireAboveBytes = std::uint64_t{128} << 20U;

    /// Tests override `free_bytes`, which reports the free space of the directory's file system.
    explicit MetadataReserve(std::string directory, std::function<std::uint64_t()> free_bytes = {});

    /// Acquires or releases the reserve according to the free space.
    void maintain();
    /// Deletes one file of the reserve. Returns false if none is left.
    bool release_one();

  private:
    [[nodiscard]] std::string path(int index) const;
    void acquire();

    const std::string directory_;
    const std::function<std::uint64_t()> free_bytes_;
};

}  // namespace qdrantd::storage
