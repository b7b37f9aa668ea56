// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/optimization_log.hpp"

#include <algorithm>
#include <array>

#include <qdrantd/base/random.hpp>

namespace qdrantd::shard {

namespace {

/// Returns a version 4 UUID (RFC 9562).
model::PointId random_uuid() {
    Random random(Random::entropy());
    std::array<std::uint8_t, 16> bytes{};
    for (auto& byte : bytes)
        byte = static_cast<std::uint8_t>(random.next());
    bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0FU) | 0x40U);
    bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3FU) | 0x80U);
    return model::PointId::uuid(bytes);
}

}  // namespace

void OptimizationLog::add(model::Optimization::Kind kind, std::int64_t started, const Status& end,
                          const segment::IndexingProgress& state) {
    using Kind = model::Optimization::Kind;
    using End = model::Optimization::End;
    model::Optimization entry;
    entry.kind = kind;
    if (!end.ok()) {
        entry.end = end.error().code == ErrorCode::kCancelled ? End::kCancelled : End::kFailed;
        entry.reason = end.error().message;
    }
    entry.started_micros = started;
    entry.ended_micros = std::max(started, now());  // the clock may be set back
    entry.points = state.points;
    entry.indexed_vectors = state.indexed_vectors;
    auto ended = ended_.lock();
    if (!ended->empty() && kind == Kind::kIndexing && ended->front().kind == kind &&
        started - ended->front().ended_micros <= kCoalesceMicros) {
        entry.id = ended->front().id;
        entry.started_micros = ended->front().started_micros;
        ended->front() = std::move(entry);
        return;
    }
    entry.id = random_uuid();
    ended->push_front(std::move(entry));
    if (ended->size() > kEntriesMax) ended->pop_back();
}

std::vector<model::Optimization> OptimizationLog::list() const {
    const auto ended = ended_.read();
    return {ended->begin(), ended->end()};
}

}  // namespace qdrantd::shard
