# SPDX-License-Identifier: Apache-2.0
# Links the archives of RocksDB, gRPC and libarchive instead of their shared libraries (docs/decisions/0019-archives-of-large-libraries.md). Only
# with mold, which does not mind the order of archives that need each other.
if(NOT QD_ARCHIVES OR NOT QD_MOLD)
  return()
endif()
get_directory_property(targets IMPORTED_TARGETS)
list(FILTER targets INCLUDE REGEX "^(absl|gRPC|protobuf|LibArchive|RocksDB)::")
foreach(target IN LISTS targets)
  foreach(property IMPORTED_LOCATION IMPORTED_LOCATION_NONE IMPORTED_LOCATION_RELEASE)
    get_target_property(location ${target} ${property})
    string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive "${location}")
    if(EXISTS "${archive}")
      set_target_properties(${target} PROPERTIES ${property} "${archive}")
    endif()
  endforeach()
endforeach()
# What the shared library brings itself.
get_target_property(needed RocksDB::rocksdb INTERFACE_LINK_LIBRARIES)
target_link_libraries(RocksDB::rocksdb-shared INTERFACE ${needed})
# One function of RocksDB is ours, the first one that is found (docs/decisions/0017-crc-for-rocksdb.md).
add_link_options("LINKER:--allow-multiple-definition")
