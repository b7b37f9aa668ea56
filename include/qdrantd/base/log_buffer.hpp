// SPDX-License-Identifier: Apache-2.0
// The write buffer of the log file. flush_log() and warnings flush it before it is full.
// Thread safety: thread-safe.
#pragma once

#include <cstddef>

namespace qdrantd {

/// Applies to files that configure_log() opens afterwards. The size is capped at 64 MiB.
void set_log_file_buffer(std::size_t bytes);

}  // namespace qdrantd
