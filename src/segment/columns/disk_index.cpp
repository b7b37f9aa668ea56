// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/disk_index.hpp"

#include <utility>

#include <qdrantd/base/log.hpp>

namespace qdrantd::segment {
namespace {

constexpr Duration kDiskIndexRetryPause = std::chrono::seconds(10);

}  // namespace

DiskIndex::DiskIndex(const ColumnOptions& column, const vec::VectorStorage& rows, bool selected)
    : options_{column.directory,
               std::string(kDiskIndexFilePrefix) + std::to_string(column.number) + "-"},
      storage_(rows) {
    configure(selected, false);
}

void DiskIndex::configure(bool selected, bool changes_graph) {
    const auto state = state_.lock();
    state->selected = selected && index::IvfIndex::supports(storage_.codec().distance());
    if (!selected || changes_graph) state->keeps_graph = false;
}

void DiskIndex::inherit_choice(const DiskIndex& source) {
    const bool keeps_graph = source.state_.read()->keeps_graph;
    state_.lock()->keeps_graph = keeps_graph;
}

void DiskIndex::drop_if_inactive() {
    std::shared_ptr<index::IvfIndex> dropped;  // destroyed after the lock, as that deletes files
    const auto state = state_.lock();
    if (!state->is_active()) dropped = std::move(state->index);
}

index::IvfReader DiskIndex::reader() const {
    const auto ivf = current();
    return ivf ? ivf->reader() : index::IvfReader();
}

index::IvfIndex::Stats DiskIndex::stats() const {
    const auto ivf = current();
    return ivf ? ivf->stats() : index::IvfIndex::Stats();
}

void DiskIndex::report_read_error(const Error& error) const {
    log_warn("engine", "disk_index_discarded",
             "files={}/{}* reason={:?}; the index will be rebuilt", options_.directory,
             options_.file_prefix, describe(error));
}

std::shared_ptr<index::IvfIndex> DiskIndex::index_to_build() {
    const auto state = state_.lock();
    if (!state->is_active() || !state->retry.passed()) return nullptr;
    if (!state->index) state->index = std::make_shared<index::IvfIndex>(options_, storage_);
    return state->index;
}

std::size_t DiskIndex::index_pending(std::size_t limit, Slot end,
                                     const std::function<bool(Slot)>& wanted) {
    const std::lock_guard working(work_mutex_);
    const auto ivf = index_to_build();
    if (!ivf) return 0;
    const auto done = ivf->index_pending(limit, end, wanted);
    if (done.ok()) return *done;
    if (done.error().code == ErrorCode::kChecksum) {
        report_read_error(done.error());
        return 0;
    }
    state_.lock()->retry = Deadline::after(kDiskIndexRetryPause);
    log_warn("engine", "disk_index_build_failed", "files={}/{}* error={:?}; it will be retried",
             options_.directory, options_.file_prefix, describe(done.error()));
    return 0;
}

std::size_t DiskIndex::pending(Slot end) const {
    const auto state = state_.read();
    if (!state->retry.passed()) return 0;
    return state->index ? state->index->pending(end) : end;
}

void DiskIndex::load(const SegmentManifest& manifest, bool has_graph) {
    if (!is_active()) return;
    std::vector<index::IvfFile> files;
    for (const auto& file : manifest.files) {
        if (file.name.starts_with(options_.file_prefix))
            files.push_back({file.name, file.bytes, file.checksums});
    }
    if (files.empty()) {
        state_.lock()->keeps_graph = has_graph;
        return;
    }
    auto loaded = index::IvfIndex::load(options_, storage_, manifest.slots, files);
    if (!loaded.ok()) return report_read_error(loaded.error());
    state_.lock()->index = std::move(loaded).value();
    saved_ = std::move(files);
}

Status DiskIndex::save(bool always) {
    const auto ivf = current();
    if (!ivf) {
        saved_.clear();
        return {};
    }
    const std::lock_guard working(work_mutex_);
    QD_ASSIGN(saved_, ivf->save(always));
    return {};
}

void DiskIndex::list(SegmentManifest& manifest) const {
    for (const auto& file : saved_)
        manifest.files.push_back({file.name, file.bytes, file.checksums});
}

bool DiskIndex::may_use(const std::string& file) const {
    const auto ivf = file.starts_with(options_.file_prefix) ? current() : nullptr;
    return ivf && ivf->may_use(file);
}

}  // namespace qdrantd::segment
