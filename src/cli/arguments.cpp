// SPDX-License-Identifier: Apache-2.0
// The only source of this module that includes CLI11.
#include "cli/arguments.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "cli/commands/backups.hpp"
#include "cli/commands/bench.hpp"
#include "cli/commands/collections.hpp"
#include "cli/commands/copy.hpp"
#include "cli/commands/doctor.hpp"
#include "cli/commands/drain.hpp"
#include "cli/commands/export.hpp"
#include "cli/commands/import.hpp"
#include "cli/commands/query.hpp"
#include "cli/commands/status.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

const std::vector<std::string> kDistances{"Cosine", "Dot", "Euclid", "Manhattan"};
/// Commands that delete or overwrite data, or change the membership of a cluster.
const std::vector<std::string> kDestructiveCommands{"delete", "copy", "import", "restore", "drain"};

/// Registers all commands. Parsing stores the selected command and its options in `parsed`.
class Commands {
  public:
    explicit Commands(ParsedArguments& parsed);

    CLI::App app{
        "Client commands of qdrantd. They connect to a running server, by default "
        "http://localhost:6333.",
        "qdrantd"};

  private:
    /// Adds a command with the global flags. `example` omits the leading `qdrantd`.
    CLI::App* add(CLI::App* parent, const std::string& name, const std::string& description,
                  const std::string& example);
    template <typename Options>
    void set_handler(CLI::App* command, const std::shared_ptr<Options>& options,
                     Result<int> (*run)(const Context&, const Options&)) {
        command->callback([this, options, run] {
            if (!parsed_.run)
                parsed_.run = [options, run](const Context& context) {
                    return run(context, *options);
                };
        });
    }

    void add_status();
    void add_doctor();
    void add_collections();
    void add_copy(CLI::App* collections);
    void add_import();
    void add_export();
    void add_query();
    void add_backup();
    void add_restore();
    void add_drain();
    void add_bench();
    void add_completion();

    ParsedArguments& parsed_;
};

CLI::App* Commands::add(CLI::App* parent, const std::string& name, const std::string& description,
                        const std::string& example) {
    auto* command = parent->add_subcommand(name, description);
    auto& server = parsed_.context.server;
    command->footer(fmt::format("Example:\n  qdrantd {}", example));
    command->add_option("--url", server.url, "URL of any peer; overrides QDRANTD_URL")
        ->type_name("URL")
        ->group("Server");
    command
        ->add_option(
            "--api-key-file", parsed_.api_key_file,
            "File containing the API key; overrides QDRANTD_API_KEY and QDRANT__SERVICE__API_KEY")
        ->type_name("PATH")
        ->group("Server");
    command
        ->add_option("--ca-file", server.ca_file,
                     "PEM file of CA certificates to trust; overrides QDRANTD_CA_FILE")
        ->type_name("PATH")
        ->group("Server");
    command->add_flag("--json", parsed_.context.json, "Print the result as JSON")->group("Server");
    if (std::count(kDestructiveCommands.begin(), kDestructiveCommands.end(), name) > 0)
        command->preparse_callback([this](std::size_t) { parsed_.destructive = true; });
    return command;
}

/// The environment supplies defaults before parsing, so that a flag always overrides it. CLI11's
/// envname() cannot do that here: every subcommand binds the same variable, and each one that was
/// not given the flag would overwrite it from the environment.
void default_from_environment(const char* variable, std::string& value) {
    const char* text = std::getenv(variable);
    if (text != nullptr && *text != '\0') value = text;
}

void add_filter(CLI::App* command, std::vector<std::string>& filter) {
    command
        ->add_option(
            "--filter", filter,
            "Conditions such as 'city=Berlin year>=2020', or a JSON filter; may be repeated")
        ->type_name("CONDITIONS")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
}

void Commands::add_status() {
    auto options = std::make_shared<StatusOptions>();
    auto* command = add(&app, "status", "Show cluster health, peers and collections", "status");
    command->add_flag("--all", options->all, "List all collections, not only the largest");
    set_handler(command, options, show_status);
}

void Commands::add_doctor() {
    auto options = std::make_shared<DoctorOptions>();
    auto* command = add(
        &app, "doctor",
        "Check for common problems and suggest fixes; exits with 1 if action is needed", "doctor");
    command
        ->add_option("--backup-hours", options->backup_age_hours_max,
                     "Maximum age of the newest backup, in hours")
        ->capture_default_str();
    set_handler(command, options, run_doctor);
}

void Commands::add_collections() {
    struct Nothing {};
    struct Named {
        std::string name;
    };
    auto* collections =
        add(&app, "collections", "List, show, create, delete and copy collections", "collections");
    collections->callback([this] {
        if (!parsed_.run) parsed_.run = list_collections;
    });
    auto* list = add(collections, "list", "List all collections (the default)", "collections list");
    set_handler<Nothing>(
        list, std::make_shared<Nothing>(),
        [](const Context& context, const Nothing&) { return list_collections(context); });

    auto named = std::make_shared<Named>();
    auto* show = add(collections, "show", "Show a collection's status, vectors and payload indexes",
                     "collections show books");
    show->add_option("NAME", named->name)->required();
    set_handler<Named>(show, named, [](const Context& context, const Named& options) {
        return show_collection(context, options.name);
    });

    auto create_options = std::make_shared<CreateOptions>();
    auto* create = add(collections, "create", "Create a collection",
                       "collections create books --size 384 --distance Cosine");
    create->add_option("NAME", create_options->name)->required();
    create->add_option("--size", create_options->size, "Vector dimensions");
    create->add_option("--distance", create_options->distance, "Distance metric")
        ->check(CLI::IsMember(kDistances))
        ->capture_default_str();
    create->add_option("--shards", create_options->shards, "Number of shards");
    create->add_option("--replicas", create_options->replicas, "Replication factor");
    create->add_option(
        "--config", create_options->config,
        "Body of the create request, as JSON or a file; overrides the other options");
    set_handler(create, create_options, create_collection);

    auto delete_options = std::make_shared<DeleteOptions>();
    auto* remove = add(collections, "delete", "Delete a collection with all its points",
                       "collections delete books");
    remove->add_option("NAME", delete_options->name)->required();
    remove->add_flag("--yes", delete_options->yes, "Do not ask for confirmation");
    set_handler(remove, delete_options, delete_collection);
    add_copy(collections);
}

void Commands::add_copy(CLI::App* collections) {
    auto options = std::make_shared<CopyOptions>();
    auto* copy = add(collections, "copy",
                     "Copy the configuration, payload indexes and points of collections from "
                     "another qdrantd or Qdrant server",
                     "collections copy books --from http://old-server:6333");
    copy->add_option("NAME", options->collections);
    copy->add_option("--from", options->from.url, "URL of the source server")
        ->required()
        ->type_name("URL");
    copy->add_option("--from-api-key-file", options->from_key_file,
                     "File containing the source's API key; overrides QDRANTD_SOURCE_API_KEY")
        ->type_name("PATH");
    copy->add_flag("--all", options->all, "Copy all collections");
    copy->add_option("--as", options->as, "Name of the target collection");
    copy->add_flag("--aliases", options->aliases, "Copy aliases too");
    copy->add_option("--shards", options->shards, "Number of shards (default: as in the source)");
    copy->add_option("--replicas", options->replicas,
                     "Replication factor (default: as in the source)");
    copy->add_option("--connections", options->connections, "Concurrent requests")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    set_handler(copy, options, copy_collections);
}

void add_input_options(CLI::App* command, InputHints& hints) {
    const auto option = [&](const char* name, auto& value, const char* description) {
        return command->add_option(name, value, description)->group("Input");
    };
    option("--id", hints.id, "Column or field that holds the point IDs");
    option("--first-id", hints.first_id, "Number records without an ID, starting at this value");
    option("--vector", hints.vector,
           "Column or field that holds the vectors; 'dim_*' reads one dimension per column");
    option("--text", hints.text, "Column or field of text for the server to embed");
    option("--model", hints.model, "Model that embeds --text")->capture_default_str();
    option("--vector-name", hints.vector_name, "Named vector of the collection to write to");
    option("--payload", hints.payload, "File with the payloads for a .npy file");
    option("--columns", hints.columns, "Column names for a CSV file without a header")
        ->delimiter(',')
        ->expected(1);
    option("--encoding", hints.encoding, "Text encoding, such as windows-1252 (default: detected)");
    command
        ->add_option_function<std::string>(
            "--separator",
            [&hints](const std::string& text) {
                hints.separator = text == "tab" || text == "\\t" ? '\t' : text.front();
            },
            "CSV separator, or `tab` (default: detected)")
        ->check([](const std::string& text) {
            const bool valid = text.size() == 1 || text == "tab" || text == "\\t";
            return valid ? std::string() : std::string("expected a single character or `tab`");
        })
        ->group("Input");
    command
        ->add_option_function<std::string>(
            "--decimal",
            [&hints](const std::string& separator) {
                hints.decimal =
                    separator == "comma" ? DecimalSeparator::kComma : DecimalSeparator::kPoint;
            },
            "Decimal separator, for ambiguous numbers such as 1,234")
        ->check(CLI::IsMember({"comma", "point"}))
        ->group("Input");
}

void Commands::add_import() {
    auto options = std::make_shared<ImportOptions>();
    options->hints.model = "qdrant/bm25";
    auto* command = add(&app, "import", "Import points from JSON Lines, CSV or NumPy files",
                        "import books books.csv --vector embedding");
    command
        ->add_option("COLLECTION", options->collection,
                     "Target collection; created if it does not exist")
        ->required();
    command->add_option("FILES", options->files, "Input files; `-` is standard input")->required();
    command
        ->add_option("--distance", options->distance,
                     "Distance metric, if the collection is created")
        ->check(CLI::IsMember(kDistances))
        ->capture_default_str();
    command
        ->add_option_function<std::string>(
            "--on-error",
            [options](const std::string& action) { options->skip_errors = action == "skip"; },
            "Whether to stop (default) at an invalid record, or to skip it")
        ->check(CLI::IsMember({"stop", "skip"}));
    command->add_flag("--from-start", options->from_start,
                      "Start from the first record instead of resuming an interrupted import");
    command->add_option("--batch", options->batch, "Maximum number of points per request")
        ->check(CLI::Range(1, 100'000))
        ->capture_default_str();
    command->add_option("--connections", options->connections, "Concurrent requests")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    add_input_options(command, options->hints);
    set_handler(command, options, import_files);
}

void Commands::add_export() {
    auto options = std::make_shared<ExportOptions>();
    auto* command = add(&app, "export", "Export points to a file that `import` can read",
                        "export books books.jsonl --filter 'year>=2020'");
    command->add_option("COLLECTION", options->collection)->required();
    command->add_option("FILE", options->file, "`.jsonl`, `.csv` or `.npy`; `-` is standard output")
        ->capture_default_str();
    command->add_option("--format", options->format, "Output format (default: by file extension)")
        ->check(CLI::IsMember({"jsonl", "csv", "npy"}));
    add_filter(command, options->filter);
    command->add_option("--using", options->using_vector, "Named vector to export, for .npy");
    command->add_flag("--without-vectors", options->without_vectors, "Omit the vectors");
    command->add_flag("--plain", options->plain, "Omit the begin and end markers");
    set_handler(command, options, export_points);
}

void Commands::add_query() {
    auto options = std::make_shared<QueryOptions>();
    auto* command =
        add(&app, "query", "Search for nearest neighbours, or list points that match a filter",
            "query books --id 17 --filter 'city=Berlin year>=2020'");
    command->add_option("COLLECTION", options->collection)->required();
    command->add_option("--id", options->id, "Search with the vector of this point");
    command->add_option("--vector", options->vector,
                        "Search with this vector: '0.1, 0.2, …', or a file (text, JSON, .npy)");
    command->add_option("--text", options->text, "Search with this text, which the server embeds");
    command->add_option("--model", options->model, "Model that embeds --text")
        ->capture_default_str();
    command->add_option("--using", options->using_vector, "Named vector to search");
    add_filter(command, options->filter);
    command->add_option("--limit", options->limit, "Number of results")->capture_default_str();
    command->add_flag("--explain", options->explain,
                      "Show the query profile and any missing payload indexes");
    command->add_flag("--with-vectors", options->with_vectors, "Include the vectors");
    set_handler(command, options, run_query);
}

void Commands::add_backup() {
    struct Named {
        std::string name = "latest";
        bool yes = false;
    };
    auto* backup = add(&app, "backup", "Back up the cluster, or manage backups", "backup");
    auto collections = std::make_shared<std::vector<std::string>>();
    auto* collection_flag = backup->add_option("--collection", *collections,
                                               "Back up only this collection; may be repeated");
    collection_flag->expected(1)->take_all()->allow_extra_args(false);
    backup->callback([this, collections] {
        if (parsed_.run) return;
        parsed_.run = [collections](const Context& context) {
            return create_backup(context, *collections);
        };
    });
    auto* list = add(backup, "list", "List backups, newest first", "backup list");
    auto named = std::make_shared<Named>();
    set_handler<Named>(list, named,
                       [](const Context& context, const Named&) { return list_backups(context); });
    auto* verify =
        add(backup, "verify", "Verify the checksums of a backup", "backup verify latest");
    verify->add_option("NAME", named->name)->capture_default_str();
    set_handler<Named>(verify, named, [](const Context& context, const Named& options) {
        return verify_backup(context, options.name);
    });
    auto* remove = add(backup, "delete", "Delete a backup", "backup delete NAME");
    remove->add_option("NAME", named->name)->required();
    remove->add_flag("--yes", named->yes, "Do not ask for confirmation");
    set_handler<Named>(remove, named, [](const Context& context, const Named& options) {
        return delete_backup(context, options.name, options.yes);
    });
    for (auto* command : {list, verify, remove})
        command->excludes(collection_flag);
}

void Commands::add_restore() {
    auto options = std::make_shared<RestoreOptions>();
    auto* command = add(&app, "restore", "Restore collections from a backup",
                        "restore latest --collection books --rename books=books_of_monday");
    command->add_option("NAME", options->name)->capture_default_str();
    command
        ->add_option("--collection", options->collections,
                     "Restore only this collection; may be repeated")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    command->add_option("--rename", options->rename, "OLD=NEW; may be repeated")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    command->add_flag("--overwrite", options->overwrite, "Replace existing collections");
    set_handler(command, options, restore_backup);
}

void Commands::add_drain() {
    auto options = std::make_shared<DrainOptions>();
    auto* command = add(&app, "drain", "Move all replicas off a peer before removing it",
                        "drain 10.0.0.3 --remove");
    command->add_option("PEER", options->peer, "Peer ID, or a unique part of its address")
        ->required();
    command->add_flag("--remove", options->remove,
                      "Remove the peer from the cluster once it is empty");
    command->add_flag("--no-wait", options->no_wait, "Start the drain without waiting for it");
    command->add_flag("--stop", options->stop, "Cancel a drain");
    set_handler(command, options, drain_peer);
}

void Commands::add_bench() {
    auto options = std::make_shared<BenchOptions>();
    auto* command = add(&app, "bench", "Measure search and upload throughput, latency and recall",
                        "bench books --seconds 10 --clients 8");
    command->add_option("COLLECTION", options->collection,
                        "Collection to search (read-only); if omitted, generated points are "
                        "uploaded to a temporary collection");
    command->add_option("--seconds", options->seconds, "Duration of the search phase")
        ->capture_default_str();
    command->add_option("--clients", options->clients, "Concurrent clients")
        ->check(CLI::Range(1, 1024))
        ->capture_default_str();
    command->add_option("--limit", options->limit, "Results per search")->capture_default_str();
    command->add_option("--ef", options->ef, "hnsw_ef of the searches (default: the server's)");
    command->add_option("--queries", options->queries,
                        "NumPy file of query vectors (default: sampled from the collection)");
    command->add_option("--using", options->using_vector, "Named vector to search");
    add_filter(command, options->filter);
    command->add_option("--points", options->points, "Number of points to generate")
        ->capture_default_str();
    command->add_option("--size", options->size, "Dimensions of the generated vectors")
        ->check(CLI::Range(1, 65'536))
        ->capture_default_str();
    set_handler(command, options, run_bench);
}

void Commands::add_completion() {
    auto shell = std::make_shared<std::string>("bash");
    auto* command = app.add_subcommand("completion", "Print a shell completion script");
    command->footer("Example:\n  source <(qdrantd completion bash)");
    command->add_option("SHELL", *shell)->check(CLI::IsMember({"bash", "zsh", "fish"}))->required();
    set_handler<std::string>(
        command, shell, [](const Context&, const std::string& name) -> Result<int> {
            QD_ASSIGN(const auto script, completion_script(name, command_specs()));
            print(script);
            return kDone;
        });
}

Commands::Commands(ParsedArguments& parsed) : parsed_(parsed) {
    app.require_subcommand(1);
    add_status();
    add_doctor();
    add_collections();
    add_import();
    add_export();
    add_query();
    add_backup();
    add_restore();
    add_drain();
    add_bench();
    add_completion();
}

void append_specs(CLI::App* parent, const std::string& prefix, std::vector<CommandSpec>& specs) {
    for (auto* command : parent->get_subcommands([](CLI::App*) { return true; })) {
        CommandSpec spec{prefix + command->get_name(), command->get_description(), {}};
        for (const auto* option : command->get_options()) {
            if (option->get_lnames().empty()) continue;
            spec.flags.push_back({"--" + option->get_lnames().front(), option->get_description(),
                                  option->get_items_expected_max() > 0});
        }
        const auto name = spec.name;
        specs.push_back(std::move(spec));
        append_specs(command, name + " ", specs);
    }
}

}  // namespace

ParsedArguments parse_arguments(const std::vector<std::string>& arguments) {
    ParsedArguments parsed;
    default_from_environment("QDRANTD_URL", parsed.context.server.url);
    default_from_environment("QDRANTD_CA_FILE", parsed.context.server.ca_file);
    Commands commands(parsed);
    try {
        // CLI11 expects the arguments in reverse order.
        commands.app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
    } catch (const CLI::ParseError& error) {
        std::ostringstream out;
        std::ostringstream err;
        parsed.exit_status = commands.app.exit(error, out, err) == 0 ? kDone : kBadCommandLine;
        parsed.out = out.str();
        parsed.err = err.str();
    }
    return parsed;
}

std::vector<CommandSpec> command_specs() {
    ParsedArguments parsed;
    Commands commands(parsed);
    std::vector<CommandSpec> specs;
    append_specs(&commands.app, "", specs);
    return specs;
}

}  // namespace qdrantd::cli
