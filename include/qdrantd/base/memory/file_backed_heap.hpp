// SPDX-License-Identifier: Apache-2.0
// A file-backed heap for structures of many small allocations that need not stay in RAM. The kernel
// may page it out under memory pressure. See decision 0028.
// Usage: the program's allocator opens the heap once. Within a FileBackedHeap::Scope, everything
// that the thread allocates with `new` comes from it, and any thread frees it as usual. Ordinary
// memory is used if the heap is not open or the disk is full, and for allocations by C libraries
// such as Roaring.
// Thread safety: thread-safe.
// Ownership: the files are anonymous and disappear with the process.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

class FileBackedHeap {
  public:
    class Scope {
      public:
        explicit Scope(bool enable) : previous_(file_backed) {
            file_backed = file_backed || enable;
        }
        ~Scope() { file_backed = previous_; }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;

      private:
        const bool previous_;
    };

    /// Returns whether the calling thread is inside an active Scope.
    [[nodiscard]] static bool is_enabled() { return file_backed; }
    [[nodiscard]] static bool is_open();
    /// Called by the program's allocator.
    static void set_open(bool open);

  private:
    static inline thread_local constinit bool file_backed = false;
};

}  // namespace qdrantd
