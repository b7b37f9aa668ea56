// SPDX-License-Identifier: Apache-2.0
// An archive that somebody uploads. Whatever is in it, nothing lands outside of its folder.
#include <qdrantd/storage/archive.hpp>

#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::storage {

QD_FUZZ_TARGET(archive_fuzz) {
    namespace fs = std::filesystem;
    const auto place = fs::temp_directory_path() / ("archive_fuzz." + std::to_string(::getpid()));
    fs::remove_all(place);
    fs::create_directories(place / "in");
    const auto archive = (place / "archive").string();
    std::ofstream(archive, std::ios::binary) << input;
    const auto unpacked = extract_archive(archive, place / "in" / "out", {100});
    QD_HOLDS(fs::exists(place / "in" / "out") == unpacked.ok());
    std::uintmax_t bytes = 0;
    for (const auto& entry : fs::recursive_directory_iterator(place / "in")) {
        QD_HOLDS(!entry.is_symlink() && (entry.is_directory() || entry.is_regular_file()));
        if (entry.is_regular_file()) bytes += entry.file_size();
    }
    QD_HOLDS(bytes <= input.size());
    const auto beside = std::distance(fs::directory_iterator(place), fs::directory_iterator());
    const auto within =
        std::distance(fs::directory_iterator(place / "in"), fs::directory_iterator());
    QD_HOLDS(beside == 2 && within <= 1);
    fs::remove_all(place);
}

}  // namespace qdrantd::storage
