// SPDX-License-Identifier: Apache-2.0
#include "cli/io/resume_file.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <qdrantd/base/redaction.hpp>

#include "cli/formats/json.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::chrono::seconds kBetweenMarks{1};
constexpr std::size_t kMarkBytesMax = 64 << 10;

}  // namespace

ResumeFile::ResumeFile(std::string path, std::string work)
    : path_(std::move(path)), work_(std::move(work)) {
    std::ifstream file(path_);
    std::string text(kMarkBytesMax, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    const auto mark = Json::parse(text);
    // Earlier versions kept passwords in them.
    if (mark.ok() && redact_credentials((*mark)["work"].text()) == work_)
        position_ = (*mark)["where"].text();
}

void ResumeFile::move(const std::string& position) {
    if (std::chrono::steady_clock::now() - written_ >= kBetweenMarks) keep(position);
}

void ResumeFile::keep(const std::string& position) {
    written_ = std::chrono::steady_clock::now();
    if (path_.empty()) return;
    // Whole or not at all: under another name first.
    const auto next = path_ + ".new";
    std::ofstream file(next, std::ios::trunc);
    file << JsonObjectBuilder().add("work", work_).add("where", position).done() << '\n';
    file.close();
    std::error_code code;
    if (file) std::filesystem::rename(next, path_, code);
}

void ResumeFile::remove() {
    position_.clear();
    std::error_code code;
    if (!path_.empty()) std::filesystem::remove(path_, code);
}

std::string file_signature(const std::string& path) {
    struct stat about {};
    if (::stat(path.c_str(), &about) != 0 || !S_ISREG(about.st_mode)) return {};
    return fmt::format("{} bytes of {}.{}", about.st_size, about.st_mtim.tv_sec,
                       about.st_mtim.tv_nsec);
}

}  // namespace qdrantd::cli
