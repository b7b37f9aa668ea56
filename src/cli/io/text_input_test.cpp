// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {
namespace {

using namespace std::string_view_literals;

struct DecodedText {
    std::string text, encoding;
};

/// Feeds the bytes to a TextInput in chunks of `step`.
Result<DecodedText> decode_text(std::string_view bytes, std::size_t step,
                                const std::string& encoding = {}) {
    TextInput input(
        [&](std::string& out) -> Result<bool> {
            const bool more = !bytes.empty();
            out += bytes.substr(0, step);
            bytes.remove_prefix(std::min(step, bytes.size()));
            return more;
        },
        encoding);
    DecodedText decoded;
    for (;;) {
        QD_ASSIGN(const bool more, input.read(decoded.text));
        if (!more) break;
    }
    decoded.encoding = input.encoding();
    return decoded;
}

TEST(TextInput, DetectsTheEncoding) {
    struct Case {
        std::string_view bytes;
        const char* text;
        const char* encoding;
    };
    for (const auto& sample :
         {Case{"plain"sv, "plain", ""}, Case{"caf\xC3\xA9"sv, "café", "UTF-8"},
          Case{"\xEF\xBB\xBF"
               "a"sv,
               "a", "UTF-8"},
          Case{"caf\xE9 au lait"sv, "café au lait", "windows-1252"},
          Case{"\xFF\xFE"
               "a\0b\0"sv,
               "ab", "UTF-16LE"},
          Case{"\xFE\xFF\0a\0b"sv, "ab", "UTF-16BE"}, Case{"i\0d\0,\0x\0"sv, "id,x", "UTF-16LE"}}) {
        for (const std::size_t step : {1U, 3U, 1000U}) {
            const auto decoded = decode_text(sample.bytes, step);
            ASSERT_TRUE(decoded.ok()) << sample.text << describe(decoded.error());
            EXPECT_EQ(decoded->text, sample.text) << step;
            EXPECT_EQ(decoded->encoding, sample.encoding) << sample.text << step;
        }
    }
}

TEST(TextInput, DecidesAtTheFirstNonAsciiByte) {
    const auto bytes = std::string(5000, 'a') + "\xE9" + std::string(5000, 'b');
    const auto decoded = decode_text(bytes, 1000);
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->text, std::string(5000, 'a') + "é" + std::string(5000, 'b'));
}

TEST(TextInput, MixedEncodingsAreNotGuessed) {
    const auto bytes = "caf\xC3\xA9" + std::string(3000, ' ') + "caf\xE9 x";
    for (const std::size_t step : {500U, 10'000U}) {
        const auto decoded = decode_text(bytes, step);
        ASSERT_FALSE(decoded.ok());
        EXPECT_NE(decoded.error().message.find("--encoding"), std::string::npos);
    }
    EXPECT_TRUE(decode_text(bytes, 500, "windows-1252").ok());
}

}  // namespace
}  // namespace qdrantd::cli
