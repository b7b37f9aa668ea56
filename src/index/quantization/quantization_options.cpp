// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/quantization_options.hpp>

namespace qdrantd::index {
namespace {

using model::BinaryQuantization;
using model::ProductQuantization;
using model::TurboQuantization;

struct OptionsVisitor {
    QuantizationOptions options;

    void operator()(const model::ScalarQuantization& scalar) {
        options.quantile = scalar.quantile.value_or(1);
        options.rescored = false;
    }
    /// The compression ratio is relative to 32-bit floats.
    void operator()(const ProductQuantization& product) {
        options.rescored = false;
        switch (product.compression) {
            case ProductQuantization::Compression::kX4:
                options.bits = 8;
                break;
            case ProductQuantization::Compression::kX8:
                options.bits = 4;
                break;
            case ProductQuantization::Compression::kX16:
                options.bits = 2;
                break;
            case ProductQuantization::Compression::kX32:
                options.bits = 1;
                break;
            case ProductQuantization::Compression::kX64:
                options.bits = 1;
                options.dimension_ratio = 0.5;
                break;
        }
    }
    void operator()(const BinaryQuantization& binary) {
        switch (binary.encoding.value_or(BinaryQuantization::Encoding::kOneBit)) {
            case BinaryQuantization::Encoding::kOneBit:
                options.bits = 1;
                break;
            case BinaryQuantization::Encoding::kTwoBits:
                options.bits = 2;
                break;
            case BinaryQuantization::Encoding::kOneAndHalfBits:
                options.bits = 1;
                options.dimension_ratio = 1.5;
                break;
        }
        switch (binary.query_encoding.value_or(BinaryQuantization::QueryEncoding::kDefault)) {
            case BinaryQuantization::QueryEncoding::kBinary:
                options.query_bits = 1;
                break;
            case BinaryQuantization::QueryEncoding::kScalar4Bits:
                options.query_bits = 4;
                break;
            case BinaryQuantization::QueryEncoding::kDefault:
            case BinaryQuantization::QueryEncoding::kScalar8Bits:
                break;
        }
    }
    void operator()(const TurboQuantization& turbo) {
        options.rescored = false;
        switch (turbo.bits.value_or(TurboQuantization::Bits::k4)) {
            case TurboQuantization::Bits::k1:
                options.bits = 1;
                options.rescored = true;
                break;
            case TurboQuantization::Bits::k1_5:
                options.bits = 1;
                options.dimension_ratio = 1.5;
                options.rescored = true;
                break;
            case TurboQuantization::Bits::k2:
                options.bits = 2;
                options.rescored = true;
                break;
            case TurboQuantization::Bits::k4:
                options.bits = 4;
                break;
            case TurboQuantization::Bits::k8:
                options.bits = 8;
                break;
        }
    }
};

}  // namespace

QuantizationOptions QuantizationOptions::of(const model::QuantizationConfig& config) {
    OptionsVisitor visitor;
    visitor.options.use = Use::kAlways;
    visitor.options.rotated = true;
    visitor.options.fast_queries = false;
    std::visit(visitor, config.method);
    return visitor.options;
}

}  // namespace qdrantd::index
