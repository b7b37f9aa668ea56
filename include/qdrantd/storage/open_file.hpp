// SPDX-License-Identifier: Apache-2.0
// An open file that is read or written in large pieces. Symbolic links are not followed.
// Thread safety: all methods.
// Ownership: owns the descriptor.
// Errors: kIo; kInsufficientStorage; kChecksum if the file is shorter than expected.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

class OpenFile {
  public:
    static Result<OpenFile> open(const std::string& path, int flags) {
        const int fd = ::open(path.c_str(), flags | O_CLOEXEC | O_NOFOLLOW, 0644);
        if (fd < 0) return file_error(errno, "open", path);
        return OpenFile(fd, path);
    }
    /// Fails if the path exists.
    static Result<OpenFile> create(const std::string& path) {
        QD_TRY(observe_before(FileStep::kWrite, path));
        return open(path, O_WRONLY | O_CREAT | O_EXCL);
    }
    OpenFile(OpenFile&& other) noexcept
        : fd_(std::exchange(other.fd_, -1)), path_(std::move(other.path_)) {}
    OpenFile& operator=(OpenFile&&) = delete;
    ~OpenFile() {
        if (fd_ >= 0) ::close(fd_);
    }

    /// Reads exactly `bytes`.
    [[nodiscard]] Result<std::string> read(std::uint64_t offset, std::uint64_t bytes) const {
        std::string out(static_cast<std::size_t>(bytes), '\0');
        for (std::size_t done = 0; done < out.size();) {
            const auto n = ::pread(fd_, out.data() + done, out.size() - done,
                                   static_cast<off_t>(offset + done));
            if (n < 0 && errno == EINTR) continue;
            if (n < 0) return file_error(errno, "read", path_);
            if (n == 0) return Error{ErrorCode::kChecksum, path_ + " is shorter than expected"};
            done += static_cast<std::size_t>(n);
        }
        return out;
    }
    [[nodiscard]] Status write(std::string_view bytes, std::uint64_t offset) const {
        for (std::size_t done = 0; done < bytes.size();) {
            const auto n = ::pwrite(fd_, bytes.data() + done, bytes.size() - done,
                                    static_cast<off_t>(offset + done));
            if (n < 0 && errno == EINTR) continue;
            if (n < 0) return file_error(errno, "write", path_);
            done += static_cast<std::size_t>(n);
        }
        return {};
    }
    [[nodiscard]] Result<struct ::stat> stat() const {
        struct ::stat file_stat {};
        if (::fstat(fd_, &file_stat) != 0) return file_error(errno, "stat", path_);
        return file_stat;
    }
    [[nodiscard]] Status sync() const { return sync_file(fd_, path_); }
    [[nodiscard]] const std::string& path() const { return path_; }

  private:
    OpenFile(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
    int fd_;
    std::string path_;
};

}  // namespace qdrantd::storage
