// SPDX-License-Identifier: Apache-2.0
// Checkpoints and background work.
#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/block_file.hpp"
#include "segment/segment_impl.hpp"

namespace qdrantd::segment {
namespace {

/// Payloads per batch of an index build. A batch blocks the writer for about a millisecond.
constexpr std::size_t kPayloadsPerIndexBatch = 512;

}  // namespace

Result<SegmentManifest> Segment::checkpoint(bool stopping, std::uint64_t logged) {
    auto& impl = *impl_;
    const std::lock_guard checkpoint_lock(impl.checkpointing);
    const auto indexed = impl.vectors();
    for (const auto& column : indexed->all) {
        const auto saved = column->save_graph(stopping);
        if (saved.ok()) continue;
        // Carry on: saving the vectors allows truncating the log, which frees space, and the graph
        // can be rebuilt.
        if (saved.error().code != ErrorCode::kInsufficientStorage) return saved.error();
        log_warn("engine", "hnsw_graph_not_saved", "directory={:?} vector={:?} error={:?}",
                 impl.options.directory, column->name(), describe(saved.error()));
    }
    std::unique_lock changes(impl.vector_changes);
    const auto vector_columns = impl.vectors();
    const auto view = impl.views.take_latest();
    changes.unlock();
    SegmentManifest manifest;
    manifest.number = impl.options.number;
    manifest.covered = view.seq();
    manifest.slots = view.slots();
    for (const auto& column : vector_columns->all)
        QD_TRY(column->save_vectors(view.slots(), manifest));
    const auto saved = impl.save_points(view, *vector_columns, stopping, logged, manifest);
    if (!saved.ok() && saved.error().code != ErrorCode::kInsufficientStorage) return saved.error();
    if (!saved.ok()) {
        log_warn("engine", "point_table_not_saved", "directory={:?} error={:?}",
                 impl.options.directory, describe(saved.error()));
    }
    QD_TRY(storage::sync_directory(impl.options.directory));
    QD_TRY(mapping_status());
    return manifest;
}

Status Segment::mapping_status() const { return check_mapped_pages(impl_->options.directory); }

/// Graph, quantization and points files are immutable and get replaced. A vector file beyond the
/// checkpoint may be mapped for as long as its column exists.
bool Segment::Impl::may_use(const std::string& file) const {
    for (const auto* kind : {"graph-", "codes-", "points-"}) {
        if (file.starts_with(kind)) return false;
    }
    const auto vector_columns = vectors();
    const auto number = file.find('-');
    return number == std::string::npos ||
           std::any_of(
               vector_columns->all.begin(), vector_columns->all.end(), [&](const auto& column) {
                   return file.substr(number).starts_with("-" + std::to_string(column->number()) +
                                                          "-");
               });
}

void Segment::release_files(const SegmentManifest& durable) {
    auto& impl = *impl_;
    const std::lock_guard checkpoint_lock(impl.checkpointing);
    std::set<std::string> listed;
    for (const auto& file : durable.files)
        listed.insert(file.name);
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(impl.options.directory, error)) {
        const auto name = entry.path().filename().string();
        if (listed.contains(name) || impl.may_use(name)) continue;
        if (const auto removed = storage::remove_file(entry.path().string()); !removed.ok()) {
            log_warn("engine", "stale_file_not_removed", "{}", describe(removed.error()));
        }
    }
    if (error)
        log_warn("engine", "stale_file_not_removed", "{}: {}", impl.options.directory,
                 error.message());
}

Result<bool> Segment::load_some() {
    const auto vector_columns = impl_->vectors();
    for (const auto& column : vector_columns->all) {
        QD_ASSIGN(const bool loaded, column->load_some());
        if (loaded) return true;
    }
    return false;
}

bool Segment::is_verified() const {
    const auto vector_columns = impl_->vectors();
    return std::all_of(vector_columns->all.begin(), vector_columns->all.end(),
                       [](const auto& column) { return column->is_verified(); });
}

std::size_t Segment::index_some(std::size_t limit) {
    auto& impl = *impl_;
    const auto end = impl.views.current().slots;
    const auto oldest = impl.views.oldest().value;
    // Slots that no view can see need not be indexed.
    const auto reachable = [&](Slot slot) {
        const auto tombstoned = impl.columns.tombstoned.load(slot);
        return tombstoned == 0 || tombstoned > oldest;
    };
    std::size_t pending = 0;
    const auto vector_columns = impl.vectors();
    for (const auto& column : vector_columns->all) {
        if (limit > 0) limit -= std::min(limit, column->index_pending(limit, end, reachable));
        pending += column->pending(impl.views.current().slots);
    }
    if (impl.defers_points.load()) impl.make_indexed_visible();
    return pending;
}

Status Segment::create_field_index(const model::JsonPath& path, const model::FieldSchema& schema,
                                   const std::function<bool()>& cancelled) {
    auto& impl = *impl_;
    {
        const std::lock_guard lock(impl.payload_build);
        QD_TRY(impl.payload_index.add_field(path, schema));
        impl.filter_cache.invalidate();
    }
    auto built = impl.build_field_index(path, cancelled);
    if (!built.ok()) {
        delete_field_index(path);
        return built;
    }
    impl.payload_index.mark_ready(path);
    impl.filter_cache.invalidate();
    return {};
}

Status Segment::Impl::build_field_index(const model::JsonPath& path,
                                        const std::function<bool()>& cancelled) {
    // The writer already knows the field and indexes all slots that are published from now on. An
    // older reader may still use the new index, so slots that only it can see are indexed too.
    const auto view = views.take_latest();
    const auto oldest = views.oldest().value;
    Slot slot = 0;
    while (slot < view.slots()) {
        if (cancelled && cancelled())
            return Error{ErrorCode::kCancelled, "the payload index build was cancelled"};
        const std::lock_guard lock(payload_build);
        auto cursor = payloads.cursor(slot);
        for (std::size_t n = 0; n < kPayloadsPerIndexBatch && slot < view.slots(); ++slot) {
            const auto end = columns.tombstoned.load(slot);
            if (end != 0 && end <= oldest) continue;
            QD_ASSIGN(const auto json, cursor.at(slot));
            payload_index.put_field(path, slot, json);
            ++n;
        }
    }
    return {};
}

void Segment::delete_field_index(const model::JsonPath& path) {
    const std::lock_guard lock(impl_->payload_build);
    impl_->payload_index.remove_field(path);
    impl_->filter_cache.invalidate();
}

Status Segment::verify(const std::string& directory, const SegmentManifest& manifest,
                       const std::function<Status()>& check_cancelled) {
    for (const auto& file : manifest.files) {
        const bool is_graph =
            std::any_of(manifest.vectors.begin(), manifest.vectors.end(),
                        [&](const auto& vector) { return vector.graph_file == file.name; });
        if (is_graph || file.name.starts_with("codes-") || file.name.starts_with("points-"))
            continue;
        QD_TRY(check_cancelled());
        QD_TRY(verify_file(directory, file, check_cancelled));
    }
    return {};
}

struct LivePoints::State {
    const Segment::Impl& impl;
    ReadView view;
    PayloadCursor cursor;
    // Set when iteration starts.
    decltype(std::declval<const Segment::Impl&>().vectors()) vectors = {};
};

LivePoints::LivePoints(std::unique_ptr<State> state) : state_(std::move(state)) {}
LivePoints::LivePoints(LivePoints&& other) noexcept = default;
LivePoints::~LivePoints() = default;

OpSeq LivePoints::seq() const { return state_->view.seq(); }

LivePoints Segment::live_points() const {
    const auto& impl = *impl_;
    return LivePoints(std::unique_ptr<LivePoints::State>(
        new LivePoints::State{impl, impl.views.take_latest(), impl.payloads.cursor()}));
}

Status LivePoints::emit_point(Slot slot, const Sink& sink) {
    const auto& impl = state_->impl;
    const auto& view = state_->view;
    if (!view.is_visible(impl.columns, slot)) return {};
    QD_ASSIGN(const auto json, state_->cursor.at(slot));
    model::Point point;
    point.id = impl.columns.id[slot];
    point.vectors = Segment::Impl::stored_vectors_at(*state_->vectors, slot);
    point.payload = model::Payload::trusted(std::string(json));
    // A later payload update may have raised the version, but the cursor sees the older payload.
    const auto version = std::min(impl.columns.version.load(slot), view.seq().value);
    return sink(OpSeq(version), std::move(point));
}

Status LivePoints::for_each(const Sink& sink) {
    state_->vectors = state_->impl.vectors();
    for (Slot slot = 0; slot < state_->view.slots(); ++slot)
        QD_TRY(emit_point(slot, sink));
    return check_mapped_pages(state_->impl.options.directory);
}

Status LivePoints::for_each_in_storage_order(const Sink& sink) {
    const auto storage_order = state_->impl.payload_index.storage_order(state_->view.slots());
    if (storage_order.empty()) return for_each(sink);
    state_->vectors = state_->impl.vectors();
    for (const auto slot : storage_order)
        QD_TRY(emit_point(slot, sink));
    return check_mapped_pages(state_->impl.options.directory);
}

}  // namespace qdrantd::segment
