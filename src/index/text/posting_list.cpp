// SPDX-License-Identifier: Apache-2.0
#include "index/text/posting_list.hpp"

#include <algorithm>
#include <cstring>

namespace qdrantd::index {

namespace {

template <typename Packed, typename Value>
void put_packed(std::uint8_t*& out, const Value* values, std::size_t size, Value base) {
    for (std::size_t i = 0; i < size; ++i) {
        const auto packed = static_cast<Packed>(values[i] - base);
        std::memcpy(out, &packed, sizeof(packed));
        out += sizeof(packed);
    }
}

template <typename Packed, typename Value>
const std::uint8_t* take_packed(const std::uint8_t* in, Value* values, std::size_t size,
                                Value base) {
    for (std::size_t i = 0; i < size; ++i) {
        Packed packed;
        std::memcpy(&packed, in + i * sizeof(packed), sizeof(packed));
        values[i] = static_cast<Value>(base + packed);
    }
    return in + size * sizeof(Packed);
}

std::uint8_t bytes_for(std::uint32_t largest) {
    if (largest <= UINT8_MAX) return 1;
    return largest <= UINT16_MAX ? 2 : 4;
}

std::size_t position_in(const PostingList::Unpacked& block, Document document) {
    const auto end = block.documents.begin() + static_cast<std::ptrdiff_t>(block.size);
    return static_cast<std::size_t>(std::lower_bound(block.documents.begin(), end, document) -
                                    block.documents.begin());
}

}  // namespace

std::size_t PostingList::block_at(Document document, std::size_t from) const {
    // Scan linearly first, because callers usually advance to the next block.
    constexpr std::size_t kSteps = 4;
    for (std::size_t i = 0; i < kSteps && from < blocks_.size(); ++i, ++from) {
        if (blocks_[from].bounds.last >= document) return from;
    }
    const auto found = std::partition_point(
        blocks_.begin() + static_cast<std::ptrdiff_t>(std::min(from, blocks_.size())),
        blocks_.end(), [&](const Block& block) { return block.bounds.last < document; });
    return static_cast<std::size_t>(found - blocks_.begin());
}

void PostingList::unpack(std::size_t at, Unpacked& out) const {
    const auto& block = blocks_[at];
    const auto* in = block.bytes.data();
    const auto first = block.bounds.first;
    out.size = block.size;
    if (block.step_bytes == 1) {
        in = take_packed<std::uint8_t>(in, out.documents.data(), out.size, first);
    } else if (block.step_bytes == 2) {
        in = take_packed<std::uint16_t>(in, out.documents.data(), out.size, first);
    } else {
        in = take_packed<std::uint32_t>(in, out.documents.data(), out.size, first);
    }
    constexpr std::uint16_t kBase = 0;
    if (block.count_bytes == 0) {
        std::fill_n(out.counts.begin(), out.size, std::uint16_t{1});
    } else if (block.count_bytes == 1) {
        take_packed<std::uint8_t>(in, out.counts.data(), out.size, kBase);
    } else {
        take_packed<std::uint16_t>(in, out.counts.data(), out.size, kBase);
    }
}

void PostingList::pack(std::size_t at, const Unpacked& from) {
    auto& block = blocks_[at];
    const auto size = from.size;
    const auto count_max = *std::max_element(
        from.counts.begin(), from.counts.begin() + static_cast<std::ptrdiff_t>(size));
    block.bounds.first = from.documents[0];
    block.bounds.last = from.documents[size - 1];
    block.size = static_cast<std::uint16_t>(size);
    block.step_bytes = bytes_for(block.bounds.last - block.bounds.first);
    block.count_bytes = count_max == 1 ? std::uint8_t{0} : bytes_for(count_max);
    packed_bytes_ -= block.bytes.capacity();
    block.bytes.resize(size * (std::size_t{block.step_bytes} + block.count_bytes));
    if (size == kBlockDocuments) block.bytes.shrink_to_fit();
    packed_bytes_ += block.bytes.capacity();
    auto* out = block.bytes.data();
    const auto first = block.bounds.first;
    if (block.step_bytes == 1) {
        put_packed<std::uint8_t>(out, from.documents.data(), size, first);
    } else if (block.step_bytes == 2) {
        put_packed<std::uint16_t>(out, from.documents.data(), size, first);
    } else {
        put_packed<std::uint32_t>(out, from.documents.data(), size, first);
    }
    constexpr std::uint16_t kBase = 0;
    if (block.count_bytes == 1) put_packed<std::uint8_t>(out, from.counts.data(), size, kBase);
    if (block.count_bytes == 2) put_packed<std::uint16_t>(out, from.counts.data(), size, kBase);
}

void PostingList::add(Document document, std::uint32_t count, std::uint32_t length) {
    const auto stored = static_cast<std::uint16_t>(std::min(count, kCountMax));
    auto at = block_at(document);
    Unpacked decoded;
    if (at == blocks_.size() && at > 0 && blocks_.back().size < kBlockDocuments) --at;
    if (at == blocks_.size()) {
        blocks_.emplace_back().bounds = {document, document, count, length};
        decoded.size = 1;
        decoded.documents[0] = document;
        decoded.counts[0] = stored;
        pack(at, decoded);
        ++size_;
        return;
    }
    unpack(at, decoded);
    auto position = position_in(decoded, document);
    if (position < decoded.size && decoded.documents[position] == document) {
        decoded.counts[position] = stored;
    } else {
        if (decoded.size == kBlockDocuments) {
            // Split the block, moving its upper half into a new one.
            constexpr std::size_t kHalf = kBlockDocuments / 2;
            Unpacked upper;
            upper.size = kBlockDocuments - kHalf;
            std::copy_n(decoded.documents.begin() + kHalf, upper.size, upper.documents.begin());
            std::copy_n(decoded.counts.begin() + kHalf, upper.size, upper.counts.begin());
            const auto next = blocks_.begin() + static_cast<std::ptrdiff_t>(at) + 1;
            const auto bounds = blocks_[at].bounds;
            blocks_.insert(next, Block{})->bounds = bounds;
            pack(at + 1, upper);
            decoded.size = kHalf;
            pack(at, decoded);
            return add(document, count, length);
        }
        const auto move = [&](auto& array) {
            const auto from = array.begin() + static_cast<std::ptrdiff_t>(position);
            const auto end = array.begin() + static_cast<std::ptrdiff_t>(decoded.size);
            std::move_backward(from, end, end + 1);
        };
        move(decoded.documents);
        move(decoded.counts);
        decoded.documents[position] = document;
        decoded.counts[position] = stored;
        ++decoded.size;
        ++size_;
    }
    auto& bounds = blocks_[at].bounds;
    bounds.count_max = std::max(bounds.count_max, count);
    bounds.shortest = std::min(bounds.shortest, length);
    pack(at, decoded);
}

void PostingList::remove(Document document) {
    const auto at = block_at(document);
    if (at == blocks_.size()) return;
    Unpacked decoded;
    unpack(at, decoded);
    const auto position = position_in(decoded, document);
    if (position == decoded.size || decoded.documents[position] != document) return;
    --size_;
    if (decoded.size == 1) {
        packed_bytes_ -= blocks_[at].bytes.capacity();
        blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(at));
        return;
    }
    const auto close = [&](auto& array) {
        const auto next = array.begin() + static_cast<std::ptrdiff_t>(position) + 1;
        std::move(next, array.begin() + static_cast<std::ptrdiff_t>(decoded.size), next - 1);
    };
    close(decoded.documents);
    close(decoded.counts);
    --decoded.size;
    pack(at, decoded);
}

std::uint32_t PostingList::count_of(Document document) const {
    const auto at = block_at(document);
    if (at == blocks_.size() || blocks_[at].bounds.first > document) return 0;
    Unpacked decoded;
    unpack(at, decoded);
    const auto position = position_in(decoded, document);
    return position < decoded.size && decoded.documents[position] == document
               ? decoded.counts[position]
               : 0;
}

template <typename Visit>
void PostingList::each_common(const Roaring& documents, Visit visit) const {
    Unpacked block;
    std::size_t at = 0;
    std::size_t unpacked = SIZE_MAX;
    for (auto document = documents.begin(); document != documents.end();) {
        at = block_at(*document, at);
        if (at == blocks_.size()) return;
        if (const auto first = blocks_[at].bounds.first; *document < first) {
            document.equalorlarger(first);
            continue;
        }
        if (unpacked != at) unpack(at, block);
        unpacked = at;
        const auto position = position_in(block, *document);
        if (position < block.size && block.documents[position] == *document) visit(*document);
        ++document;
    }
}

Roaring PostingList::common_with(const Roaring& documents) const {
    std::vector<Document> common;
    each_common(documents, [&](Document document) { common.push_back(document); });
    return {common.size(), common.data()};
}

std::uint64_t PostingList::count_in(const Roaring& documents) const {
    std::uint64_t sum = 0;
    each_common(documents, [&](Document /*document*/) { ++sum; });
    return sum;
}

Roaring PostingList::to_bitmap() const {
    Roaring all;
    Unpacked block;
    for (std::size_t at = 0; at < blocks_.size(); ++at) {
        unpack(at, block);
        all.addMany(block.size, block.documents.data());
    }
    return all;
}

}  // namespace qdrantd::index
