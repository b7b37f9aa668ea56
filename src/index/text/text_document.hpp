// SPDX-License-Identifier: Apache-2.0
// The tokenized form of a text field in one payload. All strings of an array form one document, but
// a phrase must lie within one string.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <qdrantd/model/point/payload_reader.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::index {

struct TextDocument {
    struct Word {
        std::string text;
        std::uint32_t count = 0;
    };
    /// Separates two strings in `sequence`.
    static constexpr std::uint32_t kBreak = UINT32_MAX;

    std::vector<Word> words;              // The distinct words.
    std::uint32_t length = 0;             // The total number of tokens.
    std::vector<std::uint32_t> sequence;  // Indexes into `words`, for phrase matching.

    /// Replaces the content with the tokens of the strings among `values`.
    void read(std::span<const model::ValueView> values, const text::Analyzer& analyzer,
              bool phrases);
};

}  // namespace qdrantd::index
