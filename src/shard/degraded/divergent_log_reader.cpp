// SPDX-License-Identifier: Apache-2.0
#include "shard/degraded/divergent_log_reader.hpp"

#include <deque>
#include <unordered_map>

#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::shard {

namespace {

/// An empty value means that the point does not exist.
using PointState = std::optional<model::Point>;

constexpr std::size_t kTailReadBytes = 4UL << 20;

model::Payload patched_payload(const model::Payload& old, const segment::PatchPayload& patch) {
    using PatchKind = segment::PatchPayload::Kind;
    switch (patch.kind) {
        case PatchKind::kMerge:
            return model::merge_payload(old, patch.payload);
        case PatchKind::kMergeAt:
            return model::merge_payload_at(old, patch.keys.front(), patch.payload);
        case PatchKind::kOverwrite:
            return patch.payload;
        case PatchKind::kRemoveKeys:
            return model::remove_from_payload(old, patch.keys);
        case PatchKind::kClear:
            break;
    }
    return {};
}

/// Applies the mutation to the point that it lists at `index`.
void apply_to_point(const segment::Mutation& mutation, std::size_t index, PointState& point) {
    if (const auto* put = std::get_if<segment::PutPoints>(&mutation)) {
        point = put->points[index];
    } else if (std::holds_alternative<segment::RemovePoints>(mutation)) {
        point.reset();
    } else if (const auto* vectors = std::get_if<segment::PutVectors>(&mutation);
               vectors && point) {
        point->vectors = vectors->points[index].vectors;
    } else if (const auto* patch = std::get_if<segment::PatchPayload>(&mutation); patch && point) {
        point->payload = patched_payload(point->payload, *patch);
    }
}

bool is_partial_update(const segment::Mutation& mutation) {
    return std::holds_alternative<segment::PutVectors>(mutation) ||
           std::holds_alternative<segment::PatchPayload>(mutation);
}

/// The states of points on this replica. A crash can leave acknowledged entries logged but not
/// applied, and a replica outside the in-sync set never applies them, so they are replayed here.
class PointHistory {
  public:
    explicit PointHistory(const ShardData& data)
        : data_(data), segment_(data.segment()), applied_(data.applied().seq), loaded_(applied_) {}

    /// Whether a later entry of the log replaces what entry `seq` did to the point.
    [[nodiscard]] bool is_superseded(const model::PointId& id, OpSeq seq, bool removal) const {
        if (seq > applied_) return false;
        const auto written = segment_->last_write_seq(id);
        return written ? *written > seq : !removal;
    }

    /// REQUIRES: `seq` wrote the point and is not superseded; it never decreases between calls.
    Result<PointState> after(const model::PointId& id, OpSeq seq) {
        QD_TRY(load_tail(seq));
        PointState point;
        if (segment_->last_write_seq(id)) {
            QD_ASSIGN(auto vectors, segment_->vectors_of(id));
            QD_ASSIGN(auto payload, segment_->payload_of(id));
            point = model::Point{id, std::move(vectors), std::move(payload)};
        }
        if (const auto steps = steps_.find(id); steps != steps_.end()) {
            for (const auto& step : steps->second)
                apply_to_point(*step.mutation, step.index, point);
        }
        return point;
    }

  private:
    struct TailStep {
        const segment::Mutation* mutation = nullptr;
        std::size_t index = 0;
    };

    Status load_tail(OpSeq through) {
        while (loaded_ < through) {
            QD_ASSIGN(const auto records,
                      data_.log().read_from(replication::next(loaded_), kTailReadBytes));
            if (records.empty()) return Error{ErrorCode::kInternal, "the log ends unexpectedly"};
            for (const auto& record : records) {
                if (record.position.seq > through) break;
                QD_ASSIGN(auto mutation, segment::decode_mutation(record.mutation));
                const auto& stored = tail_.emplace_back(std::move(mutation));
                std::size_t index = 0;
                for (const auto& id : segment::ids_written_by(stored))
                    steps_[id].push_back({&stored, index++});
                loaded_ = record.position.seq;
            }
        }
        return {};
    }

    const ShardData& data_;
    const std::shared_ptr<segment::Segment> segment_;
    const OpSeq applied_;
    OpSeq loaded_;
    std::deque<segment::Mutation> tail_;  // the unapplied entries up to `loaded_`
    std::unordered_map<model::PointId, std::vector<TailStep>> steps_;
};

/// Fills one page, record by record.
class DivergentPageBuilder {
  public:
    DivergentPageBuilder(const ShardData& data, DivergentLogCursor from, std::size_t bytes_max)
        : history_(data), page_{{}, from}, bytes_max_(bytes_max) {}

    /// Returns false if the page is full before the end of the record.
    Result<bool> add(const LogRecord& record) {
        QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
        const auto seq = record.position.seq;
        const auto ids = segment::ids_written_by(mutation);
        const bool removes = std::holds_alternative<segment::RemovePoints>(mutation);
        segment::PutPoints put;
        segment::RemovePoints removal;
        auto& index = page_.next.points;
        for (; index < ids.size(); ++index) {
            if (history_.is_superseded(ids[index], seq, removes)) continue;
            PointState point;
            if (is_partial_update(mutation)) {
                QD_ASSIGN(point, history_.after(ids[index], seq));
                if (!point) continue;
            } else {
                apply_to_point(mutation, index, point);
            }
            if (!reserve(point)) break;
            if (point) {
                put.points.push_back(*std::move(point));
            } else {
                removal.ids.push_back(ids[index]);
            }
        }
        if (!put.points.empty()) append(record, std::move(put));
        if (!removal.ids.empty()) append(record, std::move(removal));
        if (index < ids.size()) return false;
        page_.next = {seq, 0};
        return true;
    }

    DivergentLogPage take() { return std::move(page_); }

  private:
    /// The first point is taken whatever its size.
    bool reserve(const PointState& point) {
        auto size = sizeof(model::PointId);
        if (point) size += vectors_bytes(point->vectors) + point->payload.json().size();
        if (bytes_ > 0 && bytes_ + size > bytes_max_) return false;
        bytes_ += size;
        return true;
    }

    void append(const LogRecord& record, const segment::Mutation& mutation) {
        page_.entries.push_back({record.position, record.id, encode_shared(mutation), record.time});
    }

    PointHistory history_;
    DivergentLogPage page_;
    const std::size_t bytes_max_;
    std::size_t bytes_ = 0;
};

}  // namespace

Result<DivergentLogPage> read_divergent_log_page(const ShardData& data, DivergentLogCursor from,
                                                 std::size_t bytes_max) {
    QD_ASSIGN(const auto records, data.log().read_from(replication::next(from.after), bytes_max));
    DivergentPageBuilder builder(data, from, bytes_max);
    for (const auto& record : records) {
        QD_ASSIGN(const bool complete, builder.add(record));
        if (!complete) break;
    }
    return builder.take();
}

}  // namespace qdrantd::shard
