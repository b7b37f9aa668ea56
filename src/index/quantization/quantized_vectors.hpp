// SPDX-License-Identifier: Apache-2.0
// The quantized vectors of a field, addressed by slot and stored in blocks that never move.
// Automatic quantization also keeps coarse 4-bit codes, which halve the memory traffic and are
// accurate enough to navigate a graph.
// How to use: calibrate(), encode() slots, then read the slots that were encoded.
// Thread safety: encode() may be called concurrently. The caller must ensure that a slot is read
// only after its encode() has returned.
// Ownership: owns the codes and borrows the vector storage.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <qdrantd/vector/page_arena.hpp>

#include "index/quantization/quantizer.hpp"

namespace qdrantd::index::hnsw {

class QuantizedVectors {
  public:
    /// The scale and the error bound are adjacent because they are usually read together.
    struct CodeMetadata {
        CodeScale scale;
        CodeErrorBound bound;
    };
    /// REQUIRES: Quantizer::uses_quantization(options, codec).
    QuantizedVectors(const QuantizationOptions& options, const vec::VectorCodec& codec,
                     const vec::VectorStorage& rows);
    QuantizedVectors(const QuantizedVectors&) = delete;
    QuantizedVectors& operator=(const QuantizedVectors&) = delete;

    [[nodiscard]] const QuantizationOptions& options() const { return options_; }
    [[nodiscard]] const Quantizer& quantizer() const { return quantizer_; }
    /// See Quantizer::calibrate().
    bool calibrate(std::span<const Slot> sample);
    /// Restores the calibration that quantizer().save() wrote, instead of calling calibrate().
    bool resume(ByteReader& in) { return quantizer_.resume(in); }
    /// Adopts the calibration of `source`, instead of calling calibrate(). Returns false if the two
    /// were configured differently.
    bool copy_calibration(const QuantizedVectors& source);
    /// Returns the same vectors with fewer bits, or null if those would be too imprecise.
    [[nodiscard]] const QuantizedVectors* coarse() const { return coarse_.get(); }

    /// Quantizes the vector of a slot unless that has been done. Throws std::bad_alloc.
    void encode(Slot slot);
    /// Like encode(), but stores an existing code.
    void put(Slot slot, const std::byte* code, const CodeMetadata& code_metadata);
    /// Like encode(), for the vector that `source` has at `from`. REQUIRES: copy_calibration().
    void copy_code(Slot slot, const QuantizedVectors& source, Slot from);
    /// Whether the slot has been encoded or is being encoded.
    [[nodiscard]] bool has(Slot slot) const {
        return has_memory(slot) && claimed(slot).load(std::memory_order_relaxed) != 0;
    }
    [[nodiscard]] const std::uint8_t* code(Slot slot) const {
        return reinterpret_cast<const std::uint8_t*>(block(slot)) +
               offset(slot) * quantizer_.bytes();
    }
    [[nodiscard]] const CodeMetadata& code_metadata(Slot slot) const {
        return reinterpret_cast<const CodeMetadata*>(block(slot) + metadata_offset_)[offset(slot)];
    }
    [[nodiscard]] const CodeScale& scale(Slot slot) const { return code_metadata(slot).scale; }
    /// Sets out[i] to the estimated similarity of slots[i]. `kernel` is quantizer().kernel().
    void estimate(vec::KernelTable::CodeDotMany kernel, const QuantizedQuery& query,
                  const Slot* slots, std::size_t count, float* out) const noexcept;
    /// Whether the slot's block is allocated, which makes the accessors above safe to call.
    [[nodiscard]] bool has_memory(Slot slot) const { return block(slot) != nullptr; }
    [[nodiscard]] std::size_t bytes() const;
    /// The bytes of file-backed codes in the page cache. Coarse codes are never file-backed.
    [[nodiscard]] std::uint64_t cached() const { return arena_.cached(); }
    /// The memory of the codes, including the coarse ones.
    [[nodiscard]] std::vector<vec::PageArena*> arenas();

  private:
    static constexpr std::uint32_t kBlockShift = 10;
    static constexpr std::size_t kBlockSlots = std::size_t{1} << kBlockShift;

    /// Allocates space for the code of a slot. Returns false if the slot was already claimed.
    bool claim(Slot slot);
    [[nodiscard]] std::atomic<std::uint8_t>& claimed(Slot slot) const {
        return reinterpret_cast<std::atomic<std::uint8_t>*>(block(slot) +
                                                            claimed_offset_)[offset(slot)];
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
    const std::size_t claimed_offset_;  // One byte per slot shows whether it is claimed.
    vec::PageArena table_memory_;       // Holds blocks_. Untouched entries cost no memory.
    vec::PageArena arena_;
    std::atomic<std::byte*>* blocks_ = nullptr;
    std::atomic<std::size_t> count_{0};
    std::unique_ptr<QuantizedVectors> coarse_;
};

}  // namespace qdrantd::index::hnsw
