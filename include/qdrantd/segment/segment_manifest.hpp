// SPDX-License-Identifier: Apache-2.0
// Lists the files and positions that a segment's checkpoint covers. The shard keeps it in its meta
// column family. Before the first checkpoint, only `number` is set. docs/formats/segment.md
// describes the format; encode() uses the oldest version that can represent the manifest, so that
// older builds can read it.
//
// Thread safety: plain value.
// Errors: decode() returns kChecksum for corrupt bytes and kFormat for an unknown version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::segment {

struct SegmentManifest {
    std::uint32_t number = 0;
    OpSeq covered;   // the last mutation that is in the files
    Slot slots = 0;  // the number of slots that are in the files

    enum class Kind : std::uint8_t {
        kDense = 0,
        kMulti = 1,
        kSparse = 2,
        kUnconfigured = 3  // the vector's configuration had not arrived yet
    };                     // on disk: do not renumber
    /// One vector column, by stored name (model/vector_generations.hpp).
    struct Vector {
        std::string name;
        std::uint32_t dimension = 0;  // 0 for sparse and unconfigured vectors
        std::string graph_file;       // empty if no graph was saved
        Slot graph_covers = 0;        // the graph contains the slots below this one
        std::uint32_t m = 0;
        std::uint32_t ef_construct = 0;
        std::uint32_t file_number = 0;  // appears in the names of its files
        Slot first = 0;                 // no lower slot has this vector
        Kind kind = Kind::kDense;
        model::Datatype datatype = model::Datatype::kFloat32;
        /// Set only for vectors that were added after the collection was created, because their
        /// configuration may be unknown when the files are opened.
        model::Distance distance = model::Distance::kCosine;
        bool operator==(const Vector&) const = default;
    };
    std::vector<Vector> vectors;

    struct File {
        std::string name;                      // relative to the segment's directory
        std::uint64_t bytes = 0;               // the length that the checksums cover
        std::vector<std::uint64_t> checksums;  // one per 1 MiB block
        bool operator==(const File&) const = default;
    };
    std::vector<File> files;

    bool operator==(const SegmentManifest&) const = default;
    [[nodiscard]] const File* find_file(const std::string& name) const;
    [[nodiscard]] const Vector* find_vector(const std::string& name) const;
    [[nodiscard]] std::string encode() const;
    static Result<SegmentManifest> decode(std::string_view bytes);
};

}  // namespace qdrantd::segment
