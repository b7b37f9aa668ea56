// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/points_file.hpp"

#include <qdrantd/base/bytes.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint8_t kPointsVersion = 1;
constexpr std::size_t kPointsFileBatchSlots = 4096;
constexpr std::size_t kPointsFilePartBytes = 4 * kBlockBytes;

}  // namespace

Result<PointsFile> write_points_file(const std::string& directory, std::string name,
                                     const PointTable& points, const ReadView& view,
                                     const VectorColumnSet& vectors) {
    PointsFile written{{std::move(name), 0, {}}, view.seq()};
    std::string out;
    ByteWriter w(out);
    w.u8(kPointsVersion);
    w.u64(view.seq().value);
    w.u32(view.slots());
    const auto& all = vectors.all;
    w.varint(all.size());
    for (const auto& column : all)
        w.str(column->name());
    std::vector<Slot> slots;
    std::optional<model::PointId> from;
    while (points.ids().next_slots(view, from, from.has_value(), kPointsFileBatchSlots, slots)) {
        for (const auto slot : slots) {
            w.u32(slot);
            w.u64(points.columns().version.load(slot));
            points.columns().id[slot].append_key(out);
            unsigned mask = 0;
            for (std::size_t i = 0; i < all.size(); ++i) {
                mask |= (all[i]->has(slot) ? 1U : 0U) << (i % 8);
                if (i % 8 != 7 && i + 1 != all.size()) continue;
                w.u8(static_cast<std::uint8_t>(std::exchange(mask, 0)));
            }
        }
        slots.clear();
        for (; out.size() >= kPointsFilePartBytes; out.erase(0, kPointsFilePartBytes))
            QD_TRY(append_blocks(directory, written.file,
                                 std::as_bytes(std::span(out)).first(kPointsFilePartBytes)));
    }
    QD_TRY(append_blocks(directory, written.file, std::as_bytes(std::span(out))));
    return written;
}

Result<PointsFileReader::Header> PointsFileReader::read_header() {
    ByteReader r(rest_);
    if (r.u8() != kPointsVersion) return Error{ErrorCode::kFormat, "it has an unknown version"};
    Header header;
    header.seq = OpSeq(r.u64());
    header.slots = r.u32();
    for (auto left = r.varint(); left > 0 && r.ok(); --left)
        header.vectors.emplace_back(r.str());
    if (!r.ok()) return Error{ErrorCode::kFormat, "its header is malformed"};
    rest_ = r.take(r.left());
    mask_bytes_ = (header.vectors.size() + 7) / 8;
    return header;
}

Result<PointsFileReader::Row> PointsFileReader::read_row() {
    const auto truncated_row = [] {
        return Error{ErrorCode::kChecksum, "the points file has a truncated row"};
    };
    ByteReader r(rest_);
    Row row;
    row.slot = r.u32();
    row.version = r.u64();
    if (!r.ok()) return truncated_row();
    rest_ = r.take(r.left());
    QD_ASSIGN(row.id, model::PointId::take_key(rest_));
    if (rest_.size() < mask_bytes_) return truncated_row();
    row.mask = rest_.substr(0, mask_bytes_);
    rest_.remove_prefix(mask_bytes_);
    return row;
}

}  // namespace qdrantd::segment
