# SPDX-License-Identifier: Apache-2.0
qd_module(access
  SOURCES
    caller.cpp
    authenticator.cpp
    token.cpp
  TESTS caller_test.cpp authenticator_test.cpp
  FUZZ token_fuzz.cpp
  TEST_LINK PkgConfig::libjwt
  LINK PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::libjwt)
