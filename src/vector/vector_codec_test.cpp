// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/vector_codec.hpp>

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/vector/distance.hpp>

namespace qdrantd::vec {
namespace {

using model::Datatype;
using model::Distance;
using Floats = std::vector<float>;

constexpr Datatype kDatatypes[] = {Datatype::kFloat32, Datatype::kFloat16, Datatype::kUint8,
                                   Datatype::kTurbo4,  Datatype::kTurbo8,  Datatype::kTurbo16};
constexpr Distance kDistances[] = {Distance::kCosine, Distance::kEuclid, Distance::kDot,
                                   Distance::kManhattan};

Floats normal(Random& random, std::size_t n) {
    Floats values(n);
    for (auto& value : values)
        value = static_cast<float>(std::sqrt(-2 * std::log(1 - random.unit())) *
                                   std::cos(6.283185307179586 * random.unit()));
    return values;
}

std::vector<std::byte> encoded(const VectorCodec& codec, const Floats& vector) {
    std::vector<std::byte> row(codec.encoded_bytes(), std::byte{0x55});
    codec.encode(vector.data(), row.data());
    return row;
}

Floats decoded(const VectorCodec& codec, const Floats& vector) {
    Floats out(vector.size());
    codec.decode(encoded(codec, vector).data(), out.data());
    return out;
}

float reference(Distance distance, const Floats& a, const Floats& b) {
    switch (distance) {
        case Distance::kEuclid:
            return -reference_squared_euclid(a.data(), b.data(), a.size());
        case Distance::kManhattan:
            return -reference_manhattan(a.data(), b.data(), a.size());
        default:
            return reference_dot(a.data(), b.data(), a.size());
    }
}

float length(const Floats& a) { return std::sqrt(reference_dot(a.data(), a.data(), a.size())); }

TEST(VectorCodec, ScoresMatchDecodedVectors) {
    Random random(7);
    for (const auto datatype : kDatatypes) {
        for (const auto distance : kDistances) {
            for (const std::uint32_t n : {1U, 3U, 16U, 33U, 100U, 384U, 1000U}) {
                const VectorCodec codec(n, distance, datatype);
                Floats query = normal(random, n);
                Floats vector = normal(random, n);
                if (datatype == Datatype::kUint8) {
                    for (auto* values : {&query, &vector}) {
                        for (auto& value : *values)
                            value = std::round(std::fabs(value) * 60);
                    }
                } else if (distance == Distance::kCosine) {
                    model::normalize(vector);
                    model::normalize(query);
                }
                const auto row = encoded(codec, vector);
                const Floats restored = decoded(codec, vector);
                VectorScorer prepared(codec);
                prepared.set_vector(query.data());
                float expected = reference(distance, query, restored);
                if (datatype == Datatype::kUint8 && distance == Distance::kCosine)
                    expected /= std::max(length(query) * length(restored), 1e-20F);
                // float16 rounds the query too.
                const float tolerance = datatype == Datatype::kFloat16 ? 2e-3F : 2e-5F;
                const float size = distance == Distance::kEuclid
                                       ? std::pow(length(query) + length(restored), 2.0F)
                                       : std::max(length(query) * length(restored), -expected);
                EXPECT_NEAR(prepared.raw(row.data()), expected, tolerance * size + 1e-6F)
                    << "datatype " << int(datatype) << " distance " << int(distance)
                    << " dimension " << n;

                const auto other = encoded(codec, query);
                const auto* pointer = row.data();
                float score = 0;
                prepared.set_stored_vector(other.data());
                prepared.score_batch(&pointer, 1, &score);
                Floats read(n);
                codec.decode(other.data(), read.data());
                expected = reference(distance, read, restored);
                if (datatype == Datatype::kUint8 && distance == Distance::kCosine)
                    expected /= std::max(length(read) * length(restored), 1e-20F);
                EXPECT_NEAR(score, expected, 2e-5F * size + 1e-6F) << "stored vector as the query";
                prepared.set_stored_for_indexing(other.data());
                prepared.score_batch(&pointer, 1, &score);
                EXPECT_NEAR(score, expected, 2e-2F * size + 1e-6F)
                    << "stored vector as the query, for indexing";
            }
        }
    }
}

struct Errors {
    double median_vector_error = 0;  // relative to the vector's length
    double max_score_error = 0;      // Cosine
};

Errors errors_of(Datatype datatype) {
    constexpr std::uint32_t kDimension = 128;
    constexpr std::size_t kRows = 1000;
    Random random(11);
    const VectorCodec codec(kDimension, Distance::kCosine, datatype);
    VectorScorer query(codec);
    std::vector<double> relative;
    Errors errors;
    for (std::size_t i = 0; i < kRows; ++i) {
        Floats query_vector = normal(random, kDimension);
        Floats vector = normal(random, kDimension);
        model::normalize(query_vector);
        model::normalize(vector);
        const Floats restored = decoded(codec, vector);
        relative.push_back(std::sqrt(static_cast<double>(
            reference_squared_euclid(vector.data(), restored.data(), kDimension))));
        query.set_vector(query_vector.data());
        const double score_error = query.raw(encoded(codec, vector).data()) -
                                   reference_dot(query_vector.data(), vector.data(), kDimension);
        errors.max_score_error = std::max(errors.max_score_error, std::fabs(score_error));
    }
    std::nth_element(relative.begin(), relative.begin() + kRows / 2, relative.end());
    errors.median_vector_error = relative[kRows / 2];
    return errors;
}

TEST(VectorCodec, ErrorsStayWithinTheBoundsOfEachDatatype) {
    const Errors half = errors_of(Datatype::kFloat16);
    EXPECT_LE(half.median_vector_error, 2.2e-4);
    EXPECT_LE(half.max_score_error, 1e-4);
    const Errors four = errors_of(Datatype::kTurbo4);
    EXPECT_LE(four.median_vector_error, 0.094);
    EXPECT_LE(four.max_score_error, 3.5e-2);
    const Errors eight = errors_of(Datatype::kTurbo8);
    EXPECT_LE(eight.median_vector_error, 6.4e-3);
    EXPECT_LE(eight.max_score_error, 2e-3);
    const Errors sixteen = errors_of(Datatype::kTurbo16);
    EXPECT_LE(sixteen.median_vector_error, 2.5e-5);
    EXPECT_LE(sixteen.max_score_error, 1e-5);
}

TEST(VectorCodec, EncodedSizeDependsOnDatatype) {
    const auto bytes = [](Datatype datatype, Distance distance = Distance::kDot) {
        return VectorCodec(384, distance, datatype).encoded_bytes();
    };
    EXPECT_EQ(bytes(Datatype::kFloat32), 1536U);
    EXPECT_EQ(bytes(Datatype::kFloat16), 768U);
    EXPECT_EQ(bytes(Datatype::kUint8), 384U);
    EXPECT_EQ(bytes(Datatype::kUint8, Distance::kCosine), 388U);
    EXPECT_EQ(bytes(Datatype::kTurbo16), 772U);
    EXPECT_EQ(bytes(Datatype::kTurbo8), 388U);
    EXPECT_EQ(bytes(Datatype::kTurbo4), 196U);
    EXPECT_EQ(bytes(Datatype::kTurbo4, Distance::kEuclid), 200U);
}

TEST(VectorCodec, Uint8TruncatesAndSaturates) {
    const VectorCodec codec(7, Distance::kDot, Datatype::kUint8);
    EXPECT_EQ(decoded(codec, {-10, 0.99F, 1.81F, 255, 256.19F, 1e30F, std::nanf("")}),
              (Floats{0, 0, 1, 255, 255, 255, 0}));
}

TEST(VectorCodec, HalvesAreRoundedToTheNearest) {
    const VectorCodec codec(10, Distance::kDot, Datatype::kFloat16);
    // 2049 lies between 2048 and 2050, 2051 between 2050 and 2052: ties go to the even half.
    EXPECT_EQ(decoded(codec, {1.5F, -0.1F, 2049, 2051, 65504, 1e9F, -1e9F, 0x1p-24F, 0x1p-26F,
                              -0x1.8p-15F}),
              (Floats{1.5F, -0.0999755859375F, 2048, 2052, 65504, 65504, -65504, 0x1p-24F, 0,
                      -0x1.8p-15F}));
}

TEST(VectorCodec, ZeroVectorsStayZero) {
    for (const auto datatype : kDatatypes) {
        for (const auto distance : kDistances) {
            const VectorCodec codec(40, distance, datatype);
            const Floats zero(40);
            EXPECT_EQ(decoded(codec, zero), zero);
            const auto row = encoded(codec, zero);
            VectorScorer query(codec);
            query.set_vector(zero.data());
            EXPECT_EQ(query.raw(row.data()), 0.0F);
            query.set_stored_vector(row.data());
            EXPECT_EQ(query.raw(row.data()), 0.0F);
        }
    }
}

TEST(VectorCodec, HugeAndTinyValuesStayFinite) {
    for (const auto datatype : kDatatypes) {
        for (const auto distance : kDistances) {
            for (const float size : {3e38F, 1e-40F}) {
                const VectorCodec codec(100, distance, datatype);
                const Floats vector(100, size);
                for (const float value : decoded(codec, vector))
                    EXPECT_TRUE(std::isfinite(value));
                VectorScorer query(codec);
                query.set_vector(vector.data());
                EXPECT_TRUE(std::isfinite(query.raw(encoded(codec, vector).data())));
            }
        }
    }
}

TEST(Rotation, PreservesLengthAndIsInvertible) {
    Random random(3);
    for (const std::size_t n : {16U, 32U, 96U, 128U, 384U, 1000U / 16 * 16, 1536U}) {
        const Rotation rotation(n);
        const Floats before = normal(random, n);
        Floats values = before;
        rotation.apply(values.data());
        EXPECT_NEAR(length(values), length(before), 1e-4F * length(before));
        rotation.invert(values.data());
        for (std::size_t i = 0; i < n; ++i)
            EXPECT_NEAR(values[i], before[i], 1e-5F);
        // A one-hot vector is spread over all coordinates.
        Floats one_hot(n);
        one_hot[n / 3] = 1;
        rotation.apply(one_hot.data());
        for (const float value : one_hot)
            EXPECT_LE(std::fabs(value), 5.5F / std::sqrt(static_cast<float>(n)) + 1e-6F);
    }
}

TEST(VectorCodec, BytesMatchTheGoldenFile) {
    std::string text;
    for (const auto datatype : kDatatypes) {
        for (const auto distance : {Distance::kCosine, Distance::kEuclid}) {
            const VectorCodec codec(5, distance, datatype);
            text += fmt::format("datatype{}_distance{}", int(datatype), int(distance));
            for (const auto byte : encoded(codec, {1, -2.5F, 0.125F, 200, 3}))
                text += fmt::format(" {:02x}", std::to_integer<unsigned>(byte));
            text += "\n";
        }
    }
    const std::string path = std::string(QD_GOLDEN_DIR) + "/row_codec.txt";
    if (std::getenv("QDRANTD_REWRITE") != nullptr) std::ofstream(path) << text;
    std::ifstream file(path);
    EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), text);
}

}  // namespace
}  // namespace qdrantd::vec
