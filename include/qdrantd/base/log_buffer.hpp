// SPDX-License-Identifier: Apache-2.0
// How many bytes of records gather before the log file is written to; flush_log() and warnings do
// not wait for that. Thread safety: all functions.
#pragma once

#include <cstddef>

namespace qdrantd {

/// Of files that configure_log() opens from now on; at most 64 MiB.
void set_log_file_buffer(std::size_t bytes);

}  // namespace qdrantd
