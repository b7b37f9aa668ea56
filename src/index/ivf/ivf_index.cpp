// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/ivf_index.hpp>

#include <algorithm>
#include <mutex>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>

#include "index/ivf/generation.hpp"

namespace qdrantd::index {

Result<std::vector<ScoredSlot>> IvfReader::search(const float* query, std::size_t k, std::size_t ef,
                                                  SlotFilter filter, const ScoringOptions& scoring,
                                                  IvfSearchCost* cost) const {
    std::vector<ScoredSlot> hits;
    k = std::min<std::size_t>(k, end_);
    if (k == 0) return hits;
    IvfSearchCost unused;
    ivf::ListSearch list_search(*version_, end_, query, k, filter, scoring,
                                cost != nullptr ? *cost : unused);
    const double probes =
        static_cast<double>(version_->probes) * static_cast<double>(ef) / kDefaultEf;
    QD_ASSIGN(const bool is_complete, list_search.probe_adaptively(probes));
    if (!is_complete) return hits;
    for (const auto& hit : list_search.finish())
        hits.push_back({hit.slot, hit.score});
    return hits;
}

/// The first generation serves as soon as its centroids exist. A later one is built beside the
/// serving generation, and replaces it when it has caught up and is calibrated.
struct IvfIndex::Impl {
    /// A step takes about as long as this many inserts.
    static constexpr std::size_t kStepWork = 64;
    /// During a rebuild, one step in this many keeps the serving generation up to date.
    static constexpr std::size_t kServingInterval = 4;

    struct Published {
        std::shared_ptr<const ivf::Version> version;
        std::size_t vectors = 0;
        bool has_work = false;
    };

    Impl(IvfOptions index_options, const vec::VectorStorage& storage)
        : options(std::move(index_options)), rows(storage) {
        QD_ASSERT(supports(rows.codec().distance()));
        options.build_bytes = std::max(options.build_bytes, IvfOptions::kBuildBytesMin);
    }

    // The serving buffer takes a quarter of the budget, and the trainer or the second buffer up to
    // a half. The rest is for file writers and for a flushed buffer that searches still read.
    [[nodiscard]] std::size_t buffer_bytes() const { return options.build_bytes / 4; }
    [[nodiscard]] std::size_t trainer_bytes() const { return options.build_bytes / 2; }

    [[nodiscard]] bool is_rebuilding(Slot end) const {
        return trainer || building || (serving ? serving->is_outgrown() : end > 0);
    }

    void discard_corrupt() {
        if (building && *building->version().is_corrupt) building.reset();
        if (serving && *serving->version().is_corrupt) serving = std::move(building);
    }

    /// Returns false if there was no work.
    Result<bool> step(Slot end, const ivf::SlotPredicate& is_indexable) {
        discard_corrupt();
        const bool serving_has_work = serving && serving->has_work(end);
        if (is_rebuilding(end) && !(serving_has_work && ++steps % kServingInterval == 0)) {
            QD_TRY(building ? build(end, is_indexable) : train(end, is_indexable));
            return true;
        }
        if (serving_has_work) QD_TRY(serving->step(end, is_indexable));
        return serving_has_work;
    }

    Status train(Slot end, const ivf::SlotPredicate& is_indexable) {
        // Any error discards the trainer.
        auto job = trainer ? std::move(trainer)
                           : std::make_unique<ivf::Trainer>(options, rows, end, trainer_bytes());
        const auto centroids = job->step(is_indexable);
        if (centroids == nullptr) {
            trainer = std::move(job);
            return {};
        }
        QD_TRY(centroids->write(names));
        (serving ? building : serving) =
            std::make_unique<ivf::Generation>(centroids, names, buffer_bytes());
        return {};
    }

    Status build(Slot end, const ivf::SlotPredicate& is_indexable) {
        if (building->end() >= serving->end() && !building->needs_calibration()) {
            serving = std::move(building);
            return {};
        }
        return building->step(end, is_indexable);
    }

    void publish(Slot end) {
        Published next{nullptr, 0, is_rebuilding(end) || (serving && serving->has_work(end))};
        if (serving) {
            next.version = std::make_shared<const ivf::Version>(serving->version());
            next.vectors = serving->vectors();
        }
        // The old version is destroyed outside the lock, because that may delete files.
        std::swap(*published.lock(), next);
    }

    IvfOptions options;
    const vec::VectorStorage& rows;
    Guarded<Published> published;

    /// Serializes indexing and saving, and guards the members below. Searches never take it.
    std::mutex work_mutex;
    ivf::FileNames names{options};
    std::unique_ptr<ivf::Generation> serving;
    std::unique_ptr<ivf::Generation> building;
    std::unique_ptr<ivf::Trainer> trainer;
    std::size_t steps = 0;
    Slot slots = 0;  // The highest `end` so far.
};

IvfIndex::IvfIndex(IvfOptions options, const vec::VectorStorage& rows)
    : impl_(std::make_unique<Impl>(std::move(options), rows)) {}

IvfIndex::~IvfIndex() = default;

Result<std::unique_ptr<IvfIndex>> IvfIndex::load(IvfOptions options, const vec::VectorStorage& rows,
                                                 Slot slots, const std::vector<IvfFile>& files) {
    auto index = std::make_unique<IvfIndex>(std::move(options), rows);
    Impl& impl = *index->impl_;
    QD_ASSIGN(impl.serving,
              ivf::Generation::load(rows, slots, files, impl.names, impl.buffer_bytes()));
    impl.slots = impl.serving->end();
    impl.publish(impl.slots);
    return index;
}

Result<std::size_t> IvfIndex::index_pending(std::size_t limit, Slot end,
                                            const std::function<bool(Slot)>& is_indexable) {
    const std::unique_lock lock(impl_->work_mutex, std::try_to_lock);
    std::size_t done = 0;
    if (!lock.owns_lock()) return done;
    // A thread may have read `end` before another thread passed a higher one.
    impl_->slots = std::max(impl_->slots, end);
    for (; done < limit; done += Impl::kStepWork) {
        const auto worked = impl_->step(impl_->slots, is_indexable);
        impl_->publish(impl_->slots);
        if (!worked.ok()) return worked.error();
        if (!*worked) break;
    }
    return std::min(done, limit);
}

std::size_t IvfIndex::pending(Slot end) const {
    const Slot indexed_end = reader().indexed_end();
    return end - std::min(end, indexed_end) + (impl_->published.read()->has_work ? 1U : 0U);
}

IvfReader IvfIndex::reader() const {
    IvfReader result;
    result.version_ = impl_->published.read()->version;
    if (result.version_ && !*result.version_->is_corrupt)
        result.end_ = result.version_->buffer->end();
    return result;
}

Result<std::vector<IvfFile>> IvfIndex::save(bool flush) {
    const std::lock_guard lock(impl_->work_mutex);
    impl_->discard_corrupt();
    auto files = impl_->serving ? impl_->serving->save(flush) : std::vector<IvfFile>();
    impl_->publish(impl_->slots);
    return files;
}

bool IvfIndex::may_use(const std::string& file_name) const {
    const std::lock_guard lock(impl_->work_mutex);
    return (impl_->serving && impl_->serving->uses(file_name)) ||
           (impl_->building && impl_->building->uses(file_name));
}

IvfIndex::Stats IvfIndex::stats() const {
    const Impl::Published published = *impl_->published.read();
    if (published.version == nullptr) return {};
    const ivf::Version& version = *published.version;
    const ivf::Centroids& centroids = *version.centroids;
    Stats result{
        published.vectors,
        centroids.lists.size(),
        version.runs.size(),
        version.probes,
        centroids.groups.ram_bytes() + centroids.lists.ram_bytes() + version.buffer->ram_bytes(),
        centroids.file->listed().bytes};
    for (const auto& run : version.runs) {
        result.ram_bytes += run->ram_bytes();
        result.disk_bytes += run->file().listed().bytes;
    }
    return result;
}

}  // namespace qdrantd::index
