// SPDX-License-Identifier: Apache-2.0
// The corpus statistics that IDF and BM25 need for the terms of one query. Each shard reports its
// own, and all shards score with the sum, so that scores do not depend on the sharding.
// Thread safety: values.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace qdrantd::model {

/// A dimension of a sparse vector, or a word of a text index.
using Term = std::variant<std::uint32_t, std::string>;

struct TermStatistics {
    struct Frequency {
        Term term;
        std::uint64_t documents = 0;  // The documents that contain the term.
    };
    std::uint64_t documents = 0;
    std::uint64_t total_length = 0;  // The words in all texts; 0 for sparse vectors.
    /// Sorted by term. A term that no document contains may be missing.
    std::vector<Frequency> frequencies;

    /// The number of documents that contain `term`; at most `documents`.
    [[nodiscard]] std::uint64_t frequency_of(const Term& term) const;
    /// Adds the statistics of another shard.
    void add(const TermStatistics& other);
};

}  // namespace qdrantd::model
