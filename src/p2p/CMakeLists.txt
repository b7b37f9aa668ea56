# SPDX-License-Identifier: Apache-2.0
qd_proto(qd_proto_internal internal
  FILES calls.proto peers.proto
  GRPC calls.proto peers.proto)
qd_module(p2p
  SOURCES
    client/call_link.cpp
    server/call_service.cpp
    client/call_stream.cpp
    client/channels.cpp
    server/consensus_handler.cpp
    credentials.cpp
    error_wire.cpp
    client/event_loop.cpp
    server/inbound_context.cpp
    client/joining.cpp
    client/link.cpp
    client/raft_link.cpp
    client/peer_client.cpp
    peer_uri.cpp
    raft_codec.cpp
    server/server.cpp
    single_poller.cpp
    status_map.cpp
  TESTS
    calls_test.cpp
    error_wire_test.cpp
    client/joining_test.cpp
    client/outage_tracker_test.cpp
    peer_uri_test.cpp
    raft_codec_test.cpp
    streams_test.cpp
  FUZZ raft_codec_fuzz.cpp
  FUZZED peer_uri.cpp raft_codec.cpp
  LINK PRIVATE qd_proto_internal absl::synchronization
  TEST_LINK qd_proto_internal)
