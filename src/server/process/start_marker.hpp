// SPDX-License-Identifier: Apache-2.0
// A file that is there while this process has opened its collections: scripts that start the server
// tell by it whether one that was killed ever came so far (spec operations.md §5.7).
// Thread safety: none. Errors: told in the log; nothing depends on the file here.
#pragma once

namespace qdrantd {

/// Of a start that was before.
void remove_start_marker();
void create_start_marker();

}  // namespace qdrantd
