// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/uploaded_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <fmt/core.h>

namespace qdrantd::rest {

namespace {

Error upload_error(std::string_view action) {
    const bool full = errno == ENOSPC || errno == EDQUOT;
    return {full ? ErrorCode::kInsufficientStorage : ErrorCode::kIo,
            fmt::format("cannot {} an uploaded file: {}", action, std::strerror(errno))};
}

}  // namespace

Result<std::shared_ptr<UploadedFile>> UploadedFile::create(const std::string& path) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (file < 0) return upload_error("create");
    return std::shared_ptr<UploadedFile>(new UploadedFile(path, file));
}

UploadedFile::~UploadedFile() {
    ::close(file_);
    if (!taken_) ::unlink(path_.c_str());
}

Status UploadedFile::write(std::string_view bytes) const {
    while (!bytes.empty()) {
        const auto n = ::write(file_, bytes.data(), bytes.size());
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return upload_error("write");
        bytes.remove_prefix(static_cast<std::size_t>(n));
    }
    return {};
}

Status UploadedFile::sync() const {
    if (::fdatasync(file_) != 0) return upload_error("sync");
    return {};
}

std::string UploadedFile::take() {
    taken_ = true;
    return path_;
}

}  // namespace qdrantd::rest
