// SPDX-License-Identifier: Apache-2.0
// Room on the disk that is taken while there is plenty, for the moment when there is none: to open
// the metadata and to write a change of it, such as the deletion of a collection, which makes room
// again. Files `spare-0`, `spare-1` in the storage folder; anybody may remove them. How to use:
// maintain() before each such write; release_one() where one was refused, which shows quotas that the disk
// does not tell of, and try again. Thread safety: one thread at a time. Ownership: the files stay
// when the process ends. Errors: none; where the files cannot be made there is no spare room.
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
    /// A part is given back when less is free than the one, and taken while more is than the other.
    static constexpr std::uint64_t kReleaseBelowBytes = std::uint64_t{4} << 20U;
    static constexpr std::uint64_t kAcquireAboveBytes = std::uint64_t{128} << 20U;

    /// `free_bytes`: of the disk below the folder; given by tests.
    explicit MetadataReserve(std::string directory, std::function<std::uint64_t()> free_bytes = {});

    /// Takes or gives back as the free room on the disk asks for.
    void maintain();
    /// Gives one part back. False: there is none.
    bool release_one();

  private:
    [[nodiscard]] std::string path(int part) const;
    void acquire();

    const std::string directory_;
    const std::function<std::uint64_t()> free_bytes_;
};

}  // namespace qdrantd::storage
