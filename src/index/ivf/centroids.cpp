// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/centroids.hpp"

#include <algorithm>
#include <cmath>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>

namespace qdrantd::index::ivf {
namespace {

constexpr std::int32_t kByteOffset = 128;
constexpr std::size_t kComparedPerInsertMin = 1024;
constexpr std::size_t kComparedPerQueryMin = 4096;
constexpr std::size_t kComparedPerProbe = 16;
constexpr std::size_t kSoarCandidates = 24;
constexpr float kSoarLambda = 1;

}  // namespace

PointMatrix::PointMatrix(std::size_t dimension, std::size_t capacity) : dimension_(dimension) {
    codes_.reserve(capacity * dimension);
    steps_.reserve(capacity);
    squared_norms_.reserve(capacity);
}

std::size_t PointMatrix::ram_bytes() const {
    return codes_.capacity() + 2 * sizeof(float) * steps_.capacity();
}

void PointMatrix::append(const Point& values) {
    BytePoint rounded(values, 127);
    for (std::int8_t& code : rounded.codes)
        code = static_cast<std::int8_t>(code ^ -kByteOffset);
    codes_.append(bytes_of(rounded.codes));
    steps_.push_back(rounded.step);
    const Point stored = point(size() - 1);
    squared_norms_.push_back(dot(stored, stored));
}

Point PointMatrix::point(std::size_t row) const {
    Point values(dimension_);
    const float step = steps_[row];
    std::transform(codes(row), codes(row + 1), values.begin(), [step](std::uint8_t code) {
        return step * static_cast<float>(code - kByteOffset);
    });
    return values;
}

float PointMatrix::product(const Point& point, std::size_t row) const {
    const auto* bytes = reinterpret_cast<const std::byte*>(codes(row));
    float result = 0;
    vec::kernels().packed_many(vec::Packing::kCode8, model::Distance::kDot)(point.data(), &bytes, 1,
                                                                            dimension_, &result);
    return result * steps_[row];
}

void PointMatrix::score(const BytePoint& point, bool by_product, std::uint32_t begin,
                        std::uint32_t end, std::vector<RankedRow>& out) const {
    constexpr std::uint32_t kRowsPerCall = 64;
    std::array<const std::uint8_t*, kRowsPerCall> rows;
    std::array<std::int32_t, kRowsPerCall> products;
    const float norm_weight = by_product ? 0 : 0.5F;
    std::size_t at = out.size();
    out.resize(at + end - begin);
    for (; begin < end; begin += kRowsPerCall) {
        const std::uint32_t count = std::min(kRowsPerCall, end - begin);
        for (std::uint32_t i = 0; i < count; ++i)
            rows[i] = codes(begin + i);
        vec::kernels().dot_small_u8_many(point.codes.data(), rows.data(), count, dimension_,
                                         products.data());
        for (std::uint32_t i = 0, row = begin; i < count; ++i, ++row) {
            const auto levels = static_cast<float>(products[i] - kByteOffset * point.sum);
            out[at++] = {levels * point.step * steps_[row] - norm_weight * squared_norms_[row],
                         row};
        }
    }
}

std::uint32_t PointMatrix::nearest(const Point& point) const {
    std::vector<RankedRow> ranked;
    score(BytePoint(point, vec::kernels().small_code_max), false, 0, size(), ranked);
    return std::min_element(ranked.begin(), ranked.end())->row;
}

Status PointMatrix::write(ExtentWriter& writer) const {
    QD_TRY(writer.append(codes_));
    QD_TRY(writer.append(bytes_of(steps_)));
    return writer.append(bytes_of(squared_norms_));
}

Status PointMatrix::read(const ExtentFile& file, std::size_t rows, std::uint64_t& offset) {
    file.prefetch(offset, rows * dimension_);
    QD_TRY(file.read(offset, rows * dimension_, codes_));
    codes_.resize(rows * dimension_);
    offset += codes_.size() + kExtentOverhead;
    std::string buffer;
    for (auto* values : {&steps_, &squared_norms_}) {
        QD_ASSIGN(const auto bytes, file.read(offset, rows * sizeof(float), buffer));
        values->resize(rows);
        ByteReader(bytes).floats(*values);
        offset += bytes.size() + kExtentOverhead;
    }
    return {};
}

Centroids::Centroids(ResidualCodec residual_codec, std::size_t lists_max)
    : codec(std::move(residual_codec)), groups(codec.size(), 0), lists(codec.size(), lists_max) {}

Status Centroids::write(FileNames& names) {
    QD_ASSIGN(auto writer, ExtentWriter::create(names, FileKind::kCentroids));
    QD_TRY(groups.write(writer));
    QD_TRY(lists.write(writer));
    id = checksum64(bytes_of(codec.centre()), trained_end);
    for (std::uint32_t list = 0; list < lists.size(); ++list)
        id = checksum64(bytes_of(std::vector{lists.squared_norm(list)}), id);
    std::string metadata;
    ByteWriter out(metadata);
    out.u64(id);
    out.u32(codec.rows().dimension());
    out.u32(static_cast<std::uint32_t>(codec.distance()));
    out.f32(codec.typical_norm());
    out.floats(codec.centre());
    out.f32(long_norm);
    out.u32(trained_vectors);
    out.u32(trained_end);
    metadata.append(bytes_of(group_starts));
    QD_ASSIGN(file, writer.finish(metadata));
    return {};
}

Result<std::shared_ptr<const Centroids>> Centroids::load(const vec::VectorStorage& rows,
                                                         std::shared_ptr<ExtentFile> file,
                                                         std::string_view metadata) {
    ByteReader in(metadata);
    const std::uint64_t id = in.u64();
    if (in.u32() != rows.dimension() ||
        in.u32() != static_cast<std::uint32_t>(rows.codec().distance())) {
        return file->error(ErrorCode::kFormat, "was built for another dimension or distance");
    }
    const float typical_norm = in.f32();
    std::vector<float> centre(rows.dimension());
    in.floats(centre);
    auto loaded =
        std::make_shared<Centroids>(ResidualCodec(rows, std::move(centre), typical_norm), 0);
    loaded->id = id;
    loaded->long_norm = in.f32();
    loaded->trained_vectors = in.u32();
    loaded->trained_end = in.u32();
    auto& starts = loaded->group_starts;
    while (!in.at_end())
        starts.push_back(in.u32());
    if (!in.ok() || starts.size() < 2 || starts.front() != 1 ||
        std::adjacent_find(starts.begin(), starts.end(), std::greater_equal<>()) != starts.end() ||
        starts.back() * loaded->codec.size() > file->listed().bytes) {
        return file->error(ErrorCode::kFormat, "has malformed groups");
    }
    std::uint64_t offset = 0;
    QD_TRY(loaded->groups.read(*file, starts.size() - 1, offset));
    QD_TRY(loaded->lists.read(*file, starts.back(), offset));
    loaded->file = std::move(file);
    return std::shared_ptr<const Centroids>(std::move(loaded));
}

std::vector<RankedRow> Centroids::best_lists(const Point& point, bool by_product, std::size_t count,
                                             std::size_t compared_min) const {
    const BytePoint rounded(point, vec::kernels().small_code_max);
    std::vector<RankedRow> best_groups;
    groups.score(rounded, by_product, 0, groups.size(), best_groups);
    std::vector<RankedRow> best;
    best.reserve(std::min<std::size_t>(lists.size(), 2 * compared_min));
    for (auto next = best_groups.begin(); next != best_groups.end() && best.size() < compared_min;
         ++next) {
        std::iter_swap(next, std::min_element(next, best_groups.end()));
        lists.score(rounded, by_product, group_starts[next->row], group_starts[next->row + 1],
                    best);
    }
    const auto end = best.begin() + static_cast<std::ptrdiff_t>(std::min(count, best.size()));
    std::partial_sort(best.begin(), end, best.end());
    best.erase(end, best.end());
    return best;
}

std::vector<RankedRow> Centroids::rank(const Point& query, std::size_t count) const {
    const bool is_dot = codec.distance() == model::Distance::kDot;
    return best_lists(is_dot ? codec.uncentred(query) : query, is_dot, count,
                      std::max(kComparedPerQueryMin, kComparedPerProbe * count));
}

std::array<std::uint32_t, 2> Centroids::assign(const Point& point) const {
    auto candidates = best_lists(point, false, kSoarCandidates, kComparedPerInsertMin);
    for (auto& [score, list] : candidates)
        score = 2 * lists.product(point, list) - lists.squared_norm(list);
    std::iter_swap(candidates.begin(), std::min_element(candidates.begin(), candidates.end()));
    const std::uint32_t first = candidates.front().row;
    if (codec.distance() == model::Distance::kDot) {
        const Point original = codec.uncentred(point);
        if (std::sqrt(dot(original, original)) > long_norm) return {first, kLongVectorList};
    }
    if (candidates.size() == 1) return {first, first};

    // A query misses the first list when it points along the residual. SOAR therefore prefers a
    // second centroid whose residual is orthogonal to the first.
    Point direction = lists.point(first);
    for (std::size_t i = 0; i < point.size(); ++i)
        direction[i] = point[i] - direction[i];
    const float length = std::sqrt(dot(direction, direction));
    for (float& value : direction)
        value = length > 0 ? value / length : 0;
    const float own = dot(direction, point);
    for (auto& [score, list] : std::span(candidates).subspan(1)) {
        const float parallel = own - lists.product(direction, list);
        score -= kSoarLambda * parallel * parallel;
    }
    return {first, std::min_element(candidates.begin() + 1, candidates.end())->row};
}

}  // namespace qdrantd::index::ivf
