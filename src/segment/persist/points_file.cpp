// SPDX-License-Identifier: Apache-2.0
// The file of points: which point was in which slot after one operation. Opening reads it and
// follows the log from there, which takes a tenth of the time that the rows of the store take; they
// are read where there is no good file. Format: docs/formats/segment.md.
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
constexpr std::size_t kSlotsAtOnce = 4096;
/// Following this much of the log takes some milliseconds.
constexpr std::uint64_t kLeastLogged = 4UL << 20;
/// Rows of fewer points are read as fast as a file.
constexpr std::uint64_t kWorthAtStop = 10'000;

Error disagreeing(const std::string& what) {
    return {ErrorCode::kChecksum, "the file of points and the segment disagree: " + what};
}

/// A new file in parts, so that memory stays bounded.
class PartWriter {
  public:
    PartWriter(std::string directory, std::string name) : directory_(std::move(directory)) {
        file_.name = std::move(name);
    }
    /// What is to be written next; call flush_full() now and then.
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
                                                          const VectorColumnSet& list,
                                                          const std::string& name) const {
    PartWriter writer(options.directory, name);
    auto& out = writer.buffer();
    ByteWriter w(out);
    w.u8(kPointsVersion);
    w.u64(view.seq().value);
    w.u32(view.slots());
    const auto& all = list.all;
    w.varint(all.size());
    for (const auto& column : all)
        w.str(column->name());
    std::vector<Slot> slots;
    std::optional<model::PointId> from;
    while (id_tracker.next_slots(view, from, from.has_value(), kSlotsAtOnce, slots)) {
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

Status Segment::Impl::save_points(const ReadView& view, const VectorColumnSet& list, bool stopping,
                                  std::uint64_t logged, SegmentManifest& manifest) {
    const bool due = points_file
                         ? logged >= std::max(points_file->file.bytes, kLeastLogged)
                         : logged >= kLeastLogged || (stopping && view.live() >= kWorthAtStop);
    const bool is_current = points_file && points_file->seq == view.seq();
    if (view.slots() > 0 && due && !is_current) {
        points_file.reset();
        std::string name;
        // Never one that a manifest still in force may use.
        do {
            name = "points-" + std::to_string(++points_number);
        } while (storage::file_exists(options.directory + "/" + name));
        auto written = write_points(view, list, name);
        if (!written.ok()) {
            ignore_result(storage::remove_file(options.directory + "/" + name),
                          "why it was not written says more");
            return written.error();
        }
        points_file = PointsFile{std::move(written).value(), view.seq()};
    }
    if (points_file) manifest.files.push_back(points_file->file);
    return {};
}

/// Every slot counts as dead unless a point is in it.
Status Segment::Impl::tombstone_until(Slot until) {
    if (until <= loaded_slots) return {};
    // Vectors have room for what is in their files.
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
    const auto file = std::find_if(manifest.files.begin(), manifest.files.end(),
                                   [](const auto& one) { return one.name.starts_with("points-"); });
    if (file == manifest.files.end() || options.log_first == OpSeq(UINT64_MAX)) return {};
    const auto drop = [&](const std::string& why) {
        log_warn("engine", "points_dropped", "file={} reason=\"{}\"; rows are read instead",
                 file->name, why);
        return Status();
    };
    std::string content(file->bytes, '\0');
    const auto read = read_verified(options.directory + "/" + file->name, *file,
                                    std::as_writable_bytes(std::span(content)));
    if (!read.ok()) return drop(describe(read.error()));
    ByteReader r(content);
    if (r.u8() != kPointsVersion) return drop("it is of another version");
    const OpSeq seq(r.u64());
    const auto slots = r.u32();
    std::vector<VectorColumn*> named;
    const auto count = r.varint();
    for (std::uint64_t i = 0; i < count && r.ok(); ++i) {
        const auto column = column_of(std::string(r.str()));
        if (!column.ok()) return drop("it has another vector");
        named.push_back(*column);
    }
    if (!r.ok() || seq > covered || slots > manifest.slots) return drop("its head is malformed");
    if (seq < covered && options.log_first.value > seq.value + 1)
        return drop("the log does not reach back to it");
    QD_TRY(load_point_rows(r.take(r.left()), slots, named));
    replayed_slots = slots;
    points_file = PointsFile{*file, seq};
    return {};
}

/// REQUIRES: tombstone_until() dealt with the slots of the checkpoint.
Status Segment::Impl::load_point_rows(std::string_view rows, Slot slots,
                                   const std::vector<VectorColumn*>& named) {
    constexpr std::size_t kRowLeast = sizeof(Slot) + sizeof(std::uint64_t) + 9;
    std::vector<Slot> live;
    live.reserve(rows.size() / kRowLeast);
    std::vector<std::int64_t> present(named.size());
    while (!rows.empty()) {
        ByteReader r(rows);
        const auto slot = r.u32();
        const auto version = r.u64();
        if (!r.ok() || slot >= slots || columns.tombstoned[slot] == 0)
            return disagreeing("an impossible slot");
        rows = rows.substr(rows.size() - r.left());
        QD_ASSIGN(columns.id[slot], model::PointId::take_key(rows));
        columns.version[slot] = version;
        columns.tombstoned[slot] = 0;
        const auto mask = (named.size() + 7) / 8;
        if (rows.size() < mask) return disagreeing("a cut row");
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

/// Takes a point out of its slot, which nobody sees any more.
void Segment::Impl::tombstone_replayed(Slot slot) {
    columns.tombstoned[slot] = 1;
    const auto list = vectors();
    for (const auto& column : list->all)
        column->count_live(column->has(slot) ? -1 : 0);
    --staging.live;
}

Status Segment::Impl::replay_put(OpSeq seq, const std::vector<NewPoint>& points) {
    QD_TRY(tombstone_until(replayed_slots + static_cast<Slot>(points.size())));
    std::vector<Slot> added;
    added.reserve(points.size());
    for (const auto& point : points) {
        QD_TRY(admit(*point.vectors));
        const auto list = vectors();
        const auto slot = replayed_slots++;
        if ((slot < saved_slots) != (seq <= covered))
            return disagreeing("another number of slots than the log has");
        if (const auto before = id_tracker.latest(*point.id); before != kNoSlot) tombstone_replayed(before);
        columns.id[slot] = *point.id;
        if (seq > covered) {
            QD_TRY(put_vectors(slot, *point.vectors));
        } else {
            // Its vectors are in their files.
            for (const auto& column : list->all)
                column->set_present(slot,
                                    model::find_vector(*point.vectors, column->name()) != nullptr);
        }
        columns.version[slot] = seq.value;
        columns.tombstoned[slot] = 0;
        for (const auto& column : list->all)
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
