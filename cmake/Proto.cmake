# SPDX-License-Identifier: Apache-2.0
# qd_proto(<target> <directory> FILES a.proto … [GRPC a.proto …])
# Defines a library of the code generated from proto/<directory>/*.proto, with services for the files listed under GRPC.
# Include it as "<directory>/a.pb.h". The code is generated at configure time, so that clang-tidy finds the headers before
# anything is built. Unchanged files are not rewritten.
function(qd_proto target directory)
  cmake_parse_arguments(ARG "" "" "FILES;GRPC" ${ARGN})
  set(out "${CMAKE_BINARY_DIR}/proto")
  set(fresh "${CMAKE_BINARY_DIR}/proto.fresh")
  set(sources "")
  file(MAKE_DIRECTORY "${out}/${directory}" "${fresh}")
  get_target_property(plugin gRPC::grpc_cpp_plugin LOCATION)
  foreach(file IN LISTS ARG_FILES)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/proto/${directory}/${file}")
    get_filename_component(name "${file}" NAME_WE)
    set(generated "${directory}/${name}.pb.h" "${directory}/${name}.pb.cc")
    set(services "")
    if(file IN_LIST ARG_GRPC)
      list(APPEND generated "${directory}/${name}.grpc.pb.h" "${directory}/${name}.grpc.pb.cc")
      set(services "--grpc_out=${fresh}" "--plugin=protoc-gen-grpc=${plugin}")
    endif()
    execute_process(
      COMMAND "${Protobuf_PROTOC_EXECUTABLE}" "--proto_path=${CMAKE_SOURCE_DIR}/proto" "--cpp_out=${fresh}" ${services}
              "${directory}/${file}"
      WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}/proto" COMMAND_ERROR_IS_FATAL ANY)
    foreach(part IN LISTS generated)
      file(COPY_FILE "${fresh}/${part}" "${out}/${part}" ONLY_IF_DIFFERENT)
      if(part MATCHES "[.]cc$")
        list(APPEND sources "${out}/${part}")
      endif()
    endforeach()
  endforeach()
  add_library(${target} STATIC ${sources})
  # Generated sources have the same names in their unnamed namespaces.
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  target_include_directories(${target} SYSTEM PUBLIC "${out}")
  # The work is done in libprotobuf: more optimization takes twice as long to compile and gains nothing.
  target_compile_options(${target} PRIVATE -w "$<$<CONFIG:Release>:-O1;-g0>")
  if(QD_FUZZ)
    target_compile_options(${target} PRIVATE -fno-sanitize=all)
  endif()
  if(QD_SANITIZE STREQUAL "thread")
    # With this macro, map fields have another layout than in the uninstrumented libprotobuf.
    target_compile_options(${target} PUBLIC -U__SANITIZE_THREAD__)
  endif()
  target_link_libraries(${target} PUBLIC gRPC::grpc++ protobuf::libprotobuf)
endfunction()
