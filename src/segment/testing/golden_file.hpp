// SPDX-License-Identifier: Apache-2.0
// Compares encoded bytes with the files in tests/golden. Set QDRANTD_REWRITE to regenerate them.
#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::segment {

/// Formats one line of a golden file: the name, followed by the bytes in hexadecimal.
inline std::string hex_of(std::string_view name, std::string_view bytes) {
    std::string out(name);
    for (const char c : bytes)
        out += fmt::format(" {:02x}", static_cast<unsigned char>(c));
    return out + "\n";
}

inline void expect_golden(const std::string& file, const std::string& text) {
    const auto path = std::string(QD_GOLDEN_DIR) + "/" + file;
    if (std::getenv("QDRANTD_REWRITE") != nullptr) {
        ASSERT_TRUE(storage::write_file_durably(path, text).ok());
    }
    EXPECT_EQ(storage::read_file(path).value(), text);
}

}  // namespace qdrantd::segment
