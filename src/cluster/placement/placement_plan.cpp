// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_plan.hpp>

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {

namespace {

using replication::ReplicaState;

/// The fixed weight of a shard, which makes empty shards spread by count.
constexpr std::uint64_t kShardCost = 32UL << 20;
/// A target disk must keep this much free, plus a sixteenth of the shard's size.
constexpr std::uint64_t kSpareBytes = 64UL << 20;
/// Imbalances below this fraction of the mean load are left alone.
constexpr double kTolerance = 0.1;

struct ReplicaEntry {
    PeerId peer;
    bool serves = false;       // in sync, active, and on a responsive peer
    bool is_listener = false;  // a listener does not count towards the factor
};

struct Shard {
    const std::string* collection = nullptr;
    ShardRef name;
    PeerId primary;
    std::size_t factor = 1;   // replication_factor
    std::size_t desired = 1;  // the same, but at most the number of peers
    std::uint64_t bytes = 0;
    std::vector<ReplicaEntry> replicas;
    /// Peers that hold a replica but have not been members since `--reinit`. Their replicas do not
    /// count.
    std::vector<PeerId> former_members;
    bool idle = true;  // no transfer or earlier step involves the shard

    [[nodiscard]] const ReplicaEntry* find(PeerId peer) const {
        const auto entry =
            std::find_if(replicas.begin(), replicas.end(),
                         [peer](const ReplicaEntry& replica) { return replica.peer == peer; });
        return entry == replicas.end() ? nullptr : &*entry;
    }
    void remove(PeerId peer) {
        std::erase_if(replicas,
                      [peer](const ReplicaEntry& replica) { return replica.peer == peer; });
    }
    [[nodiscard]] std::uint64_t weight() const { return bytes + kShardCost; }
};

struct Peer {
    Duration unresponsive{};
    bool drains = false;
    bool accepts_replicas = false;      // accepts new replicas
    std::optional<std::uint64_t> free;  // bytes
    double capacity = 1;                // bytes for replicas, including the existing ones
    double load = 0;                    // total weight of its replicas
};

class Planner {
  public:
    Planner(const meta::State& state, const std::map<PeerId, PlannerPeerState>& peer_states,
            const PlanOptions& options)
        : options_(options), labels_(PlacementLabels::of(state)) {
        read_peers(state, peer_states);
        read_shards(state, peer_states);
        weigh(peer_states);
    }

    PlacementPlan run() {
        const auto is_lost = [this](const Peer& peer) {
            return options_.autopilot && !peer.drains && peer.unresponsive > options_.grace;
        };
        const auto is_awaited = [this](const Peer& peer) {
            return options_.autopilot && !peer.drains && peer.unresponsive > Duration::zero() &&
                   peer.unresponsive <= options_.grace;
        };
        empty_peers(is_lost, StepReason::kPeerLost);
        if (options_.autopilot) {
            add_missing();
            drop_from_former_members();
        }
        empty_peers([](const Peer& peer) { return peer.drains; }, StepReason::kDrain);
        empty_peers(is_awaited, StepReason::kPeerLost);
        if (options_.autopilot) drop_surplus();
        const bool all_responsive = std::all_of(peers_.begin(), peers_.end(), [](const auto& peer) {
            return peer.second.drains || peer.second.unresponsive == Duration::zero();
        });
        if (options_.autopilot && all_responsive) {
            separate_zones();
            balance_load();
        }
        return std::move(plan_);
    }

  private:
    void read_peers(const meta::State& state,
                    const std::map<PeerId, PlannerPeerState>& peer_states) {
        // The wanted replica count is capped at the number of peers that can hold a replica.
        const auto hosts = std::count_if(
            state.peers().begin(), state.peers().end(),
            [this](const auto& peer) { return !labels_.witnesses.contains(peer.first); });
        host_count_ = std::max<std::size_t>(static_cast<std::size_t>(hosts), 1);
        for (const auto& [id, uri] : state.peers()) {
            auto& peer = peers_[id];
            peer.drains = !labels_.may_host_replicas(id);
            const auto known = peer_states.find(id);
            if (known == peer_states.end()) continue;
            const auto& peer_state = known->second;
            peer.unresponsive = peer_state.unresponsive;
            peer.free = peer_state.free_bytes;
            peer.accepts_replicas = peer_state.accepts_replicas && !peer.drains &&
                                    peer_state.unresponsive == Duration::zero();
        }
    }

    void read_shards(const meta::State& state,
                     const std::map<PeerId, PlannerPeerState>& peer_states) {
        for (const auto& [name, record] : state.collections()) {
            for (const auto& placement : record->shards) {
                Shard shard;
                shard.collection = &name;
                shard.name = {record->uid, placement.shard};
                const bool reshards = record->resharding && !record->resharding->over();
                if (reshards || placement.stage != meta::ShardStage::kActive) {
                    for (const auto& [peer, candidate] : peers_) {
                        if (candidate.drains && placement.has(peer))
                            block(shard, peer,
                                  reshards ? "waits until resharding has finished"
                                           : "waits until points are copied to this shard");
                    }
                    continue;
                }
                shard.primary = placement.set.primary;
                shard.factor = record->config.params.replication_factor;
                shard.desired = std::clamp<std::size_t>(shard.factor, 1, host_count_);
                for (const auto& replica : placement.set.replicas) {
                    if (replica.state == ReplicaState::kDropped) continue;
                    const auto peer = peers_.find(replica.peer);
                    if (peer == peers_.end()) {
                        shard.former_members.push_back(replica.peer);
                        continue;
                    }
                    const bool responsive = peer->second.unresponsive == Duration::zero();
                    shard.replicas.push_back(
                        {replica.peer,
                         responsive && replica.in_sync && replica.state == ReplicaState::kActive,
                         replica.state == ReplicaState::kListener});
                }
                // All replicas get the same weight; otherwise a move would change the input of its
                // own decision.
                for (const auto& [peer, peer_state] : peer_states) {
                    const auto reported = peer_state.replicas.find(shard.name);
                    if (reported != peer_state.replicas.end())
                        shard.bytes = std::max(shard.bytes, reported->second);
                }
                account_for_transfers(*record, shard);
                shards_.push_back(std::move(shard));
            }
        }
    }

    /// Treats running transfers as finished.
    void account_for_transfers(const meta::CollectionRecord& record, Shard& shard) {
        for (const auto& transfer : record.transfers) {
            const auto& key = transfer.key;
            if (key.shard != shard.name.second && key.to_shard != shard.name.second) continue;
            shard.idle = false;
            if (key.to_shard) continue;
            ++transfers_;
            for (auto& replica : shard.replicas) {
                if (replica.peer == key.to) replica.serves = true;
            }
            if (!transfer.keep_source) shard.remove(key.from);
        }
    }

    /// The capacity of a peer is its free disk space plus the size of its replicas. Unless that is
    /// known for all candidate peers, their capacities count as equal.
    void weigh(const std::map<PeerId, PlannerPeerState>& peer_states) {
        const bool known = std::all_of(peers_.begin(), peers_.end(), [](const auto& peer) {
            return peer.second.free.has_value() || !peer.second.accepts_replicas;
        });
        for (auto& [id, peer] : peers_) {
            if (!known || !peer.free) continue;
            auto capacity = *peer.free;
            for (const auto& [shard, bytes] : peer_states.at(id).replicas)
                capacity += bytes;
            peer.capacity = static_cast<double>(std::max<std::uint64_t>(capacity, 1));
        }
        for (const auto& shard : shards_) {
            for (const auto& replica : shard.replicas) {
                const auto peer = peers_.find(replica.peer);
                if (peer != peers_.end()) peer->second.load += static_cast<double>(shard.weight());
                ++siblings_[{shard.name.first, replica.peer}];
            }
        }
    }

    [[nodiscard]] bool is_full() const { return plan_.steps.size() >= options_.steps_max; }

    /// Counts the replicas in the zone of `peer`, except those on `peer` and on `leaving`.
    [[nodiscard]] std::size_t neighbours(const Shard& shard, PeerId peer, PeerId leaving) const {
        return static_cast<std::size_t>(std::count_if(
            shard.replicas.begin(), shard.replicas.end(), [&](const ReplicaEntry& replica) {
                return replica.peer != peer && replica.peer != leaving && !replica.is_listener &&
                       labels_.share_zone(replica.peer, peer);
            }));
    }

    [[nodiscard]] bool may_take(const Shard& shard, PeerId id, const Peer& peer) const {
        return peer.accepts_replicas && shard.find(id) == nullptr &&
               !options_.cooling_down.contains({shard.name, id}) &&
               (!peer.free || *peer.free >= shard.bytes + shard.bytes / 16 + kSpareBytes);
    }

    /// Counts the replicas of the same collection on `peer`.
    [[nodiscard]] std::size_t siblings(const Shard& shard, PeerId peer) const {
        const auto entry = siblings_.find({shard.name.first, peer});
        return entry == siblings_.end() ? 0 : entry->second;
    }

    /// Returns the best peer for another replica: first by zone diversity, then by load. Returns
    /// the null id if no peer qualifies.
    [[nodiscard]] PeerId best_target(const Shard& shard, PeerId leaving) const {
        PeerId best;
        std::tuple<std::size_t, double, std::size_t> least;
        for (const auto& [id, peer] : peers_) {
            if (!may_take(shard, id, peer)) continue;
            const std::tuple rank(neighbours(shard, id, leaving),
                                  (peer.load + static_cast<double>(shard.weight())) / peer.capacity,
                                  siblings(shard, id));
            if (best != PeerId() && rank >= least) continue;
            best = id;
            least = rank;
        }
        return best;
    }

    /// Returns the source for a new replica: the primary or else any serving replica. Returns the
    /// null id if no replica serves.
    static PeerId source_of(const Shard& shard) {
        const auto* primary = shard.find(shard.primary);
        if (primary != nullptr && primary->serves) return primary->peer;
        for (const auto& replica : shard.replicas) {
            if (replica.serves) return replica.peer;
        }
        return {};
    }

    void push(Shard& shard, StepKind kind, StepReason reason, PeerId from, PeerId to, Duration wait,
              std::string explanation) {
        PlacementStep step;
        step.kind = kind;
        step.reason = reason;
        step.collection = *shard.collection;
        step.shard = shard.name.second;
        step.from = from;
        step.to = to;
        step.wait_ms = static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::milliseconds>(wait).count());
        step.explanation = std::move(explanation);
        const bool moves_data = kind != StepKind::kDrop;
        step.ready = shard.idle && wait == Duration::zero() &&
                     (!moves_data || transfers_ < options_.transfers_max);
        if (moves_data && step.ready) ++transfers_;
        if (kind != StepKind::kReplicate) step.leaving = from;
        shard.idle = false;
        if (moves_data) place(shard, to);
        if (kind != StepKind::kReplicate) take(shard, from);
        plan_.steps.push_back(std::move(step));
    }

    void place(Shard& shard, PeerId to) {
        auto& peer = peers_.at(to);
        peer.load += static_cast<double>(shard.weight());
        if (peer.free) *peer.free -= std::min(*peer.free, shard.bytes);
        shard.replicas.push_back({to, true, false});
        ++siblings_[{shard.name.first, to}];
    }

    void take(Shard& shard, PeerId from) {
        const auto peer = peers_.find(from);
        if (peer != peers_.end()) peer->second.load -= static_cast<double>(shard.weight());
        shard.remove(from);
        --siblings_[{shard.name.first, from}];
    }

    void block(const Shard& shard, PeerId peer, std::string explanation) {
        if (plan_.obstacles.size() >= options_.steps_max) return;
        plan_.obstacles.push_back(
            {*shard.collection, shard.name.second, peer, std::move(explanation)});
    }

    /// Removes all replicas from the peers for which `is_leaving` holds, starting with the shards
    /// that have the fewest other replicas.
    template <typename IsLeaving>
    void empty_peers(IsLeaving is_leaving, StepReason reason) {
        for (const auto& [id, peer] : peers_) {
            if (!is_leaving(peer)) continue;
            std::vector<std::pair<std::size_t, Shard*>> left;
            for (auto& shard : shards_) {
                if (shard.find(id) != nullptr) left.emplace_back(others_serving(shard, id), &shard);
            }
            std::stable_sort(left.begin(), left.end(),
                             [](const auto& a, const auto& b) { return a.first < b.first; });
            for (const auto& [others, shard] : left) {
                if (is_full()) return;
                relieve(*shard, id, peer, reason);
            }
        }
    }

    /// Counts the serving replicas on the peers that stay.
    [[nodiscard]] std::size_t others_serving(const Shard& shard, PeerId leaving) const {
        return count_staying(shard, leaving,
                             [](const ReplicaEntry& replica) { return replica.serves; });
    }

    template <typename Counts>
    [[nodiscard]] std::size_t count_staying(const Shard& shard, PeerId leaving,
                                            Counts counts) const {
        return static_cast<std::size_t>(std::count_if(
            shard.replicas.begin(), shard.replicas.end(), [&](const ReplicaEntry& replica) {
                const auto peer = peers_.find(replica.peer);
                const bool stays =
                    peer != peers_.end() && !peer->second.drains &&
                    (!options_.autopilot || peer->second.unresponsive <= options_.grace);
                return replica.peer != leaving && !replica.is_listener && stays && counts(replica);
            }));
    }

    void relieve(Shard& shard, PeerId leaving, const Peer& peer, StepReason reason) {
        const auto& replica = *shard.find(leaving);
        const auto wait = reason == StepReason::kPeerLost && peer.unresponsive <= options_.grace
                              ? options_.grace - peer.unresponsive + std::chrono::milliseconds(1)
                              : Duration::zero();
        const auto cause = reason == StepReason::kDrain
                               ? fmt::format("peer {} is being drained", leaving.value)
                               : fmt::format("peer {} is not responding", leaving.value);
        const auto others = others_serving(shard, leaving);
        if (replica.is_listener || others >= shard.desired) {
            push(shard, StepKind::kDrop, reason, leaving, {}, wait,
                 replica.is_listener
                     ? cause + ", and a listener's replica does not count"
                     : fmt::format("{}, and {} other replicas serve", cause, others));
            return;
        }
        const auto staying =
            count_staying(shard, leaving, [](const ReplicaEntry&) { return true; });
        if (staying >= shard.desired) {
            block(shard, leaving, "waits until the other replicas of this shard are in sync again");
            return;
        }
        const auto target = best_target(shard, leaving);
        if (target == PeerId()) {
            block(shard, leaving, explain_no_target(shard));
            return;
        }
        if (replica.serves) {
            push(shard, StepKind::kMove, reason, leaving, target, wait, cause);
            return;
        }
        const auto source = source_of(shard);
        if (source == PeerId()) {
            block(shard, leaving, "no in-sync replica of this shard can be reached");
            return;
        }
        push(shard, StepKind::kReplicate, reason, source, target, wait, cause);
        plan_.steps.back().leaving = leaving;
        if (others + 1 >= shard.desired && !is_full()) {
            push(shard, StepKind::kDrop, reason, leaving, {}, wait,
                 cause + ", and its replica has been replaced");
        }
    }

    [[nodiscard]] std::string explain_no_target(const Shard& shard) const {
        const auto eligible = std::count_if(peers_.begin(), peers_.end(), [](const auto& peer) {
            return peer.second.accepts_replicas;
        });
        const bool free = std::any_of(peers_.begin(), peers_.end(), [&](const auto& peer) {
            return peer.second.accepts_replicas && shard.find(peer.first) == nullptr;
        });
        if (free) {
            return "no peer without a replica of this shard has enough free disk space, or the "
                   "last "
                   "transfer to it failed recently";
        }
        return fmt::format(
            "the collection requires {} {} of each shard, and only {} {} can hold one: add a peer, "
            "or "
            "lower its replication_factor",
            shard.desired, shard.desired == 1 ? "replica" : "replicas", eligible,
            eligible == 1 ? "peer" : "peers");
    }

    void add_missing() {
        std::vector<std::pair<std::size_t, Shard*>> under_replicated;
        for (auto& shard : shards_) {
            const auto replicas = counted_replicas(shard);
            if (replicas < shard.desired) under_replicated.emplace_back(replicas, &shard);
        }
        std::stable_sort(under_replicated.begin(), under_replicated.end(),
                         [](const auto& a, const auto& b) { return a.first < b.first; });
        for (const auto& [replicas, shard] : under_replicated) {
            while (counted_replicas(*shard) < shard->desired && !needed_by_drains(*shard)) {
                if (is_full()) return;
                const auto source = source_of(*shard);
                const auto target = best_target(*shard, {});
                if (source == PeerId() || target == PeerId()) {
                    block(*shard, {},
                          source == PeerId() ? "no in-sync replica of this shard can be reached"
                                             : explain_no_target(*shard));
                    break;
                }
                push(*shard, StepKind::kReplicate, StepReason::kReplicaMissing, source, target, {},
                     fmt::format(
                         "the collection requires {} replicas of each shard, and this one has {}",
                         shard->desired, counted_replicas(*shard)));
            }
        }
    }

    /// Until the full factor is restored, a former member may rejoin and contribute its replica.
    void drop_from_former_members() {
        for (auto& shard : shards_) {
            const auto serving = others_serving(shard, {});
            if (shard.former_members.empty() || serving < shard.factor) continue;
            if (is_full()) return;
            const auto peer = shard.former_members.front();
            push(shard, StepKind::kDrop, StepReason::kPeerLost, peer, {}, {},
                 fmt::format("peer {} is no longer a member, and {} other replicas serve",
                             peer.value, serving));
        }
    }

    /// A peer that returns while its replica is being replaced leaves the shard with one too many.
    /// All replicas must be in sync first, so that the dropped one has no writes of its own.
    void drop_surplus() {
        for (auto& shard : shards_) {
            const auto replica_count = counted_replicas(shard);
            if (!shard.idle || !labels_.repaired.contains(shard.name) ||
                replica_count <= shard.factor || others_serving(shard, {}) < replica_count)
                continue;
            if (is_full()) return;
            PeerId leaving;
            std::tuple<std::size_t, double> worst;
            for (const auto& replica : shard.replicas) {
                const auto& peer = peers_.at(replica.peer);
                const std::tuple rank(neighbours(shard, replica.peer, {}),
                                      peer.load / peer.capacity);
                if (replica.is_listener || (leaving != PeerId() && rank <= worst)) continue;
                leaving = replica.peer;
                worst = rank;
            }
            push(shard, StepKind::kDrop, StepReason::kBalance, leaving, {}, {},
                 fmt::format("a repair has left the shard with {} replicas instead of {}",
                             replica_count, shard.factor));
        }
    }

    /// Whether the replicas that must leave draining peers need all the remaining target peers.
    [[nodiscard]] bool needed_by_drains(const Shard& shard) const {
        const auto leaving = std::count_if(
            shard.replicas.begin(), shard.replicas.end(), [this](const ReplicaEntry& replica) {
                return !labels_.may_host_replicas(replica.peer) && !replica.is_listener;
            });
        const auto free = std::count_if(peers_.begin(), peers_.end(), [&](const auto& peer) {
            return may_take(shard, peer.first, peer.second);
        });
        return leaving > 0 && free <= leaving;
    }

    static std::size_t counted_replicas(const Shard& shard) {
        return static_cast<std::size_t>(
            std::count_if(shard.replicas.begin(), shard.replicas.end(),
                          [](const ReplicaEntry& replica) { return !replica.is_listener; }));
    }

    void separate_zones() {
        if (labels_.zones.empty()) return;
        for (auto& shard : shards_) {
            if (is_full()) return;
            const auto leaving = crowded_peer(shard);
            const auto target = leaving == PeerId() ? PeerId() : best_target(shard, leaving);
            if (target == PeerId() ||
                neighbours(shard, target, leaving) >= neighbours(shard, leaving, {}))
                continue;
            push(shard, StepKind::kMove, StepReason::kZone, leaving, target, {},
                 fmt::format("another replica is in zone {} as well", labels_.zones.at(leaving)));
        }
    }

    /// Returns the most loaded peer whose replica shares a zone with another, or the null id.
    [[nodiscard]] PeerId crowded_peer(const Shard& shard) const {
        PeerId found;
        double load_max = 0;
        for (const auto& replica : shard.replicas) {
            if (!replica.serves || replica.is_listener || neighbours(shard, replica.peer, {}) == 0)
                continue;
            const auto& peer = peers_.at(replica.peer);
            if (found != PeerId() && peer.load / peer.capacity <= load_max) continue;
            found = replica.peer;
            load_max = peer.load / peer.capacity;
        }
        return found;
    }

    struct BalanceMove {
        Shard* shard = nullptr;
        PeerId from, to;
        double gain = 0;
        std::size_t siblings = 0;  // at `from`
    };

    void balance_load() {
        while (!is_full()) {
            const auto balance_move = best_balance_move();
            if (balance_move.shard == nullptr) return;
            const auto share = [this](PeerId id) {
                const auto& peer = peers_.at(id);
                return peer.load / peer.capacity;
            };
            const auto times = share(balance_move.from) / std::max(share(balance_move.to), 1e-30);
            push(*balance_move.shard, StepKind::kMove, StepReason::kBalance, balance_move.from,
                 balance_move.to, {},
                 times < 100
                     ? fmt::format("peer {} carries {:.1f} times the load of peer {}",
                                   balance_move.from.value, times, balance_move.to.value)
                     : fmt::format("peer {} carries almost no load", balance_move.to.value));
        }
    }

    /// Returns the move that improves the balance most. Its shard is null if the load is even
    /// enough.
    [[nodiscard]] BalanceMove best_balance_move() const {
        double load = 0;
        double capacity = 0;
        for (const auto& [id, peer] : peers_) {
            if (!peer.accepts_replicas) continue;
            load += peer.load;
            capacity += peer.capacity;
        }
        const auto tolerated = capacity > 0 ? kTolerance * load / capacity : 0;
        BalanceMove best;
        for (const auto& shard : shards_) {
            for (const auto& replica : shard.replicas) {
                const auto from = peers_.find(replica.peer);
                if (from == peers_.end() || !from->second.accepts_replicas || !replica.serves ||
                    !shard.idle)
                    continue;
                consider(shard, replica.peer, from->second, tolerated, best);
            }
        }
        return best;
    }

    void consider(const Shard& shard, PeerId from, const Peer& source, double tolerated,
                  BalanceMove& best) const {
        const auto weight = static_cast<double>(shard.weight());
        for (const auto& [to, target] : peers_) {
            const auto imbalance = (source.load - weight / 2) / source.capacity -
                                   (target.load + weight / 2) / target.capacity;
            const auto gain = imbalance * weight;
            const auto overshoot =
                (target.load + weight) / target.capacity - (source.load - weight) / source.capacity;
            if (imbalance <= tolerated || overshoot > tolerated || gain < best.gain ||
                options_.recently_vacated.contains({shard.name, to}) ||
                !may_take(shard, to, target) ||
                neighbours(shard, to, from) > neighbours(shard, from, {}))
                continue;
            // Break ties in favour of the collection with the most replicas on the source.
            const auto source_siblings = siblings(shard, from);
            if (gain == best.gain && source_siblings <= best.siblings) continue;
            best = {const_cast<Shard*>(&shard), from, to, gain, source_siblings};
        }
    }

    const PlanOptions& options_;
    const PlacementLabels labels_;
    // The number of replicas by collection uid and peer.
    std::map<std::pair<std::uint64_t, PeerId>, std::size_t> siblings_;
    std::size_t host_count_ = 1;  // peers that may hold replicas
    std::map<PeerId, Peer> peers_;
    std::vector<Shard> shards_;  // ordered by collection and shard id
    std::size_t transfers_ = 0;  // running, or started by this plan
    PlacementPlan plan_;
};

}  // namespace

PlacementPlan plan_placement(const meta::State& state,
                             const std::map<PeerId, PlannerPeerState>& peers,
                             const PlanOptions& options) {
    return Planner(state, peers, options).run();
}

}  // namespace qdrantd::cluster
