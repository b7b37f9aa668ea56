// SPDX-License-Identifier: Apache-2.0
#include "shard/log/changed_points.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kLogBytesMax = std::size_t{4} << 20;

struct IdCollector {
    std::vector<model::PointId>& ids;

    void operator()(const segment::NoOp&) const {}
    void operator()(const segment::PutPoints& mutation) const {
        for (const auto& point : mutation.points)
            ids.push_back(point.id);
    }
    void operator()(const segment::PutVectors& mutation) const {
        for (const auto& point : mutation.points)
            ids.push_back(point.id);
    }
    void operator()(const segment::RemovePoints& mutation) const { add(mutation.ids); }
    void operator()(const segment::PatchPayload& mutation) const { add(mutation.ids); }

  private:
    void add(const std::vector<model::PointId>& more) const {
        ids.insert(ids.end(), more.begin(), more.end());
    }
};

}  // namespace

Result<ChangedPoints> changed_since(const ShardData& data, OpSeq seq) {
    ChangedPoints changed;
    changed.until = seq;
    // Entries that are appended but not applied may still be truncated.
    const auto applied = data.applied().seq;
    if (applied == seq) return changed;
    if (applied < seq) {
        return Error{ErrorCode::kNotFound, fmt::format("the shard is at operation {}, before {}",
                                                       applied.value, seq.value)};
    }
    QD_ASSIGN(const auto records, data.log().read_from(OpSeq(seq.value + 1), kLogBytesMax));
    for (const auto& record : records) {
        if (record.position.seq > applied) break;
        QD_ASSIGN(const auto mutation, segment::decode_mutation(record.mutation));
        std::visit(IdCollector{changed.ids}, mutation);
        changed.until = record.position.seq;
    }
    std::sort(changed.ids.begin(), changed.ids.end());
    changed.ids.erase(std::unique(changed.ids.begin(), changed.ids.end()), changed.ids.end());
    return changed;
}

}  // namespace qdrantd::shard
