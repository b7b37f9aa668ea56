// SPDX-License-Identifier: Apache-2.0
#include "audit/reverse_line_reader.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <qdrantd/audit/event.hpp>

namespace qdrantd::audit {

namespace {

constexpr std::uint64_t kBlockBytes = 256U << 10;

Error cannot_read(const std::string& path, int error_number) {
    return {error_number == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo,
            fmt::format("cannot read {}: {}", path, std::strerror(error_number))};
}

}  // namespace

Result<ReverseLineReader> ReverseLineReader::open(const std::string& path) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return cannot_read(path, errno);
    struct stat file_stat {};
    if (::fstat(file, &file_stat) != 0) {
        const int error_number = errno;
        ::close(file);
        return cannot_read(path, error_number);
    }
    return ReverseLineReader(file, path, static_cast<std::uint64_t>(file_stat.st_size));
}

ReverseLineReader::ReverseLineReader(ReverseLineReader&& other) noexcept
    : file_(std::exchange(other.file_, -1)),
      path_(std::move(other.path_)),
      buffer_offset_(other.buffer_offset_),
      buffer_(std::move(other.buffer_)),
      left_(other.left_),
      ended_(other.ended_) {}

ReverseLineReader::~ReverseLineReader() {
    if (file_ >= 0) ::close(file_);
}

Result<std::optional<std::string_view>> ReverseLineReader::next() {
    while (!ended_) {
        const auto rest = std::string_view(buffer_).substr(0, left_);
        const auto end = rest.rfind('\n');
        if (end != std::string_view::npos) {
            left_ = end;
            return std::optional(rest.substr(end + 1));
        }
        if (buffer_offset_ == 0) {
            ended_ = true;
            return std::optional(rest);
        }
        QD_TRY(read_more());
    }
    return std::optional<std::string_view>();
}

Status ReverseLineReader::read_more() {
    const auto bytes = std::min(buffer_offset_, kBlockBytes);
    std::string block(bytes, '\0');
    for (std::size_t filled = 0; filled < bytes;) {
        const auto count = ::pread(file_, block.data() + filled, bytes - filled,
                                   static_cast<off_t>(buffer_offset_ - bytes + filled));
        if (count < 0 && errno == EINTR) continue;
        if (count <= 0) return cannot_read(path_, count < 0 ? errno : EIO);
        filled += static_cast<std::size_t>(count);
    }
    buffer_offset_ -= bytes;
    block.append(buffer_, 0, std::min(left_, kLineBytesMax));
    buffer_ = std::move(block);
    left_ = buffer_.size();
    return {};
}

}  // namespace qdrantd::audit
