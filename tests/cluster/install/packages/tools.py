#!/usr/bin/python3
"""Gives the packages, and what `./dev install` installs, to the tools that read them."""

import re
import shutil

import packaged
from packaged import run
from tests.cluster.lib.manual import blocks_under

VERSION = re.search(r'TORC_VERSION "(.*)"', (packaged.ROOT / "lib/base/version.h").read_text()).group(1)


def lintian(folder):
    packaged.need("lintian")
    print(run("lintian", "--allow-root", "--fail-on", "error,warning", *packaged.make(folder).values()))


def systemd_analyze(folder):
    """It finds the programs and manual pages, and knows every line. Of an unknown one it would only warn."""
    packaged.need("systemd-analyze", "man")
    prefix = packaged.install(folder / "a 100% prefix")
    units = shutil.copytree(prefix / "lib/systemd/system", folder / "units")
    words = ["systemd-analyze", "verify", units / "torc-node@1.service", units / "torc-router@1.service",
             units / "torc-backup.service", units / "torc-backup.timer", units / "torc-recorder.service",
             units / "torc-standby.service"]
    manual = {"MANPATH": str(prefix / "share/man")}
    said = run(*words, env=manual)
    assert "torc" not in said, said
    (prefix / "bin/torc-shard").unlink()
    assert "is not executable" in run(*words, env=manual, expect=1)


def cmake(folder):
    packaged.need("cmake", "make")
    (folder / "CMakeLists.txt").write_text(blocks_under("docs/use/libtorc.md", "CMake and Bazel", "cmake")[0])
    shutil.copy(packaged.PROGRAM, folder)
    unpacked = packaged.unpack(packaged.make(folder), folder / "root")
    for number, prefix in enumerate([unpacked / "usr", packaged.install(folder / "a prefix")]):
        run("cmake", "-S", folder, "-B", folder / str(number), f"-DCMAKE_PREFIX_PATH={prefix}")
        run("cmake", "--build", folder / str(number))
        assert run(folder / str(number) / "program").strip() == VERSION


def zsh(folder):
    """Types a line and a tab into an interactive zsh, and then has the shell print the line."""
    packaged.need("zsh")
    functions = packaged.install(folder / "prefix") / "share/zsh/site-functions"
    (folder / "settings.yaml").touch()
    (folder / ".zshrc").write_text(f"fpath=({functions} $fpath); autoload compinit; compinit -uD; bindkey -e\n")
    script = """zmodload zsh/zpty; zpty shell zsh -di
        zpty -w shell "$1"$'\\t\\C-aprint -r -- \\C-e > line; exit'
        zpty -r shell >/dev/null; cat line"""
    for typed, wanted in (
        ("torc-admin reb", "torc-admin rebalance"),
        ("torc-admin node dr", "torc-admin node drain"),
        ("torc-admin node replace 2 --wi", "torc-admin node replace 2 --with"),
        ("torc-admin rebalance --yes --thr", "torc-admin rebalance --yes --throttle"),
        ("torc-shard format --seg", "torc-shard format --segment-size"),
        ("torc-router --config sett", "torc-router --config settings.yaml"),
    ):
        line = run("zsh", "-fc", script, "zsh", typed, cwd=folder, env={"ZDOTDIR": str(folder)}, timeout=60)
        assert line.strip() == wanted, line


def bazel(folder):
    """Another workspace fetches the last commit of this tree."""
    packaged.need("bazel", "git")
    tree = packaged.PROGRAM.resolve().parents[4]
    commit = run("git", "-C", tree, "rev-parse", "HEAD").strip()
    workspace, build = blocks_under("docs/use/libtorc.md", "CMake and Bazel", "starlark")
    (folder / "user").mkdir()
    (folder / "user/WORKSPACE").write_text(workspace.replace("/path/to/torc", str(tree)).replace("COMMIT", commit))
    (folder / "user/BUILD").write_text(build)
    shutil.copy(packaged.PROGRAM, folder / "user")
    run("bazel", "--batch", f"--output_user_root={folder}/bazel", "--host_jvm_args=-Xmx512m", "build", "//:program",
        cwd=folder / "user", env={"HOME": str(folder)})
    assert run(folder / "user/bazel-bin/program").strip() == VERSION


packaged.run_cases(lintian, systemd_analyze, cmake, zsh, bazel)
