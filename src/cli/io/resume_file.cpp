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

constexpr std::chrono::seconds kSaveInterval{1};
constexpr std::size_t kResumeFileBytesMax = 64 << 10;

}  // namespace

ResumeFile::ResumeFile(std::string path, std::string work)
    : path_(std::move(path)), work_(std::move(work)) {
    std::ifstream file(path_);
    std::string text(kResumeFileBytesMax, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    const auto saved = Json::parse(text);
    // Files written by older versions may contain a password in the URL.
    if (saved.ok() && redact_credentials((*saved)["work"].text()) == work_)
        position_ = (*saved)["where"].text();
}

void ResumeFile::save_throttled(const std::string& position) {
    if (std::chrono::steady_clock::now() - written_ >= kSaveInterval) save(position);
}

void ResumeFile::save(const std::string& position) {
    written_ = std::chrono::steady_clock::now();
    if (path_.empty()) return;
    // Write a temporary file and rename it, so that the update is atomic.
    const auto temp_path = path_ + ".new";
    std::ofstream file(temp_path, std::ios::trunc);
    file << json_line({{"work", work_}, {"where", position}});
    file.close();
    std::error_code code;
    if (file) std::filesystem::rename(temp_path, path_, code);
}

void ResumeFile::remove() {
    position_.clear();
    std::error_code code;
    if (!path_.empty()) std::filesystem::remove(path_, code);
}

std::string file_signature(const std::string& path) {
    struct stat file_stat {};
    if (::stat(path.c_str(), &file_stat) != 0 || !S_ISREG(file_stat.st_mode)) return {};
    return fmt::format("{} bytes of {}.{}", file_stat.st_size, file_stat.st_mtim.tv_sec,
                       file_stat.st_mtim.tv_nsec);
}

}  // namespace qdrantd::cli
