// SPDX-License-Identifier: Apache-2.0
// A marker file that exists once this process has opened its collections. Start-up scripts use it
// to find out whether a killed server got that far.
// Thread safety: not thread-safe.
// Errors: only logged, because the server itself does not depend on the file.
#pragma once

namespace qdrantd {

/// Removes the marker of a previous run.
void remove_start_marker();
void create_start_marker();

}  // namespace qdrantd
