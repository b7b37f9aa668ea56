// SPDX-License-Identifier: Apache-2.0
// The built-in embedding `qdrant/bm25`: text to sparse vectors, without a model server (spec
// search.md §3.4). Pure. Thread safety: const methods. Errors: kBadInput with the texts of the
// spec.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {

/// Sorted by index, indices unique.
struct TokenWeights {
    std::vector<std::uint32_t> indices;
    std::vector<float> values;
};

struct Bm25Options {
    double k = 1.2;
    double b = 0.75;
    double avg_len = 256;
    AnalyzerOptions analyzer;
};

class Bm25Embedder {
  public:
    /// Checks the numbers, too.
    static Result<Bm25Embedder> make(Bm25Options options);
    /// As a stored text, weighted by frequency and length.
    [[nodiscard]] TokenWeights document(std::string_view text) const;
    /// As a query: each token once, with weight 1. Stored vectors cannot be analyzed again, so the
    /// query also has the tokens of AnalyzerOptions::legacy_tokens where those differ.
    [[nodiscard]] TokenWeights query(std::string_view text) const;

  private:
    Bm25Embedder(const Bm25Options& options, Analyzer analyzer, Analyzer legacy_analyzer);
    double k_, b_, avg_len_;
    Analyzer analyzer_;
    Analyzer legacy_analyzer_;
};

/// Is this the name of the built-in model? Case does not matter.
bool is_bm25_model(std::string_view name);
/// Absolute value of the signed 32-bit MurmurHash3 (x86, seed 0; Appleby, 2011) of a token.
std::uint32_t token_id(std::string_view token);

}  // namespace qdrantd::text
