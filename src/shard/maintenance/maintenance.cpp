// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/maintenance.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

namespace qdrantd::shard {

namespace {

/// Background loading starts late, because a shard that has just opened has more urgent work.
constexpr Duration kLoadPause = std::chrono::seconds(1);
constexpr Duration kLoadAgainPause = std::chrono::seconds(10);

}  // namespace

Maintenance::Maintenance(ShardHost& shard, const ShardOptions& options)
    : shard_(shard),
      background_(std::make_shared<TaskGroup>(*options.background)),
      checkpoints_(options.checkpoints ? std::make_shared<TaskGroup>(*options.checkpoints)
                                       : background_),
      scrubbing_(options.scrub_executor ? std::make_shared<TaskGroup>(*options.scrub_executor)
                                        : background_),
      loading_(std::make_shared<TaskGroup>(*options.writers)),
      visibility_waiters_(std::make_shared<VisibilityWaiters>([this]() -> std::optional<OpSeq> {
          const auto data = shard_.data();
          return data ? std::optional(data->segment()->visible_until()) : std::nullopt;
      })),
      vacuum_(shard, *background_, optimizations_, [this] { vacuumed(); }),
      checkpointer_(shard, *checkpoints_, vacuum_, options),
      indexer_(shard, *background_, optimizations_, checkpointer_, *visibility_waiters_),
      loader_(shard, *loading_,
              [this] {
                  checkpointer_.request();
                  indexer_.wake();
                  vacuum_.start_if_needed();
              }),
      field_indexes_(shard, *background_, options.schema,
                     [this] {
                         checkpointer_.request();
                         indexer_.wake();
                     }),
      purger_(shard, *background_, options.log_tail_bytes),
      digester_(shard, *background_, false),
      scrubber_(shard, *scrubbing_, true) {
    if (options.replication) purger_.set_replicas(options.replication->set);
    configure(options.config);
}

void Maintenance::opened(const std::shared_ptr<ShardData>& data,
                         const FieldIndexBuilder::Fields& indexed) {
    load_vectors_later(data, kLoadPause);
    loader_.opened();
    field_indexes_.opened(indexed);
    indexer_.wake();
    checkpointer_.request();
    purger_.wake();
}

/// Loads in slices, so that other background tasks can run and a failed shard can close.
void Maintenance::load_vectors_later(std::weak_ptr<ShardData> opened, Duration pause) {
    background_->after(pause, [this, opened = std::move(opened)] {
        const auto data = opened.lock();
        if (!data || data != shard_.data()) return;
        const auto& clock = SystemClock::instance();
        const auto started_at = clock.now();
        const auto loaded = catch_out_of_memory([&] { return data->segment()->load_some(); });
        if (loaded.ok()) {
            if (!*loaded) return vacuum_.start_if_needed();
            // Pause for as long as the slice took, to leave half of the disk's time to others.
            return load_vectors_later(data, clock.now() - started_at);
        }
        const auto& error = loaded.error();
        // Reopening determines what can be recovered.
        if (error.code == ErrorCode::kChecksum || error.code == ErrorCode::kIo)
            return shard_.fail(error);
        log_warn("shard", "vector_load_failed", "{} error={:?}", data->log_fields(),
                 describe(error));
        load_vectors_later(data, kLoadAgainPause);
    });
}

void Maintenance::failed(const Error& failure) {
    purger_.cancel();
    visibility_waiters_->poll();
    loader_.reject(failure);
}

void Maintenance::on_applied() {
    checkpointer_.on_write();
    indexer_.wake();
}

void Maintenance::vacuumed() {
    visibility_waiters_->poll();
    indexer_.wake();
    checkpointer_.request();
    purger_.wake();
}

void Maintenance::configure(const model::CollectionConfig& config) {
    const auto seconds = std::clamp<std::uint64_t>(config.optimizers.flush_interval_sec, 1, 3600);
    checkpointer_.set_flush_interval(std::chrono::seconds(seconds));
    // Activate the waiters before the segment can start to defer points.
    visibility_waiters_->set_active(config.optimizers.prevent_unoptimized.value_or(false));
}

void Maintenance::reconfigured() {
    visibility_waiters_->poll();
    indexer_.wake();
    vacuum_.start_if_needed();
}

void Maintenance::release_waiters() {
    visibility_waiters_->end();
    loader_.end();
}

void Maintenance::stop() {
    for (const auto& tasks : {loading_, background_, checkpoints_, scrubbing_})
        tasks->stop();
    field_indexes_.stop();
}

bool Maintenance::idle() const {
    return indexer_.idle() && field_indexes_.idle() && !vacuum_.running() && purger_.idle() &&
           background_->idle() && checkpoints_->idle() && scrubbing_->idle() && loading_->idle() &&
           !loader_.loading();
}

bool Maintenance::optimizing() const {
    return indexer_.optimizing() || vacuum_.running() || loader_.loading();
}

}  // namespace qdrantd::shard
