// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/proposal_result_cache.hpp>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::meta {

Result<bool> ProposalResult::result() const {
    if (error.empty()) return changed;
    return Error{static_cast<ErrorCode>(error_code), error};
}

const ProposalResult* ProposalResultCache::find(const ProposalId& id) const {
    for (auto number = next_; number > first(); --number) {
        const auto& entry = at(number - 1);
        if (entry.id == id) return &entry;
    }
    return nullptr;
}

void ProposalResultCache::put(std::uint64_t number, ProposalResult entry) {
    const auto slot = number % kCapacity;
    const auto block = slot / kBlockSize;
    if (block >= blocks_.size()) blocks_.resize(block + 1);
    blocks_[block].edit()[slot % kBlockSize] = std::move(entry);
}

void ProposalResultCache::add(ProposalResult entry) { put(next_++, std::move(entry)); }

void ProposalResultCache::restore(std::uint64_t number, ProposalResult entry) {
    put(number, std::move(entry));
    next_ = std::max(next_, number + 1);
}

const ProposalResult& ProposalResultCache::at(std::uint64_t number) const {
    QD_ASSERT(number >= first() && number < next_);
    const auto slot = number % kCapacity;
    return (*blocks_[slot / kBlockSize])[slot % kBlockSize];
}

bool ProposalResultCache::operator==(const ProposalResultCache& other) const {
    if (next_ - first() != other.next_ - other.first()) return false;
    for (std::uint64_t i = 0; i < next_ - first(); ++i) {
        if (at(first() + i) != other.at(other.first() + i)) return false;
    }
    return true;
}

}  // namespace qdrantd::meta
