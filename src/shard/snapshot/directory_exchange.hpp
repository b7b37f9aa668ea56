// SPDX-License-Identifier: Apache-2.0
// Staged folders take the places of folders in one parent: all of them or none, whatever fails or
// crashes. How to use: exchange_directories() while nothing is open in the places; undo_exchanges() on
// start, before anything in the parent is opened. How it works: the staged folders are marked and
// moved into `<parent>/exchange-<token>`, a record there lists them, each changes places with the
// old one, and removing the record is the moment from which the new ones count. As long as the
// record is there a start puts the old ones back; they are removed after it. Thread safety: free
// functions; one at a time for a place. Ownership: takes the staged folders. Errors: kIo,
// kInsufficientStorage, kChecksum (a damaged record); kUnsupported where the file system cannot
// exchange two folders. Format: docs/formats/snapshot.md.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

struct ExchangeOutcome {
    Status status;
    /// After an error: the disk refused to put the old ones back, too. Neither may be opened, until
    /// undo_exchanges() on the next start.
    bool rollback_failed = false;
};

/// By name of the place in `parent`: the folder that is to be there, on the same file system.
using StagedDirectories = std::map<std::string, std::string>;

/// An empty place is fine. `agree` is asked when all have changed places and that could still be
/// undone; its error undoes it. After an error that is not in doubt the old ones are where they
/// were.
ExchangeOutcome exchange_directories(const std::string& parent, const StagedDirectories& staged,
                                 const std::function<Status()>& agree = {});
/// Fine when the parent is not there.
Status undo_exchanges(const std::string& parent);

}  // namespace qdrantd::shard
