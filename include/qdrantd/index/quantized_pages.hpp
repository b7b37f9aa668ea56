// SPDX-License-Identifier: Apache-2.0
// The persistent form of an explicitly configured quantization (quantization_options.hpp), in pages
// of 1 MiB. Page 0 holds the calibration, and each later page holds the codes of consecutive slots.
// The format is described in docs/formats/vector-chunks.md.
//
// How to use: HnswIndex::quantized_pages() exports the pages, and HnswIndex::load() imports them.
// Thread safety: all methods are thread-safe. Ownership: shares the quantized vectors.
// Invariants: a page never changes once all of its slots have been inserted.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::index {

namespace hnsw {
class QuantizedVectors;
}

class QuantizedPages {
  public:
    static constexpr std::size_t kBytes = std::size_t{1} << 20;

    /// `calibration_size` is the number of vectors that existed at calibration.
    QuantizedPages(std::shared_ptr<const hnsw::QuantizedVectors> codes,
                   std::size_t calibration_size)
        : codes_(std::move(codes)), calibration_size_(calibration_size) {}

    /// Returns the number of pages that are complete once all slots below `end` are inserted.
    [[nodiscard]] std::size_t complete_pages(Slot end) const;
    /// Fills `page`, which has kBytes bytes.
    void write(std::size_t number, std::span<std::byte> page) const;

  private:
    const std::shared_ptr<const hnsw::QuantizedVectors> codes_;
    const std::size_t calibration_size_;
};

/// The source from which an index reads previously saved pages.
class SavedQuantizedPages {
  public:
    virtual ~SavedQuantizedPages() = default;
    [[nodiscard]] virtual std::size_t count() const = 0;
    /// Fills `page`, which has QuantizedPages::kBytes bytes. Returns false if the page is missing
    /// or corrupt. May be called concurrently.
    [[nodiscard]] virtual bool read(std::size_t number, std::span<std::byte> page) const = 0;
};

}  // namespace qdrantd::index
