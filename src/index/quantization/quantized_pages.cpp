// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/quantized_pages.hpp>

#include <algorithm>
#include <cstring>
#include <string>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/bytes.hpp>

#include "index/quantization/page_reader.hpp"

namespace qdrantd::index {
namespace hnsw {
namespace {

constexpr std::uint32_t kVersion = 1;

/// A page has three arrays with one entry per slot: presence flags, code metadata, and codes.
struct Layout {
    explicit Layout(const QuantizedVectors& codes)
        : code_bytes(codes.quantizer().bytes()),
          slots(QuantizedPages::kBytes /
                (1 + sizeof(QuantizedVectors::CodeMetadata) + code_bytes)) {}
    [[nodiscard]] std::size_t code_metadata(std::size_t i) const {
        return slots + i * sizeof(QuantizedVectors::CodeMetadata);
    }
    [[nodiscard]] std::size_t code(std::size_t i) const {
        return code_metadata(slots) + i * code_bytes;
    }

    const std::size_t code_bytes;
    const std::size_t slots;
};

}  // namespace

std::size_t slots_per_page(const QuantizedVectors& codes) { return Layout(codes).slots; }

std::optional<std::size_t> read_first_page(const SavedQuantizedPages& saved,
                                           QuantizedVectors& codes) {
    std::vector<std::byte> page(QuantizedPages::kBytes);
    if (saved.count() == 0 || !saved.read(0, page)) return std::nullopt;
    ByteReader in({reinterpret_cast<const char*>(page.data()), page.size()});
    if (in.u32() != kVersion) return std::nullopt;
    const std::size_t calibration_size = in.u32();
    if (calibration_size == 0 || !codes.resume(in)) return std::nullopt;
    return calibration_size;
}

void read_page(const SavedQuantizedPages& saved, std::size_t number, QuantizedVectors& codes,
               const std::function<bool(Slot)>& wanted) {
    QD_ASSERT(number > 0);
    const Layout layout(codes);
    std::vector<std::byte> page(QuantizedPages::kBytes);
    if (!saved.read(number, page)) return;
    const auto first = static_cast<Slot>((number - 1) * layout.slots);
    for (std::size_t i = 0; i < layout.slots; ++i) {
        const auto slot = static_cast<Slot>(first + i);
        if (page[i] == std::byte{0} || !wanted(slot)) continue;
        QuantizedVectors::CodeMetadata code_metadata;
        std::memcpy(&code_metadata, page.data() + layout.code_metadata(i), sizeof(code_metadata));
        codes.put(slot, page.data() + layout.code(i), code_metadata);
    }
}

}  // namespace hnsw

std::size_t QuantizedPages::complete_pages(Slot end) const {
    return 1 + end / slots_per_page(*codes_);
}

void QuantizedPages::write(std::size_t number, std::span<std::byte> page) const {
    QD_ASSERT(page.size() == kBytes);
    std::fill(page.begin(), page.end(), std::byte{0});
    if (number == 0) {
        std::string bytes;
        ByteWriter out(bytes);
        out.u32(hnsw::kVersion);
        out.u32(static_cast<std::uint32_t>(calibration_size_));
        codes_->quantizer().save(out);
        QD_ASSERT(bytes.size() <= kBytes);
        std::memcpy(page.data(), bytes.data(), bytes.size());
        return;
    }
    const hnsw::Layout layout(*codes_);
    const auto first = static_cast<Slot>((number - 1) * layout.slots);
    for (std::size_t i = 0; i < layout.slots; ++i) {
        const auto slot = static_cast<Slot>(first + i);
        if (!codes_->has(slot)) continue;
        page[i] = std::byte{1};
        std::memcpy(page.data() + layout.code_metadata(i), &codes_->code_metadata(slot),
                    sizeof(hnsw::QuantizedVectors::CodeMetadata));
        std::memcpy(page.data() + layout.code(i), codes_->code(slot), layout.code_bytes);
    }
}

}  // namespace qdrantd::index
