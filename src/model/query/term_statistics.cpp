// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/term_statistics.hpp>

#include <algorithm>

namespace qdrantd::model {

std::uint64_t TermStatistics::frequency_of(const Term& term) const {
    const auto found = std::lower_bound(
        frequencies.begin(), frequencies.end(), term,
        [](const Frequency& frequency, const Term& sought) { return frequency.term < sought; });
    if (found == frequencies.end() || found->term != term) return 0;
    // A write between a shard's two counts can make the frequency exceed the document count.
    return std::min(found->documents, documents);
}

void TermStatistics::add(const TermStatistics& other) {
    documents += other.documents;
    total_length += other.total_length;
    std::vector<Frequency> sum;
    auto next = frequencies.begin();
    for (const auto& added : other.frequencies) {
        while (next != frequencies.end() && next->term < added.term)
            sum.push_back(*next++);
        sum.push_back(added);
        if (next != frequencies.end() && next->term == added.term)
            sum.back().documents += (next++)->documents;
    }
    sum.insert(sum.end(), next, frequencies.end());
    frequencies = std::move(sum);
}

}  // namespace qdrantd::model
