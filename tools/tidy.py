#!/usr/bin/python3
"""Runs clang-tidy on the C that is newer than the check: on new files, and on the changed lines of older ones.

    tools/tidy.py [--deep] [--recent] [--test_env=NAME=VALUE] [FILE...]

--deep adds the static analyzer, which takes ten times as long. FILE limits the check to these files,
and --recent to those that have changed since a commit that has passed it.
--test_env goes to Bazel, which analyses the whole tree again if that option differs from its previous command.
The generated headers must be built: `./dev check` and `./dev test --all` do that first.
"""

import concurrent.futures
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable

# Lines that this commit has are older than the check, also if their file has moved since.
LAST_UNCHECKED_COMMIT = "c060c60"
# This commit has passed the quick checks. Move it forward now and then, to a commit that has passed them in CI.
# tools/test.sh reads it too: most suites get the sanitizers only if they have changed since.
PASSED_COMMIT = "d280d7acd"
PROGRAM = "clang-tidy-22"  # Debian's default version does not know C23.
WHOLE_FILE = [[1, 1 << 30]]
# A changed line of this form has no code in it.
WITHOUT_CODE = re.compile(r"\s*(/\*.*|\*( .*|/)?|#(include|ifndef|endif)\b.*|#define \w+_H)?")

Lines = dict[str, list[list[int]]]  # For each file: ranges of lines, each as the first and the last.


def output_of(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        sys.exit(f"tools/tidy.py: {command[0]} {command[1]} failed:\n{done.stderr}")
    return done.stdout


def changed_lines(diff: str) -> Lines:
    """Returns the added lines of a diff without context. Leaves out files that got no code."""
    lines: Lines = {}
    with_code = set()
    path = ""
    for line in diff.splitlines():
        hunk = re.match(r"@@ \S+ \+(\d+)(?:,(\d+))?", line)
        if line.startswith("+++ "):
            path = line[len("+++ b/") :]
        elif hunk and hunk[2] != "0":
            lines.setdefault(path, []).append([int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1) - 1])
        elif line.startswith("+") and not WITHOUT_CODE.fullmatch(line[1:]):
            with_code.add(path)
    return {path: ranges for path, ranges in lines.items() if path in with_code}


def new_lines(since: str) -> Lines:
    def listed(*options: str) -> Lines:
        paths = output_of("git", "ls-files", *options, "--exclude-standard", "*.c", "*.h").splitlines()
        return {path: WHOLE_FILE for path in paths if os.path.exists(path)}

    if subprocess.run(["git", "cat-file", "-e", since], capture_output=True, check=False).returncode != 0:
        print(f"tools/tidy.py: this clone lacks the commit {since}, so all C is checked")
        return listed("--cached", "--others")
    options = ["--no-ext-diff", "--no-color", "--find-renames", "-l0", "-U0", "--src-prefix=a/", "--dst-prefix=b/"]
    return changed_lines(output_of("git", "diff", *options, since, "--", "*.c", "*.h")) | listed("--others")


def flags_by_file(*options: str) -> dict[str, list[str]]:
    """Returns the flags with which Bazel has the compiler read each file, without those for warnings."""
    query = output_of(
        "bazel", "aquery", *options, "--output=jsonproto", "--noinclude_artifacts", "mnemonic(CppCompile, //...)"
    )
    flags: dict[str, list[str]] = {}
    for action in json.loads(query)["actions"]:
        words = action["arguments"]
        kept = []
        for word, after in zip(words, words[1:]):
            if word in ("-iquote", "-isystem"):
                kept += [word, after]
            elif word.startswith(("-std=", "-D", "-U", "-I")) and not word.startswith("-D_FORTIFY_SOURCE"):
                kept.append(word)
        flags.setdefault(words[words.index("-c") + 1], kept)
    return flags


def sources_for(lines: Lines, built: Iterable[str]) -> list[str]:
    """Returns the C files to check. A header is checked as a part of one file that includes it."""
    includes = {}
    for path in filter(os.path.exists, built):
        with open(path, encoding="utf-8", errors="replace") as stream:
            includes[path] = re.findall(r'^#include "(.*)"', stream.read(), flags=re.M)
    sources = {path for path in lines if path in includes}
    for header in sorted(path for path in lines if path.endswith(".h")):
        users = sorted(path for path, included in includes.items() if header in included)
        if sources.isdisjoint(users):
            sources.update(users[:1])
    return sorted(sources)


def check(source: str, flags: list[str], lines: Lines, config: str) -> str:
    """Returns the findings, or nothing."""
    wanted = [{"name": path, "lines": ranges} for path, ranges in lines.items() if path == source or path[-2:] == ".h"]
    command = [PROGRAM, "--quiet", f"--config-file={config}", f"--line-filter={json.dumps(wanted)}", source]
    done = subprocess.run([*command, "--", *flags], capture_output=True, text=True, errors="replace", check=False)
    return "" if done.returncode == 0 else f"{done.stdout}{done.stderr}clang-tidy failed on {source}\n"


def main(arguments: list[str]) -> int:
    os.chdir(os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
    for_bazel = [word for word in arguments if word.startswith("--test_env=")]
    files = [word for word in arguments if word not in ("--deep", "--recent", *for_bazel)]
    if any(word.startswith("-") for word in files):
        print(__doc__)
        return 0 if {"-h", "--help"} & set(files) else 2
    if shutil.which(PROGRAM) is None:
        sys.exit(f"tools/tidy.py: {PROGRAM} is not installed; ./dev deps installs it")
    config = "tools/clang-tidy-deep.yaml" if "--deep" in arguments else "tools/clang-tidy.yaml"
    lines = {path: ranges for path, ranges in new_lines(LAST_UNCHECKED_COMMIT).items() if not files or path in files}
    if "--recent" in arguments:
        recent = new_lines(PASSED_COMMIT)
        lines = {path: ranges for path, ranges in lines.items() if path in recent}
    flags = flags_by_file(*for_bazel)
    sources = sources_for(lines, flags)
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for found in pool.map(lambda source: check(source, flags[source], lines, config), sources):
            print(found, end="", flush=True)
            failed += found != ""
    print(f"clang-tidy: {failed} of {len(sources)} files have findings")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
