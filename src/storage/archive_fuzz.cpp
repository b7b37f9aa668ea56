// SPDX-License-Identifier: Apache-2.0
// Extracts an untrusted archive, and checks that nothing is written outside the target directory.
#include <qdrantd/storage/archive.hpp>

#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::storage {

QD_FUZZ_TARGET(archive_fuzz) {
    namespace fs = std::filesystem;
    const auto root = fs::temp_directory_path() / ("archive_fuzz." + std::to_string(::getpid()));
    fs::remove_all(root);
    fs::create_directories(root / "in");
    const auto archive = (root / "archive").string();
    std::ofstream(archive, std::ios::binary) << input;
    const auto unpacked = extract_archive(archive, root / "in" / "out", {100});
    QD_HOLDS(fs::exists(root / "in" / "out") == unpacked.ok());
    std::uintmax_t bytes = 0;
    for (const auto& entry : fs::recursive_directory_iterator(root / "in")) {
        QD_HOLDS(!entry.is_symlink() && (entry.is_directory() || entry.is_regular_file()));
        if (entry.is_regular_file()) bytes += entry.file_size();
    }
    QD_HOLDS(bytes <= input.size());
    const auto root_entries = std::distance(fs::directory_iterator(root), fs::directory_iterator());
    const auto parent_entries =
        std::distance(fs::directory_iterator(root / "in"), fs::directory_iterator());
    QD_HOLDS(root_entries == 2 && parent_entries <= 1);
    fs::remove_all(root);
}

}  // namespace qdrantd::storage
