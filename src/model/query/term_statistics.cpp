// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/term_statistics.hpp>

#include <algorithm>

namespace qdrantd::model {

std::uint64_t TermStatistics::frequency_of(const Term& term) const {
    const auto found = std::lower_bound(
        frequencies.begin(), frequencies.end(), term,
        [](const Frequency& one, const Term& wanted) { return one.term < wanted; });
    if (found == frequencies.end() || found->term != term) return 0;
    // A write between the two counts of a shard can make a frequency the larger one.
    return std::min(found->documents, documents);
}

void TermStatistics::add(const TermStatistics& other) {
    documents += other.documents;
    total_length += other.total_length;
    std::vector<Frequency> sum;
    auto own = frequencies.begin();
    for (const auto& added : other.frequencies) {
        while (own != frequencies.end() && own->term < added.term)
            sum.push_back(*own++);
        sum.push_back(added);
        if (own != frequencies.end() && own->term == added.term)
            sum.back().documents += (own++)->documents;
    }
    sum.insert(sum.end(), own, frequencies.end());
    frequencies = std::move(sum);
}

}  // namespace qdrantd::model
