// SPDX-License-Identifier: Apache-2.0
// Caches the results of recent proposals in meta::State, so that a proposal that reaches the log
// twice is applied once and gets the same result. Call find() before applying and add() after.
// Thread safety: any thread may read a copy; only one thread may modify a given copy.
// Ownership: copies share blocks of results, which makes copying cheap.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/shared_table.hpp>

namespace qdrantd::meta {

struct ProposalResult {
    ProposalId id;
    bool changed = true;
    std::uint8_t error_code = 0;  // An ErrorCode; valid only if `error` is not empty.
    std::string error;
    bool operator==(const ProposalResult&) const = default;

    [[nodiscard]] Result<bool> result() const;
};

class ProposalResultCache {
  public:
    static constexpr std::size_t kCapacity = 4096;

    [[nodiscard]] const ProposalResult* find(const ProposalId& id) const;
    /// Evicts the oldest result if the cache is full.
    void add(ProposalResult entry);

    /// Results are numbered from 0 in arrival order. The cache holds [first(), next()).
    [[nodiscard]] std::uint64_t next() const { return next_; }
    [[nodiscard]] std::uint64_t first() const { return next_ < kCapacity ? 0 : next_ - kCapacity; }
    /// REQUIRES: first() <= number < next().
    [[nodiscard]] const ProposalResult& at(std::uint64_t number) const;

    /// Reinserts a result that was loaded from disk. All of [first(), next()) must be restored, in
    /// any order.
    void restore(std::uint64_t number, ProposalResult entry);

    /// Compares the results and ignores their numbering.
    bool operator==(const ProposalResultCache& other) const;

  private:
    static constexpr std::size_t kBlockSize = 64;
    static constexpr std::size_t kBlocks = kCapacity / kBlockSize;
    void put(std::uint64_t number, ProposalResult entry);
    using Block = std::array<ProposalResult, kBlockSize>;

    std::vector<SharedTable<Block>> blocks_;
    std::uint64_t next_ = 0;
};

}  // namespace qdrantd::meta
