// SPDX-License-Identifier: Apache-2.0
#include "segment/points/indexed_payloads.hpp"

#include <qdrantd/base/log.hpp>

namespace qdrantd::segment {
namespace {

/// Up to this many payloads are indexed while opening, which takes tens of milliseconds.
constexpr std::size_t kPayloadsLoadedOnOpen = 4096;
/// Payloads per batch of an index build. A batch blocks the writer for about a millisecond.
constexpr std::size_t kPayloadsPerIndexBatch = 512;

}  // namespace

FilterCache::Found IndexedPayloads::candidates(const model::Filter& filter, const ReadView& view,
                                               const Deadline& deadline) const {
    const auto slot_of = [&](const model::PointId& id) { return points_.ids().slot_at(id, view); };
    return cache_.of(filter, view, [&] { return index_.candidates(filter, slot_of, deadline); });
}

Status IndexedPayloads::open(std::span<const Slot> live) {
    for (const auto& [path, schema] : options_.schema) {
        const auto added = index_.add_field(path, schema);
        if (added.ok()) continue;
        // Filters on this field fall back to reading payloads, which is better than failing.
        log_error("engine", "payload_index_failed", "directory={:?} path={} error={:?}",
                  options_.directory, path.to_string(), describe(added.error()));
    }
    const bool is_deferred = options_.defer_payload_load && live.size() > kPayloadsLoadedOnOpen;
    load_.begin(live, !options_.schema.empty());
    return is_deferred ? Status() : load_.finish();
}

Status IndexedPayloads::save() {
    if (!load_.is_done()) return {};
    // The lock makes the view include exactly the changes that the indexes report.
    std::unique_lock lock(build_mutex_);
    const auto view = points_.views().take_latest();
    auto changed = index_.take_unsaved();
    lock.unlock();
    return saved_.save(std::move(changed), view);
}

std::unique_lock<std::mutex> IndexedPayloads::publish(const Staging& staged) {
    std::unique_lock lock(build_mutex_);
    for (const auto& [slot, change] : staged.payloads) {
        if (change.new_slot) {
            index_.put(slot, change.now);
        } else {
            index_.replace(slot, change.published, change.now);
            ++replaced_count_;
        }
    }
    for (const auto& entry : staged.purged)
        index_.remove(entry.slot, entry.payload);
    cache_.invalidate();
    return lock;
}

Status IndexedPayloads::create_index(const model::JsonPath& path, const model::FieldSchema& schema,
                                     const std::function<bool()>& cancelled) {
    {
        const std::lock_guard lock(build_mutex_);
        QD_TRY(index_.add_field(path, schema));
        cache_.invalidate();
    }
    if (auto built = build_index(path, cancelled); !built.ok()) {
        delete_index(path);
        return built;
    }
    index_.mark_ready(path);
    cache_.invalidate();
    return {};
}

Status IndexedPayloads::build_index(const model::JsonPath& path,
                                    const std::function<bool()>& cancelled) {
    // The writer already knows the field and indexes all slots that are published from now on. An
    // older reader may still use the new index, so slots that only it can see are indexed too.
    const auto view = points_.views().take_latest();
    for (Slot slot = 0; slot < view.slots();) {
        if (cancelled && cancelled())
            return Error{ErrorCode::kCancelled, "the payload index build was cancelled"};
        const std::lock_guard lock(build_mutex_);
        // An earlier value could accept a slot that has been purged since, and nothing would remove
        // that slot from the index again.
        const auto oldest = points_.views().oldest();
        auto cursor = storage_.cursor(slot);
        for (std::size_t n = 0; n < kPayloadsPerIndexBatch && slot < view.slots(); ++slot) {
            if (!points_.columns().is_reachable(slot, oldest)) continue;
            QD_ASSIGN(const auto json, cursor.at(slot));
            index_.put_field(path, slot, json);
            ++n;
        }
    }
    return {};
}

void IndexedPayloads::delete_index(const model::JsonPath& path) {
    const std::lock_guard lock(build_mutex_);
    index_.remove_field(path);
    cache_.invalidate();
}

}  // namespace qdrantd::segment
