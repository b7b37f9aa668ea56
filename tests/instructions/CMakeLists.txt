# SPDX-License-Identifier: Apache-2.0
# Only the CI stage that counts instructions builds this target.
add_executable(hot_paths EXCLUDE_FROM_ALL hot_paths.cpp)
target_include_directories(hot_paths PRIVATE "${CMAKE_SOURCE_DIR}/src")
target_link_libraries(hot_paths PRIVATE qd_segment qd_api_rest qd_warnings simdjson::simdjson)
qd_precompile(hot_paths model)
