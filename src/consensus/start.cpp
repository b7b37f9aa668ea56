// SPDX-License-Identifier: Apache-2.0
#include "consensus/start.hpp"

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>

#include "consensus/applier.hpp"

namespace qdrantd::consensus {

namespace {

/// The id is below 2^53, so that a JSON number represents it exactly.
std::uint64_t random_cluster_id() { return 1 + Random(Random::entropy()).below((1ULL << 53) - 1); }

Status init_single_voter(DurableMeta& store, const std::string& uri, LogBase base,
                         const meta::State& state) {
    const auto self = store.identity().peer;
    MetaWrite write;
    write.identity = Identity{self, random_cluster_id(), uri};
    write.base = base;
    write.applied = base.index;
    write.state = &state;
    write.membership = IndexedMembership{base.index, {{self}, {}}};
    write.hard_state = raft::HardState{base.term, raft::kNoPeer, base.index, false};
    write.address_book = AddressBook{};
    return store.write(write);
}

Status bootstrap(DurableMeta& store, const Bootstrap& options) {
    if (store.has_raft_state()) {
        return Error{ErrorCode::kBadRequest, "this peer is already a member of a cluster"};
    }
    auto state = store.state();
    state.found_cluster(store.identity().peer, options.uri);
    return init_single_voter(store, options.uri, {1, 1}, state);
}

Status join(DurableMeta& store, const Join& options) {
    MetaWrite write;
    write.forget_raft = true;
    write.identity = Identity{store.identity().peer, options.join_result.cluster_id, options.uri};
    write.hard_state = raft::HardState{0, raft::kNoPeer, 0, true};
    write.address_book = options.join_result.uris;
    return store.write(write);
}

Status apply_log_through(const DurableMeta& store, raft::Index last, AppliedBatch& batch) {
    while (batch.index < last) {
        QD_ASSIGN(const auto page, store.entries(batch.index + 1, last + 1, 1U << 20));
        for (const auto& entry : page)
            QD_TRY(apply_entry(entry, batch));
    }
    return {};
}

/// Applies the committed entries and drops the uncommitted ones. The cluster continues under a new
/// id and in a later term, which locks out the former members.
Status reinit(DurableMeta& store, const Reinit& options) {
    const auto hard = store.hard_state();
    AppliedBatch batch{store.applied(), store.state(), store.membership(), {}, {}, {}, false};
    QD_TRY(apply_log_through(store, hard.commit, batch));
    batch.state.become_only_peer(store.identity().peer, options.uri);
    return init_single_voter(store, options.uri, {hard.commit + 1, hard.term + 1}, batch.state);
}

Error cannot_leave(const std::string& reason) {
    return {ErrorCode::kBadRequest,
            "the storage belongs to a peer of a cluster; it cannot be used with cluster mode off, "
            "since " +
                reason};
}

Status check_only_member(const AppliedBatch& batch, PeerId self) {
    if (batch.membership.conf == raft::ConfState{{self}, {}}) return {};
    std::string others;
    for (const auto& [peer, uri] : batch.state.peers()) {
        if (peer != self) others += fmt::format("{}{}", others.empty() ? "" : ", ", peer.value);
    }
    return cannot_leave(fmt::format(
        "it is not the only member (others: {}). Start it with cluster.enabled and remove them by "
        "DELETE /cluster/peer/ID, or, where they are lost, start it once with --reinit and --uri",
        others.empty() ? "not known yet" : others));
}

Status check_has_all_shards(const meta::State& state, PeerId self) {
    for (const auto& [name, record] : state.collections()) {
        if (record->resharding && !record->resharding->over()) {
            return cannot_leave(
                fmt::format("the number of shards of collection `{}` is being changed. Start it "
                            "with cluster.enabled and wait for that, or abort it",
                            name));
        }
        for (const auto& placement : record->shards) {
            if (placement.set.in_sync(self)) continue;
            return cannot_leave(
                fmt::format("shard {} of collection `{}` has no active replica here. Start it with "
                            "cluster.enabled and recover the shard, or delete the collection",
                            placement.shard.value, name));
        }
    }
    return {};
}

}  // namespace

Status leave_cluster(DurableMeta& store) {
    if (!store.has_raft_state()) return {};
    const auto self = store.identity().peer;
    AppliedBatch batch{store.applied(), store.state(), store.membership(), {}, {}, {}, false};
    QD_TRY(apply_log_through(store, store.hard_state().commit, batch));
    QD_TRY(check_only_member(batch, self));
    // With a single member, every appended entry is effectively committed.
    QD_TRY(apply_log_through(store, store.last_index(), batch));
    QD_TRY(check_only_member(batch, self));
    QD_TRY(check_has_all_shards(batch.state, self));
    batch.state.become_standalone(self);
    MetaWrite write;
    write.forget_raft = true;
    write.identity = Identity{self, 0, ""};
    write.applied = batch.index;
    write.state = &batch.state;
    QD_TRY(store.write(write));
    log_info("consensus", "cluster_mode_left", "peer={} collections={}", self.value,
             batch.state.collections().size());
    return {};
}

Status prepare_start(DurableMeta& store, const Start& start) {
    if (const auto* options = std::get_if<Bootstrap>(&start)) return bootstrap(store, *options);
    if (const auto* options = std::get_if<Join>(&start)) return join(store, *options);
    if (!store.has_raft_state()) {
        return Error{ErrorCode::kBadRequest, "this peer is not a member of a cluster"};
    }
    if (const auto* options = std::get_if<Reinit>(&start)) return reinit(store, *options);
    return {};
}

}  // namespace qdrantd::consensus
