// SPDX-License-Identifier: Apache-2.0
#include "shard/degraded/divergent_log_merge.hpp"

#include <algorithm>
#include <type_traits>
#include <unordered_map>

#include <qdrantd/replication/merge.hpp>
#include <qdrantd/segment/mutation.hpp>

#include "shard/log/log_record.hpp"

namespace qdrantd::shard {

namespace {

model::PointId id_of(const model::PointId& id) { return id; }
template <typename Point>
model::PointId id_of(const Point& point) {
    return point.id;
}

/// The state of one merge call, in which earlier entries count for later ones.
class MergeResolver {
  public:
    explicit MergeResolver(LastWrites& local) : local_(local) {}

    /// Removes the points that lose from the mutation. Returns whether any are left.
    Result<bool> prune(segment::Mutation& mutation, WriteTime time) {
        if (auto* put = std::get_if<segment::PutPoints>(&mutation))
            return keep_winners(put->points, time, WriteKind::kUpsert);
        if (auto* remove = std::get_if<segment::RemovePoints>(&mutation))
            return keep_winners(remove->ids, time, WriteKind::kRemoved);
        // Only peers of older versions send partial updates instead of whole points.
        if (auto* vectors = std::get_if<segment::PutVectors>(&mutation))
            return keep_winners(vectors->points, time, WriteKind::kChanged);
        if (auto* patch = std::get_if<segment::PatchPayload>(&mutation))
            return keep_winners(patch->ids, time, WriteKind::kChanged);
        return false;
    }

    [[nodiscard]] MergeOutcome outcome() const {
        MergeOutcome outcome;
        for (const auto& [id, point] : points_) {
            outcome.merged += point.merged ? 1 : 0;
            if (!point.lost_conflicts) continue;
            ++outcome.lost_conflicts;
            if (outcome.lost_conflict_sample.size() < MergeOutcome::kSampleIdsMax)
                outcome.lost_conflict_sample.push_back(id);
        }
        return outcome;
    }

  private:
    enum class WriteKind : std::uint8_t { kUpsert, kRemoved, kChanged };
    struct Point {
        std::optional<LastWrite> last;
        bool merged = false;
        bool lost_conflicts = false;
    };

    enum class Verdict : std::uint8_t { kWins, kLoses, kSame };

    /// Equal times usually mean that the same write was merged before. Two different writes are
    /// ordered by their content, so that the result does not depend on which replica decides: a
    /// delete wins, and otherwise the point with the greater encoding. `incoming` is null for a
    /// delete.
    Result<Verdict> break_tie(const model::Point* incoming, bool exists_locally) {
        if (incoming == nullptr) return exists_locally ? Verdict::kWins : Verdict::kSame;
        if (!exists_locally) return Verdict::kLoses;
        QD_ASSIGN(const auto stored, local_.point(incoming->id));
        const auto order =
            segment::canonical_bytes(*incoming).compare(segment::canonical_bytes(stored));
        if (order == 0) return Verdict::kSame;
        return order > 0 ? Verdict::kWins : Verdict::kLoses;
    }

    Result<Verdict> resolve_conflict(const Point& point, WriteTime time, WriteKind kind,
                                     const model::Point* incoming) {
        const auto& last = point.last;
        const bool exists = last && !last->removed;
        if (last && last->time == time) {
            if (kind == WriteKind::kChanged || point.merged || time == WriteTime())
                return Verdict::kSame;
            return break_tie(incoming, exists);
        }
        const bool later =
            replication::last_write_wins(time, last ? std::optional(last->time) : std::nullopt);
        return later && (exists || kind != WriteKind::kChanged) ? Verdict::kWins : Verdict::kLoses;
    }

    Result<bool> record_write(const model::PointId& id, WriteTime time, WriteKind kind,
                              const model::Point* incoming) {
        auto entry_it = points_.find(id);
        if (entry_it == points_.end()) {
            QD_ASSIGN(const auto last, local_.of(id));
            entry_it = points_.emplace(id, Point{last}).first;
        }
        auto& point = entry_it->second;
        QD_ASSIGN(const auto verdict, resolve_conflict(point, time, kind, incoming));
        if (verdict == Verdict::kLoses) point.lost_conflicts = true;
        if (verdict != Verdict::kWins) return false;
        point.last = LastWrite{time, kind == WriteKind::kRemoved};
        point.merged = true;
        return true;
    }

    template <typename Points>
    Result<bool> keep_winners(Points& points, WriteTime time, WriteKind kind) {
        Points winners;
        for (auto& point : points) {
            const model::Point* incoming = nullptr;
            if constexpr (std::is_same_v<typename Points::value_type, model::Point>)
                incoming = &point;
            QD_ASSIGN(const bool won, record_write(id_of(point), time, kind, incoming));
            if (won) winners.push_back(std::move(point));
        }
        points = std::move(winners);
        return !points.empty();
    }

    LastWrites& local_;
    std::unordered_map<model::PointId, Point> points_;
};

}  // namespace

Result<MergeDecision> decide_merge(const std::vector<replication::Entry>& divergence,
                                   const std::vector<replication::EpochStart>& history,
                                   LastWrites& local) {
    MergeDecision decision;
    MergeResolver resolver(local);
    for (const auto& entry : divergence) {
        if (!entry.mutation || entry.mutation->empty() ||
            replication::log_contains(history, entry.position))
            continue;
        auto mutation = segment::decode_mutation(*entry.mutation);
        if (!mutation.ok()) return Error{ErrorCode::kBadInput, mutation.error().message};
        QD_ASSIGN(const bool remains, resolver.prune(*mutation, entry.time));
        if (!remains) continue;
        decision.entries.push_back({encode_shared(*mutation), entry.id, entry.time});
    }
    decision.outcome = resolver.outcome();
    decision.outcome.operations = decision.entries.size();
    return decision;
}

}  // namespace qdrantd::shard
