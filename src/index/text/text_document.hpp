// SPDX-License-Identifier: Apache-2.0
// The words that a payload has in a text field, as its index keeps them: the strings of an array
// are one document, but a phrase lies in one of them. Thread safety: value.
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
    /// Between two strings.
    static constexpr std::uint32_t kBreak = UINT32_MAX;

    std::vector<Word> words;              // each once
    std::uint32_t length = 0;             // of all words together
    std::vector<std::uint32_t> sequence;  // places in `words`, where phrases are looked for

    /// Replaces what it was by the strings among `values`.
    void read(std::span<const model::ValueView> values, const text::Analyzer& analyzer,
              bool phrases);
};

}  // namespace qdrantd::index
