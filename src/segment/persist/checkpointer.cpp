// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/checkpointer.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/columns/disk_index.hpp"
#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Replaying this much log takes only a few milliseconds.
constexpr std::uint64_t kLogBytesBeforeRewrite = 4UL << 20;
/// Fewer points load from the store as fast as from a file.
constexpr std::uint64_t kPointsForFileAtStop = 10'000;

}  // namespace

bool is_derived_file(std::string_view name) {
    return name.starts_with("graph-") || name.starts_with("codes-") ||
           name.starts_with(kDiskIndexFilePrefix) || name.starts_with(kPointsFilePrefix);
}

Result<SegmentManifest> Checkpointer::checkpoint(bool stopping, std::uint64_t logged) {
    const std::lock_guard lock(mutex_);
    QD_TRY(save_graphs(stopping));
    QD_TRY(save_index_values());
    auto changes = vectors_.lock_changes();
    const auto set = vectors_.snapshot();
    const auto view = points_.views().take_latest();
    changes.unlock();
    SegmentManifest manifest{options_.number, view.seq(), view.slots(), {}, {}};
    for (const auto& column : set->all)
        QD_TRY(column->save_vectors(view.slots(), manifest));
    if (const auto saved = save_points(view, *set, stopping, logged); !saved.ok()) {
        if (saved.error().code != ErrorCode::kInsufficientStorage) return saved.error();
        log_warn("engine", "point_table_not_saved", "directory={:?} error={:?}", options_.directory,
                 describe(saved.error()));
    }
    if (points_file_) manifest.files.push_back(points_file_->file);
    payloads_.saved().list(manifest);
    QD_TRY(storage::sync_directory(options_.directory));
    QD_TRY(check_mapped_pages(options_.directory));
    return manifest;
}

Status Checkpointer::save_graphs(bool stopping) const {
    for (const auto set = vectors_.snapshot(); const auto& column : set->all) {
        const auto saved = column->save_graph(stopping);
        if (saved.ok()) continue;
        // Carry on: saving the vectors allows truncating the log, which frees space, and the graph
        // can be rebuilt.
        if (saved.error().code != ErrorCode::kInsufficientStorage) return saved.error();
        log_warn("engine", "hnsw_graph_not_saved", "directory={:?} vector={:?} error={:?}",
                 options_.directory, column->name(), describe(saved.error()));
    }
    return {};
}

Status Checkpointer::save_index_values() {
    auto saved = payloads_.save();
    if (saved.ok() || saved.error().code != ErrorCode::kInsufficientStorage) return saved;
    log_warn("engine", "payload_index_file_not_saved", "directory={:?} error={:?}",
             options_.directory, describe(saved.error()));
    return {};
}

Status Checkpointer::save_points(const ReadView& view, const VectorColumnSet& set, bool stopping,
                                 std::uint64_t logged) {
    const bool due =
        points_file_
            ? logged >= std::max(points_file_->file.bytes, kLogBytesBeforeRewrite)
            : logged >= kLogBytesBeforeRewrite || (stopping && view.live() >= kPointsForFileAtStop);
    if (view.slots() == 0 || !due || points_file_seq() == view.seq()) return {};
    points_file_.reset();
    auto name =
        unused_file_name(options_.directory, std::string(kPointsFilePrefix), points_file_number_);
    QD_ASSIGN(points_file_,
              write_points_file(options_.directory, std::move(name), points_, view, set));
    return {};
}

/// A vector file beyond the checkpoint may be mapped for as long as its column exists.
bool Checkpointer::may_use(const std::string& file) const {
    const auto set = vectors_.snapshot();
    if (is_derived_file(file))
        return std::ranges::any_of(set->all, [&](const auto& one) { return one->may_use(file); });
    const auto number = file.find('-');
    return number == std::string::npos ||
           std::any_of(set->all.begin(), set->all.end(), [&](const auto& column) {
               return file.substr(number).starts_with("-" + std::to_string(column->number()) + "-");
           });
}

void Checkpointer::release_files(const SegmentManifest& durable) {
    const std::lock_guard lock(mutex_);
    std::set<std::string> listed;
    for (const auto& file : durable.files)
        listed.insert(file.name);
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(options_.directory, error)) {
        const auto name = entry.path().filename().string();
        if (listed.contains(name) || may_use(name)) continue;
        if (const auto removed = storage::remove_file(entry.path().string()); !removed.ok()) {
            log_warn("engine", "stale_file_not_removed", "{}", describe(removed.error()));
        }
    }
    if (error)
        log_warn("engine", "stale_file_not_removed", "{}: {}", options_.directory, error.message());
}

}  // namespace qdrantd::segment
