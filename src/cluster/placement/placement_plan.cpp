// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_plan.hpp>

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include <qdrantd/cluster/placement/placement_labels.hpp>

namespace qdrantd::cluster {

namespace {

using replication::ReplicaState;

/// What a shard costs besides its data: empty ones are spread by their number.
constexpr std::uint64_t kShardCost = 32UL << 20;
/// Stays free on a disk that gets a copy, besides a sixteenth of it.
constexpr std::uint64_t kSpare = 64UL << 20;
/// Of the mean load: smaller differences are left alone.
constexpr double kTolerance = 0.1;

struct ReplicaEntry {
    PeerId peer;
    bool serves = false;   // in sync, active, and its peer answers
    bool listens = false;  // counts for nothing
};

struct Shard {
    const std::string* collection = nullptr;
    ShardRef name;
    PeerId primary;
    std::size_t factor = 1;  // replication_factor
    std::size_t wanted = 1;  // the same, but at most the number of peers
    std::uint64_t bytes = 0;
    std::vector<ReplicaEntry> replicas;
    /// Peers that have a replica but have not been members since `--reinit`. They count for
    /// nothing.
    std::vector<PeerId> former_members;
    bool settled = true;  // no transfer and no earlier step is about it

    [[nodiscard]] const ReplicaEntry* find(PeerId peer) const {
        const auto at = std::find_if(replicas.begin(), replicas.end(),
                                     [peer](const ReplicaEntry& copy) { return copy.peer == peer; });
        return at == replicas.end() ? nullptr : &*at;
    }
    void remove(PeerId peer) {
        std::erase_if(replicas, [peer](const ReplicaEntry& copy) { return copy.peer == peer; });
    }
    [[nodiscard]] std::uint64_t weight() const { return bytes + kShardCost; }
};

struct Peer {
    Duration unresponsive{};
    bool drains = false;
    bool takes = false;                 // new copies
    std::optional<std::uint64_t> free;  // bytes
    double room = 1;                    // for copies, with those there
    double load = 0;                    // weights of its copies
};

class Planner {
  public:
    Planner(const meta::State& state, const std::map<PeerId, PlannerPeerState>& conditions,
            const PlanOptions& options)
        : options_(options), marks_(PlacementLabels::of(state)) {
        read_peers(state, conditions);
        read_shards(state, conditions);
        weigh(conditions);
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
        const bool all_there = std::all_of(peers_.begin(), peers_.end(), [](const auto& peer) {
            return peer.second.drains || peer.second.unresponsive == Duration::zero();
        });
        if (options_.autopilot && all_there) {
            part_zones();
            level();
        }
        return std::move(plan_);
    }

  private:
    void read_peers(const meta::State& state, const std::map<PeerId, PlannerPeerState>& conditions) {
        // Nobody waits for more copies than there can ever be.
        const auto places = std::count_if(
            state.peers().begin(), state.peers().end(),
            [this](const auto& peer) { return !marks_.witnesses.contains(peer.first); });
        places_ = std::max<std::size_t>(static_cast<std::size_t>(places), 1);
        for (const auto& [id, uri] : state.peers()) {
            auto& peer = peers_[id];
            peer.drains = !marks_.may_host_replicas(id);
            const auto known = conditions.find(id);
            if (known == conditions.end()) continue;
            const auto& condition = known->second;
            peer.unresponsive = condition.unresponsive;
            peer.free = condition.free_bytes;
            peer.takes =
                condition.accepts_replicas && !peer.drains && condition.unresponsive == Duration::zero();
        }
    }

    void read_shards(const meta::State& state, const std::map<PeerId, PlannerPeerState>& conditions) {
        for (const auto& [name, record] : state.collections()) {
            for (const auto& placement : record->shards) {
                Shard shard;
                shard.collection = &name;
                shard.name = {record->uid, placement.shard};
                const bool reshards = record->resharding && !record->resharding->over();
                if (reshards || placement.stage != meta::ShardStage::kActive) {
                    for (const auto& [peer, one] : peers_) {
                        if (one.drains && placement.has(peer))
                            block(shard, peer,
                                  reshards ? "waits until the number of shards is changed"
                                           : "waits until points are copied to this shard");
                    }
                    continue;
                }
                shard.primary = placement.set.primary;
                shard.factor = record->config.params.replication_factor;
                shard.wanted = std::clamp<std::size_t>(shard.factor, 1, places_);
                for (const auto& copy : placement.set.replicas) {
                    if (copy.state == ReplicaState::kDropped) continue;
                    const auto peer = peers_.find(copy.peer);
                    if (peer == peers_.end()) {
                        shard.former_members.push_back(copy.peer);
                        continue;
                    }
                    const bool answers = peer->second.unresponsive == Duration::zero();
                    shard.replicas.push_back(
                        {copy.peer, answers && copy.in_sync && copy.state == ReplicaState::kActive,
                         copy.state == ReplicaState::kListener});
                }
                // All copies weigh the same, or a move would change what it was decided by.
                for (const auto& [peer, condition] : conditions) {
                    const auto told = condition.replicas.find(shard.name);
                    if (told != condition.replicas.end())
                        shard.bytes = std::max(shard.bytes, told->second);
                }
                foresee_transfers(*record, shard);
                shards_.push_back(std::move(shard));
            }
        }
    }

    /// What is under way counts as done.
    void foresee_transfers(const meta::CollectionRecord& record, Shard& shard) {
        for (const auto& transfer : record.transfers) {
            const auto& key = transfer.key;
            if (key.shard != shard.name.second && key.to_shard != shard.name.second) continue;
            shard.settled = false;
            if (key.to_shard) continue;
            ++transfers_;
            for (auto& copy : shard.replicas) {
                if (copy.peer == key.to) copy.serves = true;
            }
            if (!transfer.keep_source) shard.remove(key.from);
        }
    }

    /// A peer has room for what is free on its disk and what its copies take. Where that is not
    /// known of all, they count as equal.
    void weigh(const std::map<PeerId, PlannerPeerState>& conditions) {
        const bool known = std::all_of(peers_.begin(), peers_.end(), [](const auto& peer) {
            return peer.second.free.has_value() || !peer.second.takes;
        });
        for (auto& [id, peer] : peers_) {
            if (!known || !peer.free) continue;
            auto room = *peer.free;
            for (const auto& [shard, bytes] : conditions.at(id).replicas)
                room += bytes;
            peer.room = static_cast<double>(std::max<std::uint64_t>(room, 1));
        }
        for (const auto& shard : shards_) {
            for (const auto& copy : shard.replicas) {
                const auto peer = peers_.find(copy.peer);
                if (peer != peers_.end()) peer->second.load += static_cast<double>(shard.weight());
                ++siblings_[{shard.name.first, copy.peer}];
            }
        }
    }

    [[nodiscard]] bool is_full() const { return plan_.steps.size() >= options_.steps_max; }

    /// Copies in the zone of `peer`, without those on it and on `leaving`.
    [[nodiscard]] std::size_t neighbours(const Shard& shard, PeerId peer, PeerId leaving) const {
        return static_cast<std::size_t>(
            std::count_if(shard.replicas.begin(), shard.replicas.end(), [&](const ReplicaEntry& copy) {
                return copy.peer != peer && copy.peer != leaving && !copy.listens &&
                       marks_.share_zone(copy.peer, peer);
            }));
    }

    [[nodiscard]] bool may_take(const Shard& shard, PeerId id, const Peer& peer) const {
        return peer.takes && shard.find(id) == nullptr &&
               !options_.cooling_down.contains({shard.name, id}) &&
               (!peer.free || *peer.free >= shard.bytes + shard.bytes / 16 + kSpare);
    }

    /// Copies of the same collection there.
    [[nodiscard]] std::size_t siblings(const Shard& shard, PeerId peer) const {
        const auto at = siblings_.find({shard.name.first, peer});
        return at == siblings_.end() ? 0 : at->second;
    }

    /// Where one more copy fits best: in another zone than the others, and then where the load is
    /// least. 0: nowhere.
    [[nodiscard]] PeerId best_target(const Shard& shard, PeerId leaving) const {
        PeerId best;
        std::tuple<std::size_t, double, std::size_t> least;
        for (const auto& [id, peer] : peers_) {
            if (!may_take(shard, id, peer)) continue;
            const std::tuple rank(neighbours(shard, id, leaving),
                                  (peer.load + static_cast<double>(shard.weight())) / peer.room,
                                  siblings(shard, id));
            if (best != PeerId() && rank >= least) continue;
            best = id;
            least = rank;
        }
        return best;
    }

    /// From where a copy is made: the primary, or another one that serves. 0: none does.
    static PeerId source_of(const Shard& shard) {
        const auto* primary = shard.find(shard.primary);
        if (primary != nullptr && primary->serves) return primary->peer;
        for (const auto& copy : shard.replicas) {
            if (copy.serves) return copy.peer;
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
        step.ready = shard.settled && wait == Duration::zero() &&
                     (!moves_data || transfers_ < options_.transfers_max);
        if (moves_data && step.ready) ++transfers_;
        if (kind != StepKind::kReplicate) step.leaving = from;
        shard.settled = false;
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
        plan_.obstacles.push_back({*shard.collection, shard.name.second, peer, std::move(explanation)});
    }

    /// Takes all copies from the peers that `is_leaving`; shards with the fewest other copies come
    /// first.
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

    /// On peers that stay.
    [[nodiscard]] std::size_t others_serving(const Shard& shard, PeerId leaving) const {
        return count_staying(shard, leaving, [](const ReplicaEntry& copy) { return copy.serves; });
    }

    template <typename Counts>
    [[nodiscard]] std::size_t count_staying(const Shard& shard, PeerId leaving,
                                            Counts counts) const {
        return static_cast<std::size_t>(
            std::count_if(shard.replicas.begin(), shard.replicas.end(), [&](const ReplicaEntry& copy) {
                const auto peer = peers_.find(copy.peer);
                const bool stays = peer != peers_.end() && !peer->second.drains &&
                                   (!options_.autopilot || peer->second.unresponsive <= options_.grace);
                return copy.peer != leaving && !copy.listens && stays && counts(copy);
            }));
    }

    void relieve(Shard& shard, PeerId leaving, const Peer& peer, StepReason reason) {
        const auto& copy = *shard.find(leaving);
        const auto wait = reason == StepReason::kPeerLost && peer.unresponsive <= options_.grace
                              ? options_.grace - peer.unresponsive + std::chrono::milliseconds(1)
                              : Duration::zero();
        const auto cause = reason == StepReason::kDrain
                               ? fmt::format("peer {} is being drained", leaving.value)
                               : fmt::format("peer {} does not answer", leaving.value);
        const auto others = others_serving(shard, leaving);
        if (copy.listens || others >= shard.wanted) {
            push(shard, StepKind::kDrop, reason, leaving, {}, wait,
                 copy.listens ? cause + ", and a listener's copy counts for nothing"
                              : fmt::format("{}, and {} other copies serve", cause, others));
            return;
        }
        const auto staying = count_staying(shard, leaving, [](const ReplicaEntry&) { return true; });
        if (staying >= shard.wanted) {
            block(shard, leaving, "waits until the other copies of this shard are in sync again");
            return;
        }
        const auto target = best_target(shard, leaving);
        if (target == PeerId()) {
            block(shard, leaving, why_nowhere(shard));
            return;
        }
        if (copy.serves) {
            push(shard, StepKind::kMove, reason, leaving, target, wait, cause);
            return;
        }
        const auto source = source_of(shard);
        if (source == PeerId()) {
            block(shard, leaving, "no copy of this shard that has all its data can be reached");
            return;
        }
        push(shard, StepKind::kReplicate, reason, source, target, wait, cause);
        plan_.steps.back().leaving = leaving;
        if (others + 1 >= shard.wanted && !is_full()) {
            push(shard, StepKind::kDrop, reason, leaving, {}, wait,
                 cause + ", and another copy has taken the place of the one there");
        }
    }

    [[nodiscard]] std::string why_nowhere(const Shard& shard) const {
        const auto able = std::count_if(peers_.begin(), peers_.end(),
                                        [](const auto& peer) { return peer.second.takes; });
        const bool free = std::any_of(peers_.begin(), peers_.end(), [&](const auto& peer) {
            return peer.second.takes && shard.find(peer.first) == nullptr;
        });
        if (free) {
            return "no peer without a copy of this shard has room for it on its disk, or the last "
                   "try there failed a moment ago";
        }
        return fmt::format(
            "the collection wants {} {} of each shard, and only {} {} can have one: add a peer, or "
            "lower its replication_factor",
            shard.wanted, shard.wanted == 1 ? "copy" : "copies", able,
            able == 1 ? "peer" : "peers");
    }

    void add_missing() {
        std::vector<std::pair<std::size_t, Shard*>> short_ones;
        for (auto& shard : shards_) {
            const auto replicas = counted(shard);
            if (replicas < shard.wanted) short_ones.emplace_back(replicas, &shard);
        }
        std::stable_sort(short_ones.begin(), short_ones.end(),
                         [](const auto& a, const auto& b) { return a.first < b.first; });
        for (const auto& [replicas, shard] : short_ones) {
            while (counted(*shard) < shard->wanted && !needed_by_drains(*shard)) {
                if (is_full()) return;
                const auto source = source_of(*shard);
                const auto target = best_target(*shard, {});
                if (source == PeerId() || target == PeerId()) {
                    block(*shard, {},
                          source == PeerId()
                              ? "no copy of this shard that has all its data can be reached"
                              : why_nowhere(*shard));
                    break;
                }
                push(
                    *shard, StepKind::kReplicate, StepReason::kReplicaMissing, source, target, {},
                    fmt::format("the collection wants {} copies of each shard, and this one has {}",
                                shard->wanted, counted(*shard)));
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
    /// All replicas must be in sync first, so that the one that goes has no writes of its own.
    void drop_surplus() {
        for (auto& shard : shards_) {
            const auto replica_count = counted(shard);
            if (!shard.settled || !marks_.repaired.contains(shard.name) ||
                replica_count <= shard.factor || others_serving(shard, {}) < replica_count)
                continue;
            if (is_full()) return;
            PeerId leaving;
            std::tuple<std::size_t, double> worst;
            for (const auto& copy : shard.replicas) {
                const auto& peer = peers_.at(copy.peer);
                const std::tuple rank(neighbours(shard, copy.peer, {}), peer.load / peer.room);
                if (copy.listens || (leaving != PeerId() && rank <= worst)) continue;
                leaving = copy.peer;
                worst = rank;
            }
            push(shard, StepKind::kDrop, StepReason::kBalance, leaving, {}, {},
                 fmt::format("a repair has left the shard with {} replicas instead of {}", replica_count,
                             shard.factor));
        }
    }

    /// Copies that are to leave drained peers need all places that are left.
    [[nodiscard]] bool needed_by_drains(const Shard& shard) const {
        const auto leaving = std::count_if(
            shard.replicas.begin(), shard.replicas.end(),
            [this](const ReplicaEntry& copy) { return !marks_.may_host_replicas(copy.peer) && !copy.listens; });
        const auto free = std::count_if(peers_.begin(), peers_.end(), [&](const auto& peer) {
            return may_take(shard, peer.first, peer.second);
        });
        return leaving > 0 && free <= leaving;
    }

    static std::size_t counted(const Shard& shard) {
        return static_cast<std::size_t>(
            std::count_if(shard.replicas.begin(), shard.replicas.end(),
                          [](const ReplicaEntry& copy) { return !copy.listens; }));
    }

    void part_zones() {
        if (marks_.zones.empty()) return;
        for (auto& shard : shards_) {
            if (is_full()) return;
            const auto leaving = crowded(shard);
            const auto target = leaving == PeerId() ? PeerId() : best_target(shard, leaving);
            if (target == PeerId() ||
                neighbours(shard, target, leaving) >= neighbours(shard, leaving, {}))
                continue;
            push(shard, StepKind::kMove, StepReason::kZone, leaving, target, {},
                 fmt::format("another copy is in zone {} as well", marks_.zones.at(leaving)));
        }
    }

    /// Of the peers whose copies share a zone that with the largest load. 0: there are none.
    [[nodiscard]] PeerId crowded(const Shard& shard) const {
        PeerId found;
        double most = 0;
        for (const auto& copy : shard.replicas) {
            if (!copy.serves || copy.listens || neighbours(shard, copy.peer, {}) == 0) continue;
            const auto& peer = peers_.at(copy.peer);
            if (found != PeerId() && peer.load / peer.room <= most) continue;
            found = copy.peer;
            most = peer.load / peer.room;
        }
        return found;
    }

    struct Lift {
        Shard* shard = nullptr;
        PeerId from, to;
        double gain = 0;
        std::size_t siblings = 0;  // at `from`
    };

    void level() {
        while (!is_full()) {
            const auto lift = best_lift();
            if (lift.shard == nullptr) return;
            const auto share = [this](PeerId id) {
                const auto& peer = peers_.at(id);
                return peer.load / peer.room;
            };
            const auto times = share(lift.from) / std::max(share(lift.to), 1e-30);
            push(*lift.shard, StepKind::kMove, StepReason::kBalance, lift.from, lift.to, {},
                 times < 100 ? fmt::format("peer {} carries {:.1f} times the load of peer {}",
                                           lift.from.value, times, lift.to.value)
                             : fmt::format("peer {} carries next to nothing", lift.to.value));
        }
    }

    /// The move that evens out most; without a shard when all is even enough.
    [[nodiscard]] Lift best_lift() const {
        double load = 0;
        double room = 0;
        for (const auto& [id, peer] : peers_) {
            if (!peer.takes) continue;
            load += peer.load;
            room += peer.room;
        }
        const auto tolerated = room > 0 ? kTolerance * load / room : 0;
        Lift best;
        for (const auto& shard : shards_) {
            for (const auto& copy : shard.replicas) {
                const auto from = peers_.find(copy.peer);
                if (from == peers_.end() || !from->second.takes || !copy.serves || !shard.settled)
                    continue;
                consider(shard, copy.peer, from->second, tolerated, best);
            }
        }
        return best;
    }

    void consider(const Shard& shard, PeerId from, const Peer& source, double tolerated,
                  Lift& best) const {
        const auto weight = static_cast<double>(shard.weight());
        for (const auto& [to, target] : peers_) {
            const auto less =
                (source.load - weight / 2) / source.room - (target.load + weight / 2) / target.room;
            const auto gain = less * weight;
            const auto overshoot =
                (target.load + weight) / target.room - (source.load - weight) / source.room;
            if (less <= tolerated || overshoot > tolerated || gain < best.gain ||
                options_.left.contains({shard.name, to}) || !may_take(shard, to, target) ||
                neighbours(shard, to, from) > neighbours(shard, from, {}))
                continue;
            // Of equal ones that of the collection with most copies there.
            const auto there = siblings(shard, from);
            if (gain == best.gain && there <= best.siblings) continue;
            best = {const_cast<Shard*>(&shard), from, to, gain, there};
        }
    }

    const PlanOptions& options_;
    const PlacementLabels marks_;
    std::map<std::pair<std::uint64_t, PeerId>, std::size_t> siblings_;  // copies, by collection
    std::size_t places_ = 1;  // peers that may have copies
    std::map<PeerId, Peer> peers_;
    std::vector<Shard> shards_;  // by collection and number
    std::size_t transfers_ = 0;  // listed, and begun by this plan
    PlacementPlan plan_;
};

}  // namespace

PlacementPlan plan_placement(const meta::State& state, const std::map<PeerId, PlannerPeerState>& peers,
                             const PlanOptions& options) {
    return Planner(state, peers, options).run();
}

}  // namespace qdrantd::cluster
