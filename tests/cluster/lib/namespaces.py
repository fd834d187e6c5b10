"""Gives a test its own network, mounts or process ids."""

import os
import subprocess
import sys


def enter_namespaces(options, trial, needs, init=()):
    """Starts the script again under `unshare OPTIONS`, and returns only in that second run.

    If the shell command `trial` fails in such namespaces, the test is skipped, and `needs` says what is missing.
    `init` is a command that gets the script as its arguments.
    """
    if "TORC_TEST_UNSHARED" in os.environ:
        return
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    unshare = ["unshare", *options.split()]
    if subprocess.run([*unshare, "sh", "-c", trial]).returncode != 0:
        print(f"SKIPPED: the test needs {needs}")
        sys.exit(0)
    os.execvpe("unshare", [*unshare, *init, sys.executable, *sys.argv], dict(os.environ, TORC_TEST_UNSHARED="1"))
