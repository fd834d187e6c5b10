#!/usr/bin/python3
"""House rules that a compiler does not check. Run by ./dev test --all; alone: tools/check.py [RULE...]

A rule is a function from the tree (a dict of path to text) to its findings, "path:line: what".
tools/allowed.txt holds the exceptions, each with its reason. tests/rules/tools/check_test.py shows each
rule a sample that it must refuse.
"""

import fnmatch
import functools
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator

import awaited
import cycles
import events
import parity
import planted
import versions
import words

Tree = dict[str, str]  # Path: text.

MODULE_TESTS_EXEMPT = ("tests/", "benchmarks/")
LINES_MAX = 1000
ROOTS = "admin benchmarks docs lib packaging paxos ring router shard tests tools".split()
NODE_CORE = "shard/node/core/"
# The code that decodes and applies stored entries, by the rules of the level that each entry had.
REPLAY = ("shard/machine/", "ring/cluster/", "lib/wire/op", "lib/base/levels.h", "lib/base/version.h")
# These tests make old entries, to check that code.
TESTS_OF_REPLAY = ("tests/unit/", "tests/released/", "tests/fuzz/", "tests/sim/")
NOT_BROWSER_SCRIPTS = ("tests/compat/clients/", "admin/services/console/page/uplot/")
ESLINT_CONFIG = os.path.join(os.path.dirname(os.path.abspath(__file__)), "eslint.json")

# Banned functions and their replacements. Calls through a pointer in a struct (device->time) are allowed.
BANNED_CALLS = {
    "strcpy": "memcpy of a checked size, or snprintf",
    "strncpy": "memcpy of a checked size (strncpy may leave no end mark)",
    "strcat": "snprintf at a known offset",
    "strncat": "snprintf at a known offset",
    "sprintf": "snprintf",
    "vsprintf": "vsnprintf",
    "gets": "fgets",
    "atoi": "strtol with errno and the end checked",
    "atol": "strtol with errno and the end checked",
    "atof": "integers",
    "rand": "base_prng",
    "srand": "base_prng",
    "random": "base_prng",
    "srandom": "base_prng",
    "time": "clock_gettime in a shell, a time handed in elsewhere",
    "gettimeofday": "clock_gettime in a shell, a time handed in elsewhere",
    "localtime": "gmtime_r",
    "gmtime": "gmtime_r",
    "strtok": "strtok_r",
    "rocksdb_readoptions_create": "store_read_options_new, or iterations skip damaged files",
    "rocksdb_writebatch_delete_range": "single deletes: reads ignore range deletions",
    "rocksdb_sstfilewriter_delete_range": "single deletes: reads ignore range deletions",
    "rocksdb_delete_range_cf": "single deletes: reads ignore range deletions",
    "alloca": "base_alloc, or an array of a named maximum",
    "assert": "TORC_ASSERT, which no build switches off",
    "system": "posix_spawn or uv_spawn with an argument vector",
    "tmpnam": "mkstemp",
    "mktemp": "mkstemp",
}
# Words that begin a part of a sentence, or one that needs the sentence before.
OPENINGS = "Of|What|Whatever|Who|Whoever|Whose|One that|One who|Ones that|Those|Nor|Nobody"
# Specifications whose versions look like the section of a document: YAML 1.2.
STANDARDS = ("YAML", "ZMTP")
BANNED_CALLS_IN_TESTS = {
    "sleep": "a wait on the condition, with a deadline",
    "usleep": "a wait on the condition, with a deadline",
}
BANNED_CALLS_IN_ADMIN = dict.fromkeys(("sleep", "usleep", "nanosleep", "clock_nanosleep"), "admin/cli/wait.h")


def is_c(path: str) -> bool:
    return path.endswith((".c", ".h"))


def is_source(path: str) -> bool:
    return path.endswith((".c", ".h", ".py", ".sh", ".bzl", ".proto")) or path in ("dev", ".ci/run")


def lines_of(text: str) -> Iterable[tuple[int, str]]:
    return enumerate(text.splitlines(), start=1)


@functools.cache  # Many rules read the same files.
def code_only(text: str) -> str:
    """Returns C source without comments and literals. Line numbers stay the same."""

    def blank(match: re.Match[str]) -> str:
        return '""' + "\n" * match.group(0).count("\n")

    return re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', blank, text, flags=re.S)


def rule_guards(tree: Tree) -> Iterator[str]:
    """A header's guard is its path, and closes at its end (an inert guard compiles)."""
    for path, text in tree.items():
        if not path.endswith(".h"):
            continue
        guard = "TORC_" + re.sub(r"[^A-Z0-9]", "_", path.upper())
        directives = re.findall(r"^#.*", text, flags=re.M)[:2]
        if directives != [f"#ifndef {guard}", f"#define {guard}"]:
            yield f"{path}:1: the first directives are not #ifndef and #define {guard}"
        elif not text.rstrip().splitlines()[-1].startswith("#endif"):
            yield f"{path}:{text.count(chr(10))}: the guard does not close at the end of the file"


def rule_own_header_first(tree: Tree) -> Iterator[str]:
    """x.c includes x.h before anything else, so that each header is shown to stand alone."""
    for path, text in tree.items():
        header = path[:-2] + ".h"
        if path.endswith(".c") and header in tree:
            first = re.search(r'^#include\s+["<](.*)[">]', text, flags=re.M)
            if first is None or first.group(1) != header:
                yield f'{path}:1: the first include is not "{header}"'


def rule_banned_calls(tree: Tree) -> Iterator[str]:
    """Banned functions are not called. The finding names the replacement."""
    for path, text in tree.items():
        if not is_c(path):
            continue
        banned = dict(BANNED_CALLS)
        if path.startswith("tests/"):
            banned.update(BANNED_CALLS_IN_TESTS)
        if path.startswith("admin/") and path != "admin/cli/wait.c":
            banned.update(BANNED_CALLS_IN_ADMIN)
        pattern = re.compile(r"(?<![.>\w])(" + "|".join(banned) + r")\s*\(")
        for number, line in lines_of(code_only(text)):
            for match in pattern.finditer(line):
                yield f"{path}:{number}: {match.group(1)}: use {banned[match.group(1)]}"


def rule_markers(tree: Tree) -> Iterator[str]:
    """No text marks work that is left for later."""
    pattern = re.compile(r"\b(FIX" + "ME|TO" + "DO|XX" + r"X|HA" + r"CK)\b")
    for path, text in tree.items():
        for number, line in lines_of(text):
            found = pattern.search(line)
            if found:
                yield f"{path}:{number}: {found.group(1)}"


def rule_length(tree: Tree) -> Iterator[str]:
    """No source file is too long, because each should contain one idea."""
    for path, text in tree.items():
        count = len(text.splitlines())
        if is_source(path) and count > LINES_MAX:
            yield f"{path}:{count}: {count} lines; {LINES_MAX} at most"


def rule_whitespace(tree: Tree) -> Iterator[str]:
    """Lines do not end with blanks, and files end with a newline."""
    for path, text in tree.items():
        if not (is_source(path) or path.endswith((".md", "BUILD", "WORKSPACE"))):
            continue
        for number, line in lines_of(text):
            if line != line.rstrip():
                yield f"{path}:{number}: blanks at the end of the line"
        if text and not text.endswith("\n"):
            yield f"{path}:{text.count(chr(10)) + 1}: no newline at the end of the file"


def rule_dead_files(tree: Tree) -> Iterator[str]:
    """Every source file is named in the BUILD file of its package. Otherwise it is never built."""
    for path in tree:
        if not (is_c(path) or path.endswith(".proto")):
            continue
        folder = os.path.dirname(path)
        while folder and f"{folder}/BUILD" not in tree:
            folder = os.path.dirname(folder)
        build = tree.get(f"{folder}/BUILD" if folder else "BUILD", "")
        name = os.path.relpath(path, folder or ".")
        quoted = re.findall(r'"([^"\n]*)"', build)
        by_macro = name.endswith(("_test.c", "_fuzz.c")) and name[:-2] in quoted
        if not by_macro and not any(fnmatch.fnmatchcase(name, one) for one in quoted):
            yield f"{path}:1: not named in {folder or '.'}/BUILD"


def rule_roots(tree: Tree) -> Iterator[str]:
    """The root has only the folders that the README explains."""
    for root in sorted({path.partition("/")[0] for path in tree if "/" in path} - {".ci", *ROOTS}):
        yield f"{root}/:1: a new root folder; docs/change/tree.md says where a folder belongs"


def rule_cycles(tree: Tree) -> Iterator[str]:
    """The folders and files of the product form no cycle, except for the files in tools/cycles.txt."""
    sources = {path: text for path, text in tree.items() if is_c(path) and not path.startswith("tests/")}
    return cycles.findings(sources, tree.get(cycles.LIST, ""), code_only)


def rule_events(tree: Tree) -> Iterator[str]:
    """The product logs the events of lib/base/events.def, at their levels, and no others."""
    sources = {path: text for path, text in tree.items() if is_c(path) and not path.startswith("tests/")}
    return events.findings(tree.get(events.LIST, ""), sources)


def rule_awaited(tree: Tree) -> Iterator[str]:
    """A test of real processes waits for each event, for each problem and its end, and for each alert."""
    return awaited.findings(tree)


def rule_planted_bugs(tree: Tree) -> Iterator[str]:
    """In the product, a planted bug is only a condition that switches off or loosens code that is there anyway."""
    for path, text in tree.items():
        if is_c(path) and not path.startswith("tests/") and os.path.basename(path) != "mutant.h":
            yield from planted.findings(path, code_only(text))


def rule_switches(tree: Tree) -> Iterator[str]:
    """The build with planted bugs compiles exactly those files again that have a switch."""
    sources = {path: code_only(text) for path, text in tree.items() if is_c(path)}
    return planted.list_findings(sources, tree.get(planted.LIST, ""))


def rule_parity(tree: Tree) -> Iterator[str]:
    """The drivers and the simulator call the same entry points of the cores."""
    return parity.findings(tree, code_only)


def rule_node_core(tree: Tree) -> Iterator[str]:
    """Only shard/node/core assigns to the fields of struct node_core. Its counters are for all parts."""
    struct = re.search(r"^struct node_core \{(.*?)^\}", code_only(tree.get(NODE_CORE + "core.h", "")), re.M | re.S)
    if struct is None:
        return
    fields = set(re.findall(r"(\w+)(?:\[\w+\])?[,;]", struct.group(1))) - {"counters"}
    target = rf"\b(?:node|core)(?:->|\.)({'|'.join(sorted(fields))})\b(?:\.\w+|->\w+|\[[^]]*\])*"
    assignment = re.compile(target + r"\s*(?:[-+*/|&^]?=(?!=)|\+\+|--)")
    for path, text in tree.items():
        if is_c(path) and path.startswith("shard/node/") and not path.startswith(NODE_CORE):
            for number, line in lines_of(code_only(text)):
                for match in assignment.finditer(line):
                    yield f"{path}:{number}: changes the core's `{match.group(1)}`: use a function of core.h"


def rule_protobuf(tree: Tree) -> Iterator[str]:
    """Only admin/client/ sees the wire's messages. Commands read its plain structs, so that they cannot disagree."""
    pattern = re.compile(r"\b(?:Torc__|torc__|TORC__|ProtobufC|protobuf_c)\w*|\w+\.pb-c\.h|admin/client/messages\.h")
    for path, text in tree.items():
        if is_c(path) and path.startswith("admin/") and not path.startswith("admin/client/"):
            for number, line in lines_of(text):
                for match in pattern.finditer(line):
                    yield f"{path}:{number}: {match.group()}: use a struct or a function of admin/client/"


def rule_sentences(tree: Tree) -> Iterator[str]:
    """admin/ does not search its own sentences: a better wording would change what it does."""
    call = re.compile(r"\b(?:str(?:case)?str|strn?cmp|memmem|base_starts_with)\(([^;{]*)")
    sentence = re.compile(r'"[A-Za-z]+ [A-Za-z]+[^"]*"')
    for path, text in tree.items():
        if is_c(path) and path.startswith("admin/"):
            for match in call.finditer(text):
                if found := sentence.search(match.group(1).split(")")[0]):
                    yield f"{path}:{text.count(chr(10), 0, match.start()) + 1}: {found.group()}: compare a code"


def rule_batch_states(tree: Tree) -> Iterator[str]:
    """In router/transaction, only one file sets the phase of a batch, and only one sets its failure."""
    folder = "router/transaction/"
    owners = {"phase": folder + "phase.c", "failure": folder + "state/batch.c"}
    assignment = re.compile(r"->(phase|failure)(?:\.\w+)?\s*(?:[-+|&]?=(?!=)|\+\+|--)")
    for path, text in tree.items():
        if is_c(path) and path.startswith(folder):
            for number, line in lines_of(code_only(text).replace("catalog->failure", "")):
                for field in assignment.findall(line):
                    if path != owners[field]:
                        yield f"{path}:{number}: sets the `{field}` of a batch: leave that to {owners[field]}"


def rule_request_states(tree: Tree) -> Iterator[str]:
    """In router/courier, only one file changes the state of a request, or the list that holds the request."""
    change = re.compile(r"(?:->|\.)state\s*(?:[-+|&]?=(?!=)|\+\+|--)|(?<!void )router_request_list_(?:append|remove)\(")
    for path, text in tree.items():
        if is_c(path) and path.startswith("router/courier/") and path != "router/courier/state.h":
            for number, line in lines_of(code_only(text)):
                if change.search(line):
                    yield f"{path}:{number}: changes the state or the list of a request: use router_request_enter"


def rule_machine_paths(tree: Tree) -> Iterator[str]:
    """No text contains a path of one machine. Tests write their files under TEST_TMPDIR."""
    anywhere = re.compile(r"(?<![\w.$}/])/(work|root|home)/\w")
    temporary = re.compile(r"(?<![\w.$}/])/tmp/\w")
    for path, text in tree.items():
        for number, line in lines_of(text):
            if anywhere.search(line) or (is_source(path) and temporary.search(line)):
                yield f"{path}:{number}: {line.strip()}"


def rule_unit_tests(tree: Tree) -> Iterator[str]:
    """module/x.c with module/x.h has tests/unit/module/x_test.c."""
    for path in tree:
        if not path.endswith(".c") or path.startswith(MODULE_TESTS_EXEMPT):
            continue
        test = f"tests/unit/{path[:-2]}_test.c"
        if path[:-2] + ".h" in tree and test not in tree:
            yield f"{path}:1: has no {test}"


def headings_of(text: str) -> dict[str, str]:
    """Returns the headings of a document, by the anchors that GitHub makes of them."""
    text = re.sub(r"^```.*?^```", "", text, flags=re.M | re.S)
    anchors = {}
    for heading in re.findall(r"^#+ +(.*)", text, flags=re.M):
        heading = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
        anchor = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        anchors[anchor] = heading.replace("`", "")
    return anchors


def rule_links(tree: Tree) -> Iterator[str]:
    """A document's links to files of the tree, and to headings in them, lead somewhere."""
    folders = {os.path.dirname(path) for path in tree}
    folders |= {folder[:at] for folder in folders for at in range(len(folder)) if folder[at] == "/"}
    for path, text in tree.items():
        if not path.endswith(".md"):
            continue
        for number, line in lines_of(text):
            for target, anchor in re.findall(r"\]\(([^)#\s]*)(?:#([^)\s]*))?[^)]*\)", line):
                full = os.path.normpath(os.path.join(os.path.dirname(path), target)) if target else path
                if "://" in target:
                    continue
                if full not in tree and full not in folders:
                    yield f"{path}:{number}: {target} does not exist"
                elif anchor and full.endswith(".md") and anchor not in headings_of(tree[full]):
                    yield f"{path}:{number}: {full} has no heading #{anchor}"


def prose_of(path: str, text: str) -> str:
    """Joins the lines of a text, so that references across a line break are found. Keeps all offsets."""
    if path.endswith(".md"):
        return text.replace("\n", " ")
    return re.sub(r"\n[ \t]*(?:\*(?!/)|#|//)?", lambda match: " " * len(match.group(0)), text)


def missing_documents(tree: Tree, prose: str) -> Iterator[tuple[int, str]]:
    """References to capitalised documents, by file name or section, that the tree does not have."""
    reference = re.compile(r"(?<![\w/.-])([A-Z]{4,})(?:\.md\b|,? +(?:[Ss]ections?|§) *\d| +[1-9]\d*\.\d+(?![\w.]))")
    names = {os.path.basename(one) for one in tree}
    for match in reference.finditer(prose):
        if match.group(1) not in STANDARDS and match.group(1) + ".md" not in names:
            yield match.start(), re.sub(r"  +", " ", match.group(0))


def rule_references(tree: Tree) -> Iterator[str]:
    """A document that a text names is in the tree, and has the heading that it names."""
    # Where, in which page, under which heading: docs/understand/time.md, "Expiry"
    page = re.compile(r'(?<![\w./$:{}-])(docs/[\w/-]*\w(?:\.\w+)?)(?:, +"([^"]+)")?')
    for path, text in tree.items():
        if path.startswith("tests/rules/tools/"):
            continue
        prose = prose_of(path, text)
        for start, reference in missing_documents(tree, prose):
            yield f"{path}:{text.count(chr(10), 0, start) + 1}: {reference}: the tree has no such document"
        for match in page.finditer(prose):
            name, heading = match.groups()
            line = text.count("\n", 0, match.start()) + 1
            beside = os.path.join(os.path.dirname(path), name)
            if not any(one.startswith((name, beside)) for one in tree):
                yield f"{path}:{line}: {name} does not exist"
            elif heading and name in tree:
                heading = re.sub(r"  +", " ", heading)
                if heading not in headings_of(tree[name]).values():
                    yield f'{path}:{line}: {name} has no heading "{heading}"'


def rule_named_tests(tree: Tree) -> Iterator[str]:
    """A test that a document names, as `suite: test` or `rule_N_test`, exists."""
    names = set()
    for path, text in tree.items():
        if path.startswith("tests/") and path.endswith(".c"):
            names |= set(re.findall(r"^(?:Test|TEST_BODY)\((\w+, \w+)", text, flags=re.M))
            for suite in re.findall(r"^#define TEST\(name\) TEST_BODY\((\w+), name", text, flags=re.M):
                names |= {f"{suite}, {name}" for name in re.findall(r"^TEST\((\w+)\)", text, flags=re.M)}
            names |= {f"paxos, {name}" for name in re.findall(r"^RULE\((\w+)", text, flags=re.M)}
            names |= {f"raft, {name}" for name in re.findall(r"^RAFT_RULE\((\w+)", text, flags=re.M)}
    named = re.compile(r"`(?:([a-z]\w*): ([a-z0-9]\w*_\w+)|(rule_\d+_\w+))`")
    for path, text in tree.items():
        if not path.endswith(".md"):
            continue
        for number, line in lines_of(text):
            for suite, test, rule in named.findall(line):
                if f"{suite or 'paxos'}, {test or rule}" not in names:
                    yield f"{path}:{number}: there is no test {test or rule}"


def rule_versions(tree: Tree) -> Iterator[str]:
    """Documents name versions by number, not by commit, and the changelog has a section for each version."""
    return versions.findings(tree)


def rule_levels(tree: Tree) -> Iterator[str]:
    """Only the code that replays old entries names a feature level that every serving cluster has.

    So the commit that raises TORC_LEVEL_SERVED must delete the branches of the level that is no longer served.
    """
    numbers = dict(re.findall(r"^#define (CLUSTER_LEVEL_\w+) (\d+)$", tree.get("lib/base/levels.h", ""), flags=re.M))
    served = re.search(r"TORC_LEVEL_SERVED = (\w+)", tree.get("lib/base/version.h", ""))
    if served is None:
        return
    old = [name for name, number in numbers.items() if int(number) <= int(numbers[served[1]])]
    # A comparison with 0 asks whether there is a map.
    names_level = re.compile(rf"\b(?:{'|'.join(old)})\b|feature_level\s*(?:[<>]=?|[=!]=)\s*[1-9]")
    for path, text in tree.items():
        if path.endswith((".c", ".h", ".def")) and not path.startswith((*REPLAY, *TESTS_OF_REPLAY)):
            for number, line in lines_of(text):
                if match := names_level.search(line):
                    yield f"{path}:{number}: {match[0]}: a serving cluster has that level; delete the older branch"


def rule_words(tree: Tree) -> Iterator[str]:
    """The manual and the programs' messages use the words that an engineer would search for."""
    return words.unusual(tree)


def rule_tables(tree: Tree) -> Iterator[str]:
    """The rows of a document's table have as many cells as its head."""
    for path, text in tree.items():
        if not path.endswith(".md"):
            continue
        width, fenced = None, False
        for number, line in lines_of(text):
            fenced ^= line.startswith("```")
            if fenced or not line.startswith("|"):
                width = None
                continue
            cells = len(re.findall(r"(?<!\\)\|", re.sub(r"`[^`]*`", "", line))) - 1
            width = width or cells
            if cells != width:
                yield f"{path}:{number}: {cells} cells, where the table's head has {width}"


def rule_openings(tree: Tree) -> Iterator[str]:
    """A comment, a message and a test's name begin with their subject, or with the verb.

    "Of the newest map." and "What the disk holds." are parts of a sentence: only the code beside them tells
    what they speak of. "Nor", "Those" and "Nobody" need the sentence before, which moves away. Every such text
    can name its subject ("Group ids in the newest map", "Contents of the disk"), so the comments of fields
    are no exception. A string that continues the one before it is not the beginning of a message.
    """
    in_c = [
        re.compile(rf"(?:/\*[*\s]*|//+ *)(?:{OPENINGS})\b"),
        re.compile(rf'(?:[(,{{=?:]|\breturn)\s*"(?:{OPENINGS}) [a-z]', flags=re.I),
        re.compile(rf"^Test\(\w+,\s*(?:{OPENINGS.replace(' ', '_')})_", flags=re.M | re.I),
    ]
    in_scripts = [re.compile(rf'^(?:[^"\'#\n]*\s)?#+ *(?:{OPENINGS})\b|^\s*r?"""(?:{OPENINGS})\b', flags=re.M)]
    for path, text in tree.items():
        if not (is_source(path) or path.endswith((".inc", "BUILD"))) or path.startswith("tests/rules/tools/"):
            continue
        for pattern in in_c if path.endswith((".c", ".h", ".inc", ".proto")) else in_scripts:
            for match in pattern.finditer(text):
                number = text.count("\n", 0, match.end()) + 1
                yield f"{path}:{number}: begins without its subject: {text.splitlines()[number - 1].strip()}"


def run_tool(command: list[str], inputs: Iterable[str]) -> list[str]:
    """Returns the lines that a tool prints when it fails. A tool that is not installed is a failure too."""
    if shutil.which(command[0]) is None:
        return [f"tools/build/packages.txt:1: {command[0]} is not installed; ./dev deps installs it"]
    # A Node.js that is not Debian's own does not look for modules where Debian's eslint has them.
    environment = dict(os.environ, NODE_PATH="/usr/share/nodejs")
    done = subprocess.run(command + sorted(inputs), capture_output=True, text=True, check=False, env=environment)
    lines = (done.stdout + done.stderr).splitlines()
    return lines if done.returncode != 0 else []


def rule_packages(tree: Tree) -> Iterator[str]:
    """tools/build/packages.txt lists the package of each system header. Otherwise only machines that have it
    build torc."""
    listed = set(re.sub(r"#.*", "", tree.get("tools/build/packages.txt", "")).split()) | {"linux-libc-dev"}
    places = {
        f"/usr/include/{match.group(1)}": f"{path}:{number}"
        for path, text in tree.items() if is_c(path)
        for number, line in lines_of(text) if (match := re.match(r"#include <(.*)>", line))
    }
    if not places or shutil.which("dpkg-query") is None:
        return
    # The headers of the compiler and of the C library's architecture lie elsewhere, so they are not found.
    owners = subprocess.run(["dpkg-query", "--search", *places], capture_output=True, text=True, check=False).stdout
    for package, header in re.findall(r"^([^:\s]+)\S*: (/.*)$", owners, re.M):
        if package not in listed:
            yield f"{places[header]}: {header} comes from the package {package}: add it to tools/build/packages.txt"


def rule_clang_format(tree: Tree) -> list[str]:
    """C is formatted by .clang-format."""
    sources = [path for path in tree if is_c(path)]
    findings = run_tool(["clang-format", "--dry-run", "-Werror", "-style=file"], sources)
    unformatted = {line.partition(":")[0] for line in findings if ": error:" in line}
    return [f"{path}:1: clang-format -i {path}" for path in sorted(unformatted)] or findings


def rule_shellcheck(tree: Tree) -> list[str]:
    """Scripts pass shellcheck."""
    scripts = [path for path, text in tree.items() if re.match(r"#!.*\b(ba)?sh\b", text)]
    return run_tool(["shellcheck", "--format=gcc", "--external-sources"], scripts)


def rule_flake8(tree: Tree) -> list[str]:
    """Python passes flake8."""
    sources = [path for path in tree if path.endswith(".py")]
    return run_tool(["flake8", "--max-line-length=120", "--extend-ignore=E203"], sources)


def rule_mypy(tree: Tree) -> list[str]:
    """Python has correct type annotations, except in tests."""
    sources = [path for path in tree if path.endswith(".py") and not path.startswith("tests/")]
    options = ["mypy", "--strict", "--no-warn-return-any", "--no-error-summary", "--cache-dir=/dev/null"]
    return run_tool(options, sources)


def browser_scripts(tree: Tree) -> list[str]:
    """Returns our JavaScript for browsers. The scripts in tests/compat/clients run in Node.js, with packages
    from npm."""
    return [path for path in tree if path.endswith(".js") and not path.startswith(NOT_BROWSER_SCRIPTS)]


def rule_eslint(tree: Tree) -> list[str]:
    """JavaScript for browsers passes ESLint."""
    return run_tool(["eslint", "--format=unix", "--no-eslintrc", "--config", ESLINT_CONFIG], browser_scripts(tree))


def rule_tsc(tree: Tree) -> list[str]:
    """JavaScript for browsers has correct types in its JSDoc comments."""
    options = ["--allowJs", "--checkJs", "--noEmit", "--strict", "--skipLibCheck", "--allowSyntheticDefaultImports"]
    return run_tool(["tsc", *options, "--target", "es2020", "--moduleResolution", "node"], browser_scripts(tree))


Rule = Callable[[Tree], Iterable[str]]
RULES: dict[str, Rule] = {
    name[5:].replace("_", "-"): rule for name, rule in globals().items() if name.startswith("rule_")
}


def read_tree() -> Tree:
    """Reads all files of the tree that git does not ignore. A binary file counts as empty, so links can name it."""
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    tree = {}
    for path in filter(None, listed.split("\0")):
        if os.path.isfile(path) and not os.path.islink(path):
            with open(path, "rb") as stream:
                content = stream.read()
            tree[path] = "" if b"\0" in content else content.decode("utf-8", "replace")
    return tree


def read_allowed(text: str) -> set[tuple[str, str]]:
    """Reads lines "RULE PATH # reason" into a set of pairs. A line without a reason is an error."""
    allowed = set()
    for number, line in lines_of(text):
        entry, mark, reason = line.partition("#")
        if entry.strip():
            fields = entry.split()
            if len(fields) != 2 or not mark or not reason.strip():
                sys.exit(f"tools/allowed.txt:{number}: expected RULE PATH # reason")
            allowed.add((fields[0], fields[1]))
    return allowed


def findings_of(name: str, tree: Tree, allowed: set[tuple[str, str]]) -> list[str]:
    """Returns the findings of a rule without the allowed ones. An exception that has no effect is a finding."""
    found = RULES[name](tree)
    excepted = {path for rule, path in allowed if rule == name}
    kept, used = [], set()
    for finding in found:
        path = finding.partition(":")[0]
        used.add(path)
        if path not in excepted:
            kept.append(finding)
    kept += [f"tools/allowed.txt:1: {name} {path} is not needed" for path in excepted - used]
    return kept


def main(names: list[str]) -> int:
    os.chdir(os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
    if "-h" in names or "--help" in names:
        print(__doc__ + "\nRules: " + " ".join(RULES))
        return 0
    for name in names:
        if name not in RULES:
            print(f"tools/check.py: there is no rule {name}; there are: {' '.join(RULES)}", file=sys.stderr)
            return 2
    tree = read_tree()
    allowed = read_allowed(tree.get("tools/allowed.txt", ""))
    failed = False
    for name in names or RULES:
        findings = findings_of(name, tree, allowed)
        print(f"{'FAILED' if findings else 'PASSED'} {name}")
        for finding in findings:
            print(f"    {finding}")
        failed = failed or bool(findings)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
