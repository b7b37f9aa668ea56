// SPDX-License-Identifier: Apache-2.0
// An exclusive lock on a storage directory, which keeps a second process off the same data for as
// long as the object lives. Errors: kIo if the lock file cannot be opened or is locked already.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>

#include <fmt/core.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

class DirectoryLock {
  public:
    static Result<std::unique_ptr<DirectoryLock>> take(const std::string& directory) {
        const auto path = directory + "/.lock";
        const int file = ::open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0644);
        if (file < 0)
            return Error{ErrorCode::kIo,
                         fmt::format("cannot open {}: {}", path, std::strerror(errno))};
        auto lock = std::unique_ptr<DirectoryLock>(new DirectoryLock(file));
        if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
            return Error{
                ErrorCode::kIo,
                fmt::format("the storage directory {} is in use by another process", directory)};
        }
        return lock;
    }
    ~DirectoryLock() { ::close(file_); }
    DirectoryLock(const DirectoryLock&) = delete;
    DirectoryLock& operator=(const DirectoryLock&) = delete;

  private:
    explicit DirectoryLock(int file) : file_(file) {}
    const int file_;
};

}  // namespace qdrantd::cluster
