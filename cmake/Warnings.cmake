# SPDX-License-Identifier: Apache-2.0
# Every warning is an error. A few are disabled: designated initializers omit fields on purpose, Clang considers `this`
# unused in generic lambdas that call overloaded members, and std::stable_sort in libstdc++ 12 calls a deprecated
# function.
add_library(qd_warnings INTERFACE)
target_compile_options(qd_warnings INTERFACE
  -Wall -Wextra -Wconversion -Wsign-conversion -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough -Werror
  -Wno-missing-field-initializers -Wno-missing-designated-field-initializers -Wno-unused-lambda-capture -Wno-deprecated-declarations)
