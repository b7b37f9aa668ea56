// SPDX-License-Identifier: Apache-2.0
// Replaces several directories of one parent with staged ones, atomically across failures and
// crashes.
//
// The staged directories are marked and moved into `<parent>/exchange-<token>`, where a record
// lists them. Each is then swapped with its target. Removing the record is the commit point: while
// it exists, a restart rolls the swap back. The old directories are deleted afterwards.
//
// Usage: call exchange_directories() while the targets are closed, and undo_exchanges() at
// start-up, before anything in the parent is opened.
// Thread safety: at most one call at a time per target.
// Ownership: takes the staged directories.
// Errors: kIo, kInsufficientStorage, kChecksum for a corrupt record, and kUnsupported if the file
// system cannot exchange directories.
// Format: docs/formats/snapshot.md.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

struct ExchangeOutcome {
    Status status;
    /// The rollback after an error failed too. The targets must not be opened until
    /// undo_exchanges() has run at the next start.
    bool rollback_failed = false;
};

/// Maps the name of each target in `parent` to its staged directory on the same file system.
using StagedDirectories = std::map<std::string, std::string>;

/// A target need not exist. `confirm` is called after all swaps and before the commit, and its
/// error rolls them back. After an error, the old directories are in place unless
/// `rollback_failed`.
ExchangeOutcome exchange_directories(const std::string& parent, const StagedDirectories& staged,
                                     const std::function<Status()>& confirm = {});
/// Succeeds if `parent` does not exist.
Status undo_exchanges(const std::string& parent);

}  // namespace qdrantd::shard
