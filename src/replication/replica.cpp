// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/replica.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

Replica::Replica(const Config& config, const StartState& state)
    : core_(std::make_unique<Core>(config, state)) {}
Replica::Replica(const Replica& other) : core_(std::make_unique<Core>(*other.core_)) {}
Replica& Replica::operator=(const Replica& other) {
    if (this != &other) core_ = std::make_unique<Core>(*other.core_);
    return *this;
}
Replica::Replica(Replica&&) noexcept = default;
Replica& Replica::operator=(Replica&&) noexcept = default;
Replica::~Replica() = default;

void Replica::tick() { core_->tick(); }
Status Replica::step(const Message& message) { return core_->step(message); }
void Replica::on_replica_set_changed(const ReplicaSet& set) { core_->on_replica_set_changed(set); }
void Replica::set_quorum_available(bool available) { core_->set_quorum_available(available); }
void Replica::written() { core_->written(); }
void Replica::on_write_failed() { core_->on_write_failed(); }
void Replica::applied(OpSeq seq) { core_->applied(seq); }
void Replica::on_log_compacted(OpSeq first) { core_->on_log_compacted(first); }
Status Replica::propose(Operation operation) { return core_->propose(std::move(operation)); }
void Replica::resolved(std::uint64_t ticket, Mutation mutation, bool more) {
    core_->resolved(ticket, std::move(mutation), more);
}
Status Replica::transfer_leadership(PeerId target) { return core_->transfer_leadership(target); }
void Replica::set_cluster_time(WriteTime now) { core_->set_cluster_time(now); }
void Replica::merged(std::uint64_t ticket, std::vector<MergedEntry> entries) {
    core_->merged(ticket, std::move(entries));
}
Status Replica::become_degraded_primary(Epoch epoch) {
    return core_->become_degraded_primary(epoch);
}
bool Replica::degraded_mode() const { return core_->degraded_mode(); }
std::optional<DivergentRange> Replica::divergence() const { return core_->divergence(); }
void Replica::divergence_merged() { core_->divergence_merged(); }
std::optional<ReadBarrier> Replica::begin_read_barrier() const {
    return core_->begin_read_barrier();
}
Status Replica::await_read(std::uint64_t ticket, const ReadBarrier& barrier) {
    return core_->await_read(ticket, barrier);
}
Status Replica::begin_install(const SnapshotPosition& position) {
    return core_->begin_install(position);
}
void Replica::end_install(bool done) { core_->end_install(done); }
std::optional<SnapshotPosition> Replica::pin(PeerId target) { return core_->pin(target); }
void Replica::unpin(PeerId target) { core_->unpin(target); }
bool Replica::has_ready() const { return core_->has_ready(); }
Ready Replica::ready() { return core_->ready(); }
Role Replica::role() const { return core_->primary_term() ? Role::kPrimary : Role::kFollower; }
const ReplicaSet& Replica::set() const { return core_->set(); }
ReplicaReport Replica::report() const { return core_->report(); }
bool Replica::is_quiescent() const { return core_->is_quiescent(); }
std::vector<CatchUpProgress> Replica::catching_up_replicas() const {
    return core_->catching_up_replicas();
}
OpSeq Replica::retain_log_from() const { return core_->retain_log_from(); }

}  // namespace qdrantd::replication
