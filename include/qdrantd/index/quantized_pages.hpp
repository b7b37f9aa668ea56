// SPDX-License-Identifier: Apache-2.0
// The codes that a collection asked for (quantization_options.hpp), as files keep them: in pages of 1 MiB.
// The first says how rows are coded, each other one has the codes of the next slots. How to use:
// HnswIndex::quantized_pages() shows them; HnswIndex::load() takes them back. Thread safety: all
// methods. Ownership: shares the codes. Invariants: a page whose slots were all inserted never
// changes. Format: docs/formats/vector-chunks.md.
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

    /// `calibration_size`: so many rows were there when the way to code them was chosen.
    QuantizedPages(std::shared_ptr<const hnsw::QuantizedVectors> codes, std::size_t calibration_size)
        : codes_(std::move(codes)), calibration_size_(calibration_size) {}

    /// Pages that are complete once all slots below `floor` were inserted.
    [[nodiscard]] std::size_t whole(Slot floor) const;
    /// Fills `page`, of kBytes.
    void write(std::size_t number, std::span<std::byte> page) const;

  private:
    const std::shared_ptr<const hnsw::QuantizedVectors> codes_;
    const std::size_t calibration_size_;
};

/// Where an index finds such pages again.
class SavedQuantizedPages {
  public:
    virtual ~SavedQuantizedPages() = default;
    [[nodiscard]] virtual std::size_t count() const = 0;
    /// Fills `page`, of QuantizedPages::kBytes. False: it is not there, or damaged. From any threads at
    /// once.
    [[nodiscard]] virtual bool read(std::size_t number, std::span<std::byte> page) const = 0;
};

}  // namespace qdrantd::index
