// SPDX-License-Identifier: Apache-2.0
// The answers to the latest named proposals, so that one that reaches the log twice is applied once
// and answered as the first time. Part of meta::State. How to use: find() before applying, add()
// after. Thread safety: copies may be read by any thread; one copy is changed by one thread.
// Ownership: blocks of answers are shared by copies, so that a copy costs little.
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
    bool answer = true;
    std::uint8_t error_code = 0;  // of ErrorCode, when `error` is not empty
    std::string error;
    bool operator==(const ProposalResult&) const = default;

    [[nodiscard]] Result<bool> result() const;
};

class ProposalResultCache {
  public:
    static constexpr std::size_t kCapacity = 4096;

    [[nodiscard]] const ProposalResult* find(const ProposalId& id) const;
    /// Forgets the oldest one when full.
    void add(ProposalResult answer);

    /// Answers are numbered from 0 in order of arrival; kept are [first(), next()).
    [[nodiscard]] std::uint64_t next() const { return next_; }
    [[nodiscard]] std::uint64_t first() const { return next_ < kCapacity ? 0 : next_ - kCapacity; }
    /// REQUIRES: first() <= number < next().
    [[nodiscard]] const ProposalResult& at(std::uint64_t number) const;

    /// Puts an answer back under its number, from the disk; in any order, all of [first(), next()).
    void restore(std::uint64_t number, ProposalResult answer);

    /// The same answers; numbers do not count.
    bool operator==(const ProposalResultCache& other) const;

  private:
    static constexpr std::size_t kBlockSize = 64;
    static constexpr std::size_t kBlocks = kCapacity / kBlockSize;
    void put(std::uint64_t number, ProposalResult answer);
    using Block = std::array<ProposalResult, kBlockSize>;

    std::vector<SharedTable<Block>> blocks_;
    std::uint64_t next_ = 0;
};

}  // namespace qdrantd::meta
