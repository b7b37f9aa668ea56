// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/metadata_reserve.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

MetadataReserve::MetadataReserve(std::string directory, std::function<std::uint64_t()> free_bytes)
    : directory_(std::move(directory)),
      free_bytes_(free_bytes ? std::move(free_bytes)
                             : [path = directory_] { return storage::free_bytes(path); }) {}

std::string MetadataReserve::path(int index) const {
    return fmt::format("{}/spare-{}", directory_, index);
}

void MetadataReserve::maintain() {
    const auto free = free_bytes_();
    if (free < kReleaseBelowBytes) {
        release_one();
    } else if (free >= kAcquireAboveBytes) {
        acquire();
    }
}

bool MetadataReserve::release_one() {
    for (int index = 0; index < kFileCount; ++index) {
        if (!file_exists(path(index))) continue;
        if (!remove_file(path(index)).ok()) continue;
        log_warn("store", "disk_full", "folder={} spare_bytes_given={}", directory_, kFileBytes);
        return true;
    }
    return false;
}

void MetadataReserve::acquire() {
    for (int index = 0; index < kFileCount; ++index) {
        if (file_exists(path(index))) continue;
        const int file = ::open(path(index).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
        if (file < 0) return;
        const int error_number = ::posix_fallocate(file, 0, static_cast<off_t>(kFileBytes));
        ::close(file);
        if (error_number == 0) continue;
        ignore_result(remove_file(path(index)), "the next maintain() retries");
        return;
    }
}

}  // namespace qdrantd::storage
