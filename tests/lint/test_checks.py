# SPDX-License-Identifier: Apache-2.0
"""Each check of `./dev lint` reports a deliberate violation and accepts valid code."""

import json
import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).parent))

import check_compile  # noqa: E402
import check_docs  # noqa: E402
import check_layers  # noqa: E402
import check_scripts  # noqa: E402
import check_text  # noqa: E402
import check_tidy  # noqa: E402
import ledger  # noqa: E402
from sources import Tree  # noqa: E402

SPDX = "// SPDX-License-Identifier: Apache-2.0\n"
LAYERS = 'set(QD_LAYERS\n  "0|base|"\n  "1|storage|base"\n  "2|vector|base"\n  "8|api/rest|base vector"\n)\n'


@pytest.fixture
def make_tree(tmp_path):
    """Writes files into an empty tree and returns it."""

    def write(files: dict[str, str]) -> Tree:
        for name, text in ({"cmake/Layers.cmake": "# " + SPDX[3:] + LAYERS} | files).items():
            path = tmp_path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        return Tree(tmp_path, sorted(str(p.relative_to(tmp_path)) for p in tmp_path.rglob("*") if p.is_file()))

    return write


def texts(findings) -> str:
    return "\n".join(str(finding) for finding in findings)


@pytest.mark.parametrize("name, line, wanted", [
    ("src/storage/a.cpp", "#include <qdrantd/vector/x.hpp>", "storage may not include vector"),
    ("src/vector/a.cpp", "#include <qdrantd/storage/x.hpp>", "vector may not include storage"),
    ("src/api/rest/a.cpp", '#include "vector/inside.hpp"', "private header of vector"),
    ("src/vector/a.cpp", "#include <rocksdb/db.h>", "may be included only by storage"),
    ("src/storage/a.cpp", "#include <boost/asio.hpp>", "Asio is allowed only in layer 7"),
    ("src/vector/a.cpp", "#include <boost/beast.hpp>", "may be included only by net"),
    ("include/qdrantd/base/a.hpp", "#include <nlohmann/json.hpp>", "in a public header"),
    ("src/vector/a.cpp", '#include "tests/support/x.hpp"', "only tests may include tests/"),
    ("src/nowhere/a.cpp", "#include <vector>", "belongs to no module"),
])
def test_layers_reports_violation(make_tree, name, line, wanted):
    assert wanted in texts(check_layers.check(make_tree({name: SPDX + line + "\n"})))


def test_layers_accepts_allowed_includes(make_tree):
    tree = make_tree({"src/api/rest/a.cpp": SPDX + '#include <qdrantd/vector/x.hpp>\n#include "api/rest/b.hpp"\n'
                                               "#include <boost/beast.hpp>\n",
                  "src/vector/a_test.cpp": SPDX + '#include "tests/support/x.hpp"\n#include <vector>\n'})
    assert check_layers.check(tree) == []


def test_layers_reports_upward_dependency(make_tree):
    tree = make_tree({"cmake/Layers.cmake": 'set(QD_LAYERS\n  "0|base|storage"\n  "1|storage|base"\n)\n'})
    assert "only lower layers" in texts(check_layers.check(tree))


def test_layers_reports_second_source_of_a_confined_library(make_tree):
    tree = make_tree({"cmake/Layers.cmake": 'set(QD_LAYERS\n  "9|server|"\n)\n',
                  "src/server/a.cpp": SPDX + "#include <yaml-cpp/yaml.h>\n",
                  "src/server/b.cpp": SPDX + "#include <yaml-cpp/yaml.h>\n"})
    assert "by only one source" in texts(check_layers.check(tree))


@pytest.mark.parametrize("name, text, wanted", [
    ("src/storage/a.cpp", "int a;\n", "no 'SPDX"),
    ("src/storage/a.cpp", SPDX + "int a;\n" * 800, "801 lines"),
    ("include/qdrantd/storage/a.hpp", SPDX + "#pragma once\n" + "int a;\n" * 250, "252 lines"),
    ("src/storage/a.hpp", SPDX + "int a;\n", "no #pragma once"),
    ("src/storage/string_utils.cpp", SPDX + "int a;\n", "is too generic"),
    ("src/storage/a.cpp", SPDX + "int a;  // TO" + "DO later\n", "unfinished"),
    ("src/storage/a.cpp", SPDX + 'auto p = "/ro' + 'ot/x";\n', "machine-specific path"),
    ("src/storage/a_test.cpp", SPDX + "std::this_thread::sleep_" + "for(x);\n", "a test sleeps"),
    ("tests/api/test_a.py", "# " + SPDX[3:] + "time.sl" + "eep(1)\n", "a test sleeps"),
    ("src/storage/a.cpp", SPDX + "__builtin_pre" + "fetch(a);\n", "the compiler may drop"),
    ("src/storage/a.cpp", SPDX + "int a;", "no newline"),
])
def test_text_reports_violation(make_tree, name, text, wanted):
    assert wanted in texts(check_text.check(make_tree({name: text})))


def test_text_accepts_valid_files(make_tree):
    tree = make_tree({"src/storage/a.cpp": SPDX + "int a;\n" * 799,
                  "include/qdrantd/storage/a.hpp": SPDX + "#pragma once\nint a;\n"})
    assert check_text.check(tree) == []


@pytest.mark.parametrize("code", [
    'if (error.message.find("full") != npos) retry();',
    'if (result.error()\n        .message\n        .starts_with(kPrefix)) retry();',
    'if (failure->message == "full") retry();',
    "if (kFull != result.error().message) retry();",
    "const bool gone = last_error_.find(kRefused) != npos;",
    'const bool gone = status.error_message().ends_with("refused");',
    'const bool gone = describe(result.error()).contains("refused");',
    "const std::string_view text = error.message;",
    "std::from_chars(error.message.data(), end, peer);",
])
def test_text_reports_inspection_of_error_messages(make_tree, code):
    names = ["src/storage/a.cpp", "src/storage/a_test.cpp", *check_text.MAY_INSPECT_MESSAGES]
    findings = check_text.check(make_tree({name: SPDX + code + "\n" for name in names}))
    assert [finding.path for finding in findings] == ["src/storage/a.cpp"]
    assert "inspects the text of an error" in texts(findings)


@pytest.mark.parametrize("code", [
    "if (error.reason == ErrorReason::kNotSent) retry();",
    'log_warn("storage", "failed", "error={:?}", error.message);',
    'error.message += " (service.host)";',
    "if (asked.message.kind != kAppend || from == asked.message.from) return;",
    "// Do not call error.message.find() here.",
])
def test_text_accepts_other_uses_of_messages(make_tree, code):
    assert check_text.check(make_tree({"src/storage/a.cpp": SPDX + code + "\n"})) == []


def test_files_that_may_inspect_messages_exist():
    root = pathlib.Path(__file__).parents[2]
    assert [name for name in check_text.MAY_INSPECT_MESSAGES if not (root / name).is_file()] == []


DOCS = {
    "README.md": "[a](docs/ARCHITECTURE.md)\n",
    "docs/ARCHITECTURE.md": "<!-- modules:begin -->\n| layer | module | may use |\n|---:|---|---|\n"
                            "| 1 | `storage` | `base` |\n<!-- modules:end -->\n",
    "docs/CHANGELOG.md": "x\n",
    "docs/decisions/README.md": "[one](0001-one.md)\n",
    "docs/decisions/0001-one.md": "x\n",
    "tests/README.md": "`tests/api/`\n",
    "tests/api/test_a.py": "\n",
    "src/storage/CMakeLists.txt": "\n",
}


def test_docs_pass_when_complete(make_tree):
    assert check_docs.check(make_tree(DOCS)) == []


@pytest.mark.parametrize("change, wanted", [
    ({"README.md": "[a](gone.md)\n"}, "dead link gone.md"),
    ({"docs/decisions/0003-two.md": "x\n"}, "consecutive from 1"),
    ({"docs/decisions/0002-two.md": "x\n"}, "does not list docs/decisions/0002-two.md"),
    ({"docs/formats/log.md": "x\n"}, "docs/formats/README.md: missing"),
    ({"tests/crash/test_b.py": "\n"}, "does not mention tests/crash"),
    ({"src/vector/CMakeLists.txt": "\n"}, "differs from cmake/Layers.cmake"),
])
def test_docs_reports_violation(make_tree, change, wanted):
    assert wanted in texts(check_docs.check(make_tree(DOCS | change)))


EVENTS = DOCS | {
    "src/storage/a.cpp": """
        log_warn("store", full ? "disk_full" : "disk_free", "path={}, {}", f(a, ')'), b);
        log_error(
            "store", "shard_failed", "");
        log_warn("daemon", fmt::format("In recovery mode: {}", text), "");
        log_at(over ? LogLevel::kWarn : LogLevel::kInfo, "cluster", over ? "over_quota" : "within_quota", "");
        log_at(level, "p2p", "peer_lost", "");
        log_at(LogLevel::kDebug, "p2p", "peer_found", "");
        log_at(level, "daemon", note.text, "");
        log_info("store", "opened", "");  // not log_warn("store", "commented", "")
    """,
    "src/storage/a_test.cpp": 'log_warn("test", "only_in_a_test", "");\n',
    check_docs.TROUBLESHOOTING: "| `disk_full`, `disk_free`, `In recovery mode`, `over_quota`, `peer_lost` | W | See `other` |\n"
                                "| `shard_failed` | E | x |\n| `GET /cluster` | x |\n",
}


def test_docs_pass_when_every_log_event_is_listed(make_tree):
    assert check_docs.check(make_tree(EVENTS)) == []


@pytest.mark.parametrize("change, wanted", [
    ({"src/storage/b.cpp": '\nlog_warn("store", "new_event", "");\n'}, "src/storage/b.cpp:2: the log event new_event is not listed"),
    ({"src/storage/b.cpp": 'log_at(level, "p2p", open ? "peer_lost" : "peer_away", "");\n'}, "the log event peer_away is not listed"),
    ({"src/storage/b.cpp": 'log_warn("store", "shard_failed", "");\n'}, "troubleshooting.md:2: the level must be W, E"),
    ({"src/storage/a.cpp": 'log_info("store", "shard_failed", "");\n'}, "no warning or error named shard_failed"),
])
def test_docs_reports_log_event_that_differs(make_tree, change, wanted):
    assert wanted in texts(check_docs.check(make_tree(EVENTS | change)))


def test_format_reports_bad_layout(make_tree):
    tree = make_tree({"src/storage/a.cpp": SPDX + "int   a  ;\n", ".clang-format": "BasedOnStyle: Google\n"})
    assert "clang-format" in texts(check_compile.check_format(tree, 1))


def make_build_tree(make_tree, files):
    """A tree with the project's rules, in which each source is a translation unit."""
    rules = pathlib.Path(__file__).resolve().parents[2] / ".clang-tidy"
    tree = make_tree({".clang-tidy": rules.read_text()} | files)
    entries = [{"directory": str(tree.root), "file": str(tree.root / name),
                "command": f"{check_compile.COMPILER} -std=c++20 -I{tree.root}/include -o a.o -c {tree.root / name}"}
               for name in tree.files if name.endswith(".cpp")]
    database = tree.root / check_tidy.BUILD / "compile_commands.json"
    database.parent.mkdir(parents=True, exist_ok=True)
    database.write_text(json.dumps(entries))
    return tree


def tidy(tree):
    return check_tidy.check(tree, 1, list)


def test_headers_reports_header_that_is_not_self_contained(make_tree):
    tree = make_tree({"include/qdrantd/storage/good.hpp": "#pragma once\nstruct Good {};\n",
                  "include/qdrantd/storage/bad.hpp": "#pragma once\nGood make();\n"})
    assert [finding.path for finding in check_compile.check_headers(tree, 1)] == ["include/qdrantd/storage/bad.hpp"]


def test_tidy_reports_a_bad_name_on_every_run(make_tree):
    tree = make_build_tree(make_tree, {"src/storage/good.cpp": "int good_name() { return 1; }\n",
                               "src/storage/bad.cpp": "int BadName() { return 1; }\n"})
    for _ in range(2):
        findings = tidy(tree)
        assert {finding.path for finding in findings} == {"src/storage/bad.cpp"}
        assert "BadName" in texts(findings)


def test_tidy_checks_a_file_again_only_after_it_or_the_rules_changed(make_tree):
    files = {"src/storage/a.hpp": "#pragma once\nint good_name();\n", "src/storage/a.cpp": '#include "a.hpp"\n'}
    assert tidy(make_build_tree(make_tree, files)) == []
    assert check_tidy.check(make_build_tree(make_tree, files), 1, lambda: pytest.fail("nothing has changed")) == []
    rules = "Checks: '-*,modernize-use-trailing-return-type'\nHeaderFilterRegex: src\n"
    assert "trailing return type" in texts(tidy(make_build_tree(make_tree, files | {".clang-tidy": rules})))
    assert tidy(make_build_tree(make_tree, files)) == []
    assert "BadName" in texts(tidy(make_build_tree(make_tree, files | {"src/storage/a.hpp": "#pragma once\nint BadName();\n"})))


def test_tidy_checks_sources_that_cannot_share_a_translation_unit(make_tree):
    tree = make_build_tree(make_tree, {"src/storage/a.cpp": "namespace {\nint same() { return 1; }\n}\n#define QD_B 1\n",
                               "src/storage/b.cpp": "namespace {\nint same() { return 2; }\n}\nint BadName();\n",
                               "src/storage/c.cpp": "#ifdef QD_B\n#error a clash that names do not show\n#endif\nint WorseName();\n"})
    assert [finding.path for finding in tidy(tree)] == ["src/storage/b.cpp", "src/storage/c.cpp"]
    assert "WorseName" in texts(tidy(tree))


def test_tidy_does_not_pass_what_it_could_not_check(make_tree):
    tree = make_build_tree(make_tree, {"src/storage/unused.hpp": "#pragma once\n", "src/storage/used.hpp": "#pragma once\n",
                               "src/storage/broken.cpp": '#include "missing.hpp"\n#include "used.hpp"\n'})
    assert {finding.path for finding in tidy(tree)} == {"src/storage/unused.hpp", "src/storage/broken.cpp"}
    assert (tree.root / ledger.LEDGER).read_text() == ""


def test_python_reports_undefined_name(make_tree):
    tree = make_tree({"tests/a.py": "print(nothing)\n", "tests/b.py": "import os\nprint(os.name)\n"})
    assert texts(check_scripts.check_python(tree)).startswith("tests/a.py:1: F821")


def test_types_reports_wrong_type(make_tree):
    settings = pathlib.Path(__file__).with_name("mypy.ini").read_text()
    tree = make_tree({"tests/lint/mypy.ini": settings, "tests/a.py": "def half(n: int) -> int:\n    return n / 2\n"})
    assert texts(check_scripts.check_types(tree)).startswith("tests/a.py:2: Incompatible return value")
    assert "src/b.py:1: Incompatible types" in texts(check_scripts.check_types(make_tree({"src/b.py": "name: str = 1\n"})))


def test_shell_reports_missing_quotes(make_tree):
    tree = make_tree({"a.sh": "#!/bin/sh\nrm -r $1\n", "b.sh": '#!/bin/sh\nrm -r "$1"\n'})
    assert "a.sh:2" in texts(check_scripts.check_shell(tree)) and "b.sh" not in texts(check_scripts.check_shell(tree))


def test_tool_failure_is_a_finding(make_tree):
    assert "mypy.ini" in texts(check_scripts.check_types(make_tree({"tests/a.py": ""})))
