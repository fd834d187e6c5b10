"""A reader's terminal: one shell in an empty directory, into which a test types the commands of the manual.

Only these things differ from a clone on the reader's machine: the programs are built, the ports are free ones, and
apt's package list has few entries.
"""

import contextlib
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

from tests.cluster.lib.manual import check_output, steps_under
from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until

SAMPLE_COUNT = 500
# These steps have tests of their own, or are done by ./dev deps.
NOT_TYPED = ("./dev test", "sudo apt-get install", "npm install")


class Terminal:
    def __init__(self, folder):
        self.folder, self.step_count = folder, 0
        port = free_ports(12)
        self.ports = {"7379": port, "7390": port + 7, "8379": port + 8}
        programs = {
            "dev": f'[[ $1 != up || $* == *--port* ]] || set -- "$@" --port {port}\n'
                   f'TORC_DEV=1 exec {shlex.quote(str(ADMIN))} dev "$@"',
            "redis-cli": f'exec {shutil.which("redis-cli")} --no-raw "$@"',  # As on a terminal.
            "apt-cache": f"printf 'Package: sample-%s\\nVersion: 1\\n\\n' {{1..{SAMPLE_COUNT}}}",
        }
        for name, script in programs.items():
            (folder / name).write_text(f"#!/bin/bash\n{script}\n")
            (folder / name).chmod(0o755)
        env = dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}", TMPDIR=str(folder), HOME=str(folder))
        self.shell = subprocess.Popen(["bash", "-o", "pipefail"], cwd=folder, env=env, text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def attempt(self, command):
        """Returns the exit status and the output. Each step has its own file, which a background job may keep."""
        self.step_count += 1
        output = self.folder / f"output-{self.step_count}"
        command = re.sub(rf"\b({'|'.join(self.ports)})\b", lambda port: str(self.ports[port[0]]), command)
        print(f"{{ {command}\n}} >{shlex.quote(str(output))} 2>&1 </dev/null; echo $?", file=self.shell.stdin,
              flush=True)
        status, said = int(self.shell.stdout.readline()), output.read_text()
        print(f"$ {command}\n{said}", end="", flush=True)
        return status, said

    def run(self, command):
        status, said = self.attempt(command)
        assert status == 0, f"exit status {status}: {command}"
        return said

    def type(self, command, shown=""):
        """The command must succeed, and print what the page shows."""
        if command.startswith(NOT_TYPED):
            return ""
        if command.startswith("./dev status"):  # It fails during an election, which a reader is too slow to see.
            said = wait_until(lambda: (done := self.attempt(command))[0] == 0 and done[1], "all shards serve")
        else:
            said = self.run(command)
        check_output(shown, said)
        return said

    def type_section(self, page, heading):
        """Returns each step's output beside the output that the page shows."""
        outputs = []
        for commands, shown in steps_under(page, heading):
            outputs += [(self.type(command, shown), shown) for command in commands.splitlines()]
        return outputs

    def close(self):
        self.attempt("for dir in .torc*; do ./dev down --dir $dir; done; jobs -p | xargs -r kill; wait")
        self.shell.communicate()


@contextlib.contextmanager
def terminal():
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        with contextlib.closing(Terminal(Path(folder))) as opened:
            yield opened
