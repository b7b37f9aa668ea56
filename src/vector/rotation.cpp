// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/rotation.hpp>

#include <bit>
#include <cstdint>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::vec {
namespace {

/// The finalizer of splitmix64 (Steele, Lea and Flood, 2014).
std::uint64_t random_bits(std::uint64_t number) {
    std::uint64_t z = (number + 1) * 0x9e3779b97f4a7c15U;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31);
}

/// Rotates each pair (values[i], values[i + n / 2]) by 45 degrees. This is its own inverse.
void mix_halves(float* values, std::size_t n) noexcept {
    constexpr float kScale = 0.70710678F;
    float* __restrict low = values;
    float* __restrict high = values + n / 2;
    for (std::size_t i = 0; i < n / 2; ++i) {
        const float sum = (low[i] + high[i]) * kScale;
        high[i] = (low[i] - high[i]) * kScale;
        low[i] = sum;
    }
}

}  // namespace

Rotation::Rotation(std::size_t size)
    : size_(size), span_(std::bit_floor(size)), signs_(kRounds * size) {
    QD_ASSERT(size > 0 && size % 16 == 0);
    for (std::size_t i = 0; i < signs_.size(); ++i)
        signs_[i] = (random_bits(i / 64) >> (i % 64) & 1) != 0 ? 1.0F : -1.0F;
}

void Rotation::transform(float* values, std::size_t round) const noexcept {
    kernels().hadamard(round % 2 == 0 ? values : values + (size_ - span_), span_);
}

void Rotation::apply(float* values) const noexcept {
    for (std::size_t round = 0; round < kRounds; ++round) {
        const float* signs = signs_.data() + round * size_;
        for (std::size_t i = 0; i < size_; ++i)
            values[i] *= signs[i];
        transform(values, round);
        if (span_ != size_) mix_halves(values, size_);
    }
}

void Rotation::invert(float* values) const noexcept {
    for (std::size_t round = kRounds; round-- > 0;) {
        if (span_ != size_) mix_halves(values, size_);
        transform(values, round);
        const float* signs = signs_.data() + round * size_;
        for (std::size_t i = 0; i < size_; ++i)
            values[i] *= signs[i];
    }
}

}  // namespace qdrantd::vec
