# SPDX-License-Identifier: Apache-2.0
# All presets but `dev` compile several sources of a module as one unit: most of the work is reading headers, so a whole build takes a
# fifth of the time. Sources listed here stand alone, since another one of their module has functions of the same name in its unnamed namespace. A
# new clash shows in such a build as a redefinition; add the later of the two sources.
set(QD_STAND_ALONE
  src/api/rest/collection_cluster_handler.cpp
  src/api/rest/session.cpp
  src/api/rest/session_access.cpp
  src/api/rest/session_files.cpp
  src/cluster/calls/shard_call.cpp
  src/cluster/collection_cluster_test.cpp
  src/cluster/copies/controller_stand_in_test.cpp
  src/cluster/copies/copy_comparer.cpp
  src/cluster/copies/copy_mender_test.cpp
  src/cluster/copies/file_copy.cpp
  src/cluster/copies/file_copy_test.cpp
  src/cluster/copies/lease_keeper_test.cpp
  src/cluster/copies/points_lane.cpp
  src/cluster/copies/reign_balance_test.cpp
  src/cluster/copies/replica_directory.cpp
  src/cluster/copies/replica_lane.cpp
  src/cluster/copies/returning_copies.cpp
  src/cluster/copies/returning_copies_test.cpp
  src/cluster/copies/whole_copies.cpp
  src/cluster/copies/whole_copies_test.cpp
  src/cluster/copies_told.cpp
  src/cluster/copies_told_test.cpp
  src/cluster/copy_reports_test.cpp
  src/cluster/local_snapshots_test.cpp
  src/cluster/readiness.cpp
  src/cluster/reconciler_test.cpp
  src/cluster/replica_directory_test.cpp
  src/cluster/replica_lane_test.cpp
  src/cluster/routing/replica_router_test.cpp
  src/cluster/routing/routed_write.cpp
  src/cluster/start_keeper_test.cpp
  src/collection/shard_cleanup_test.cpp
  src/collection/spread_write_test.cpp
  src/engine/multi_search_test.cpp
  src/engine/segment_differential_test.cpp
  src/engine/segment_hidden_test.cpp
  src/engine/segment_kinds_test.cpp
  src/engine/segment_memory_test.cpp
  src/engine/segment_model_test.cpp
  src/engine/segment_reopen_test.cpp
  src/engine/segment_search_test.cpp
  src/engine/segment_test.cpp
  src/engine/vector_chunks_test.cpp
  src/meta/replicas_test.cpp
  src/meta/shard_rules_test.cpp
  src/meta/state_codec.cpp
  src/model/filter_eval.cpp
  src/model/json_path_test.cpp
  src/model/payload_edit.cpp
  src/model/payload_edit_test.cpp
  src/model/strict_mode_test.cpp
  src/model/wire_test.cpp
  src/p2p/joining.cpp
  src/p2p/streams_test.cpp
  src/replication/stand_in_test.cpp
  src/replication/takeover_test.cpp
  src/shard/digester.cpp
  src/shard/field_indexes.cpp
  src/shard/indexer.cpp
  src/shard/made_shards.cpp
  src/shard/replicated_store.cpp
  src/shard/replicated_updates.cpp
  src/shard/resolver_test.cpp
  src/shard/shard_data.cpp
  src/shard/snapshot.cpp
  src/shard/stand_in_test.cpp
  src/store/file.cpp
  src/store/write_batch.cpp
)

function(qd_let_stand_alone)
  get_property(added DIRECTORY "${CMAKE_SOURCE_DIR}" PROPERTY SUBDIRECTORIES)
  foreach(file IN LISTS QD_STAND_ALONE)
    if(NOT EXISTS "${CMAKE_SOURCE_DIR}/${file}")
      message(FATAL_ERROR "cmake/Unity.cmake names ${file}, which is not there")
    endif()
    get_filename_component(folder "${file}" DIRECTORY)
    # The simulations compile pure modules once more.
    foreach(user IN ITEMS "${folder}" tests/sim)
      # An image is built without the tests, fuzz targets without some modules.
      if(NOT EXISTS "${CMAKE_SOURCE_DIR}/${user}" OR (QD_FUZZ AND NOT "${CMAKE_SOURCE_DIR}/${user}" IN_LIST added))
        continue()
      endif()
      set_source_files_properties("${CMAKE_SOURCE_DIR}/${file}" DIRECTORY "${CMAKE_SOURCE_DIR}/${user}"
                                  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endforeach()
  endforeach()
endfunction()

if(CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 10)
  cmake_language(DEFER CALL qd_let_stand_alone)
endif()
