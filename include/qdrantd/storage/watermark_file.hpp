// SPDX-License-Identifier: Apache-2.0
// A small file of a few numbers that is overwritten in place: two halves in sectors of their own,
// written in turn, each with its checksum, so that a torn write leaves the other whole.
// How to use: create() or open(), write() new numbers; persist() where even a power loss must not
// age them. Otherwise the kernel writes them when it likes: they may be old, never too new.
// Thread safety: none, but for persist(). Ownership: owns the descriptor. Errors: kNotFound when
// there is none, kChecksum when neither half is whole, kFormat for an unknown version, kIo.
// Bytes of a half, little endian: version (4), numbers (8 each), XXH3 of what is before (8).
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
    /// Those behind Layout::count are zero.
    using Values = std::array<std::uint64_t, kValuesMax>;

    struct Layout {
        std::uint32_t version = 1;
        std::size_t count = 1;  // 1 … kValuesMax
        std::size_t counter_index = 0;   // which number counts the writes; kept here
    };

    static Result<std::unique_ptr<WatermarkFile>> create(const std::string& path, const Layout& layout,
                                                    const Values& numbers);
    static Result<std::unique_ptr<WatermarkFile>> open(const std::string& path, const Layout& layout);
    ~WatermarkFile();
    WatermarkFile(const WatermarkFile&) = delete;
    WatermarkFile& operator=(const WatermarkFile&) = delete;

    [[nodiscard]] const Values& numbers() const { return numbers_; }
    /// The number of the turn in `numbers` is not looked at.
    Status write(Values numbers);
    Status persist();

  private:
    WatermarkFile(std::string path, const Layout& layout, int descriptor, const Values& numbers);

    const std::string path_;
    const Layout layout_;
    const int descriptor_;
    Values numbers_;
};

}  // namespace qdrantd::storage
