// SPDX-License-Identifier: Apache-2.0
// The names of enumerators that several JSON forms share.
#pragma once

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/json/json_decode.hpp>

namespace qdrantd::model {

inline constexpr EnumName kMemoryNames[]{
    {"cold", Memory::kCold}, {"cached", Memory::kCached}, {"pinned", Memory::kPinned}};
inline constexpr EnumName kTokenizerNames[]{{"prefix", text::Tokenizer::kPrefix},
                                            {"whitespace", text::Tokenizer::kWhitespace},
                                            {"word", text::Tokenizer::kWord},
                                            {"multilingual", text::Tokenizer::kMultilingual},
                                            {"code", text::Tokenizer::kCode}};

}  // namespace qdrantd::model
