// SPDX-License-Identifier: Apache-2.0
// A disk with a write-back cache. Writes are ordered atomic records, as in a checksummed WAL. A
// crash keeps all synced records and any prefix of the others, and drops a torn record.
// Thread safety: none.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/random.hpp>

#include "tests/raft/memory_log.hpp"

namespace qdrantd::raft::sim {

inline constexpr std::size_t kClients = 4;

/// The replicated state machine: a digest of all entries, and each client's last executed command.
struct StateMachine {
    std::uint64_t digest = 0;
    std::array<std::uint64_t, kClients> done{};
    std::array<std::uint64_t, kClients> executed{};

    bool operator==(const StateMachine&) const = default;
    void apply(const Entry& entry);
    std::string encode() const;
    static StateMachine decode(const std::string& bytes);
};

/// The contents of a disk.
struct DiskImage {
    MemoryLog log;
    StateMachine machine;
};

struct Write {
    std::shared_ptr<const Ready> ready;  // Its snapshot, entries and hard state.
    std::optional<Index> applied;        // Comes with `machine`, and with `conf` if that changed.
    StateMachine machine;
    std::optional<std::pair<Index, ConfState>> conf;
    std::optional<Index> compact_to;  // Takes a snapshot of the applied state first.
};

class Disk {
  public:
    Disk() = default;
    explicit Disk(ConfState conf) { live_.log = durable_.log = MemoryLog(std::move(conf)); }

    const DiskImage& live() const { return live_; }
    const DiskImage& durable() const { return durable_; }

    void write(Write write);
    void sync();
    /// Simulates a power loss. `in_flight` is a record that was being written.
    void crash(Random& random, double torn, std::optional<Write> in_flight);

  private:
    DiskImage live_;     // What the process sees.
    DiskImage durable_;  // The least that survives a crash.
    std::vector<Write> cached_;
};

}  // namespace qdrantd::raft::sim
