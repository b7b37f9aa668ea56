// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

#include <type_traits>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kVersion = 1;

/// fields() lists the fields of each struct once, for both encoding and decoding.
class FieldWriter {
  public:
    explicit FieldWriter(std::string& out) : out_(out) { out_.u8(kVersion); }

    template <typename... T>
    void operator()(const T&... values) {
        (field(values), ...);
    }

  private:
    void field(const std::string& text) { out_.str(text); }
    void field(const PeerId& peer) { out_.u64(peer.value); }
    void field(const ShardId& shard) { out_.varint(shard.value); }
    template <typename T>
    void field(const std::optional<T>& value) {
        out_.u8(value ? 1 : 0);
        if (value) field(*value);
    }
    template <typename T>
    void field(const std::vector<T>& values) {
        out_.varint(values.size());
        for (const auto& value : values)
            fields(*this, value);
    }
    template <typename T>
    requires(std::is_integral_v<T> || std::is_enum_v<T>) void field(const T& number) {
        out_.varint(static_cast<std::uint64_t>(number));
    }

    ByteWriter out_;
};

class FieldReader {
  public:
    explicit FieldReader(std::string_view in) : in_(in), known_version_(in_.u8() == kVersion) {}

    [[nodiscard]] bool has_read_all() const { return known_version_ && in_.ok() && in_.at_end(); }

    template <typename... T>
    void operator()(T&... values) {
        (field(values), ...);
    }

  private:
    void field(std::string& text) { text = in_.str(); }
    void field(PeerId& peer) { peer = PeerId(in_.u64()); }
    void field(ShardId& shard) { shard = ShardId(static_cast<std::uint32_t>(in_.varint())); }
    template <typename T>
    void field(std::optional<T>& value) {
        if (in_.u8() != 0) field(value.emplace());
    }
    template <typename T>
    void field(std::vector<T>& values) {
        for (auto left = in_.varint(); left > 0 && in_.ok(); --left)
            fields(*this, values.emplace_back());
    }
    template <typename T>
    requires(std::is_integral_v<T> || std::is_enum_v<T>) void field(T& number) {
        number = static_cast<T>(in_.varint());
    }

    ByteReader in_;
    const bool known_version_;
};

template <typename T, typename Wanted>
concept MaybeConst = std::is_same_v<std::remove_const_t<T>, Wanted>;

template <typename Io>
void fields(Io& io, MaybeConst<DiskInventory::ReplicaEntry> auto& replica) {
    io(replica.uid, replica.shard, replica.bytes);
}
template <typename Io>
void fields(Io& io, MaybeConst<DiskInventory> auto& inventory) {
    io(inventory.accepts_replicas, inventory.zone, inventory.free_bytes, inventory.replicas);
}
template <typename Io>
void fields(Io& io, MaybeConst<PlacementStep> auto& step) {
    io(step.kind, step.reason, step.collection, step.shard, step.from, step.to, step.leaving,
       step.started, step.ready, step.wait_ms, step.explanation);
}
template <typename Io>
void fields(Io& io, MaybeConst<PlacementObstacle> auto& obstacle) {
    io(obstacle.collection, obstacle.shard, obstacle.peer, obstacle.explanation);
}
template <typename Io>
void fields(Io& io, MaybeConst<PeerPlacement> auto& peer) {
    io(peer.peer, peer.zone, peer.unresponsive_ms, peer.replicas, peer.bytes, peer.free_bytes,
       peer.drain_since, peer.replicas_at_drain_start);
}
template <typename Io>
void fields(Io& io, MaybeConst<PlacementReport> auto& report) {
    io(report.enabled, report.paused, report.grace_sec, report.transfers_max,
       report.copy_bytes_per_sec, report.peers, report.steps, report.obstacles);
}

template <typename T>
std::string write_fields(const T& value) {
    std::string bytes;
    FieldWriter writer(bytes);
    fields(writer, value);
    return bytes;
}

template <typename T>
Result<T> read_fields(std::string_view bytes) {
    FieldReader reader(bytes);
    T value;
    fields(reader, value);
    if (reader.has_read_all()) return value;
    return Error{ErrorCode::kFormat, "malformed placement report from another peer"};
}

}  // namespace

std::string encode(const DiskInventory& inventory) { return write_fields(inventory); }
Result<DiskInventory> decode_disk_inventory(std::string_view bytes) {
    return read_fields<DiskInventory>(bytes);
}
std::string encode(const PlacementReport& report) { return write_fields(report); }
Result<PlacementReport> decode_report(std::string_view bytes) {
    return read_fields<PlacementReport>(bytes);
}

}  // namespace qdrantd::cluster
