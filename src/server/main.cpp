// SPDX-License-Identifier: Apache-2.0
#include <cstdio>
#include <filesystem>

#include <qdrantd/cli/run.hpp>

#include "server/build_commit.hpp"
#include "server/config/command_line.hpp"
#include "server/config/config_tree.hpp"
#include "server/config/settings.hpp"
#include "server/process/allocation.hpp"
#include "server/wiring.hpp"

// jemalloc reads this configuration. Freed memory returns to the operating system within ten
// seconds, even if no thread allocates, so a huge request does not keep the process large. The
// delay matters under load, where the memory is reused at once and page faults are expensive.
extern "C" const char* malloc_conf;
const char* malloc_conf = "background_thread:true,dirty_decay_ms:10000,muzzy_decay_ms:0";

int main(int argc, char** argv) {
    if (argc > 1 && qdrantd::cli::is_command(argv[1]))
        return qdrantd::cli::run_command({argv + 1, argv + argc});
    const auto environment = qdrantd::process_environment();
    const auto parsed = qdrantd::parse_command_line({argv + 1, argv + argc}, environment);
    std::fputs(parsed.out.c_str(), stdout);
    std::fputs(parsed.err.c_str(), stderr);
    if (parsed.exit_status) return *parsed.exit_status;

    const auto loaded =
        qdrantd::load_settings(parsed.options, environment, std::filesystem::current_path());
    if (!loaded.ok()) {
        std::fprintf(stderr, "Error: %s\n", loaded.error().message.c_str());
        return 1;
    }
    qdrantd::metrics::set_allocator_reader(qdrantd::allocator_statistics);
    return qdrantd::serve(*loaded, qdrantd::open_file_backed_heap, qdrantd::purge_allocator,
                          qdrantd::build_commit());
}
