// SPDX-License-Identifier: Apache-2.0
// Stores the word count of each document in two bytes. Counts below 8192 are exact, and larger ones
// keep their 13 leading bits.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "index/text/posting_list.hpp"

namespace qdrantd::index {

class DocumentLengths {
  public:
    /// Returns 0 for a document without words.
    [[nodiscard]] std::uint32_t of(Document document) const {
        if (document >= codes_.size()) return 0;
        const std::uint32_t code = codes_[document];
        if (code < kExact) return code;
        const auto shift = code / kHalf - 1;
        return (code - kHalf * shift) << shift;
    }
    void set(Document document, std::uint32_t length) {
        if (document >= codes_.size()) {
            if (length == 0) return;
            codes_.resize(document + std::size_t{1});
        }
        codes_[document] = code_of(length);
    }
    [[nodiscard]] std::size_t bytes() const { return codes_.capacity() * sizeof(std::uint16_t); }

    static constexpr std::uint32_t kLongest = 8191U << 14;

  private:
    static constexpr std::uint32_t kExact = 8192;
    static constexpr std::uint32_t kHalf = kExact / 2;

    static std::uint16_t code_of(std::uint32_t length) {
        if (length < kExact) return static_cast<std::uint16_t>(length);
        if (length > kLongest) length = kLongest;
        const auto shift = static_cast<std::uint32_t>(std::bit_width(length)) - 13;
        return static_cast<std::uint16_t>(kHalf * shift + (length >> shift));
    }

    std::vector<std::uint16_t> codes_;
};

}  // namespace qdrantd::index
