# SPDX-License-Identifier: Apache-2.0
# Uses a compiler cache and a parallel linker if they are installed. Thin archives save space by referring to the object
# files instead of copying them.
find_program(QD_CCACHE ccache)
if(QD_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER
      env CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${QD_CCACHE})
  add_compile_options(-Xclang=-fno-pch-timestamp)
endif()
find_program(QD_MOLD mold)
if(QD_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
# Packages and the image list the shared libraries that the server really uses.
add_link_options("LINKER:--as-needed")
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcT <TARGET> <LINK_FLAGS> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_APPEND "<CMAKE_AR> qT <TARGET> <LINK_FLAGS> <OBJECTS>")
