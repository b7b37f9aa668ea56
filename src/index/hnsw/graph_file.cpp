// SPDX-License-Identifier: Apache-2.0
#include "index/hnsw/graph_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/index/file_handle.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::index::hnsw {
namespace {

constexpr std::string_view kMagic = "QDHNSW\r\n";
constexpr std::uint32_t kGraphFileVersion = 1;
constexpr std::uint32_t kVersionWithDuplicates = 2;
constexpr std::uint32_t kVersionInverted = 3;
constexpr std::size_t kHeaderBytes = 64;
constexpr std::size_t kBlockHeaderBytes = 12;
constexpr std::size_t kBlockTarget = std::size_t{256} << 10;
constexpr std::size_t kMaxBlock = std::size_t{4} << 20;

Error corrupt(const std::string& path, std::string_view problem) {
    return {ErrorCode::kChecksum, fmt::format("{}: {}", path, problem)};
}
Error mismatch(const std::string& path, std::string_view problem) {
    return {ErrorCode::kFormat, fmt::format("{}: {}", path, problem)};
}

/// Reads exactly `size` bytes and advances `offset`. A premature end of file is corruption.
Status read_exactly(const FileHandle& file, std::uint64_t& offset, std::size_t size,
                    std::string& out) {
    out.resize(size);
    QD_ASSIGN(const auto bytes_read, file.read_at(offset, std::as_writable_bytes(std::span(out))));
    offset += bytes_read;
    return bytes_read == size ? Status() : corrupt(file.path(), "the graph file is truncated");
}

struct Header {
    std::uint32_t m = 0;
    GraphFileKey key;
    EntryPoint entry;
    std::uint32_t nodes = 0;
    Slot slot_bound = 0;
    std::uint32_t blocks = 0;
    std::uint32_t duplicate_blocks = 0;  // These blocks follow the node blocks.
    EdgeMetric edges = EdgeMetric::kSimilarity;
};

std::string encode_header(const Header& header) {
    std::string bytes;
    ByteWriter out(bytes);
    out.raw(kMagic.data(), kMagic.size());
    const std::uint32_t plain =
        header.duplicate_blocks > 0 ? kVersionWithDuplicates : kGraphFileVersion;
    out.u32(header.edges == EdgeMetric::kInvertedDistance ? kVersionInverted : plain);
    out.u32(header.m);
    out.u32(header.key.dimension);
    out.u32(static_cast<std::uint32_t>(header.key.distance));
    out.u64(header.key.seed);
    out.u32(header.entry.slot);
    out.u32(header.entry.level);
    out.u32(header.nodes);
    out.u32(header.slot_bound);
    out.u32(header.blocks);
    out.u32(header.duplicate_blocks);
    bytes.resize(kHeaderBytes - sizeof(std::uint64_t), '\0');
    out.u64(checksum64(bytes));
    return bytes;
}

Result<Header> decode_header(std::string_view bytes, const std::string& path) {
    if (!bytes.starts_with(kMagic)) return mismatch(path, "not a graph file");
    const std::string_view covered = bytes.substr(0, kHeaderBytes - sizeof(std::uint64_t));
    if (ByteReader(bytes.substr(covered.size())).u64() != checksum64(covered))
        return corrupt(path, "the header does not match its checksum");
    ByteReader in(covered.substr(kMagic.size()));
    const std::uint32_t version = in.u32();
    if (version < kGraphFileVersion || version > kVersionInverted)
        return mismatch(path, fmt::format("version {} is unknown", version));
    Header header;
    if (version == kVersionInverted) header.edges = EdgeMetric::kInvertedDistance;
    header.m = in.u32();
    header.key.dimension = in.u32();
    const std::uint32_t distance = in.u32();
    if (distance > static_cast<std::uint32_t>(model::Distance::kManhattan))
        return mismatch(path, fmt::format("metric {} is unknown", distance));
    header.key.distance = static_cast<model::Distance>(distance);
    header.key.seed = in.u64();
    header.entry = {in.u32(), 0};
    header.entry.level = in.u32();
    header.nodes = in.u32();
    header.slot_bound = in.u32();
    header.blocks = in.u32();
    header.duplicate_blocks = in.u32();
    return header;
}

void encode_node(const Graph& graph, Slot slot, Slot delta, ByteWriter& out) {
    const std::uint32_t level = graph.level(slot);
    out.varint(delta);
    out.u8(static_cast<std::uint8_t>(level));
    for (std::uint32_t l = 0; l <= level; ++l) {
        const Edge* edges = graph.edges(slot, l);
        std::uint32_t count = 0;
        while (count < graph.width(l) && edges[count].load(std::memory_order_relaxed) != kNoSlot)
            ++count;
        out.varint(count);
        for (std::uint32_t i = 0; i < count; ++i)
            out.u32(edges[i].load(std::memory_order_relaxed));
    }
}

/// Collects records into checksummed blocks, which follow the header.
class GraphBlockWriter {
  public:
    explicit GraphBlockWriter(const FileHandle& file) : file_(file) {}

    [[nodiscard]] std::string& payload() { return payload_; }
    [[nodiscard]] std::uint32_t blocks() const { return blocks_; }
    /// Ends the current block if it has at least `bytes_min` bytes.
    Status flush(std::size_t bytes_min) {
        if (payload_.size() < bytes_min) return {};
        std::string block;
        ByteWriter out(block);
        out.u32(static_cast<std::uint32_t>(payload_.size()));
        out.u64(checksum64(payload_, ++blocks_));
        block += payload_;
        payload_.clear();
        return file_.write_at(std::exchange(offset_, offset_ + block.size()),
                              std::as_bytes(std::span(block)));
    }

  private:
    const FileHandle& file_;
    std::string payload_;
    std::uint64_t offset_ = kHeaderBytes;
    std::uint32_t blocks_ = 0;
};

Status sync_handle(const FileHandle& file) {
    if (::fsync(file.descriptor()) == 0) return {};
    return storage::file_error(errno, "cannot sync", file.path());
}

/// Adds the nodes of one block to `graph`. `next` is the lowest slot that may follow.
Status decode_block(std::string_view payload, Graph& graph, const Header& header,
                    const vec::VectorStorage& rows, std::uint64_t& next, const std::string& path) {
    ByteReader in(payload);
    while (!in.at_end()) {
        const std::uint64_t delta = in.varint();
        const std::uint32_t level = in.u8();
        if (!in.ok() || delta >= header.slot_bound || next + delta >= header.slot_bound)
            return mismatch(path, "a node is outside the slot range");
        const auto slot = static_cast<Slot>(next + delta);
        if (level > Graph::kMaxLevel || !rows.has_chunk(slot))
            return mismatch(path, fmt::format("node {} has no vector or an invalid level", slot));
        next = std::uint64_t{slot} + 1;
        graph.add(slot, level);
        for (std::uint32_t l = 0; l <= level; ++l) {
            const std::uint64_t count = in.varint();
            if (count > graph.width(l)) return mismatch(path, "a neighbour list is too long");
            Edge* edges = graph.edges(slot, l);
            for (std::uint64_t i = 0; i < count; ++i) {
                const Slot edge = in.u32();
                if (edge >= header.slot_bound)
                    return mismatch(path, "an edge is outside the slot range");
                edges[i].store(edge, std::memory_order_relaxed);
            }
        }
        if (!in.ok()) return mismatch(path, "a node record is truncated");
        graph.publish(slot);
    }
    return {};
}

/// The block consists of (node, duplicate) pairs.
Status decode_duplicates(std::string_view payload, Graph& graph, const Header& header,
                         const vec::VectorStorage& rows, const std::string& path) {
    ByteReader in(payload);
    while (!in.at_end()) {
        const Slot node = in.u32();
        const Slot duplicate = in.u32();
        if (!in.ok() || node >= header.slot_bound || duplicate >= header.slot_bound ||
            !graph.contains(node) || graph.is_duplicate(node) || graph.contains(duplicate) ||
            !rows.has_chunk(duplicate))
            return mismatch(path, "a duplicate vector record is invalid");
        graph.add_duplicate(duplicate, node);
    }
    return {};
}

/// Every edge must lead to another node that exists on the edge's level.
Status check_edges(const Graph& graph, const Header& header, const std::string& path) {
    // Edges are followed in random order, so a compact copy of the levels saves cache misses.
    std::vector<std::uint8_t> levels(header.slot_bound);
    for (Slot slot = 0; slot < header.slot_bound; ++slot)
        levels[slot] = static_cast<std::uint8_t>(graph.levels(slot));
    for (Slot slot = 0; slot < header.slot_bound; ++slot) {
        for (std::uint32_t l = 0; l < levels[slot]; ++l) {
            const Edge* edges = graph.edges(slot, l);
            for (std::uint32_t i = 0; i < graph.width(l); ++i) {
                const Slot edge = edges[i].load(std::memory_order_relaxed);
                if (edge == kNoSlot) break;
                if (edge == slot || edge >= levels.size() || levels[edge] <= l)
                    return mismatch(path, fmt::format("node {} has a dangling edge", slot));
            }
        }
    }
    return {};
}

Status write_graph(const FileHandle& file, const Graph& graph, const GraphFileKey& key,
                   EdgeMetric edges) {
    Header header{graph.m(), key, graph.entry(), 0, graph.slot_bound(), 0, 0, edges};
    GraphBlockWriter writer(file);
    ByteWriter out(writer.payload());
    for (Slot slot = 0, next = 0; slot < header.slot_bound; ++slot) {
        if (graph.levels(slot) == 0) continue;
        encode_node(graph, slot, slot - std::exchange(next, slot + 1), out);
        ++header.nodes;
        QD_TRY(writer.flush(kBlockTarget));
    }
    QD_TRY(writer.flush(1));
    header.blocks = writer.blocks();
    for (Slot slot = 0; graph.has_duplicates() && slot < header.slot_bound; ++slot) {
        if (graph.levels(slot) == 0) continue;
        for (Slot duplicate = graph.next_duplicate(slot); duplicate != kNoSlot;
             duplicate = graph.next_duplicate(duplicate)) {
            out.u32(slot);
            out.u32(duplicate);
            QD_TRY(writer.flush(kBlockTarget));
        }
    }
    QD_TRY(writer.flush(1));
    header.duplicate_blocks = writer.blocks() - header.blocks;
    // The header is written last, so a file that a crash truncated has none.
    const std::string head = encode_header(header);
    QD_TRY(file.write_at(0, std::as_bytes(std::span(head))));
    QD_TRY(sync_handle(file));
    const auto parent = std::filesystem::path(file.path()).parent_path() / ".";
    QD_ASSIGN(const auto directory, FileHandle::open(parent.string(), O_RDONLY | O_DIRECTORY));
    return sync_handle(directory);
}

}  // namespace

Status save_graph(const Graph& graph, const GraphFileKey& key, EdgeMetric edges,
                  const std::string& path) {
    QD_ASSIGN(const auto file, FileHandle::open(path, O_WRONLY | O_CREAT | O_TRUNC));
    auto written = write_graph(file, graph, key, edges);
    // A partial file is useless and wastes disk space, which may be what ran out. A failure to
    // remove it is ignored, because the original error is more informative.
    if (!written.ok()) ::unlink(path.c_str());
    return written;
}

Result<EdgeMetric> load_graph(Graph& graph, const GraphFileKey& key, const vec::VectorStorage& rows,
                              const std::string& path) {
    QD_ASSIGN(const auto file, FileHandle::open(path, O_RDONLY));
    std::uint64_t offset = 0;
    std::string bytes;
    QD_TRY(read_exactly(file, offset, kHeaderBytes, bytes));
    QD_ASSIGN(const Header header, decode_header(bytes, path));
    if (header.m != graph.m() || header.key.dimension != key.dimension ||
        header.key.distance != key.distance || header.key.seed != key.seed) {
        return mismatch(path, "the graph was built with different parameters");
    }
    if (header.slot_bound > Graph::kMaxSlots || header.nodes > header.slot_bound)
        return mismatch(path, "the header has an invalid node or slot count");
    std::uint64_t next = 0;
    const std::uint64_t blocks = std::uint64_t{header.blocks} + header.duplicate_blocks;
    for (std::uint32_t block = 0; block < blocks; ++block) {
        QD_TRY(read_exactly(file, offset, kBlockHeaderBytes, bytes));
        ByteReader head(bytes);
        const std::uint32_t size = head.u32();
        const std::uint64_t checksum = head.u64();
        if (size > kMaxBlock) return corrupt(path, "a block is too large");
        QD_TRY(read_exactly(file, offset, size, bytes));
        if (checksum64(bytes, block + 1) != checksum)
            return corrupt(path, fmt::format("block {} does not match its checksum", block));
        if (block >= header.blocks) {
            if (block == header.blocks && graph.size() != header.nodes)
                return mismatch(path, "nodes are missing");
            QD_TRY(decode_duplicates(bytes, graph, header, rows, path));
        } else {
            QD_TRY(decode_block(bytes, graph, header, rows, next, path));
        }
    }
    if (read_exactly(file, offset, 1, bytes).ok())
        return corrupt(path, "unexpected data follows the last block");
    if (header.duplicate_blocks == 0 && graph.size() != header.nodes)
        return mismatch(path, "nodes are missing");
    QD_TRY(check_edges(graph, header, path));
    if (header.nodes == 0) return header.edges;
    if (!graph.contains(header.entry.slot) || graph.level(header.entry.slot) != header.entry.level)
        return mismatch(path, "the entry point is not a node");
    graph.set_entry(header.entry);
    return header.edges;
}

}  // namespace qdrantd::index::hnsw
