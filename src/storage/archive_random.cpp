// SPDX-License-Identifier: Apache-2.0
// The only function that libarchive needs and the C library of Ubuntu 22.04 lacks. Defining it lets
// release builds, which link libarchive statically, start there.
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
            std::abort();  // The interface cannot report an error.
        }
    }
}
