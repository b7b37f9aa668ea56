// SPDX-License-Identifier: Apache-2.0
// The files and marks that a checkpoint of a segment covers; kept by the shard in its meta family.
// A segment that had no checkpoint yet has one with its number only. Thread safety: value. Errors:
// decode gives kChecksum for damaged bytes, kFormat for an unknown version. Format:
// docs/formats/segment.md; segments that older builds can serve have the form that these read.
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
    OpSeq covered;   // operations up to this one are in the files
    Slot slots = 0;  // slots below are in the files

    enum class Kind : std::uint8_t {
        kDense = 0,
        kMulti = 1,
        kSparse = 2,
        kUnconfigured = 3  // values whose configuration was not known yet
    };             // on disk: do not renumber
    /// The vectors of one name, as stored (model/vector_generations.hpp).
    struct Vector {
        std::string name;
        std::uint32_t dimension = 0;  // 0: sparse or kept
        std::string graph_file;       // empty: no graph was saved
        Slot graph_covers = 0;        // slots below are linked in it
        std::uint32_t m = 0;
        std::uint32_t ef_construct = 0;
        std::uint32_t file_number = 0;  // in the names of its files
        Slot first = 0;                 // no point in a slot below has one
        Kind kind = Kind::kDense;
        model::Datatype datatype = model::Datatype::kFloat32;
        /// Of names that came while the collection lived, whose configuration may be unknown where
        /// the files are opened.
        model::Distance distance = model::Distance::kCosine;
        bool operator==(const Vector&) const = default;
    };
    std::vector<Vector> vectors;

    struct File {
        std::string name;                      // relative to the segment's folder
        std::uint64_t bytes = 0;               // covered length
        std::vector<std::uint64_t> checksums;  // of each 1 MiB block of the covered length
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
