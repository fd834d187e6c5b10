#!/usr/bin/python3
"""Plays systemd's part in starting a unit. As a program it takes the commands that torc-setup gives.

It heeds ExecStart, Type, User and UMask, and none of the lines that confine or restart a process.
"""

import os
import select
import shlex
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path


def read_unit(folder, name):
    """Returns the lines of an instance, such as torc-node@2."""
    template, instance = name.split("@")
    text = Path(folder, f"{template}@.service").read_text().replace("%i", instance)
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))


def start(unit, socket_path, log, root="", **options):
    """Returns the process when it has reported its start, or has ended. `root` goes before each absolute path."""
    assert unit["Type"] == "notify"
    words = [f"{root}{word}" if word.startswith("/") else word for word in shlex.split(unit["ExecStart"])]
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notified:
        notified.bind(socket_path)
        os.chmod(socket_path, 0o777)
        process = subprocess.Popen(words, env={"NOTIFY_SOCKET": socket_path}, cwd="/", umask=int(unit["UMask"], 8),
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)
        deadline = time.monotonic() + 60
        while process.poll() is None and time.monotonic() < deadline:
            if select.select([notified], [], [], 0.05)[0]:
                assert notified.recv(100) == b"READY=1"
                break
        os.unlink(socket_path)
    if time.monotonic() >= deadline:
        process.kill()
        raise AssertionError(f"{words} has not reported its start")
    return process


def is_active(name):
    pid_file = Path(f"/run/{name}.pid")
    return pid_file.exists() and os.path.exists(f"/proc/{pid_file.read_text()}/exe")


def main(verb, name="", *options):
    assert verb in ("daemon-reload", "enable", "is-active", "restart", "show", "start", "stop"), verb
    assert options == (("--property=MainPID", "--value") if verb == "show" else ()), options
    if verb == "show":
        print(Path(f"/run/{name}.pid").read_text() if is_active(name) else 0)
    elif verb == "restart":
        main("stop", name)
        main("start", name)
    elif verb == "enable":
        link = Path(f"/etc/systemd/system/multi-user.target.wants/{name}.service")
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(f"/lib/systemd/system/{name.split('@')[0]}@.service")
    elif verb == "is-active":
        sys.exit(0 if is_active(name) else 3)
    elif verb == "stop" and is_active(name):
        os.kill(int(Path(f"/run/{name}.pid").read_text()), signal.SIGTERM)
        while is_active(name):
            time.sleep(0.05)
    elif verb == "start" and not is_active(name):
        unit, log_path = read_unit("/lib/systemd/system", name), Path(f"/run/{name}.log")
        with open(log_path, "ab") as log:
            process = start(unit, "/run/notify", log, user=unit["User"], group=unit["Group"], extra_groups=[])
        if process.poll() is not None:
            sys.exit(log_path.read_text())
        Path(f"/run/{name}.pid").write_text(str(process.pid))


if __name__ == "__main__":
    main(*sys.argv[1:])
