# SPDX-License-Identifier: Apache-2.0
# npm builds the web UI once for all presets. Its files are then packed and embedded in the binary.
set(ui_build_directory "${CMAKE_SOURCE_DIR}/build/ui")
file(GLOB_RECURSE ui_sources CONFIGURE_DEPENDS
  "${CMAKE_CURRENT_SOURCE_DIR}/web/src/*" "${CMAKE_CURRENT_SOURCE_DIR}/web/public/*" "${CMAKE_CURRENT_SOURCE_DIR}/missing/*")
file(GLOB ui_settings CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/web/*.json" "${CMAKE_CURRENT_SOURCE_DIR}/web/*.ts"
  "${CMAKE_CURRENT_SOURCE_DIR}/web/*.html")
set(openapi_directory "${CMAKE_SOURCE_DIR}/docs/reference/openapi")
file(GLOB openapi_sources CONFIGURE_DEPENDS "${openapi_directory}/*.yaml")
add_custom_command(
  OUTPUT web_assets_index.hpp web_assets.bin
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/build_page.sh" "${CMAKE_CURRENT_SOURCE_DIR}/web" "${ui_build_directory}"
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/bundle_openapi.py" "${openapi_directory}" openapi.json
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pack.py" "${ui_build_directory}/dist" web_assets.bin web_assets_index.hpp openapi.json
  DEPENDS build_page.sh bundle_openapi.py pack.py ${ui_sources} ${ui_settings} ${openapi_sources}
  COMMENT "Building the web UI"
  VERBATIM)
qd_module(ui
  SOURCES web_assets.cpp "${CMAKE_CURRENT_BINARY_DIR}/web_assets_index.hpp"
  TESTS web_assets_test.cpp)
if(QD_FUZZ)
  return()
endif()
add_dependencies(tidy_inputs qd_ui)
target_include_directories(qd_ui PRIVATE "${CMAKE_BINARY_DIR}/src")
set_source_files_properties(web_assets.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON OBJECT_DEPENDS "${CMAKE_CURRENT_BINARY_DIR}/web_assets.bin")
