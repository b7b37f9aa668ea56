// SPDX-License-Identifier: Apache-2.0
// The built-in `qdrant/bm25` model, which turns text into sparse vectors without an inference
// server.
// Thread safety: const methods are thread-safe.
// Errors: kBadInput with Qdrant's messages.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::text {

/// Sorted by index, without duplicate indices.
struct TokenWeights {
    std::vector<std::uint32_t> indices;
    std::vector<float> values;
};

struct Bm25Options {
    double k = 1.2;
    double b = 0.75;
    double avg_len = 256;
    AnalyzerOptions analyzer;
    /// Whether queries also get the tokens of AnalyzerOptions::legacy_tokens. Vectors from Qdrant
    /// and from older builds need them to keep their scores. Those tokens include word fragments,
    /// which can match unrelated documents, so turn this off if there are no such vectors.
    bool match_legacy_tokens = true;
};

class Bm25Embedder {
  public:
    /// Validates the options, including k, b and avg_len.
    static Result<Bm25Embedder> make(Bm25Options options);
    /// Embeds a document, weighting tokens by term frequency and document length.
    [[nodiscard]] TokenWeights document(std::string_view text) const;
    /// Embeds a query: each token once, with weight 1. See Bm25Options::match_legacy_tokens.
    [[nodiscard]] TokenWeights query(std::string_view text) const;

  private:
    Bm25Embedder(const Bm25Options& options, Analyzer analyzer, Analyzer legacy_analyzer);
    double k_, b_, avg_len_;
    bool match_legacy_tokens_;
    Analyzer analyzer_;
    Analyzer legacy_analyzer_;
};

/// Whether `name` is the name of the built-in model, ignoring case.
bool is_bm25_model(std::string_view name);
/// Absolute value of the signed 32-bit MurmurHash3 (x86, seed 0; Appleby, 2011) of a token.
std::uint32_t token_id(std::string_view token);

}  // namespace qdrantd::text
