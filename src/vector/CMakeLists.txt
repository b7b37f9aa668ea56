# SPDX-License-Identifier: Apache-2.0
qd_module(vector
  SOURCES
    distance.cpp
    kernel_table.cpp
    kernels_avx2.cpp
    kernels_avx512.cpp
    kernels_avx512bw.cpp
    kernels_avxvnni.cpp
    kernels_sse2.cpp
    page_arena.cpp
    rotation.cpp
    vector_codec.cpp
    disk_prefetcher.cpp
    vector_storage.cpp
  TESTS
    kernel_table_test.cpp
    vector_codec_test.cpp
    disk_prefetcher_test.cpp
    vector_storage_test.cpp
  BENCHES distance_bench.cpp)

# Each instruction set has its own source and flags, and the rest of the program stays at the
# baseline. The kernels use -O3 in every build type, so that the accumulators of several vectors
# stay in registers. -Wno-uninitialized silences false warnings about the intrinsics that return
# undefined registers.
set_source_files_properties(kernels_sse2.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O3")
set_source_files_properties(rotation.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O3")
set_source_files_properties(kernels_avx2.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O3;-mavx2;-mfma;-mf16c")
set_source_files_properties(kernels_avxvnni.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O3;-mavx2;-mfma;-mf16c;-mavxvnni")
set_source_files_properties(emulated_products.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "-O1;-mavx2;-mfma;-mf16c")
set_source_files_properties(kernels_avx512bw.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  COMPILE_OPTIONS "-O3;-mavx2;-mfma;-mf16c;-mavx512f;-mavx512bw;-mavx512vl;-mavx512dq;-Wno-uninitialized")
set_source_files_properties(kernels_avx512.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  COMPILE_OPTIONS "-O3;-mavx2;-mfma;-mf16c;-mavx512f;-mavx512bw;-mavx512vl;-mavx512dq;-mavx512vnni;-Wno-uninitialized")
target_compile_definitions(vector_test PRIVATE QD_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")
target_sources(vector_test PRIVATE emulated_products.cpp)
