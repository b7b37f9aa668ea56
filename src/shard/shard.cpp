// SPDX-License-Identifier: Apache-2.0
// The public interface of Shard, which forwards to Shard::Impl.
#include <qdrantd/shard/shard.hpp>

#include <future>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/degraded/divergent_log_reader.hpp"
#include "shard/log/changed_points.hpp"
#include "shard/shard_impl.hpp"

namespace qdrantd::shard {

namespace {

Error not_replicated() {
    return {ErrorCode::kPreconditionFailed, "the shard has no other replicas"};
}

/// Runs `work(replica)` on the writer's strand and replies with its result.
template <typename T, typename Work>
void run_on_replica(ReplicatedWriter* writer, Reply<T> reply, Work work) {
    if (writer == nullptr) return reply(not_replicated());
    auto task = [guard = ReplyGuard<T>(std::move(reply)),
                 work = std::move(work)](replication::Replica* replica) mutable {
        if (replica != nullptr) guard.complete(work(*replica));
    };
    ignore_result(writer->inbox().put(std::move(task)), "a dropped task reports its own failure");
}

}  // namespace

Shard::Shard(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Shard::~Shard() = default;

Result<std::unique_ptr<Shard>> Shard::open(ShardOptions options) {
    QD_ASSERT(options.writers != nullptr);
    QD_ASSERT(options.background != nullptr);
    QD_ASSERT(options.shared != nullptr);
    auto impl = std::make_unique<Impl>(std::move(options));
    QD_TRY(impl->open());
    return std::unique_ptr<Shard>(new Shard(std::move(impl)));
}

Status Shard::destroy(const std::string& directory) { return storage::remove_tree(directory); }

void Shard::update(model::UpdateOperation operation, WriteOptions options,
                   Reply<model::UpdateResult> reply) {
    impl_->update(std::move(operation), options, std::move(reply));
}

class Shard::Permit final : public UpdatePermit {
  public:
    Permit(Impl& impl, UpdateQueue::Permit permit) : impl_(impl), permit_(std::move(permit)) {}
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        impl_.submit(std::move(operation), options, std::move(permit_), std::move(reply));
    }

  private:
    Impl& impl_;
    UpdateQueue::Permit permit_;
};

void Shard::reserve(std::size_t bytes, Deadline deadline,
                    Reply<std::unique_ptr<UpdatePermit>> reply) {
    impl_->reserve(
        bytes, deadline,
        [impl = impl_.get(), reply = std::move(reply)](Result<UpdateQueue::Permit> permit) mutable {
            if (permit.ok()) {
                reply(std::unique_ptr<UpdatePermit>(
                    std::make_unique<Permit>(*impl, std::move(*permit))));
            } else {
                reply(std::move(permit).error());
            }
        });
}

Result<std::vector<model::ScoredPoint>> Shard::query(const model::QueryRequest& request,
                                                     Deadline deadline,
                                                     ResponseReservation* reservation,
                                                     model::ReadReport* report) const {
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(*segment,
                                    segment->query(request, deadline, reservation, report));
}

Result<model::TermStatistics> Shard::term_statistics(const model::QueryRequest& request,
                                                     Deadline deadline) const {
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(*segment,
                                    segment->term_statistics(request, std::move(deadline)));
}

bool Shard::is_cheap(const model::QueryRequest& request) const {
    const auto segment = impl_->segment();
    return segment.ok() && (*segment)->is_cheap(request);
}

Result<std::vector<model::Record>> Shard::retrieve(const model::RetrieveRequest& request,
                                                   Deadline deadline,
                                                   ResponseReservation* reservation,
                                                   bool include_deferred,
                                                   model::ReadReport* report) const {
    if (deadline.passed()) return Error{ErrorCode::kTimeout, "the deadline has passed"};
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(
        *segment, segment->retrieve(request, reservation, include_deferred, report, deadline));
}

Result<model::ScrollPage> Shard::scroll(const model::ScrollRequest& request, Deadline deadline,
                                        ResponseReservation* reservation, bool include_deferred,
                                        model::ReadReport* report) const {
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(
        *segment, segment->scroll(request, deadline, reservation, include_deferred, report));
}

Result<std::uint64_t> Shard::count(const model::CountRequest& request, Deadline deadline,
                                   bool include_deferred, model::ReadReport* report) const {
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(*segment,
                                    segment->count(request, deadline, include_deferred, report));
}

void Shard::stop_waiting_for_index() { impl_->stop_waiting_for_index(); }

Result<std::vector<model::FacetHit>> Shard::facet(const model::FacetRequest& request,
                                                  Deadline deadline,
                                                  ResponseReservation* reservation,
                                                  model::ReadReport* report) const {
    QD_ASSIGN(const auto segment, impl_->segment());
    return impl_->check_read_result(*segment,
                                    segment->facet(request, deadline, reservation, report));
}

bool Shard::needs_loading_index(const model::ReferencedFields& fields) const {
    return impl_->needs_loading_index(fields);
}

void Shard::when_loaded(Deadline deadline, Reply<void> reply) {
    impl_->when_loaded(deadline, std::move(reply));
}

void Shard::set_field_indexes(const std::map<model::JsonPath, model::FieldSchema>& fields) {
    impl_->set_field_indexes(fields);
}

void Shard::when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                         Reply<OpSeq> reply) {
    impl_->when_indexed(path, schema, std::move(reply));
}

void Shard::set_config(const model::CollectionConfig& config) { impl_->set_config(config); }

ShardInfo Shard::info() const { return impl_->info(); }

Result<model::StoredSizes> Shard::sizes() const { return impl_->sizes(); }

Result<model::MemoryReport> Shard::memory() const { return impl_->memory(); }

bool Shard::replicated() const { return impl_->replicated() != nullptr; }

void Shard::receive(replication::Message message) {
    if (auto* writer = impl_->replicated()) writer->inbox().put(std::move(message));
}

void Shard::set_replicas(const replication::ReplicaSet& set) {
    if (replicated()) impl_->set_replicas(set);
}

void Shard::set_quorum_available(bool available) {
    if (auto* writer = impl_->replicated()) writer->inbox().put_quorum(available);
}

std::optional<replication::ReplicaReport> Shard::report() const {
    return replicated() ? impl_->report() : std::nullopt;
}

std::optional<ReplicaCorruption> Shard::corruption() const { return impl_->corruption(); }

std::optional<ReplicaFault> Shard::fault() const { return impl_->fault(); }

void Shard::report_corruption(const Error& reason) { impl_->report_corruption(reason); }

void Shard::digest_at(OpSeq seq, Reply<StateDigest> reply) {
    if (!replicated()) return reply(not_replicated());
    impl_->digest_at(seq, std::move(reply));
}

std::optional<std::uint64_t> Shard::unindexed_vectors() const {
    const auto segment = impl_->segment();
    return segment.ok() ? std::optional((*segment)->info().pending_vectors) : std::nullopt;
}

void Shard::wait_until_applied(Deadline deadline, Reply<bool> reply) {
    auto* writer = impl_->replicated();
    if (writer == nullptr) return reply(not_replicated());
    if (deadline.passed() || impl_->others_serve_reads()) return reply(false);
    writer->wait_until_applied(std::move(reply));
}

bool Shard::has_unapplied_entries() const {
    auto* writer = impl_->replicated();
    return writer != nullptr && writer->has_unapplied_entries();
}

void Shard::transfer_leadership(PeerId target, Reply<void> reply) {
    run_on_replica<void>(impl_->replicated(), std::move(reply),
                         [target](replication::Replica& replica) -> Status {
                             return replica.transfer_leadership(target);
                         });
}

void Shard::become_degraded_primary(Epoch epoch, Reply<void> reply) {
    if (impl_->corruption())
        return reply(Error{ErrorCode::kPreconditionFailed, "this replica is corrupt"});
    run_on_replica<void>(impl_->replicated(), std::move(reply),
                         [epoch](replication::Replica& replica) -> Status {
                             return replica.become_degraded_primary(epoch);
                         });
}

std::optional<DegradedStatus> Shard::degraded_mode() const {
    auto* writer = impl_->replicated();
    return writer == nullptr ? std::nullopt : writer->degraded_mode();
}

std::optional<replication::DivergentRange> Shard::divergence() const {
    auto* writer = impl_->replicated();
    return writer == nullptr ? std::nullopt : writer->divergence();
}

Result<DivergentLogPage> Shard::read_divergent_log(DivergentLogCursor from,
                                                   std::size_t bytes) const {
    // Only the writer may look up the states of points and the operations that wrote them.
    auto promise = std::make_shared<std::promise<Result<DivergentLogPage>>>();
    auto page = promise->get_future();
    run_on_replica<DivergentLogPage>(
        impl_->replicated(),
        [promise](Result<DivergentLogPage> read) { promise->set_value(std::move(read)); },
        [this, from, bytes](replication::Replica& /*replica*/) -> Result<DivergentLogPage> {
            const auto data = impl_->data();
            if (!data) return Error{ErrorCode::kUnavailable, "the shard is not open"};
            return read_divergent_log_page(*data, from, bytes);
        });
    return page.get();
}

void Shard::divergence_merged() {
    run_on_replica<void>(
        impl_->replicated(), [](const Status&) {},
        [](replication::Replica& replica) -> Status {
            replica.divergence_merged();
            return {};
        });
}

void Shard::merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
                  Reply<MergeOutcome> reply) {
    auto* writer = impl_->replicated();
    if (writer == nullptr) return reply(not_replicated());
    writer->merge(std::move(entries), id, deadline, std::move(reply));
}

void Shard::pin(PeerId target, Reply<replication::SnapshotPosition> reply) {
    run_on_replica<replication::SnapshotPosition>(
        impl_->replicated(), std::move(reply),
        [target](replication::Replica& replica) -> Result<replication::SnapshotPosition> {
            if (auto position = replica.pin(target)) return std::move(*position);
            return Error{ErrorCode::kUnavailable, "this replica cannot provide a snapshot now"};
        });
}

void Shard::unpin(PeerId target) {
    run_on_replica<void>(
        impl_->replicated(), [](const Status&) {},
        [target](replication::Replica& replica) -> Status {
            replica.unpin(target);
            return {};
        });
}

void Shard::begin_install(const replication::SnapshotPosition& position, Reply<void> reply) {
    if (!replicated()) return reply(not_replicated());
    impl_->begin_install(position, std::move(reply));
}

void Shard::end_install(bool done, Reply<void> reply) {
    if (!replicated()) return reply(not_replicated());
    impl_->end_install(done, std::move(reply));
}

Result<ChangedPoints> Shard::changed_since(OpSeq seq) const {
    const auto data = impl_->data();
    if (!data) return Error{ErrorCode::kUnavailable, "the shard is not open"};
    return shard::changed_since(*data, seq);
}

void Shard::digest(Reply<StateDigest> reply) { impl_->digest(std::move(reply)); }

Result<SnapshotFileList> Shard::snapshot(const std::string& directory,
                                         const std::function<Status()>& check_cancelled) {
    return impl_->snapshot(directory, check_cancelled);
}

Status Shard::checkpoint_for_snapshot() { return impl_->checkpoint_for_snapshot(); }

Status Shard::link_snapshot(const std::string& directory, Deadline deadline) {
    return impl_->link_snapshot(directory, deadline);
}

bool Shard::can_close_idle() const { return impl_->can_close_idle(); }

std::size_t Shard::open_files() const { return impl_->open_files(); }

void Shard::stop() { impl_->stop(Impl::StopMode::kCheckpoint); }

void Shard::close_idle() { impl_->stop(Impl::StopMode::kCheckpointAndFlush); }

void Shard::abandon() { impl_->stop(Impl::StopMode::kDiscard); }

}  // namespace qdrantd::shard
