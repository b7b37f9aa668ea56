// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/bulk/principal_components.hpp"

#include <emmintrin.h>

#include <algorithm>
#include <cfloat>
#include <cmath>

#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/rotation.hpp>

namespace qdrantd::index::hnsw {
namespace {

constexpr std::size_t kDirectionStep = 64;
constexpr std::size_t kRounds = 4;
constexpr std::size_t kRowsPerPair = 8;

/// Returns the Gram matrix of the columns.
std::vector<float> gram_matrix(const std::vector<float>& rows, std::size_t size) {
    const std::size_t count = rows.size() / size;
    std::vector<float> columns(rows.size());
    for (std::size_t row = 0; row < count; ++row) {
        for (std::size_t i = 0; i < size; ++i)
            columns[i * count + row] = rows[row * size + i];
    }
    std::vector<float> products(size * size);
    for (std::size_t i = 0; i < size; ++i) {
        for (std::size_t j = 0; j <= i; ++j) {
            const float product =
                vec::kernels().dot(columns.data() + i * count, columns.data() + j * count, count);
            products[i * size + j] = product;
            products[j * size + i] = product;
        }
    }
    return products;
}

void add_scaled(float* to, const float* from, float factor, std::size_t size) {
    const __m128 by = _mm_set1_ps(factor);
    for (std::size_t i = 0; i < size; i += 4)
        _mm_storeu_ps(to + i,
                      _mm_add_ps(_mm_loadu_ps(to + i), _mm_mul_ps(_mm_loadu_ps(from + i), by)));
}

/// Gram-Schmidt orthonormalization. A direction that depends on the earlier ones becomes zero.
void make_orthonormal(std::vector<float>& directions, std::size_t size) {
    std::vector<float> residual(size);
    for (std::size_t at = 0; at < directions.size(); at += size) {
        float* const direction = directions.data() + at;
        std::copy_n(direction, size, residual.begin());
        for (std::size_t other = 0; other < at; other += size) {
            const float* const taken = directions.data() + other;
            add_scaled(residual.data(), taken, -vec::kernels().dot(direction, taken, size), size);
        }
        const float before = vec::kernels().dot(direction, direction, size);
        const float after = vec::kernels().dot(residual.data(), residual.data(), size);
        std::fill_n(direction, size, 0.0F);
        if (after > 1e-6F * before)
            add_scaled(direction, residual.data(), 1 / std::sqrt(after), size);
    }
}

/// Rotates the directions so that the variance is spread evenly over them.
void mix(std::vector<float>& directions, std::size_t size) {
    const std::size_t count = directions.size() / size;
    const vec::Rotation rotation(count);
    std::vector<float> column(count);
    for (std::size_t i = 0; i < size; ++i) {
        for (std::size_t at = 0; at < count; ++at)
            column[at] = directions[at * size + i];
        rotation.apply(column.data());
        for (std::size_t at = 0; at < count; ++at)
            directions[at * size + i] = column[at];
    }
}

/// Multiplies each row by the symmetric matrix.
void multiply(const std::vector<float>& matrix, std::size_t size, std::vector<float>& rows) {
    std::vector<const float*> pointers;
    for (std::size_t at = 0; at < rows.size(); at += size)
        pointers.push_back(rows.data() + at);
    std::vector<float> products(rows.size());
    std::vector<float> column(pointers.size());
    for (std::size_t i = 0; i < size; ++i) {
        vec::kernels().dot_many(matrix.data() + i * size, pointers.data(), pointers.size(), size,
                                column.data());
        for (std::size_t row = 0; row < column.size(); ++row)
            products[row * size + i] = column[row];
    }
    rows.swap(products);
}

/// Returns the difference between each of some sampled vectors and its nearest neighbour.
std::vector<float> differences_of(const std::vector<float>& rows, std::size_t size) {
    const std::size_t count = rows.size() / size;
    std::vector<const float*> pointers;
    for (std::size_t at = 0; at < rows.size(); at += size)
        pointers.push_back(rows.data() + at);
    std::vector<float> distances(count);
    std::vector<float> differences;
    for (std::size_t row = 0; row < count; row += kRowsPerPair) {
        const float* const from = pointers[row];
        vec::kernels().negative_squared_euclid_many(from, pointers.data(), count, size,
                                                    distances.data());
        distances[row] = -FLT_MAX;
        const auto nearest = std::max_element(distances.begin(), distances.end());
        const float* const to = pointers[static_cast<std::size_t>(nearest - distances.begin())];
        for (std::size_t i = 0; i < size; ++i)
            differences.push_back(from[i] - to[i]);
    }
    return differences;
}

/// For each multiple of kDirectionStep, returns the mean fraction of the squared row lengths that
/// this many leading directions preserve.
std::vector<double> shares_kept(const std::vector<float>& rows, std::size_t size,
                                const std::vector<float>& directions) {
    std::vector<double> kept(directions.size() / size / kDirectionStep);
    double counted = 0;
    for (std::size_t row = 0; row < rows.size(); row += size) {
        const float* const vector = rows.data() + row;
        const auto length = static_cast<double>(vec::kernels().dot(vector, vector, size));
        if (!(length > 0)) continue;
        ++counted;
        double sum = 0;
        for (std::size_t at = 0; at * size < directions.size(); ++at) {
            const auto coordinate = static_cast<double>(
                vec::kernels().dot(vector, directions.data() + at * size, size));
            sum += coordinate * coordinate;
            if ((at + 1) % kDirectionStep == 0) kept[at / kDirectionStep] += sum / length;
        }
    }
    for (double& share : kept)
        share /= std::max(counted, 1.0);
    return kept;
}

}  // namespace

PrincipalComponents find_principal_components(const std::vector<float>& rows, std::size_t size,
                                              std::size_t count_max, double share) {
    const std::vector<float> products = gram_matrix(rows, size);
    // The vectors themselves are a good initial guess, since they lean towards the main directions.
    std::vector<float> directions(rows.begin(),
                                  rows.begin() + static_cast<std::ptrdiff_t>(count_max * size));
    make_orthonormal(directions, size);
    for (std::size_t round = 0; round < kRounds; ++round) {
        multiply(products, size, directions);
        make_orthonormal(directions, size);
    }
    const std::vector<double> kept = shares_kept(differences_of(rows, size), size, directions);
    const auto enough = std::find_if(kept.begin(), kept.end(),
                                     [&](double preserved) { return preserved >= share; });
    if (enough == kept.end()) return {};
    const std::size_t count = static_cast<std::size_t>(enough - kept.begin() + 1) * kDirectionStep;
    directions.resize(count * size);
    mix(directions, size);
    return {count, std::move(directions)};
}

}  // namespace qdrantd::index::hnsw
