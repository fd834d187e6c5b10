"""Finds, builds and installs the programs of a trial."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from processes import Failure, Refusal, run

from tests.trial import ROOT

OLD_VERSION, OLD_COMMIT = "0.23.2", "0e97dbaa"
PACKAGES = {"torc-admin": "admin", "torc-setup": "admin", "torc-router": "router/driver", "torc-shard": "shard/driver"}
TARGETS = [f"//{package}:{name}" for name, package in PACKAGES.items()]
LIBRARIES = ("slow_disk", "volume", "wrong_clock")


def find(folder: Path) -> list[Path]:
    """The folder has the programs side by side, as /usr/bin does, or is laid out like bazel-bin."""
    found = []
    for name, package in PACKAGES.items():
        paths = [path for path in (folder / name, folder / package / name) if os.access(path, os.X_OK)]
        if not paths:
            raise Refusal(f"{folder} has no program {name}")
        found.append(paths[0])
    return found


def install(source: Path, folder: Path) -> None:
    """A running process keeps its program, as it does when a package is upgraded."""
    folder.mkdir(parents=True, exist_ok=True)
    for path in find(source):
        shutil.copy(path, folder / "incoming")
        (folder / "incoming").rename(folder / path.name)


def version(folder: Path) -> str:
    return run([str(folder / "torc-shard"), "--version"]).strip().removeprefix("torc-shard ")


def call_dev(*words: str) -> None:
    """Calls a function of tools/lib.sh."""
    if subprocess.run(["bash", "-ec", 'source tools/lib.sh; "$@"', "dev", *words], cwd=ROOT).returncode != 0:
        raise Failure(f"{words[0]} has failed")


def build_new() -> Path:
    call_dev("install_for_a_cluster")
    call_dev("bazel_build", " ".join(TARGETS))
    return ROOT / "bazel-bin"


def build_old() -> Path:
    """Builds the old version from the history of this clone, once for each user."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "torc-trial")
    if (cache / OLD_VERSION).exists():
        return cache / OLD_VERSION
    call_dev("install_for_a_cluster")
    print(f"building {OLD_VERSION} into {cache}; that takes some minutes, once", flush=True)
    cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as work:
        try:
            run(["git", "-C", str(ROOT), "archive", "--prefix=tree/", "-o", f"{work}/tree.tar", OLD_COMMIT])
            run(["tar", "-C", work, "-xf", f"{work}/tree.tar"])
            # That version was written for an older compiler, so today's may warn.
            run(["env", "-C", f"{work}/tree", "TORC_WARNINGS=show", str(ROOT / "tools/bazel"), "--batch",
                 f"--output_base={work}/output", "build", *TARGETS], limit=3600)
        except Failure as error:
            raise Failure(f"{error}\n{OLD_VERSION} cannot be built here; name older programs with --old") from None
        install(Path(work, "tree/bazel-bin"), Path(work, "bin"))
        Path(work, "bin").rename(cache / OLD_VERSION)
    return cache / OLD_VERSION


def build_libraries(folder: Path) -> None:
    """Calls the compiler directly, so that a trial of installed programs needs no Bazel."""
    for name in LIBRARIES:
        run(["gcc", "-O2", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", f"{folder}/{name}.so",
             f"{ROOT}/tests/cluster/lib/preload/{name}.c"])
