// SPDX-License-Identifier: Apache-2.0
// The one call of libarchive that the C library of Ubuntu 22.04 lacks. A release, which holds
// libarchive, starts there for it.
#include <sys/random.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>

extern "C" void arc4random_buf(void* buffer, std::size_t size) noexcept {
    auto* at = static_cast<std::byte*>(buffer);
    while (size > 0) {
        const auto filled = ::getrandom(at, size, 0);
        if (filled > 0) {
            at += filled;
            size -= static_cast<std::size_t>(filled);
        } else if (errno != EINTR) {
            std::abort();  // Its callers take no error.
        }
    }
}
