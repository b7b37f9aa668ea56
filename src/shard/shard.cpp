// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/shard.hpp>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/segment/payload_index_load.hpp>
#include <qdrantd/shard/update_size.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/degraded/divergent_log_reader.hpp"
#include "shard/log/changed_points.hpp"
#include "shard/shard_lifecycle.hpp"
#include "shard/snapshot/snapshot_maker.hpp"

namespace qdrantd::shard {

namespace {

using replication::Replica;

/// How long digest_at() waits for its operation.
constexpr Duration kDigestWaitMax = std::chrono::seconds(5);

class QueuePermit final : public UpdatePermit {
  public:
    QueuePermit(ShardWriter& writer, UpdateQueue::Permit permit)
        : writer_(writer), permit_(std::move(permit)) {}
    void update(model::WriteBatch batch, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        writer_.submit(std::move(batch), options, std::move(permit_), std::move(reply));
    }

  private:
    ShardWriter& writer_;
    UpdateQueue::Permit permit_;
};

/// Runs `read(segment)`, and reports any corruption or lost page that it met.
template <typename Read>
std::invoke_result_t<Read, segment::Segment&> read_segment(ShardLifecycle& shard,
                                                           const Read& read) {
    QD_ASSIGN(const auto segment, shard.state().segment());
    auto result = read(*segment);
    if (auto mapping_status = segment->mapping_status(); !mapping_status.ok()) {
        shard.check_mappings();
        return std::move(mapping_status).error();
    }
    if (!result.ok() && result.error().code == ErrorCode::kChecksum)
        shard.report_corruption(result.error());
    return result;
}

Error not_replicated(const ShardLifecycle& shard) {
    return {ErrorCode::kPreconditionFailed, shard.name().text() + " has no other replicas"};
}

ReplicaStatus replica_status(ShardLifecycle& shard) {
    const auto* replicated = shard.writer().replicated();
    return replicated != nullptr ? replicated->status() : ReplicaStatus();
}

/// Runs `work(replica)` on the writer's strand and replies with its result.
template <typename T, typename Work>
void run_on_replica(ShardLifecycle& shard, Reply<T> reply, Work work) {
    auto* replicated = shard.writer().replicated();
    if (replicated == nullptr) return reply(not_replicated(shard));
    replicated->inbox().put([&shard, guard = ReplyGuard<T>(std::move(reply)),
                             work = std::move(work)](Replica* replica) mutable {
        if (replica == nullptr) return guard.complete(shard.name().unavailable("is not open"));
        guard.complete(work(*replica));
    });
}

}  // namespace

Shard::Shard(ShardOptions options) : shard_(std::make_unique<ShardLifecycle>(std::move(options))) {}
Shard::~Shard() = default;

Result<std::unique_ptr<Shard>> Shard::open(ShardOptions options) {
    QD_ASSERT(options.writers != nullptr);
    QD_ASSERT(options.background != nullptr);
    QD_ASSERT(options.shared != nullptr);
    QD_ASSERT(!options.replication || options.replication->port != nullptr);
    std::unique_ptr<Shard> shard(new Shard(std::move(options)));
    QD_TRY(shard->shard_->open());
    return shard;
}

Status Shard::destroy(const std::string& directory) { return storage::remove_tree(directory); }

void Shard::update(model::WriteBatch batch, WriteOptions options,
                   Reply<model::UpdateResult> reply) {
    auto& writer = shard_->writer();
    const auto bytes = update_bytes(batch.operation());
    writer.queue().reserve(bytes, options.deadline,
                           [&writer, batch = std::move(batch), options,
                            reply = std::move(reply)](Result<UpdateQueue::Permit> permit) mutable {
                               if (!permit.ok()) return reply(std::move(permit).error());
                               writer.submit(std::move(batch), options, *std::move(permit),
                                             std::move(reply));
                           });
}

void Shard::reserve(std::size_t bytes, Deadline deadline,
                    Reply<std::unique_ptr<UpdatePermit>> reply) {
    auto& writer = shard_->writer();
    writer.queue().reserve(
        bytes, deadline,
        [&writer, reply = std::move(reply)](Result<UpdateQueue::Permit> permit) mutable {
            if (!permit.ok()) return reply(std::move(permit).error());
            reply({std::make_unique<QueuePermit>(writer, *std::move(permit))});
        });
}

Result<std::vector<model::ScoredPoint>> Shard::query(const model::QueryRequest& request,
                                                     Deadline deadline,
                                                     ResponseReservation* reservation,
                                                     model::ReadReport* report) const {
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.query(request, deadline, reservation, report);
    });
}

Result<model::TermStatistics> Shard::term_statistics(const model::QueryRequest& request,
                                                     Deadline deadline) const {
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.term_statistics(request, deadline);
    });
}

bool Shard::is_cheap(const model::QueryRequest& request) const {
    const auto segment = shard_->state().segment();
    return segment.ok() && (*segment)->is_cheap(request);
}

Result<std::vector<model::Record>> Shard::retrieve(const model::RetrieveRequest& request,
                                                   Deadline deadline,
                                                   ResponseReservation* reservation,
                                                   bool include_deferred,
                                                   model::ReadReport* report) const {
    if (deadline.passed()) return Error{ErrorCode::kTimeout, "the deadline has passed"};
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.retrieve(request, reservation, include_deferred, report, deadline);
    });
}

Result<model::ScrollPage> Shard::scroll(const model::ScrollRequest& request, Deadline deadline,
                                        ResponseReservation* reservation, bool include_deferred,
                                        model::ReadReport* report) const {
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.scroll(request, deadline, reservation, include_deferred, report);
    });
}

Result<std::uint64_t> Shard::count(const model::CountRequest& request, Deadline deadline,
                                   bool include_deferred, model::ReadReport* report) const {
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.count(request, deadline, include_deferred, report);
    });
}

Result<std::vector<model::FacetHit>> Shard::facet(const model::FacetRequest& request,
                                                  Deadline deadline,
                                                  ResponseReservation* reservation,
                                                  model::ReadReport* report) const {
    return read_segment(*shard_, [&](const segment::Segment& segment) {
        return segment.facet(request, deadline, reservation, report);
    });
}

void Shard::stop_waiting_for_index() { shard_->maintenance().release_waiters(); }

bool Shard::needs_loading_index(const model::ReferencedFields& fields) const {
    const auto data = shard_->state().data();
    return data && data->segment()->payload_index_load().is_needed_for(fields);
}

void Shard::when_loaded(Deadline deadline, Reply<void> reply) {
    shard_->maintenance().loader().when_loaded(deadline, std::move(reply));
}

void Shard::set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields) {
    shard_->set_field_indexes(fields);
}

void Shard::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                         Reply<OpSeq> reply) {
    when_loaded(Deadline::never(),
                [this, path, schema, reply = std::move(reply)](Status loaded) mutable {
                    if (!loaded.ok()) return reply(std::move(loaded).error());
                    auto& maintenance = shard_->maintenance();
                    if (maintenance.loader().loading())
                        return when_indexed(path, schema, std::move(reply));
                    maintenance.field_indexes().when_built(path, schema, std::move(reply));
                });
}

void Shard::set_config(const model::CollectionConfig& config) { shard_->set_config(config); }

ShardInfo Shard::info() const {
    auto& maintenance = shard_->maintenance();
    ShardInfo info;
    info.queue_length = shard_->writer().queue().length();
    info.failed_indexes = maintenance.field_indexes().failures();
    info.disk_bytes = storage::directory_bytes(shard_->options().directory);
    info.optimizations = maintenance.optimizations().list();
    const auto opened = shard_->state().open_data();
    if (!opened.ok()) {
        info.failure = opened.error().message;
        return info;
    }
    if (const auto found = shard_->corruption().found())
        info.failure = shard_->name().text() + " is corrupt: " + found->reason.message;
    if (const auto rejection = shard_->state().write_rejection()) info.failure = rejection->message;
    const auto& data = **opened;
    const auto segment = data.segment()->info();
    info.points = segment.points;
    info.deferred_points = segment.deferred_points;
    info.slots = segment.slots;
    info.indexed_vectors = segment.indexed_vectors;
    info.pending_vectors = segment.pending_vectors;
    info.vectors = segment.vectors;
    info.indexed_payloads = segment.indexed_payloads;
    info.memory_bytes = segment.memory_bytes;
    info.vector_bytes = segment.vector_bytes;
    info.payload_bytes = data.store().estimated_bytes(segment::kPayloadFamily);
    info.applied = data.applied().seq;
    info.catching_up_replicas = replica_status(*shard_).catching_up;
    info.optimizing = maintenance.optimizing() || segment.pending_vectors > 0;
    return info;
}

Result<model::StoredSizes> Shard::sizes() const {
    QD_ASSIGN(const auto data, shard_->state().open_data());
    const auto info = data->segment()->info();
    model::StoredSizes sizes;
    sizes.points = info.points + info.deferred_points;
    sizes.vector_bytes = info.vector_bytes;
    sizes.payload_bytes = data->store().estimated_bytes(segment::kPayloadFamily);
    return sizes;
}

Result<model::MemoryReport> Shard::memory() const {
    QD_ASSIGN(const auto data, shard_->state().open_data());
    auto report = data->segment()->memory();
    const auto params = shard_->state().params();
    const bool is_cold = params->payload_memory ? *params->payload_memory == model::Memory::kCold
                                                : params->on_disk_payload;
    if (!is_cold) report.payload.expected_cache_bytes = report.payload.disk_bytes;
    return report;
}

std::optional<ReplicaFault> Shard::fault() const {
    using Kind = ReplicaFault::Kind;
    if (const auto rejection = shard_->state().write_rejection())
        return ReplicaFault{Kind::kCorrupt, rejection->message, false};
    const auto opened = shard_->state().open_data();
    if (const auto found = shard_->corruption().found())
        return ReplicaFault{Kind::kCorrupt, found->reason.message, opened.ok()};
    if (!opened.ok()) return ReplicaFault{Kind::kNotOpened, opened.error().message, false};
    const auto failed = shard_->maintenance().field_indexes().failures();
    if (failed.empty()) return std::nullopt;
    const auto& [path, reason] = *failed.begin();
    return ReplicaFault{Kind::kIndex, fmt::format("`{}`: {}", path.to_string(), reason), true};
}

bool Shard::replicated() const { return shard_->writer().replicated() != nullptr; }

void Shard::receive(replication::Message message) {
    if (replicated()) shard_->writer().replicated()->inbox().put(std::move(message));
}

void Shard::set_replicas(const replication::ReplicaSet& set) {
    if (replicated()) shard_->set_replicas(set);
}

void Shard::set_quorum_available(bool available) {
    if (replicated()) shard_->writer().replicated()->inbox().put_quorum(available);
}

std::optional<replication::ReplicaReport> Shard::report() const {
    if (auto report = replica_status(*shard_).report) return report;
    const auto released_start = shard_->corruption().released_start();
    if (!released_start) return std::nullopt;
    // Report an empty replica, so that the primary resyncs it.
    replication::ReplicaReport report;
    report.start = *released_start;
    return report;
}

std::optional<ReplicaCorruption> Shard::corruption() const {
    auto found = shard_->corruption().found();
    if (found) found->open = replica_status(*shard_).report.has_value();
    return found;
}

void Shard::report_corruption(const Error& reason) { shard_->report_corruption(reason); }

void Shard::digest_at(OpSeq seq, Reply<StateDigest> reply) {
    if (!replicated()) return reply(not_replicated(*shard_));
    shard_->writer().replicated()->run_at_seq(
        seq, Deadline::after(kDigestWaitMax),
        shard_->maintenance().scrubber().make_capture_task(std::move(reply)));
}

void Shard::digest(Reply<StateDigest> reply) {
    shard_->run_between_batches(
        shard_->maintenance().digester().make_capture_task(std::move(reply)));
}

std::optional<std::uint64_t> Shard::unindexed_vectors() const {
    const auto segment = shard_->state().segment();
    return segment.ok() ? std::optional((*segment)->info().pending_vectors) : std::nullopt;
}

void Shard::wait_until_applied(Deadline deadline, Reply<bool> reply) {
    if (!replicated()) return reply(not_replicated(*shard_));
    if (deadline.passed() || shard_->corruption().others_serve_reads()) return reply(false);
    shard_->writer().replicated()->wait_until_applied(std::move(reply));
}

bool Shard::has_unapplied_entries() const {
    return replicated() && shard_->writer().replicated()->has_unapplied_entries();
}

void Shard::transfer_leadership(PeerId target, Reply<void> reply) {
    run_on_replica<void>(*shard_, std::move(reply), [target](Replica& replica) {
        return replica.transfer_leadership(target);
    });
}

void Shard::become_degraded_primary(Epoch epoch, Reply<void> reply) {
    if (shard_->corruption().found())
        return reply(Error{ErrorCode::kPreconditionFailed, "this replica is corrupt"});
    run_on_replica<void>(*shard_, std::move(reply), [epoch](Replica& replica) {
        return replica.become_degraded_primary(epoch);
    });
}

std::optional<DegradedStatus> Shard::degraded_mode() const {
    return replica_status(*shard_).degraded;
}

std::optional<replication::DivergentRange> Shard::divergence() const {
    return replica_status(*shard_).divergence;
}

Result<DivergentLogPage> Shard::read_divergent_log(DivergentLogCursor from,
                                                   std::size_t bytes) const {
    // Only the writer may look up the states of points and the operations that wrote them.
    const auto read = [this, from, bytes](Replica& /*replica*/) -> Result<DivergentLogPage> {
        const auto data = shard_->data();
        if (!data) return shard_->name().unavailable("is not open");
        return read_divergent_log_page(*data, from, bytes);
    };
    return sync_wait<DivergentLogPage>([&](Reply<DivergentLogPage> reply) {
        run_on_replica<DivergentLogPage>(*shard_, std::move(reply), read);
    });
}

void Shard::divergence_merged() {
    if (!replicated()) return;
    shard_->writer().replicated()->inbox().put([](Replica* replica) {
        if (replica != nullptr) replica->divergence_merged();
    });
}

void Shard::merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
                  Reply<MergeOutcome> reply) {
    if (!replicated()) return reply(not_replicated(*shard_));
    shard_->writer().replicated()->merge(std::move(entries), id, deadline, std::move(reply));
}

void Shard::pin(PeerId target, Reply<replication::SnapshotPosition> reply) {
    run_on_replica<replication::SnapshotPosition>(
        *shard_, std::move(reply),
        [target](Replica& replica) -> Result<replication::SnapshotPosition> {
            if (auto position = replica.pin(target)) return std::move(*position);
            return Error{ErrorCode::kUnavailable, "this replica cannot provide a snapshot now"};
        });
}

void Shard::unpin(PeerId target) {
    if (!replicated()) return;
    shard_->writer().replicated()->inbox().put([target](Replica* replica) {
        if (replica != nullptr) replica->unpin(target);
    });
}

void Shard::begin_install(const replication::SnapshotPosition& position, Reply<void> reply) {
    if (!replicated()) return reply(not_replicated(*shard_));
    shard_->begin_install(position, std::move(reply));
}

void Shard::end_install(bool done, Reply<void> reply) {
    if (!replicated()) return reply(not_replicated(*shard_));
    shard_->end_install(done, std::move(reply));
}

Result<ChangedPoints> Shard::changed_since(OpSeq seq) const {
    const auto data = shard_->data();
    if (!data) return shard_->name().unavailable("is not open");
    return shard::changed_since(*data, seq);
}

Result<SnapshotFileList> Shard::snapshot(const std::string& directory,
                                         const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto data, shard_->state().open_data());
    return make_snapshot(*data, directory, shard_->options().log_tail_bytes, check_cancelled);
}

Status Shard::checkpoint_for_snapshot() {
    QD_ASSIGN(const auto data, shard_->state().open_data());
    QD_TRY(make_checkpoint(*data, shard_->options().log_tail_bytes, false));
    return data->store().flush();
}

Status Shard::link_snapshot(const std::string& directory, Deadline deadline) {
    QD_ASSIGN(const auto data, shard_->state().open_data());
    auto linked = shard::link_snapshot(*data, directory, deadline);
    if (!linked.ok())
        ignore_result(storage::remove_tree(directory), "the original error is more useful");
    return linked;
}

bool Shard::can_close_idle() const {
    const auto data = shard_->data();
    auto& writer = shard_->writer();
    const bool idle = data && writer.queue().idle() && shard_->maintenance().idle() &&
                      data->segment()->is_verified() && !shard_->corruption().found() &&
                      (!replicated() || writer.replicated()->idle(*data));
    // Closing a shard whose files were deleted would discard what is left of it.
    if (!idle || data->find_missing_file()) return false;
    // Reopening needs disk space, because RocksDB writes files when it opens.
    return data->shared().disk_budget().has_space(
        data->directory(), free_space_floor(shard_->options().config.wal) / 2);
}

std::size_t Shard::open_files() const {
    const auto data = shard_->data();
    return data ? data->store().open_files() + 1 : 0;  // plus the durable watermark
}

void Shard::stop() { shard_->stop(ShardLifecycle::StopMode::kCheckpoint); }

void Shard::close_idle() { shard_->stop(ShardLifecycle::StopMode::kCheckpointAndFlush); }

void Shard::abandon() { shard_->stop(ShardLifecycle::StopMode::kDiscard); }

}  // namespace qdrantd::shard
