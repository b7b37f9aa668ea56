// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/generation.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::index::ivf {
namespace {

constexpr std::size_t kInsertsPerStep = 64;
constexpr Slot kSkippedSlotsPerStep = 4096;
constexpr std::size_t kMergeBytesPerStep = std::size_t{1} << 20;
constexpr std::size_t kMergePrefetchLists = 8;
/// The buffer holds the entries of one vector in 32.
constexpr std::size_t kVectorsPerBufferedEntry = 16;
constexpr std::size_t kBufferedEntriesMin = 2048;
/// Each run costs a read per probe, so a run must be this many times larger than all newer ones.
constexpr std::uint64_t kRunSizeRatio = 4;
/// While many slots wait for their insert, merges take this many runs at once to write less.
constexpr std::size_t kRunsPerBacklogMerge = 8;
constexpr Slot kBacklogSlots = 4096;
constexpr std::uint64_t kRetrainGrowth = 3;
constexpr std::uint32_t kRetrainVectorsMin = 256;

constexpr std::size_t kCalibrationQueries = 128;
/// Stored vectors lie closer to their centroids than real queries do, and would yield too few
/// probes. Asking for more than 10 neighbours and more than 0.95 of them compensates.
constexpr std::size_t kCalibrationNeighbours = 100;
constexpr double kCalibrationRecall = 0.975;
/// A calibration is repeated with more probes unless it had this many times the probes needed.
constexpr std::size_t kCalibrationHeadroom = 3;
constexpr std::size_t kCalibrationProbesMax = 4096;
constexpr std::size_t kProbesMin = 8;

}  // namespace

Generation::Generation(std::shared_ptr<const Centroids> centroids, FileNames& names,
                       std::size_t buffer_bytes)
    : names_(names), buffer_bytes_(buffer_bytes), random_(centroids->id) {
    version_.probes = kProbesMin + static_cast<std::size_t>(2 * std::sqrt(centroids->lists.size()));
    version_.centroids = std::move(centroids);
    version_.buffer = new_buffer(0);
}

std::shared_ptr<EntryBuffer> Generation::new_buffer(Slot begin) const {
    const Centroids& centroids = *version_.centroids;
    const std::size_t capacity = std::min(
        std::max(centroids.trained_vectors / kVectorsPerBufferedEntry, kBufferedEntriesMin),
        buffer_bytes_ / (centroids.codec.entry_bytes() + sizeof(std::uint32_t)));
    return std::make_shared<EntryBuffer>(centroids, capacity, begin);
}

bool Generation::is_outgrown() const {
    return vectors() >=
           kRetrainGrowth * std::max(version_.centroids->trained_vectors, kRetrainVectorsMin);
}

bool Generation::needs_calibration() const {
    return end() >= version_.centroids->trained_end &&
           vectors() > std::uint64_t{calibrated_} * 3 / 2;
}

bool Generation::has_work(Slot slots) const {
    return end() < slots || merge_ != nullptr || runs_to_merge(slots) > 0 || needs_calibration();
}

Status Generation::step(Slot slots, const SlotPredicate& is_indexable) {
    // Inserts alternate with the long jobs, because searches scan the slots that are not indexed.
    const bool may_insert = end() < slots;
    if (may_insert && ++steps_ % 2 == 0) return insert(slots, is_indexable);
    if (merge_ != nullptr || runs_to_merge(slots) > 0) return merge(slots, is_indexable);
    return needs_calibration() ? calibrate(is_indexable) : insert(slots, is_indexable);
}

Status Generation::insert(Slot slots, const SlotPredicate& is_indexable) {
    EntryBuffer& buffer = *version_.buffer;
    const Centroids& centroids = *version_.centroids;
    const std::size_t entry_bytes = centroids.codec.entry_bytes();
    std::string entries(2 * entry_bytes, '\0');
    const Slot stop = end() + std::min(slots - end(), kSkippedSlotsPerStep);
    for (std::size_t inserted = 0; end() < stop && inserted < kInsertsPerStep;) {
        const Slot slot = end();
        if (is_indexable(slot)) {
            if (!buffer.has_space(2)) return flush_buffer();
            const Point point = centroids.codec.point(slot);
            const auto [first, second] = centroids.assign(point);
            // Encode both entries first, so that a failed allocation cannot leave one behind.
            centroids.codec.encode(slot, point, centroids.lists.point(first), entries.data());
            centroids.codec.encode(slot, point, centroids.lists.point(second),
                                   &entries[entry_bytes]);
            buffer.add(first, entries.data());
            if (second != first) buffer.add(second, &entries[entry_bytes]);
            ++buffered_;
            ++inserted;
        }
        buffer.set_end(slot + 1);
    }
    return {};
}

Status Generation::flush_buffer() {
    const EntryBuffer& buffer = *version_.buffer;
    QD_ASSIGN(auto writer, RunWriter::create(names_, *version_.centroids));
    for (std::uint32_t list = 0; list < version_.centroids->lists.size(); ++list) {
        Status added;
        buffer.for_each(list, [&](const char* entry) {
            if (added.ok()) added = writer.add(entry);
        });
        QD_TRY(added);
        QD_TRY(writer.finish_list());
    }
    QD_ASSIGN(auto run, writer.finish(buffer.begin(), buffer.end()));
    auto next_buffer = new_buffer(buffer.end());
    version_.runs.push_back(std::move(run));
    version_.buffer = std::move(next_buffer);
    flushed_ += std::exchange(buffered_, 0);
    return {};
}

std::size_t Generation::runs_to_merge(Slot slots) const {
    const bool has_backlog = slots > end() && slots - end() > kBacklogSlots;
    const std::uint64_t ratio = has_backlog ? 1 : kRunSizeRatio;
    const auto& runs = version_.runs;
    // Merge from the oldest run that is too small compared with the newer ones.
    std::size_t count = 0;
    std::uint64_t newer_bytes = 0;
    for (std::size_t i = runs.size(); i-- > 0; newer_bytes += runs[i]->bytes()) {
        if (runs[i]->bytes() <= ratio * newer_bytes) count = runs.size() - i;
    }
    return count >= (has_backlog ? kRunsPerBacklogMerge : 2) ? count : 0;
}

Status Generation::merge(Slot slots, const SlotPredicate& is_indexable) {
    auto& runs = version_.runs;
    // Any error discards the merge together with its file.
    auto job = std::move(merge_);
    if (job == nullptr) {
        QD_ASSIGN(auto writer, RunWriter::create(names_, *version_.centroids));
        job = std::make_unique<Merge>(
            Merge{std::move(writer), runs.size() - runs_to_merge(slots), runs.size()});
    }
    const std::size_t lists = version_.centroids->lists.size();
    const std::size_t entry_bytes = version_.centroids->codec.entry_bytes();
    std::string buffer;
    for (std::size_t copied = 0; job->list < lists && copied < kMergeBytesPerStep;) {
        const Run& run = *runs[job->run];
        if (job->position == 0 && job->list % kMergePrefetchLists == 0)
            run.prefetch(job->list, std::min(lists, job->list + 2 * kMergePrefetchLists));
        if (job->position < run.list_bytes(job->list)) {
            const auto entries = run.read(job->list, job->position, buffer);
            if (!entries.ok()) {
                *version_.is_corrupt = true;
                return entries.error();
            }
            for (std::size_t at = 0; at < entries->size(); at += entry_bytes) {
                const char* entry = entries->data() + at;
                if (is_indexable(EntryHeader::of(entry).slot)) QD_TRY(job->writer.add(entry));
            }
            copied += entries->size();
            continue;
        }
        job->position = 0;
        if (++job->run < job->last) continue;
        QD_TRY(job->writer.finish_list());
        job->run = job->first;
        ++job->list;
    }
    if (job->list < lists) {
        merge_ = std::move(job);
        return {};
    }
    QD_ASSIGN(runs[job->first],
              job->writer.finish(runs[job->first]->begin(), runs[job->last - 1]->end()));
    runs.erase(runs.begin() + static_cast<std::ptrdiff_t>(job->first + 1),
               runs.begin() + static_cast<std::ptrdiff_t>(job->last));
    return {};
}

Status Generation::calibrate(const SlotPredicate& is_indexable) {
    const Centroids& centroids = *version_.centroids;
    const std::size_t probes_max =
        std::min<std::size_t>(centroids.lists.size(), kCalibrationProbesMax);
    auto& [probes, queries, found_in] = calibration_;
    if (probes == 0) probes = std::min(probes_max, (kCalibrationHeadroom + 1) * version_.probes);

    auto slot = static_cast<Slot>(random_.below(end()));
    const Slot stop = slot + std::min(end() - slot, kSkippedSlotsPerStep);
    while (slot < stop && !is_indexable(slot))
        ++slot;
    if (slot < stop) {
        const SlotFilter filter{[](const void* predicate, Slot other) noexcept {
                                    return (*static_cast<const SlotPredicate*>(predicate))(other);
                                },
                                &is_indexable};
        const auto query = ResidualCodec::original(centroids.codec.rows(), slot);
        IvfSearchCost cost;
        ListSearch search(version_, end(), query.data(),
                          std::min<std::size_t>(kCalibrationNeighbours, end()), filter, {}, cost);
        QD_TRY(search.probe(probes));
        for (const auto& hit : search.finish()) {
            if (hit.slot != slot) found_in.push_back(hit.probe);
        }
    }
    if (++queries < kCalibrationQueries) return {};

    std::sort(found_in.begin(), found_in.end());
    const auto at =
        static_cast<std::size_t>(kCalibrationRecall * static_cast<double>(found_in.size()));
    if (!found_in.empty()) version_.probes = std::max<std::size_t>(found_in[at], kProbesMin);
    if (found_in.empty() || probes == probes_max ||
        version_.probes * kCalibrationHeadroom <= probes)
        calibrated_ = vectors();
    calibration_ = {};
    return {};
}

Result<std::vector<IvfFile>> Generation::save(bool flush) {
    if (flush && end() > version_.buffer->begin()) QD_TRY(flush_buffer());
    std::string state;
    ByteWriter out(state);
    out.u64(version_.centroids->id);
    out.u32(version_.buffer->begin());
    out.u32(flushed_);
    out.u32(calibrated_);
    out.u32(static_cast<std::uint32_t>(version_.probes));
    if (state != saved_state_) {
        QD_ASSIGN(auto writer, ExtentWriter::create(names_, FileKind::kState));
        QD_ASSIGN(state_file_, writer.finish(state));
        saved_state_ = std::move(state);
    }
    std::vector<IvfFile> files{version_.centroids->file->keep(), state_file_->keep()};
    for (const auto& run : version_.runs)
        files.push_back(run->file().keep());
    return files;
}

Result<std::unique_ptr<Generation>> Generation::load(const vec::VectorStorage& rows, Slot slots,
                                                     const std::vector<IvfFile>& files,
                                                     FileNames& names, std::size_t buffer_bytes) {
    std::vector<std::pair<std::shared_ptr<ExtentFile>, std::string>> opened(files.size());
    for (std::size_t i = 0; i < files.size(); ++i) {
        QD_ASSIGN(opened[i].first, ExtentFile::open(names.directory(), files[i], opened[i].second));
        names.skip(files[i].name);
    }
    std::sort(opened.begin(), opened.end(),
              [](const auto& a, const auto& b) { return a.first->kind() < b.first->kind(); });
    const auto mismatch = [&](const std::string& reason) {
        return Error{ErrorCode::kFormat, "the IVF index in " + names.directory() + " " + reason};
    };
    if (opened.size() < 2 || opened.front().first->kind() != FileKind::kCentroids ||
        opened.back().first->kind() != FileKind::kState) {
        return mismatch("lacks its centroids or its state");
    }
    QD_ASSIGN(const auto centroids,
              Centroids::load(rows, opened.front().first, opened.front().second));
    auto loaded = std::make_unique<Generation>(centroids, names, buffer_bytes);
    auto& runs = loaded->version_.runs;
    for (const auto& [file, metadata] : std::span(opened).subspan(1, opened.size() - 2)) {
        if (file->kind() != FileKind::kRun) return file->error(ErrorCode::kFormat, "is not a run");
        QD_ASSIGN(runs.emplace_back(), Run::load(*centroids, file, metadata));
    }
    std::sort(runs.begin(), runs.end(),
              [](const auto& a, const auto& b) { return a->begin() < b->begin(); });
    Slot end = 0;
    for (const auto& run : runs) {
        if (std::exchange(end, run->end()) != run->begin()) return mismatch("lacks a run");
    }
    std::tie(loaded->state_file_, loaded->saved_state_) = opened.back();
    ByteReader in(loaded->saved_state_);
    if (in.u64() != centroids->id || in.u32() != end) return mismatch("does not match its state");
    if (end > slots) return mismatch("contains slots beyond the checkpoint");
    loaded->flushed_ = in.u32();
    loaded->calibrated_ = in.u32();
    loaded->version_.probes = in.u32();
    if (!in.ok() || loaded->version_.probes == 0) return mismatch("has a malformed state");
    loaded->version_.buffer = loaded->new_buffer(end);
    return loaded;
}

bool Generation::uses(const std::string& file_name) const {
    const auto is_named = [&](const ExtentFile& file) { return file.listed().name == file_name; };
    return is_named(*version_.centroids->file) || (state_file_ && is_named(*state_file_)) ||
           (merge_ && merge_->writer.name() == file_name) ||
           std::any_of(version_.runs.begin(), version_.runs.end(),
                       [&](const auto& run) { return is_named(run->file()); });
}

}  // namespace qdrantd::index::ivf
