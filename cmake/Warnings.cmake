# SPDX-License-Identifier: Apache-2.0
# Every warning is an error. Left out: designated initializers omit fields on purpose, Clang takes `this` for unused in generic
# lambdas that call overloaded members, and std::stable_sort of libstdc++ 12 calls a function that it deprecates itself.
add_library(qd_warnings INTERFACE)
target_compile_options(qd_warnings INTERFACE
  -Wall -Wextra -Wconversion -Wsign-conversion -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough -Werror
  -Wno-missing-field-initializers -Wno-missing-designated-field-initializers -Wno-unused-lambda-capture -Wno-deprecated-declarations)
