# SPDX-License-Identifier: Apache-2.0
qd_module(text
  SOURCES
    analyzer.cpp
    bm25.cpp
    encoding.cpp
    identifiers.cpp
    case_folding.cpp
    word_segmenter.cpp
    stemmer.cpp
    stopwords.cpp
    normalization.cpp
  TESTS
    analyzer_test.cpp
    bm25_test.cpp
    encoding_test.cpp
    hostile_text_test.cpp
  LINK PRIVATE ICU::uc ${QD_STEMMER}
  TEST_LINK GTest::gmock)
