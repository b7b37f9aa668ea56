// SPDX-License-Identifier: Apache-2.0
// The Git commit of this build. write_build_commit.cmake generates the definition.
#pragma once

namespace qdrantd {

/// 40 hex digits, or an empty string if the sources were not in a Git checkout.
const char* build_commit();

}  // namespace qdrantd
