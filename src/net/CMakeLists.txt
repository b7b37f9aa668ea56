# SPDX-License-Identifier: Apache-2.0
qd_module(net
  SOURCES
    certificates.cpp
    curl_tls.cpp
    download.cpp
    http_session.cpp
    listener.cpp
    peer_certificate.cpp
    port_check.cpp
    response_buffer.cpp
    signed_request.cpp
    tls_stream.cpp
  TESTS
    certificates_test.cpp
    download_test.cpp
    http_post_test.cpp
    http_session_test.cpp
    listener_test.cpp
    peer_certificate_test.cpp
    signed_request_test.cpp
  TEST_LINK OpenSSL::SSL
  LINK PUBLIC Boost::boost PRIVATE CURL::libcurl OpenSSL::SSL)
