# SPDX-License-Identifier: Apache-2.0
if(QD_SANITIZE STREQUAL "address")
  # The disabled checks double the compile time of templates, and find only what AddressSanitizer finds or x86
  # tolerates.
  add_compile_options(-fsanitize=address,undefined -fno-sanitize=vptr,null,object-size,alignment
                      -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
elseif(QD_SANITIZE STREQUAL "fuzzer")
  # As above, plus a check for floating-point input that overflows the integer type that it is cast to.
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined,float-cast-overflow
                      -fno-sanitize=vptr,null,object-size,alignment -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
elseif(QD_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread -fno-omit-frame-pointer)
  add_link_options(-fsanitize=thread)
elseif(NOT QD_SANITIZE STREQUAL "")
  message(FATAL_ERROR "QD_SANITIZE must be empty, address, fuzzer or thread, not '${QD_SANITIZE}'")
endif()

# Sanitized programs are large, and reports can be symbolized from compressed debug sections too.
if(NOT QD_SANITIZE STREQUAL "")
  add_link_options(-Wl,--compress-debug-sections=zlib)
endif()

# The environment for the tests of this build.
set(QD_TEST_ENVIRONMENT
    "TSAN_OPTIONS=suppressions='${CMAKE_SOURCE_DIR}/cmake/tsan.supp' ignore_noninstrumented_modules=1 halt_on_error=1"
    "UBSAN_OPTIONS=print_stacktrace=1")

# The time limit of one test program, in seconds.
if(QD_SANITIZE STREQUAL "")
  set(QD_TEST_TIMEOUT 600)
else()
  set(QD_TEST_TIMEOUT 3000)
endif()
