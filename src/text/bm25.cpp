// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/text/bm25.hpp>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <map>
#include <utility>

#include <fmt/core.h>

namespace qdrantd::text {

namespace {

std::uint32_t mix_block(std::uint32_t block) {
    return std::rotl(block * 0xcc9e2d51U, 15) * 0x1b873593U;
}

/// MurmurHash3_x86_32 with seed 0.
std::uint32_t murmur3(std::string_view bytes) {
    std::uint32_t hash = 0;
    std::size_t at = 0;
    for (; at + 4 <= bytes.size(); at += 4) {
        std::uint32_t block = 0;
        std::memcpy(&block, bytes.data() + at, sizeof block);
        hash = std::rotl(hash ^ mix_block(block), 13) * 5 + 0xe6546b64U;
    }
    std::uint32_t tail = 0;
    for (std::size_t i = at; i < bytes.size(); ++i)
        tail |= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * (i - at));
    if (at < bytes.size()) hash ^= mix_block(tail);
    hash ^= static_cast<std::uint32_t>(bytes.size());
    hash = (hash ^ (hash >> 16)) * 0x85ebca6bU;
    hash = (hash ^ (hash >> 13)) * 0xc2b2ae35U;
    return hash ^ (hash >> 16);
}

TokenWeights sorted(const std::map<std::uint32_t, float>& weights) {
    TokenWeights out;
    out.indices.reserve(weights.size());
    out.values.reserve(weights.size());
    for (const auto& [index, value] : weights) {
        out.indices.push_back(index);
        out.values.push_back(value);
    }
    return out;
}

}  // namespace

bool is_bm25_model(std::string_view name) {
    std::string lower(name);
    std::transform(lower.begin(), lower.end(), lower.begin(),
                   [](unsigned char c) { return c >= 'A' && c <= 'Z' ? c + 32 : c; });
    return lower == "qdrant/bm25" || lower == "bm25";
}

std::uint32_t token_id(std::string_view token) {
    const auto hash = murmur3(token);
    return hash > INT32_MAX ? 0U - hash : hash;
}

Bm25Embedder::Bm25Embedder(const Bm25Options& options, Analyzer analyzer, Analyzer legacy_analyzer)
    : k_(options.k),
      b_(options.b),
      avg_len_(options.avg_len),
      match_legacy_tokens_(options.match_legacy_tokens),
      analyzer_(std::move(analyzer)),
      legacy_analyzer_(std::move(legacy_analyzer)) {}

Result<Bm25Embedder> Bm25Embedder::make(Bm25Options options) {
    const auto invalid = [](const char* rule, double value) {
        return Error{ErrorCode::kBadInput, fmt::format("{}, got {}", rule, value)};
    };
    if (!std::isfinite(options.k) || options.k < 0)
        return invalid("BM25 k1 must be finite and >= 0", options.k);
    if (!(options.b >= 0 && options.b <= 1))
        return invalid("BM25 b must be finite and within [0, 1]", options.b);
    if (!std::isfinite(options.avg_len) || options.avg_len <= 0)
        return invalid("BM25 avg_len must be finite and > 0", options.avg_len);
    QD_ASSIGN(auto analyzer, Analyzer::make(options.analyzer));
    options.analyzer.legacy_tokens = true;
    QD_ASSIGN(auto legacy_analyzer, Analyzer::make(options.analyzer));
    return Bm25Embedder(options, std::move(analyzer), std::move(legacy_analyzer));
}

TokenWeights Bm25Embedder::document(std::string_view text) const {
    const auto tokens = analyzer_.tokens(text, AnalysisMode::kDocument);
    std::map<std::string_view, std::size_t> counts;
    for (const auto& token : tokens)
        ++counts[token];
    const auto length = static_cast<double>(tokens.size());
    std::map<std::uint32_t, float> weights;
    for (const auto& [token, count] : counts) {
        const auto n = static_cast<double>(count);
        const double weight = n * (k_ + 1) / (n + k_ * (1 - b_ + b_ * length / avg_len_));
        weights[token_id(token)] = static_cast<float>(weight);
    }
    return sorted(weights);
}

TokenWeights Bm25Embedder::query(std::string_view text) const {
    std::map<std::uint32_t, float> weights;
    for (const auto* analyzer : {&analyzer_, &legacy_analyzer_}) {
        if (analyzer == &legacy_analyzer_ && !match_legacy_tokens_) continue;
        for (const auto& token : analyzer->tokens(text, AnalysisMode::kRanking))
            weights[token_id(token)] = 1.0F;
    }
    return sorted(weights);
}

}  // namespace qdrantd::text
