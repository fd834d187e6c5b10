"""Runs commands, and records the exit of each server.

The run is process 1 of its namespace. So it inherits the servers that torc-setup starts, and gets their exit statuses.
"""

import os
import select
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Optional

from processes import Failure, wait_until

from tests.trial.record import Exit, Writer

COMMAND_SECONDS_MAX = 300


class Supervisor:
    def __init__(self, folder: Path, record: Writer) -> None:
        self.folder, self.record = folder, record
        self.lock = threading.RLock()
        self.names: dict[int, str] = {}  # By process id.
        self.asked: dict[int, int] = {}  # The exit status that a process should get.

    def run(self, command: list[str], on_warning: Optional[Callable[[], None]] = None) -> str:
        """Returns the output of a command that must succeed, and appends all that it printed to commands.log.

        Calls `on_warning` when the command first prints to stderr, or else when it exits."""
        began = time.time()
        # Linux divides the CPUs among sessions first. In the run's session, busy clients would starve the command.
        with subprocess.Popen(["timeout", "-k", "5", str(COMMAND_SECONDS_MAX), *command], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace",
                              start_new_session=True) as done:
            if on_warning:
                select.select([done.stderr], [], [])
                on_warning()
            output, errors = done.communicate()
        head = f"{shlex.join(command)}: exit status {done.returncode} after {time.time() - began:.1f} s"
        with self.lock, open(self.folder / "commands.log", "a", encoding="utf-8") as log:
            log.write(f"{time.strftime('%TZ', time.gmtime(began))} $ {head}\n{output}{errors}\n")
        if done.returncode != 0:
            raise Failure(f"{head}\n{output[-600:]}{errors[-1000:]}")
        return output

    def start(self, name: str, command: list[str]) -> None:
        log = (os.POSIX_SPAWN_OPEN, 1, f"{self.folder}/{name}.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        actions = [log, (os.POSIX_SPAWN_DUP2, 1, 2)]
        self.adopt(name, os.posix_spawn(command[0], command, os.environ, file_actions=actions, setsid=True))

    def adopt(self, name: str, pid: int) -> None:
        with self.lock:
            if os.path.exists(f"/proc/{pid}"):  # Otherwise `reap` has recorded its exit.
                self.names[pid] = name

    def running(self) -> dict[str, int]:
        with self.lock:
            return {name: pid for pid, name in self.names.items()}

    def pid(self, name: str) -> int:
        if (pid := self.running().get(name)) is None:
            raise Failure(f"{name} does not run")
        return pid

    def expect_exit(self, name: str, status: int = 0) -> int:
        with self.lock:
            self.reap()  # An earlier exit was not asked for.
            self.asked[self.pid(name)] = status
            return self.pid(name)

    def stop(self, name: str, number: int = signal.SIGTERM) -> None:
        os.kill(self.expect_exit(name, 0 if number == signal.SIGTERM else -number), number)
        self.await_exit(name)

    def kill(self, *names: str) -> None:
        """Kills the processes at one moment."""
        for pid in [self.expect_exit(name, -signal.SIGKILL) for name in names]:
            os.kill(pid, signal.SIGKILL)
        for name in names:
            self.await_exit(name)

    def await_exit(self, name: str) -> None:
        wait_until(lambda: name not in self.running(), f"{name} exits")

    def reap(self) -> None:
        with self.lock:
            for pid in list(self.names):
                exited, status = os.waitpid(pid, os.WNOHANG)
                if exited:
                    asked = self.asked.pop(pid, None)
                    self.record.add(Exit(time.time(), self.names.pop(pid), os.waitstatus_to_exitcode(status), asked))
