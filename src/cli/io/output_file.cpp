// SPDX-License-Identifier: Apache-2.0
#include "cli/io/output_file.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <fmt/format.h>

namespace qdrantd::cli {

Error OutputFile::failure() const {
    return {ErrorCode::kIo,
            fmt::format("{}: {}", path_ == "-" ? "standard output" : path_, std::strerror(errno))};
}

Result<OutputFile> OutputFile::open(const std::string& path) {
    OutputFile file(path);
    if (path == "-") {
        file.file_.reset(::fdopen(::dup(STDOUT_FILENO), "w"));
    } else {
        file.temp_path_ = path + ".unfinished";
        file.file_.reset(std::fopen(file.temp_path_.c_str(), "wbe"));
    }
    if (!file.file_) {
        file.temp_path_.clear();
        return file.failure();
    }
    return file;
}

OutputFile::~OutputFile() {
    if (!temp_path_.empty()) ::unlink(temp_path_.c_str());
}

Status OutputFile::write(std::string_view text) {
    if (std::fwrite(text.data(), 1, text.size(), file_.get()) == text.size()) return {};
    return failure();
}

Status OutputFile::write_at_start(std::string_view text) {
    if (std::fseek(file_.get(), 0, SEEK_SET) != 0) return failure();
    return write(text);
}

Status OutputFile::finish() {
    if (std::fflush(file_.get()) != 0) return failure();
    if (temp_path_.empty()) return {};
    if (::fsync(::fileno(file_.get())) != 0) return failure();
    if (std::rename(temp_path_.c_str(), path_.c_str()) != 0) return failure();
    temp_path_.clear();
    return {};
}

}  // namespace qdrantd::cli
