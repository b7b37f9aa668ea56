// SPDX-License-Identifier: Apache-2.0
// The points file records the slot of every point as of one mutation. Loading it and replaying the
// log from there is ten times faster than reading the points from the store, which is the fallback
// if there is no usable file. docs/formats/segment.md describes the format.
#include <algorithm>
#include <array>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint8_t kPointsVersion = 1;
constexpr std::size_t kPointsFileBatchSlots = 4096;
/// Replaying this much log takes only a few milliseconds.
constexpr std::uint64_t kLogBytesBeforeRewrite = 4UL << 20;
/// Fewer points load from the store as fast as from a file.
constexpr std::uint64_t kPointsForFileAtStop = 10'000;

Error inconsistent_points_file(const std::string& problem) {
    return {ErrorCode::kChecksum, "the points file is inconsistent with the segment: " + problem};
}

/// Writes a new file in pieces, so that memory stays bounded.
class PointsFileWriter {
  public:
    PointsFileWriter(std::string directory, std::string name) : directory_(std::move(directory)) {
        file_.name = std::move(name);
    }
    /// Append to this buffer and call flush_full() regularly.
    std::string& buffer() { return buffer_; }
    Status flush_full() {
        while (buffer_.size() >= kPartBytes)
            QD_TRY(flush(kPartBytes));
        return {};
    }
    Result<SegmentManifest::File> finish() {
        QD_TRY(flush(buffer_.size()));
        return file_;
    }

  private:
    static constexpr std::size_t kPartBytes = 4 * kBlockBytes;

    Status flush(std::size_t bytes) {
        const auto part = std::as_bytes(std::span(buffer_)).first(bytes);
        QD_TRY(write_durably(directory_ + "/" + file_.name, file_.bytes, part));
        for (std::size_t at = 0; at < bytes; at += kBlockBytes)
            file_.checksums.push_back(
                checksum64(part.subspan(at, std::min(kBlockBytes, bytes - at))));
        file_.bytes += bytes;
        buffer_.erase(0, bytes);
        return {};
    }

    const std::string directory_;
    SegmentManifest::File file_;
    std::string buffer_;
};

}  // namespace

Result<SegmentManifest::File> Segment::Impl::write_points(const ReadView& view,
                                                          const VectorColumnSet& vector_columns,
                                                          const std::string& name) const {
    PointsFileWriter writer(options.directory, name);
    auto& out = writer.buffer();
    ByteWriter w(out);
    w.u8(kPointsVersion);
    w.u64(view.seq().value);
    w.u32(view.slots());
    const auto& all = vector_columns.all;
    w.varint(all.size());
    for (const auto& column : all)
        w.str(column->name());
    std::vector<Slot> slots;
    std::optional<model::PointId> from;
    while (id_tracker.next_slots(view, from, from.has_value(), kPointsFileBatchSlots, slots)) {
        for (const auto slot : slots) {
            w.u32(slot);
            w.u64(columns.version.load(slot));
            columns.id[slot].append_key(out);
            unsigned mask = 0;
            for (std::size_t i = 0; i < all.size(); ++i) {
                mask |= (all[i]->has(slot) ? 1U : 0U) << (i % 8);
                if (i % 8 != 7 && i + 1 != all.size()) continue;
                w.u8(static_cast<std::uint8_t>(std::exchange(mask, 0)));
            }
        }
        slots.clear();
        QD_TRY(writer.flush_full());
    }
    return writer.finish();
}

Status Segment::Impl::save_points(const ReadView& view, const VectorColumnSet& vector_columns,
                                  bool stopping, std::uint64_t logged, SegmentManifest& manifest) {
    const bool due =
        points_file
            ? logged >= std::max(points_file->file.bytes, kLogBytesBeforeRewrite)
            : logged >= kLogBytesBeforeRewrite || (stopping && view.live() >= kPointsForFileAtStop);
    const bool is_current = points_file && points_file->seq == view.seq();
    if (view.slots() > 0 && due && !is_current) {
        points_file.reset();
        std::string name;
        // Never reuse a name, because the current durable manifest may still refer to it.
        do {
            name = "points-" + std::to_string(++points_number);
        } while (storage::file_exists(options.directory + "/" + name));
        auto written = write_points(view, vector_columns, name);
        if (!written.ok()) {
            ignore_result(storage::remove_file(options.directory + "/" + name),
                          "the write error is reported instead");
            return written.error();
        }
        points_file = PointsFile{std::move(written).value(), view.seq()};
    }
    if (points_file) manifest.files.push_back(points_file->file);
    return {};
}

/// New slots start out tombstoned, and loading a point revives its slot.
Status Segment::Impl::tombstone_until(Slot until) {
    if (until <= loaded_slots) return {};
    // The vector columns already have memory for the slots in their files.
    const auto first = std::max(loaded_slots, saved_slots);
    if (until > first) QD_TRY(reserve(first, until - first));
    columns.reserve(until - 1);
    reserved_slots = std::max(reserved_slots, until);
    for (; loaded_slots < until; ++loaded_slots) {
        columns.tombstoned[loaded_slots] = 1;
        columns.previous[loaded_slots] = kNoSlot;
    }
    return {};
}

Status Segment::Impl::load_points_file(const SegmentManifest& manifest) {
    const auto file =
        std::find_if(manifest.files.begin(), manifest.files.end(),
                     [](const auto& entry) { return entry.name.starts_with("points-"); });
    if (file == manifest.files.end() || options.log_first == OpSeq(UINT64_MAX)) return {};
    const auto discard = [&](const std::string& reason) {
        log_warn("engine", "point_table_discarded",
                 "file={}/{} reason=\"{}\"; loading points from the store", options.directory,
                 file->name, reason);
        return Status();
    };
    std::string content(file->bytes, '\0');
    const auto read = read_verified(options.directory + "/" + file->name, *file,
                                    std::as_writable_bytes(std::span(content)));
    if (!read.ok()) return discard(describe(read.error()));
    ByteReader r(content);
    if (r.u8() != kPointsVersion) return discard("it has an unknown version");
    const OpSeq seq(r.u64());
    const auto slots = r.u32();
    std::vector<VectorColumn*> named;
    const auto count = r.varint();
    for (std::uint64_t i = 0; i < count && r.ok(); ++i) {
        const auto column = column_of(std::string(r.str()));
        if (!column.ok()) return discard("it refers to an unknown vector");
        named.push_back(*column);
    }
    if (!r.ok() || seq > covered || slots > manifest.slots)
        return discard("its header is malformed");
    if (seq < covered && options.log_first.value > seq.value + 1)
        return discard("the log does not reach back to it");
    QD_TRY(load_point_rows(r.take(r.left()), slots, named));
    replayed_slots = slots;
    points_file = PointsFile{*file, seq};
    return {};
}

/// REQUIRES: tombstone_until() has been called for the slots of the checkpoint.
Status Segment::Impl::load_point_rows(std::string_view rows, Slot slots,
                                      const std::vector<VectorColumn*>& named) {
    constexpr std::size_t kRowBytesMin = sizeof(Slot) + sizeof(std::uint64_t) + 9;
    std::vector<Slot> live;
    live.reserve(rows.size() / kRowBytesMin);
    std::vector<std::int64_t> present(named.size());
    while (!rows.empty()) {
        ByteReader r(rows);
        const auto slot = r.u32();
        const auto version = r.u64();
        if (!r.ok() || slot >= slots || columns.tombstoned[slot] == 0)
            return inconsistent_points_file("invalid slot");
        rows = rows.substr(rows.size() - r.left());
        QD_ASSIGN(columns.id[slot], model::PointId::take_key(rows));
        columns.version[slot] = version;
        columns.tombstoned[slot] = 0;
        const auto mask = (named.size() + 7) / 8;
        if (rows.size() < mask) return inconsistent_points_file("truncated row");
        for (std::size_t i = 0; i < named.size(); ++i) {
            if (named[i] == nullptr) continue;
            const bool has = (static_cast<unsigned>(rows[i / 8]) >> (i % 8) & 1U) != 0;
            named[i]->set_present(slot, has);
            present[i] += has ? 1 : 0;
        }
        rows.remove_prefix(mask);
        live.push_back(slot);
    }
    for (std::size_t i = 0; i < named.size(); ++i) {
        if (named[i] != nullptr) named[i]->count_live(present[i]);
    }
    id_tracker.load(live);
    staging.live = live.size();
    return {};
}

/// No reader exists during replay, so the slot needs no sequence number.
void Segment::Impl::tombstone_replayed(Slot slot) {
    columns.tombstoned[slot] = 1;
    const auto vector_columns = vectors();
    for (const auto& column : vector_columns->all)
        column->count_live(column->has(slot) ? -1 : 0);
    --staging.live;
}

Status Segment::Impl::replay_put(OpSeq seq, const std::vector<NewPoint>& points) {
    QD_TRY(tombstone_until(replayed_slots + static_cast<Slot>(points.size())));
    std::vector<Slot> added;
    added.reserve(points.size());
    for (const auto& point : points) {
        QD_TRY(admit(*point.vectors));
        const auto vector_columns = vectors();
        const auto slot = replayed_slots++;
        if ((slot < saved_slots) != (seq <= covered))
            return inconsistent_points_file("its slot count does not match the log");
        if (const auto before = id_tracker.latest(*point.id); before != kNoSlot)
            tombstone_replayed(before);
        columns.id[slot] = *point.id;
        if (seq > covered) {
            QD_TRY(put_vectors(slot, *point.vectors));
        } else {
            // The vectors are already in the checkpoint's files.
            for (const auto& column : vector_columns->all)
                column->set_present(slot,
                                    model::find_vector(*point.vectors, column->name()) != nullptr);
        }
        columns.version[slot] = seq.value;
        columns.tombstoned[slot] = 0;
        for (const auto& column : vector_columns->all)
            column->count_live(column->has(slot) ? 1 : 0);
        ++staging.live;
        added.push_back(slot);
    }
    id_tracker.change(added, {});
    return {};
}

Status Segment::Impl::replay_point_changes(OpSeq seq, const Mutation& mutation) {
    if (seq <= points_file->seq) return {};
    std::vector<NewPoint> points;
    if (const auto* put = std::get_if<PutPoints>(&mutation)) {
        for (const auto& point : put->points)
            points.push_back({&point.id, &point.vectors, {}});
    } else if (const auto* vectors = std::get_if<PutVectors>(&mutation)) {
        for (const auto& point : vectors->points)
            points.push_back({&point.id, &point.vectors, {}});
    } else if (const auto* remove = std::get_if<RemovePoints>(&mutation)) {
        for (const auto& id : remove->ids) {
            const auto slot = id_tracker.latest(id);
            if (slot == kNoSlot) continue;
            tombstone_replayed(slot);
            id_tracker.change({}, std::array{slot});
        }
    } else if (const auto* patch = std::get_if<PatchPayload>(&mutation)) {
        for (const auto& id : patch->ids) {
            const auto slot = id_tracker.latest(id);
            if (slot != kNoSlot) columns.version[slot] = seq.value;
        }
    }
    return points.empty() ? Status() : replay_put(seq, points);
}

std::optional<OpSeq> Segment::points_file_seq() const {
    if (!impl_->points_file) return std::nullopt;
    return impl_->points_file->seq;
}

}  // namespace qdrantd::segment
