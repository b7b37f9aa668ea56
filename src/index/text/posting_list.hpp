// SPDX-License-Identifier: Apache-2.0
// The posting list of one word: its documents in ascending order, each with its term frequency. The
// list is packed in blocks, so that a frequent word takes two to three bytes per document and
// searches can skip blocks by their bounds.
// How to use: call add() and remove() as texts change. Read with block_at() and unpack().
// Units: a document is a slot or the row of an array element.
// Invariants: a block has between 1 and kBlockDocuments documents.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <roaring/roaring.hh>

namespace qdrantd::index {

using Document = std::uint32_t;

class PostingList {
  public:
    static constexpr std::size_t kBlockDocuments = 256;
    /// Term frequencies saturate at this value.
    static constexpr std::uint32_t kCountMax = UINT16_MAX;

    [[nodiscard]] std::uint32_t size() const { return size_; }
    /// Adds or replaces a document. `count` is at least 1, and `length` updates the block's bounds.
    void add(Document document, std::uint32_t count, std::uint32_t length);
    void remove(Document document);
    /// Returns 0 if the document lacks the word.
    [[nodiscard]] std::uint32_t count_of(Document document) const;
    [[nodiscard]] Roaring to_bitmap() const;
    /// These two return the `documents` that have the word, and their number.
    [[nodiscard]] Roaring common_with(const Roaring& documents) const;
    [[nodiscard]] std::uint64_t count_in(const Roaring& documents) const;
    /// The heap memory of the list.
    [[nodiscard]] std::size_t heap_bytes() const {
        return blocks_.capacity() * sizeof(Block) + packed_bytes_;
    }

    /// A decoded block.
    struct Unpacked {
        std::size_t size = 0;
        std::array<Document, kBlockDocuments> documents;
        std::array<std::uint16_t, kBlockDocuments> counts;
    };
    /// Bounds that hold for all documents of a block. Removals do not tighten the last two.
    struct Bounds {
        Document first = 0, last = 0;
        std::uint32_t count_max = 0;  // The largest term frequency.
        std::uint32_t shortest = 0;   // The smallest document length.
    };
    [[nodiscard]] std::size_t blocks() const { return blocks_.size(); }
    [[nodiscard]] const Bounds& bounds(std::size_t block) const { return blocks_[block].bounds; }
    /// Returns the first block from `from` on that ends at or after `document`, or blocks().
    [[nodiscard]] std::size_t block_at(Document document, std::size_t from = 0) const;
    void unpack(std::size_t block, Unpacked& out) const;

  private:
    struct Block {
        Bounds bounds;
        std::uint16_t size = 0;
        std::uint8_t step_bytes = 1;      // Bytes per document, relative to the first: 1, 2 or 4.
        std::uint8_t count_bytes = 0;     // Bytes per count: 1 or 2, or 0 if all counts are 1.
        std::vector<std::uint8_t> bytes;  // All documents, followed by all counts.
    };

    void pack(std::size_t block, const Unpacked& from);
    template <typename Visit>
    void each_common(const Roaring& documents, Visit visit) const;

    std::vector<Block> blocks_;
    std::size_t packed_bytes_ = 0;
    std::uint32_t size_ = 0;
};

}  // namespace qdrantd::index
