# SPDX-License-Identifier: Apache-2.0
# cmake/packaging/deb_package.py passes this file to `cpack --config`. That script stages the files
# and sets the version, the contact and the directories.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME qdrantd)
set(CPACK_PACKAGE_VENDOR qdrantd)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Qdrant-compatible vector database")
set(CPACK_PACKAGE_DESCRIPTION "qdrantd stores vectors with JSON payloads and provides approximate
nearest neighbour search (HNSW) with payload filtering.
It runs standalone or as a cluster. The official Qdrant clients
work with it over REST and gRPC.")
set(CPACK_PACKAGE_FILE_NAME qdrantd)
set(CPACK_PACKAGING_INSTALL_PREFIX /)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, ca-certificates")
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_LIST_DIR}/postinst" "${CMAKE_CURRENT_LIST_DIR}/prerm" "${CMAKE_CURRENT_LIST_DIR}/postrm"
    "${CMAKE_CURRENT_LIST_DIR}/conffiles")
