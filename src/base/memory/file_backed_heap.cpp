// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/file_backed_heap.hpp>

#include <atomic>

namespace qdrantd {

namespace {
std::atomic<bool> has_files{false};
}  // namespace

bool FileBackedHeap::is_open() { return has_files.load(std::memory_order_relaxed); }
void FileBackedHeap::set_open(bool open) { has_files.store(open); }

}  // namespace qdrantd
