// SPDX-License-Identifier: Apache-2.0
// An open index or vector file, which is read and written at explicit offsets.
// Errors: those of storage::file_error().
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd::index {

class FileHandle {
  public:
    /// `flags` are those of open(2).
    static Result<FileHandle> open(const std::string& path, int flags);
    FileHandle(FileHandle&& other) noexcept
        : descriptor_(std::exchange(other.descriptor_, -1)), path_(std::move(other.path_)) {}
    ~FileHandle();

    [[nodiscard]] int descriptor() const { return descriptor_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    /// Fills `target`, or reads up to the end of the file. Returns the number of bytes read.
    Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> target) const;
    Status write_at(std::uint64_t offset, std::span<const std::byte> bytes) const;

  private:
    FileHandle(int descriptor, std::string path)
        : descriptor_(descriptor), path_(std::move(path)) {}

    int descriptor_;
    std::string path_;
};

}  // namespace qdrantd::index
