// SPDX-License-Identifier: Apache-2.0
// The codes of many rows, by slot, in blocks that never move. Rows that have codes without asking
// for them have coarse ones beside: half the memory to read, close enough to find the way through a
// graph. How to use: calibrate(), encode() slots, then read those that were encoded. Thread safety:
// encode() from any threads; readers of a slot after its encode() returned, by the caller's means.
// Ownership: owns the codes, borrows the rows.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>

#include <qdrantd/vector/page_arena.hpp>

#include "index/quantization/quantizer.hpp"

namespace qdrantd::index::hnsw {

class QuantizedVectors {
  public:
    /// How to read a code: side by side, for who reads one mostly reads both.
    struct CodeMetadata {
        CodeScale scale;
        CodeErrorBound bound;
    };
    /// REQUIRES: Quantizer::uses_quantization(options, codec).
    QuantizedVectors(const QuantizationOptions& options, const vec::VectorCodec& codec, const vec::VectorStorage& rows);
    QuantizedVectors(const QuantizedVectors&) = delete;
    QuantizedVectors& operator=(const QuantizedVectors&) = delete;

    [[nodiscard]] const QuantizationOptions& options() const { return options_; }
    [[nodiscard]] const Quantizer& quantizer() const { return quantizer_; }
    /// See Quantizer.
    bool calibrate(std::span<const Slot> sample);
    /// In place of calibrate(), by what quantizer().save() wrote.
    bool resume(ByteReader& in) { return quantizer_.resume(in); }
    /// The same rows with fewer bits; null where they would not do.
    [[nodiscard]] const QuantizedVectors* coarse() const { return coarse_.get(); }

    /// Codes the row of a slot, once. Throws std::bad_alloc.
    void encode(Slot slot);
    /// The same for a code that is known.
    void put(Slot slot, const std::byte* code, const CodeMetadata& code_metadata);
    /// Whether it was encoded, or is about to be.
    [[nodiscard]] bool has(Slot slot) const {
        return has_memory(slot) && taken(slot).load(std::memory_order_relaxed) != 0;
    }
    [[nodiscard]] const std::uint8_t* code(Slot slot) const {
        return reinterpret_cast<const std::uint8_t*>(block(slot)) + offset(slot) * quantizer_.bytes();
    }
    [[nodiscard]] const CodeMetadata& code_metadata(Slot slot) const {
        return reinterpret_cast<const CodeMetadata*>(block(slot) + metadata_offset_)[offset(slot)];
    }
    [[nodiscard]] const CodeScale& scale(Slot slot) const { return code_metadata(slot).scale; }
    /// out[i] = what the coder estimates for slots[i]. `kernel`: the coder's.
    void estimate(vec::KernelTable::CodeDotMany kernel, const QuantizedQuery& query, const Slot* slots,
                  std::size_t count, float* out) const noexcept;
    /// Whether the slot or one near it was encoded: then all above may be read.
    [[nodiscard]] bool has_memory(Slot slot) const { return block(slot) != nullptr; }
    [[nodiscard]] std::size_t bytes() const;
    /// Of these, where they are in files, which coarse ones are not: in the system's cache.
    [[nodiscard]] std::uint64_t cached() const { return arena_.cached(); }

  private:
    static constexpr std::uint32_t kBlockShift = 10;
    static constexpr std::size_t kBlockSlots = std::size_t{1} << kBlockShift;

    /// Makes room for the code of a slot. False: it has one, or is about to.
    bool claim(Slot slot);
    [[nodiscard]] std::atomic<std::uint8_t>& taken(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) + claimed_offset_)[offset(slot)];
    }
    static std::size_t offset(Slot slot) { return slot & (kBlockSlots - 1); }
    [[nodiscard]] std::byte* block(Slot slot) const {
        return blocks_[slot >> kBlockShift].load(std::memory_order_acquire);
    }

    const QuantizationOptions options_;
    const vec::VectorStorage& rows_;
    const vec::VectorCodec codec_;
    Quantizer quantizer_;
    const std::size_t metadata_offset_;
    const std::size_t claimed_offset_;   // a byte for each slot that is encoded or about to be
    vec::PageArena table_memory_;  // of blocks_: untouched entries cost nothing
    vec::PageArena arena_;
    std::atomic<std::byte*>* blocks_ = nullptr;
    std::atomic<std::size_t> count_{0};
    std::mutex grow_mutex_;  // guards the growth of blocks_
    std::unique_ptr<QuantizedVectors> coarse_;
};

}  // namespace qdrantd::index::hnsw
