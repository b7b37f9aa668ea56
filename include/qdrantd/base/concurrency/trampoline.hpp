// SPDX-License-Identifier: Apache-2.0
// Runs the steps of an asynchronous loop at constant stack depth. A reply may arrive before the
// call that requested it has returned, so starting the next step from a reply would recurse once
// per step. How to use: call run(step) to start the loop, and again from each reply that continues
// it. Thread safety: run() may be called from any thread; steps never overlap, and each step sees
// the writes that preceded its run(). Ownership: the caller keeps the trampoline alive during
// run().
#pragma once

#include <atomic>
#include <cstddef>

namespace qdrantd {

class Trampoline {
  public:
    /// Runs `step` now, or leaves it to the thread that is still inside the previous step.
    /// REQUIRES: every call passes an equivalent `step`.
    template <typename Step>
    void run(const Step& step) {
        if (pending_.fetch_add(1) != 0) return;
        do {
            step();
        } while (pending_.fetch_sub(1) != 1);
    }

  private:
    std::atomic<std::size_t> pending_{0};
};

}  // namespace qdrantd
