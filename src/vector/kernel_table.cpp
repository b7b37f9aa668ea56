// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/kernel_table.hpp>

#include <cpuid.h>

#include <cstdlib>
#include <string_view>

#include "vector/kernels.hpp"

namespace qdrantd::vec {
namespace {

#define QD_INSTALL_FLOAT_KERNELS(table, level)                                                 \
    (table).dot = level::dot;                                                                  \
    (table).negative_squared_euclid = level::negative_squared_euclid;                          \
    (table).negative_manhattan = level::negative_manhattan;                                    \
    (table).dot_many = level::dot_many;                                                        \
    (table).negative_squared_euclid_many = level::negative_squared_euclid_many;                \
    (table).negative_manhattan_many = level::negative_manhattan_many;                          \
    set_packed(table, Packing::kHalf, level::dot_half_many,                                    \
               level::negative_squared_euclid_half_many, level::negative_manhattan_half_many); \
    set_packed(table, Packing::kByte, level::dot_byte_many,                                    \
               level::negative_squared_euclid_byte_many, level::negative_manhattan_byte_many); \
    set_packed(table, Packing::kCode4, level::dot_code4_many);                                 \
    set_packed(table, Packing::kCode8, level::dot_code8_many);                                 \
    set_packed(table, Packing::kCode16, level::dot_code16_many)

#define QD_INSTALL_QUANTIZATION_KERNELS(table, level) \
    (table).hadamard = level::hadamard;               \
    (table).squared_length = level::squared_length;   \
    (table).dot_f32_i16 = level::dot_f32_i16

constexpr void set_packed(KernelTable& table, Packing packing, KernelTable::PackedMany dot,
                          KernelTable::PackedMany euclid = nullptr,
                          KernelTable::PackedMany manhattan = nullptr) {
    auto& metrics = table.packed[static_cast<std::size_t>(packing)];
    metrics[0] = dot;
    metrics[1] = euclid;
    metrics[2] = manhattan;
}

/// Levels above AVX2 fall back to the AVX2 kernels where they have none of their own.
constexpr KernelTable table_of(SimdLevel level) {
    KernelTable table{};
    table.level = level;
    if (level == SimdLevel::kSse2) {
        QD_INSTALL_FLOAT_KERNELS(table, sse2);
        QD_INSTALL_QUANTIZATION_KERNELS(table, sse2);
        QD_INSTALL_PRODUCT_KERNELS(table, sse2, 127);
        return table;
    }
    QD_INSTALL_FLOAT_KERNELS(table, avx2);
    QD_INSTALL_QUANTIZATION_KERNELS(table, avx2);
    QD_INSTALL_PRODUCT_KERNELS(table, avx2, kSmallCodeMax);
    table.dot_s8_u8_many = avx2::dot_s8_u8_many;
    table.add_table_lookups = avx2::add_table_lookups;
    if (level == SimdLevel::kAvxVnni) {
        QD_INSTALL_PRODUCT_KERNELS(table, avxvnni, 127);
    } else if (level == SimdLevel::kAvx512Bw) {
        QD_INSTALL_PRODUCT_KERNELS(table, avx512bw, kSmallCodeMax);
    } else if (level == SimdLevel::kAvx512) {
        QD_INSTALL_FLOAT_KERNELS(table, avx512);
        QD_INSTALL_PRODUCT_KERNELS(table, avx512, 127);
    }
    return table;
}

#undef QD_INSTALL_FLOAT_KERNELS
#undef QD_INSTALL_QUANTIZATION_KERNELS

// The tables are constexpr because static initializers may use them before main().
constexpr KernelTable kSse2Table = table_of(SimdLevel::kSse2);
constexpr KernelTable kAvx2Table = table_of(SimdLevel::kAvx2);
constexpr KernelTable kAvxVnniTable = table_of(SimdLevel::kAvxVnni);
constexpr KernelTable kAvx512BwTable = table_of(SimdLevel::kAvx512Bw);
constexpr KernelTable kAvx512Table = table_of(SimdLevel::kAvx512);

/// Not every compiler's __builtin_cpu_supports knows F16C.
bool cpu_has_f16c() {
    unsigned eax = 0, ebx = 0, ecx = 0, edx = 0;
    return __get_cpuid(1, &eax, &ebx, &ecx, &edx) != 0 && (ecx & unsigned{bit_F16C}) != 0;
}

bool cpu_has_avx2() {
    return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma") && cpu_has_f16c();
}

bool cpu_has_avxvnni() {
    constexpr unsigned kBit = 1U << 4U;
    unsigned eax = 0, ebx = 0, ecx = 0, edx = 0;
    return cpu_has_avx2() && __get_cpuid_count(7, 1, &eax, &ebx, &ecx, &edx) != 0 &&
           (eax & kBit) != 0;
}

bool cpu_has_avx512bw() {
    return cpu_has_avx2() && __builtin_cpu_supports("avx512f") &&
           __builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512vl") &&
           __builtin_cpu_supports("avx512dq");
}

bool cpu_has_avx512() { return cpu_has_avx512bw() && __builtin_cpu_supports("avx512vnni"); }

/// The highest level that QDRANTD_SIMD allows. An unknown value allows all levels.
SimdLevel allowed_level() {
    const char* value = std::getenv("QDRANTD_SIMD");
    const std::string_view name = value == nullptr ? "" : value;
    for (const SimdLevel level : kSimdLevels) {
        if (name == simd_level_name(level)) return level;
    }
    return SimdLevel::kAvx512;
}

const KernelTable& select_kernels() {
    const SimdLevel allowed = allowed_level();
    const KernelTable* best = &kSse2Table;
    for (const SimdLevel level : kSimdLevels) {
        const KernelTable* table = kernels_of(level);
        if (level <= allowed && table != nullptr) best = table;
    }
    return *best;
}

/// Chooses among the kernels of the three metrics. Cosine is a dot product.
template <typename Kernel>
Kernel for_metric(model::Distance distance, Kernel dot, Kernel euclid, Kernel manhattan) {
    if (distance == model::Distance::kEuclid) return euclid;
    return distance == model::Distance::kManhattan ? manhattan : dot;
}

}  // namespace

KernelTable::Similarity KernelTable::similarity(model::Distance distance) const noexcept {
    return for_metric(distance, dot, negative_squared_euclid, negative_manhattan);
}

KernelTable::SimilarityMany KernelTable::similarity_many(model::Distance distance) const noexcept {
    return for_metric(distance, dot_many, negative_squared_euclid_many, negative_manhattan_many);
}

KernelTable::PackedMany KernelTable::packed_many(Packing packing,
                                                 model::Distance distance) const noexcept {
    const auto& metrics = packed[static_cast<std::size_t>(packing)];
    return for_metric(distance, metrics[0], metrics[1], metrics[2]);
}

const KernelTable& kernels() {
    static const KernelTable& selected = select_kernels();
    return selected;
}

const KernelTable* kernels_of(SimdLevel level) {
    switch (level) {
        case SimdLevel::kSse2:
            return &kSse2Table;
        case SimdLevel::kAvx2:
            return cpu_has_avx2() ? &kAvx2Table : nullptr;
        case SimdLevel::kAvxVnni:
            return cpu_has_avxvnni() ? &kAvxVnniTable : nullptr;
        case SimdLevel::kAvx512Bw:
            return cpu_has_avx512bw() ? &kAvx512BwTable : nullptr;
        case SimdLevel::kAvx512:
            return cpu_has_avx512() ? &kAvx512Table : nullptr;
    }
    return nullptr;
}

std::string_view simd_level_name(SimdLevel level) {
    switch (level) {
        case SimdLevel::kSse2:
            return "sse2";
        case SimdLevel::kAvx2:
            return "avx2";
        case SimdLevel::kAvxVnni:
            return "avxvnni";
        case SimdLevel::kAvx512Bw:
            return "avx512bw";
        case SimdLevel::kAvx512:
            return "avx512";
    }
    return "unknown";
}

}  // namespace qdrantd::vec
