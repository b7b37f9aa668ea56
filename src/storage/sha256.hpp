// SPDX-License-Identifier: Apache-2.0
// Incremental SHA-256 (FIPS 180-4), using OpenSSL.
// Thread safety: not thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace qdrantd::storage {

class Sha256 {
  public:
    Sha256();
    ~Sha256();
    Sha256(const Sha256&) = delete;
    Sha256& operator=(const Sha256&) = delete;

    void add(std::string_view bytes);
    /// Returns 64 lower-case hex digits. Call it only once.
    std::string finish();

  private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace qdrantd::storage
