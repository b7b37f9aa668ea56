// SPDX-License-Identifier: Apache-2.0
#include "consensus/testing/node_cluster.hpp"

#include <qdrantd/base/assert.hpp>

#include "consensus/start.hpp"
#include "consensus/testing/memory_disk.hpp"

namespace qdrantd::consensus {

struct NodeCluster::Peer final : Transport, MetaObserver {
    PeerId id;
    NodeCluster* cluster = nullptr;
    std::shared_ptr<storage::MemoryStore> memory =
        std::make_shared<storage::MemoryStore>(kFamilies);
    std::unique_ptr<DurableMeta> store;
    std::unique_ptr<MetaSnapshotCell> published;
    std::unique_ptr<Node> node;
    std::optional<Error> failure;
    std::map<PeerId, std::string> addresses;
    std::size_t replacements = 0;
    raft::Index notified_index = 0;

    // Transport
    void set_peers(const std::map<PeerId, std::string>& uris) override { addresses = uris; }
    void send(raft::Message message) override {
        cluster->watch(message);
        if (addresses.contains(message.to)) cluster->network_.push_back(std::move(message));
    }
    void request_report(PeerId, Deadline, Reply<PeerReport> reply) override {
        reply(Error{ErrorCode::kUnavailable, "no network"});
    }
    void wait_applied(PeerId, std::uint64_t, Deadline, Reply<std::uint64_t> reply) override {
        reply(Error{ErrorCode::kUnavailable, "no network"});
    }
    std::map<std::string, SendFailure> send_failures() const override { return {}; }

    // MetaObserver
    void on_applied(std::shared_ptr<const MetaSnapshot> snapshot,
                    std::vector<meta::Delta> /*deltas*/) override {
        EXPECT_GT(snapshot->index, notified_index);
        EXPECT_EQ(published->get(), snapshot);
        notified_index = snapshot->index;
    }
    void on_replaced(std::shared_ptr<const MetaSnapshot> snapshot) override {
        EXPECT_GT(snapshot->index, notified_index);
        notified_index = snapshot->index;
        ++replacements;
    }
};

NodeCluster::NodeCluster(std::uint64_t seed, Disks disks)
    : random_(seed), disks_(std::move(disks)) {
    options.raft.election_ticks = 10;
    options.raft.heartbeat_ticks = 1;
}

NodeCluster::~NodeCluster() {
    for (auto& [id, peer] : peers_) {
        if (peer->node) peer->node->fail_all({ErrorCode::kUnavailable, "the test is over"});
    }
}

std::string NodeCluster::uri_of(PeerId peer) { return "http://peer" + std::to_string(peer.value); }

NodeCluster::Peer& NodeCluster::at(PeerId peer) {
    auto& slot = peers_[peer];
    if (!slot) {
        slot = std::make_unique<Peer>();
        slot->id = peer;
        slot->cluster = this;
    }
    return *slot;
}
const NodeCluster::Peer& NodeCluster::at(PeerId peer) const { return *peers_.at(peer); }

bool NodeCluster::open_store(Peer& peer) {
    const auto disk =
        disks_ ? disks_(peer.id) : std::pair(MemoryDisk::opener(peer.memory), std::string());
    auto opened = DurableMeta::open(disk.first, disk.second, peer.id);
    peer.failure.reset();
    if (!opened.ok()) {
        peer.failure = opened.error();
        return false;
    }
    peer.store = std::move(*opened);
    return true;
}

bool NodeCluster::begin(Peer& peer, const Start& start) {
    const auto fail = [&peer](const Error& error) {
        peer.failure = error;
        peer.store.reset();
        return false;
    };
    if (const auto prepared = prepare_start(*peer.store, start); !prepared.ok())
        return fail(prepared.error());
    peer.notified_index = peer.store->applied();
    peer.published = std::make_unique<MetaSnapshotCell>(std::make_shared<const MetaSnapshot>(
        MetaSnapshot{peer.store->applied(), peer.store->state()}));
    auto node = Node::create({*peer.store, peer, peer, *peer.published}, options, random_.next());
    if (!node.ok()) return fail(node.error());
    peer.node = std::move(*node);
    peer.node->set_time(now_);
    process_ready(peer);
    return true;
}

void NodeCluster::bootstrap(PeerId peer) {
    ASSERT_TRUE(open_store(at(peer)));
    ASSERT_TRUE(begin(at(peer), Bootstrap{uri_of(peer)}));
}

bool NodeCluster::join(PeerId peer, const JoinResult& admission, const std::string& uri) {
    return open_store(at(peer)) &&
           begin(at(peer), Join{admission, uri.empty() ? uri_of(peer) : uri});
}

bool NodeCluster::admit_and_join(PeerId peer, PeerId by) {
    auto result = std::make_shared<std::optional<Result<JoinResult>>>();
    node(by).admit({peer, uri_of(peer), false}, in_ticks(100),
                   [result](Result<JoinResult> outcome) { *result = std::move(outcome); });
    if (!run_until([&] { return result->has_value(); }, 120) || !(*result)->ok()) {
        if (result->has_value()) at(peer).failure = (*result)->error();
        return false;
    }
    return join(peer, ***result);
}

void NodeCluster::crash(PeerId peer) {
    auto& crashed = at(peer);
    if (crashed.node) crashed.node->fail_all({ErrorCode::kUnavailable, "crashed"});
    crashed.node.reset();
    crashed.store.reset();
}

bool NodeCluster::restart(PeerId peer, const Start& start) {
    crash(peer);
    return open_store(at(peer)) && begin(at(peer), start);
}

void NodeCluster::wipe(PeerId peer) {
    QD_ASSERT(!at(peer).node);
    at(peer).memory = std::make_shared<storage::MemoryStore>(kFamilies);
}

void NodeCluster::tick() {
    now_ += tick_;
    for (auto& [id, peer] : peers_) {
        if (!peer->node) continue;
        peer->node->set_time(now_);
        peer->node->tick();
        process_ready(*peer);
    }
    deliver();
}

void NodeCluster::deliver() {
    // Responses are delivered too, up to a bound, because a tick spans many round trips.
    for (int round = 0; round < 12 && !network_.empty(); ++round) {
        auto messages = std::exchange(network_, {});
        std::set<PeerId> touched;
        while (!messages.empty()) {
            const auto position = random_.chance(reordering) ? random_.below(messages.size()) : 0;
            const auto chosen = messages.begin() + static_cast<std::ptrdiff_t>(position);
            auto message = std::move(*chosen);
            messages.erase(chosen);
            if (random_.chance(loss) || (cut && cut(message))) continue;
            if (random_.chance(duplication)) network_.push_back(message);
            auto& to = at(message.to);
            if (!to.node) continue;
            to.node->receive(message);
            touched.insert(message.to);
            if (random_.chance(0.5)) process_ready(to);
        }
        for (const auto id : touched)
            process_ready(at(id));
    }
}

void NodeCluster::process_ready(Peer& peer) {
    if (!peer.node) return;
    const auto done = peer.node->process_ready();
    if (!done.ok()) {
        peer.failure = done.error();
        crash(peer.id);
        return;
    }
    check(peer);
    if (peer.node->removed()) crash(peer.id);
}

void NodeCluster::watch(const raft::Message& message) {
    if (message.kind == raft::MessageKind::kVote) {
        const auto [it, is_new] = votes_.try_emplace({message.from, message.term}, message.from);
        EXPECT_EQ(it->second, message.from) << "peer votes twice in term " << message.term;
    }
    if (message.kind == raft::MessageKind::kVoteResponse && !message.reject) {
        const auto [it, is_new] = votes_.try_emplace({message.from, message.term}, message.to);
        EXPECT_EQ(it->second, message.to) << "peer votes twice in term " << message.term;
    }
}

void NodeCluster::check(Peer& peer) {
    const auto snapshot = peer.published->get();
    EXPECT_EQ(snapshot->index, peer.store->applied());
    EXPECT_LE(snapshot->index, peer.store->hard_state().commit);
    if (snapshot->index == 0) return;
    const auto [it, is_new] = hashes_.try_emplace(snapshot->index, snapshot->state.hash());
    if (!is_new) {
        EXPECT_EQ(it->second, snapshot->state.hash())
            << "peer " << peer.id.value << " differs at index " << snapshot->index;
    }
}

bool NodeCluster::run_until(const std::function<bool()>& done, int ticks) {
    for (int i = 0; i < ticks; ++i) {
        if (done()) return true;
        tick();
    }
    return done();
}

void NodeCluster::run(int ticks) {
    for (int i = 0; i < ticks; ++i)
        tick();
}

std::size_t NodeCluster::propose(PeerId by, meta::Change change, int ticks) {
    const auto number = results_.size();
    results_.emplace_back();
    node(by).propose(std::move(change), in_ticks(ticks), [this, number](Result<bool> outcome) {
        EXPECT_FALSE(results_[number].has_value()) << "replied twice";
        results_[number] = std::move(outcome);
    });
    process_ready(at(by));
    return number;
}

Result<bool> NodeCluster::change(PeerId by, meta::Change change) {
    const auto number = propose(by, std::move(change));
    if (!run_until([&] { return results_[number].has_value(); }, 120))
        return Error{ErrorCode::kInternal, "no reply"};
    return *results_[number];
}

Result<bool> NodeCluster::remove(PeerId by, PeerId peer, bool force) {
    auto result = std::make_shared<std::optional<Result<bool>>>();
    node(by).remove_peer(peer, force, in_ticks(100),
                         [result](Result<bool> outcome) { *result = std::move(outcome); });
    if (!run_until([&] { return result->has_value(); }, 120))
        return Error{ErrorCode::kInternal, "no reply"};
    return **result;
}

Result<std::uint64_t> NodeCluster::barrier(PeerId by) {
    auto result = std::make_shared<std::optional<Result<std::uint64_t>>>();
    node(by).barrier(in_ticks(100),
                     [result](Result<std::uint64_t> outcome) { *result = std::move(outcome); });
    if (!run_until([&] { return result->has_value(); }, 120))
        return Error{ErrorCode::kInternal, "no reply"};
    return **result;
}

PeerId NodeCluster::leader() const {
    PeerId result;
    raft::Term newest = 0;
    for (const auto& [id, peer] : peers_) {
        if (!peer->node) continue;
        const auto status = peer->node->raft_status();
        if (status.role != raft::Role::kLeader || status.hard_state.term < newest) continue;
        result = id;
        newest = status.hard_state.term;
    }
    return result;
}

bool NodeCluster::is_up(PeerId peer) const {
    const auto it = peers_.find(peer);
    return it != peers_.end() && it->second->node != nullptr;
}

std::set<PeerId> NodeCluster::up() const {
    std::set<PeerId> result;
    for (const auto& [id, peer] : peers_) {
        if (peer->node) result.insert(id);
    }
    return result;
}

Node& NodeCluster::node(PeerId peer) { return *at(peer).node; }
DurableMeta& NodeCluster::store(PeerId peer) { return *at(peer).store; }
storage::MemoryStore& NodeCluster::disk(PeerId peer) { return *at(peer).memory; }
std::shared_ptr<const MetaSnapshot> NodeCluster::published(PeerId peer) const {
    return at(peer).published->get();
}
std::size_t NodeCluster::replacements(PeerId peer) const { return at(peer).replacements; }
const std::optional<Error>& NodeCluster::failure(PeerId peer) const {
    static const std::optional<Error> none;
    const auto it = peers_.find(peer);
    return it == peers_.end() ? none : it->second->failure;
}

bool NodeCluster::converged() const {
    const auto leader_id = leader();
    if (leader_id == PeerId{}) return false;
    const auto status = peers_.at(leader_id)->node->raft_status();
    for (const auto& [id, peer] : peers_) {
        if (!peer->node) continue;
        if (peer->published->get()->index != status.last_index) return false;
        if (peer->node->raft_status().leader != leader_id) return false;
    }
    return status.conf.learners.empty() && status.hard_state.commit == status.last_index;
}

}  // namespace qdrantd::consensus
