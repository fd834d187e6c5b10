"""Makes the packages for a test, and runs its cases."""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis

ROOT = Path.cwd()  # The runfiles have sources and built files in the same place.
PROGRAM = ROOT / "tests/cluster/install/packages/program.c"
NAMES = ["torc-server", "torc-admin", "libtorc0", "libtorc-dev"]


def run(*words, expect=0, env=None, **options):
    """Returns all that the command prints. `env` adds to the environment."""
    done = subprocess.run([*map(str, words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.STDOUT, env={**os.environ, **(env or {})}, **options)
    assert done.returncode == expect, f"{words} ended with {done.returncode}:\n{done.stdout}"
    return done.stdout


def succeeds(function, *arguments):
    try:
        return function(*arguments)
    except (redis.RedisError, AssertionError) as error:
        print(error)
        return False


def make(folder, **env):
    """Returns the files of the packages, by name. A strict umask must not show in them."""
    printed = run(ROOT / "packaging/debs.sh", ROOT, ROOT, folder, env=env, umask=0o077)
    packages = {Path(line).name.partition("_")[0]: Path(line) for line in printed.splitlines()}
    assert list(packages) == NAMES, printed
    return packages


def unpack(packages, root):
    for package in packages.values():
        run("dpkg-deb", "--extract", package, root)
    return root


def install(prefix):
    run(ROOT / "packaging/install.sh", ROOT, ROOT, prefix)
    return prefix


def need(*programs):
    for program in programs:
        if shutil.which(program) is None:
            print(f"SKIPPED: there is no {program}")
            sys.exit(0)


def has_overlays(folder):
    """Whether this process can mount an overlay of all files. It leaves the folders upper, work and root."""
    for name in ("upper", "work", "root"):
        (folder / name).mkdir(mode=0o755)
    words = "unshare --mount --net mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root".split()
    return subprocess.run(words, cwd=folder).returncode == 0


def run_cases(*cases):
    """Runs the cases that the command line names, or all, each with a folder of its own."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    by_name = {case.__name__: case for case in cases}
    for name in sys.argv[1:] or by_name:
        began = time.monotonic()
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
            by_name[name](Path(folder))
        print(f"{name}: passed in {time.monotonic() - began:.0f} s", flush=True)
