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

std::string MetadataReserve::path(int part) const { return fmt::format("{}/spare-{}", directory_, part); }

void MetadataReserve::maintain() {
    const auto free = free_bytes_();
    if (free < kReleaseBelowBytes) {
        release_one();
    } else if (free >= kAcquireAboveBytes) {
        acquire();
    }
}

bool MetadataReserve::release_one() {
    for (int part = 0; part < kFileCount; ++part) {
        if (!file_exists(path(part))) continue;
        if (!remove_file(path(part)).ok()) continue;
        log_warn("store", "disk_full", "folder={} spare_bytes_given={}", directory_, kFileBytes);
        return true;
    }
    return false;
}

void MetadataReserve::acquire() {
    for (int part = 0; part < kFileCount; ++part) {
        if (file_exists(path(part))) continue;
        const int file = ::open(path(part).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
        if (file < 0) return;
        const int refused = ::posix_fallocate(file, 0, static_cast<off_t>(kFileBytes));
        ::close(file);
        if (refused == 0) continue;
        ignore_result(remove_file(path(part)), "it is empty, and tried again");
        return;
    }
}

}  // namespace qdrantd::storage
