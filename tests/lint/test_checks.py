# SPDX-License-Identifier: Apache-2.0
"""Each check of `./dev lint` finds a planted mistake and passes what is right."""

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
def plant(tmp_path):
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
    ("src/vector/a.cpp", "#include <rocksdb/db.h>", "belongs behind storage"),
    ("src/storage/a.cpp", "#include <boost/asio.hpp>", "Asio is for floor 7"),
    ("src/vector/a.cpp", "#include <boost/beast.hpp>", "belongs behind net"),
    ("include/qdrantd/base/a.hpp", "#include <nlohmann/json.hpp>", "in a public header"),
    ("src/vector/a.cpp", '#include "tests/support/x.hpp"', "only tests include tests/"),
    ("src/nowhere/a.cpp", "#include <vector>", "belongs to no module"),
])
def test_layers_finds(plant, name, line, wanted):
    assert wanted in texts(check_layers.check(plant({name: SPDX + line + "\n"})))


def test_layers_passes_what_is_allowed(plant):
    tree = plant({"src/api/rest/a.cpp": SPDX + '#include <qdrantd/vector/x.hpp>\n#include "api/rest/b.hpp"\n'
                                               "#include <boost/beast.hpp>\n",
                  "src/vector/a_test.cpp": SPDX + '#include "tests/support/x.hpp"\n#include <vector>\n'})
    assert check_layers.check(tree) == []


def test_layers_finds_upward_use(plant):
    tree = plant({"cmake/Layers.cmake": 'set(QD_LAYERS\n  "0|base|storage"\n  "1|storage|base"\n)\n'})
    assert "only lower floors" in texts(check_layers.check(tree))


def test_layers_finds_second_source_of_a_confined_library(plant):
    tree = plant({"cmake/Layers.cmake": 'set(QD_LAYERS\n  "9|server|"\n)\n',
                  "src/server/a.cpp": SPDX + "#include <yaml-cpp/yaml.h>\n",
                  "src/server/b.cpp": SPDX + "#include <yaml-cpp/yaml.h>\n"})
    assert "behind one source" in texts(check_layers.check(tree))


@pytest.mark.parametrize("name, text, wanted", [
    ("src/storage/a.cpp", "int a;\n", "no 'SPDX"),
    ("src/storage/a.cpp", SPDX + "int a;\n" * 800, "801 lines"),
    ("include/qdrantd/storage/a.hpp", SPDX + "#pragma once\n" + "int a;\n" * 250, "252 lines"),
    ("src/storage/a.hpp", SPDX + "int a;\n", "no #pragma once"),
    ("src/storage/string_utils.cpp", SPDX + "int a;\n", "says nothing"),
    ("src/storage/a.cpp", SPDX + "int a;  // TO" + "DO later\n", "unfinished"),
    ("src/storage/a.cpp", SPDX + 'auto p = "/ro' + 'ot/x";\n', "path of one machine"),
    ("src/storage/a_test.cpp", SPDX + "std::this_thread::sleep_" + "for(x);\n", "a test sleeps"),
    ("tests/api/test_a.py", "# " + SPDX[3:] + "time.sl" + "eep(1)\n", "a test sleeps"),
    ("src/storage/a.cpp", SPDX + "__builtin_pre" + "fetch(a);\n", "the compiler may leave out"),
    ("src/storage/a.cpp", SPDX + "int a;", "no line end"),
])
def test_text_finds(plant, name, text, wanted):
    assert wanted in texts(check_text.check(plant({name: text})))


def test_text_passes_what_is_right(plant):
    tree = plant({"src/storage/a.cpp": SPDX + "int a;\n" * 799,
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
def test_text_finds_inspection_of_error_messages(plant, code):
    names = ["src/storage/a.cpp", "src/storage/a_test.cpp", *check_text.MAY_INSPECT_MESSAGES]
    findings = check_text.check(plant({name: SPDX + code + "\n" for name in names}))
    assert [finding.path for finding in findings] == ["src/storage/a.cpp"]
    assert "inspects the text of an error" in texts(findings)


@pytest.mark.parametrize("code", [
    "if (error.reason == ErrorReason::kNotSent) retry();",
    'log_warn("storage", "failed", "error={:?}", error.message);',
    'error.message += " (service.host)";',
    "if (asked.message.kind != kAppend || from == asked.message.from) return;",
    "// Do not call error.message.find() here.",
])
def test_text_passes_other_uses_of_messages(plant, code):
    assert check_text.check(plant({"src/storage/a.cpp": SPDX + code + "\n"})) == []


def test_files_that_may_inspect_messages_exist():
    root = pathlib.Path(__file__).parents[2]
    assert [name for name in check_text.MAY_INSPECT_MESSAGES if not (root / name).is_file()] == []


DOCS = {
    "README.md": "[a](docs/ARCHITECTURE.md)\n",
    "docs/ARCHITECTURE.md": "<!-- modules:begin -->\n| floor | module | may use |\n|---:|---|---|\n"
                            "| 1 | `storage` | `base` |\n<!-- modules:end -->\n",
    "docs/CHANGELOG.md": "x\n",
    "docs/decisions/README.md": "[one](0001-one.md)\n",
    "docs/decisions/0001-one.md": "x\n",
    "tests/README.md": "`tests/api/`\n",
    "tests/api/test_a.py": "\n",
    "src/storage/CMakeLists.txt": "\n",
}


def test_docs_pass_when_complete(plant):
    assert check_docs.check(plant(DOCS)) == []


@pytest.mark.parametrize("change, wanted", [
    ({"README.md": "[a](gone.md)\n"}, "dead link gone.md"),
    ({"docs/decisions/0003-two.md": "x\n"}, "without gap"),
    ({"docs/decisions/0002-two.md": "x\n"}, "does not list docs/decisions/0002-two.md"),
    ({"docs/formats/log.md": "x\n"}, "docs/formats/README.md: missing"),
    ({"tests/crash/test_b.py": "\n"}, "does not name tests/crash"),
    ({"src/vector/CMakeLists.txt": "\n"}, "differs from cmake/Layers.cmake"),
])
def test_docs_finds(plant, change, wanted):
    assert wanted in texts(check_docs.check(plant(DOCS | change)))


def test_format_finds_bad_layout(plant):
    tree = plant({"src/storage/a.cpp": SPDX + "int   a  ;\n", ".clang-format": "BasedOnStyle: Google\n"})
    assert "clang-format" in texts(check_compile.check_format(tree, 1))


def plant_build(plant, files):
    """A tree with the project's rules, in which each source is a translation unit."""
    rules = pathlib.Path(__file__).resolve().parents[2] / ".clang-tidy"
    tree = plant({".clang-tidy": rules.read_text()} | files)
    entries = [{"directory": str(tree.root), "file": str(tree.root / name),
                "command": f"{check_compile.COMPILER} -std=c++20 -I{tree.root}/include -o a.o -c {tree.root / name}"}
               for name in tree.files if name.endswith(".cpp")]
    database = tree.root / check_tidy.BUILD / "compile_commands.json"
    database.parent.mkdir(parents=True, exist_ok=True)
    database.write_text(json.dumps(entries))
    return tree


def tidy(tree):
    return check_tidy.check(tree, 1, list)


def test_headers_finds_one_that_depends_on_its_includer(plant):
    tree = plant({"include/qdrantd/storage/good.hpp": "#pragma once\nstruct Good {};\n",
                  "include/qdrantd/storage/bad.hpp": "#pragma once\nGood make();\n"})
    assert [finding.path for finding in check_compile.check_headers(tree, 1)] == ["include/qdrantd/storage/bad.hpp"]


def test_tidy_reports_a_bad_name_on_every_run(plant):
    tree = plant_build(plant, {"src/storage/good.cpp": "int good_name() { return 1; }\n",
                               "src/storage/bad.cpp": "int BadName() { return 1; }\n"})
    for _ in range(2):
        findings = tidy(tree)
        assert {finding.path for finding in findings} == {"src/storage/bad.cpp"}
        assert "BadName" in texts(findings)


def test_tidy_checks_a_file_again_only_after_it_or_the_rules_changed(plant):
    files = {"src/storage/a.hpp": "#pragma once\nint good_name();\n", "src/storage/a.cpp": '#include "a.hpp"\n'}
    assert tidy(plant_build(plant, files)) == []
    assert check_tidy.check(plant_build(plant, files), 1, lambda: pytest.fail("nothing has changed")) == []
    rules = "Checks: '-*,modernize-use-trailing-return-type'\nHeaderFilterRegex: src\n"
    assert "trailing return type" in texts(tidy(plant_build(plant, files | {".clang-tidy": rules})))
    assert tidy(plant_build(plant, files)) == []
    assert "BadName" in texts(tidy(plant_build(plant, files | {"src/storage/a.hpp": "#pragma once\nint BadName();\n"})))


def test_tidy_checks_sources_that_cannot_share_a_translation_unit(plant):
    tree = plant_build(plant, {"src/storage/a.cpp": "namespace {\nint same() { return 1; }\n}\n#define QD_B 1\n",
                               "src/storage/b.cpp": "namespace {\nint same() { return 2; }\n}\nint BadName();\n",
                               "src/storage/c.cpp": "#ifdef QD_B\n#error a clash that names do not show\n#endif\nint WorseName();\n"})
    assert [finding.path for finding in tidy(tree)] == ["src/storage/b.cpp", "src/storage/c.cpp"]
    assert "WorseName" in texts(tidy(tree))


def test_tidy_does_not_pass_what_it_could_not_check(plant):
    tree = plant_build(plant, {"src/storage/unused.hpp": "#pragma once\n", "src/storage/used.hpp": "#pragma once\n",
                               "src/storage/broken.cpp": '#include "missing.hpp"\n#include "used.hpp"\n'})
    assert {finding.path for finding in tidy(tree)} == {"src/storage/unused.hpp", "src/storage/broken.cpp"}
    assert (tree.root / ledger.LEDGER).read_text() == ""


def test_python_finds_what_is_not_there(plant):
    tree = plant({"tests/a.py": "print(nothing)\n", "tests/b.py": "import os\nprint(os.name)\n"})
    assert texts(check_scripts.check_python(tree)).startswith("tests/a.py:1: F821")


def test_types_finds_a_wrong_one(plant):
    settings = pathlib.Path(__file__).with_name("mypy.ini").read_text()
    tree = plant({"tests/lint/mypy.ini": settings, "tests/a.py": "def half(n: int) -> int:\n    return n / 2\n"})
    assert texts(check_scripts.check_types(tree)).startswith("tests/a.py:2: Incompatible return value")
    assert "src/b.py:1: Incompatible types" in texts(check_scripts.check_types(plant({"src/b.py": "name: str = 1\n"})))


def test_shell_finds_a_lost_quote(plant):
    tree = plant({"a.sh": "#!/bin/sh\nrm -r $1\n", "b.sh": '#!/bin/sh\nrm -r "$1"\n'})
    assert "a.sh:2" in texts(check_scripts.check_shell(tree)) and "b.sh" not in texts(check_scripts.check_shell(tree))


def test_a_tool_that_cannot_look_is_a_finding(plant):
    assert "mypy.ini" in texts(check_scripts.check_types(plant({"tests/a.py": ""})))
