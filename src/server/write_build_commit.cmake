# SPDX-License-Identifier: Apache-2.0
# Writes the definition of build_commit() to OUTPUT, for the checkout in SOURCE_DIR. It runs with every build, and leaves OUTPUT untouched
# unless the commit has changed.
set(commit "")
if(EXISTS "${SOURCE_DIR}/.git")
  # Without Git, or before the first commit, the output is empty.
  execute_process(COMMAND git -C "${SOURCE_DIR}" rev-parse --verify --quiet HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
namespace qdrantd {
const char* build_commit();
const char* build_commit() { return "@commit@"; }
}  // namespace qdrantd
]])
