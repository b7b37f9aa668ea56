// SPDX-License-Identifier: Apache-2.0
// Defines a fuzz target: properties that must hold for any external input. Write the target in
// x_fuzz.cpp, with seed inputs in x_fuzz.corpus next to it:
//
//     QD_FUZZ_TARGET(x_fuzz) { … input … QD_HOLDS(decode(encode(value)) == value); }
//
// The `fuzz` preset builds it as a libFuzzer program. Every other build makes it a unit test that
// replays the corpus and mutations of it. Each line of the corpus is one input, in which `\n`,
// `\r`, `\t`, `\\` and `\xff` are single bytes and `\z512;` is 512 zero bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#ifdef QD_FUZZ

#include <cstdio>
#include <cstdlib>

#define QD_FUZZ_TARGET(name)                                                            \
    static void name(std::string_view input);                                           \
    extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) { \
        name({reinterpret_cast<const char*>(data), size});                              \
        return 0;                                                                       \
    }                                                                                   \
    static void name(std::string_view input)

#define QD_HOLDS(condition)                                                                    \
    do {                                                                                       \
        if (!(condition)) {                                                                    \
            std::fprintf(stderr, "%s:%d does not hold: %s\n", __FILE__, __LINE__, #condition); \
            std::abort();                                                                      \
        }                                                                                      \
    } while (false)

#else

#include <charconv>
#include <fstream>

#include <gtest/gtest.h>

namespace qdrantd::fuzzing {

/// Decodes the escape sequences in a line of a corpus.
inline std::string unescaped(std::string_view line) {
    std::string bytes;
    while (!line.empty()) {
        const char escape = line.size() > 1 && line.front() == '\\' ? line[1] : '\0';
        const char* const digits = line.data() + std::min<std::size_t>(line.size(), 2);
        const char* const end = line.data() + line.size();
        if (escape == '\0') {
            bytes.push_back(line.front());
            line.remove_prefix(1);
        } else if (escape == 'x' || escape == 'z') {
            std::size_t number = 0;
            const auto* stop = escape == 'x' ? std::min(digits + 2, end) : end;
            const auto parsed = std::from_chars(digits, stop, number, escape == 'x' ? 16 : 10);
            bytes.append(escape == 'x' ? 1 : number, static_cast<char>(escape == 'x' ? number : 0));
            // A semicolon terminates the count of zero bytes.
            line.remove_prefix(static_cast<std::size_t>(parsed.ptr - line.data()) +
                               (escape == 'z'));
        } else {
            bytes.push_back(escape == 'n'   ? '\n'
                            : escape == 'r' ? '\r'
                            : escape == 't' ? '\t'
                                            : escape);
            line.remove_prefix(2);
        }
    }
    return bytes;
}

using Target = void (*)(std::string_view);

inline void run(Target target, const std::string& input) {
    SCOPED_TRACE(::testing::PrintToString(input));
    target(input);
}

/// Runs the input and, unless it is long, truncated and bit-flipped variants of it.
inline void run_around(Target target, const std::string& input) {
    constexpr std::size_t kPositions = 48;
    constexpr std::size_t kMutatedBytesMax = 1024;
    run(target, input);
    if (input.size() > kMutatedBytesMax) return;
    const auto step = input.size() / kPositions + 1;
    for (std::size_t at = 0; at < input.size(); at += step) {
        run(target, input.substr(0, at));
        auto changed = input;
        changed[at] = static_cast<char>(changed[at] ^ (at % 2 == 0 ? 0x80 : 0x01));
        run(target, changed);
    }
}

inline void replay(const std::string& corpus, Target target) {
    std::ifstream file(corpus);
    ASSERT_TRUE(file) << corpus;
    std::size_t inputs = 0;
    for (std::string line; std::getline(file, line); ++inputs)
        run_around(target, unescaped(line));
    EXPECT_GT(inputs, 0U);
}

}  // namespace qdrantd::fuzzing

#define QD_FUZZ_TARGET(name)                                                                \
    static void name(std::string_view input);                                               \
    TEST(Corpus, name) { ::qdrantd::fuzzing::replay(QD_CORPUS_DIR #name ".corpus", name); } \
    static void name(std::string_view input)

#define QD_HOLDS(condition)     \
    do {                        \
        EXPECT_TRUE(condition); \
    } while (false)

#endif
