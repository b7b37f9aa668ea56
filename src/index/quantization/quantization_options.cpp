// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/quantization_options.hpp>

#include <array>

namespace qdrantd::index {
namespace {

struct CodeShape {
    std::uint32_t bits;
    double dimension_ratio;
    bool rescored;
};

// Each table is indexed by the values of its method's enum. Product quantization names compression
// ratios from 4 to 64, relative to 32-bit floats.
constexpr std::array<CodeShape, 5> kProductShapes{
    {{8, 1, false}, {4, 1, false}, {2, 1, false}, {1, 1, false}, {1, 0.5, false}}};
constexpr std::array<CodeShape, 3> kBinaryShapes{{{1, 1, true}, {2, 1, true}, {1, 1.5, true}}};
constexpr std::array<CodeShape, 5> kTurboShapes{
    {{1, 1, true}, {1, 1.5, true}, {2, 1, true}, {4, 1, false}, {8, 1, false}}};

}  // namespace

QuantizationOptions QuantizationOptions::of(const model::QuantizationConfig& config) {
    using Binary = model::BinaryQuantization;
    using Turbo = model::TurboQuantization;
    QuantizationOptions options;
    CodeShape shape{8, 1, false};
    if (const auto* scalar = std::get_if<model::ScalarQuantization>(&config.method)) {
        options.quantile = scalar->quantile.value_or(1);
    } else if (const auto* product = std::get_if<model::ProductQuantization>(&config.method)) {
        shape = kProductShapes.at(static_cast<std::size_t>(product->compression));
    } else if (const auto* turbo = std::get_if<Turbo>(&config.method)) {
        shape = kTurboShapes.at(static_cast<std::size_t>(turbo->bits.value_or(Turbo::Bits::k4)));
    } else {
        const auto& binary = std::get<Binary>(config.method);
        const auto encoding = binary.encoding.value_or(Binary::Encoding::kOneBit);
        shape = kBinaryShapes.at(static_cast<std::size_t>(encoding));
        if (binary.query_encoding == Binary::QueryEncoding::kBinary) options.query_bits = 1;
        if (binary.query_encoding == Binary::QueryEncoding::kScalar4Bits) options.query_bits = 4;
    }
    options.use = Use::kAlways;
    options.bits = shape.bits;
    options.dimension_ratio = shape.dimension_ratio;
    options.rotated = true;
    options.fast_queries = false;
    options.rescored = shape.rescored;
    return options;
}

}  // namespace qdrantd::index
