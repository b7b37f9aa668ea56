// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/file_handle.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::index {

Result<FileHandle> FileHandle::open(const std::string& path, int flags) {
    FileHandle file(-1, path);
    file.descriptor_ = ::open(path.c_str(), flags | O_CLOEXEC, 0644);
    if (file.descriptor_ < 0) return storage::file_error(errno, "cannot open", path);
    return file;
}

FileHandle::~FileHandle() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

Result<std::size_t> FileHandle::read_at(std::uint64_t offset, std::span<std::byte> target) const {
    std::size_t done = 0;
    while (done < target.size()) {
        const auto n = ::pread(descriptor_, target.data() + done, target.size() - done,
                               static_cast<off_t>(offset + done));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return storage::file_error(errno, "cannot read", path_);
        if (n == 0) break;
        done += static_cast<std::size_t>(n);
    }
    return done;
}

Status FileHandle::write_at(std::uint64_t offset, std::span<const std::byte> bytes) const {
    while (!bytes.empty()) {
        const auto n =
            ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return storage::file_error(n < 0 ? errno : EIO, "cannot write", path_);
        bytes = bytes.subspan(static_cast<std::size_t>(n));
        offset += static_cast<std::uint64_t>(n);
    }
    return {};
}

}  // namespace qdrantd::index
