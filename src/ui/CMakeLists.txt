# SPDX-License-Identifier: Apache-2.0
# The web page, built by npm once for all presets, packed, and carried by the program.
set(page_folder "${CMAKE_SOURCE_DIR}/build/ui")
file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS
  "${CMAKE_CURRENT_SOURCE_DIR}/web/src/*" "${CMAKE_CURRENT_SOURCE_DIR}/web/public/*" "${CMAKE_CURRENT_SOURCE_DIR}/missing/*")
file(GLOB page_settings CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/web/*.json" "${CMAKE_CURRENT_SOURCE_DIR}/web/*.ts"
  "${CMAKE_CURRENT_SOURCE_DIR}/web/*.html")
set(openapi_directory "${CMAKE_SOURCE_DIR}/docs/reference/openapi")
file(GLOB openapi_sources CONFIGURE_DEPENDS "${openapi_directory}/*.yaml")
add_custom_command(
  OUTPUT page_list.hpp page_content.bin
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/build_page.sh" "${CMAKE_CURRENT_SOURCE_DIR}/web" "${page_folder}"
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/bundle_openapi.py" "${openapi_directory}" openapi.json
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pack.py" "${page_folder}/dist" page_content.bin page_list.hpp openapi.json
  DEPENDS build_page.sh bundle_openapi.py pack.py ${page_sources} ${page_settings} ${openapi_sources}
  COMMENT "Building the web page"
  VERBATIM)
qd_module(ui
  SOURCES web_assets.cpp "${CMAKE_CURRENT_BINARY_DIR}/page_list.hpp"
  TESTS web_assets_test.cpp)
if(QD_FUZZ)
  return()
endif()
add_dependencies(tidy_inputs qd_ui)
target_include_directories(qd_ui PRIVATE "${CMAKE_BINARY_DIR}/src")
set_source_files_properties(web_assets.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON OBJECT_DEPENDS "${CMAKE_CURRENT_BINARY_DIR}/page_content.bin")
