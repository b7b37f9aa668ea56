// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "cli/io/input_file.hpp"

namespace qdrantd::cli {
namespace {

using namespace std::string_view_literals;

struct Read {
    std::string text, encoding;
};

/// `step`: how many bytes come at a time.
Result<Read> read_all(std::string_view bytes, std::size_t step, const std::string& encoding = {}) {
    TextInput input(
        [&](std::string& out) -> Result<bool> {
            const bool more = !bytes.empty();
            out += bytes.substr(0, step);
            bytes.remove_prefix(std::min(step, bytes.size()));
            return more;
        },
        encoding);
    Read read;
    for (;;) {
        QD_ASSIGN(const bool more, input.read(read.text));
        if (!more) break;
    }
    read.encoding = input.encoding();
    return read;
}

TEST(TextInput, FindsTheEncoding) {
    struct Case {
        std::string_view bytes;
        const char* text;
        const char* encoding;
    };
    for (const auto& one :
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
            const auto read = read_all(one.bytes, step);
            ASSERT_TRUE(read.ok()) << one.text << describe(read.error());
            EXPECT_EQ(read->text, one.text) << step;
            EXPECT_EQ(read->encoding, one.encoding) << one.text << step;
        }
    }
}

TEST(TextInput, DecidesByTheFirstByteThatIsNoAscii) {
    const auto bytes = std::string(5000, 'a') + "\xE9" + std::string(5000, 'b');
    const auto read = read_all(bytes, 1000);
    ASSERT_TRUE(read.ok());
    EXPECT_EQ(read->text, std::string(5000, 'a') + "é" + std::string(5000, 'b'));
}

TEST(TextInput, MixedEncodingsAreNotGuessed) {
    const auto bytes = "caf\xC3\xA9" + std::string(3000, ' ') + "caf\xE9 x";
    for (const std::size_t step : {500U, 10'000U}) {
        const auto read = read_all(bytes, step);
        ASSERT_FALSE(read.ok());
        EXPECT_NE(read.error().message.find("--encoding"), std::string::npos);
    }
    EXPECT_TRUE(read_all(bytes, 500, "windows-1252").ok());
}

}  // namespace
}  // namespace qdrantd::cli
