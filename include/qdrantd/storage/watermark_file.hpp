// SPDX-License-Identifier: Apache-2.0
// A small file of a few integers that is overwritten in place. It has two checksummed halves in
// separate sectors, which are written alternately, so a torn write leaves the other half intact.
// Usage: create() or open() the file and write() new values. Until persist(), a power loss may
// revert to older values, but never yields values that were not written.
// Thread safety: only persist() may run concurrently with other calls.
// Errors: kNotFound if the file is missing, kChecksum if both halves are corrupt, kFormat for an
// unknown version, and kIo.
// Format of a half, in little-endian: version (4 bytes), values (8 each), XXH3 of these (8).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::storage {

class WatermarkFile {
  public:
    static constexpr std::size_t kValuesMax = 4;
    /// The elements from Layout::count on are zero.
    using Values = std::array<std::uint64_t, kValuesMax>;

    struct Layout {
        std::uint32_t version = 1;
        std::size_t count = 1;  // 1 … kValuesMax
        /// The index of the value that WatermarkFile uses to count writes.
        std::size_t counter_index = 0;
    };

    static Result<std::unique_ptr<WatermarkFile>> create(const std::string& path,
                                                         const Layout& layout,
                                                         const Values& values);
    static Result<std::unique_ptr<WatermarkFile>> open(const std::string& path,
                                                       const Layout& layout);
    ~WatermarkFile();
    WatermarkFile(const WatermarkFile&) = delete;
    WatermarkFile& operator=(const WatermarkFile&) = delete;

    [[nodiscard]] const Values& values() const { return values_; }
    /// The element at Layout::counter_index is ignored.
    Status write(Values values);
    Status persist();

  private:
    WatermarkFile(std::string path, const Layout& layout, int descriptor, const Values& values);

    const std::string path_;
    const Layout layout_;
    const int descriptor_;
    Values values_;
};

}  // namespace qdrantd::storage
