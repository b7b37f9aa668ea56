# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/placement
  SOURCES
    place_shards.cpp
    placement_controller.cpp
    placement_labels.cpp
    placement_plan.cpp
    placement_wire.cpp
  TESTS
    place_shards_test.cpp
    placement_labels_test.cpp
    placement_plan_test.cpp
    placement_wire_test.cpp
  FUZZ placement_wire_fuzz.cpp
  FUZZED placement_labels.cpp placement_wire.cpp)
