# SPDX-License-Identifier: Apache-2.0
qd_proto(qd_proto_internal internal
  FILES calls.proto peers.proto
  GRPC calls.proto peers.proto)
qd_module(p2p
  SOURCES
    call_link.cpp
    call_service.cpp
    call_stream.cpp
    channels.cpp
    consensus_handler.cpp
    credentials.cpp
    error_wire.cpp
    event_loop.cpp
    incoming.cpp
    joining.cpp
    link.cpp
    peer_client.cpp
    peer_uri.cpp
    raft_codec.cpp
    server.cpp
    single_poller.cpp
    status_map.cpp
  TESTS
    calls_test.cpp
    error_wire_test.cpp
    joining_test.cpp
    outage_test.cpp
    peer_uri_test.cpp
    raft_codec_test.cpp
    streams_test.cpp
  FUZZ raft_codec_fuzz.cpp
  FUZZED peer_uri.cpp raft_codec.cpp
  LINK PRIVATE qd_proto_internal absl::synchronization
  TEST_LINK qd_proto_internal)
