# SPDX-License-Identifier: Apache-2.0
# Links RocksDB, gRPC and libarchive statically (decision 0019). This needs mold, which resolves mutually dependent
# archives in any order.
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
# The static library needs the dependencies that the shared one would load itself.
get_target_property(needed RocksDB::rocksdb INTERFACE_LINK_LIBRARIES)
target_link_libraries(RocksDB::rocksdb-shared INTERFACE ${needed})
# We override one function of RocksDB, and the linker takes the first definition (decision 0017).
add_link_options("LINKER:--allow-multiple-definition")
