// SPDX-License-Identifier: Apache-2.0
// Memory in files, for structures of small pieces that nobody wants to keep in RAM: the system may
// write it out and read it again as it needs room. How to use: the program calls open() once; a
// FileBackedHeap::Scope then lets everything that its thread makes with `new` lie there. It is freed as
// all memory is, by any thread. Without open(), or where the disk has no room, it is ordinary
// memory. What C libraries allocate, such as Roaring's bitmaps, stays ordinary, too. Thread safety:
// all. Ownership: the files have no names and go with the process. Source: docs/decisions/0028.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

class FileBackedHeap {
  public:
    class Scope {
      public:
        explicit Scope(bool wanted) : previous_(file_backed) { file_backed = file_backed || wanted; }
        ~Scope() { file_backed = previous_; }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;

      private:
        const bool previous_;
    };

    /// Of this thread, now.
    [[nodiscard]] static bool wanted() { return file_backed; }
    /// Whether there is any.
    [[nodiscard]] static bool is_open();
    /// Told by the program's allocator.
    static void set_open(bool open);

  private:
    static inline thread_local constinit bool file_backed = false;
};

}  // namespace qdrantd
