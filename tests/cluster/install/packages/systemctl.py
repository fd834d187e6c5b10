#!/usr/bin/python3
"""Plays systemd's part in starting a unit. As a program it takes the commands of torc-setup and of the guides.

It heeds ExecStart, Type, User, UMask, StateDirectory and the environment, and none of the lines that confine or restart
a process.
"""

import os
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path


def read_unit(folder, name):
    """Returns the lines of a unit, or of an instance such as torc-node@2."""
    template, at, instance = name.partition("@")
    return assignments(Path(folder, f"{template}{at}.service").read_text().replace("%i", instance))


def assignments(text):
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))


def environment_of(unit, root):
    variables = dict(word.split("=", 1) for word in shlex.split(unit.get("Environment", "")))
    path = unit.get("EnvironmentFile", "-")
    if not path.startswith("-") or os.path.isfile(path[1:]):
        variables |= assignments(Path(path.lstrip("-")).read_text())
    if "StateDirectory" in unit:
        variables["STATE_DIRECTORY"] = folder = f"{root}/var/lib/{unit['StateDirectory']}"
        os.makedirs(folder, exist_ok=True)
        if not root:  # An unpacked tree has no users.
            shutil.chown(folder, unit["User"])
    return variables


def start(unit, socket_path, log, root="", **options):
    """Returns the process when it has reported its start, or has ended. `root` goes before each absolute path."""
    assert unit["Type"] == "notify"
    variables = environment_of(unit, root)
    command = re.sub(r"\$\{?(\w+)}?", lambda name: variables.get(name[1], ""), unit["ExecStart"])
    words = [re.sub(r"^(\w+=)?/", rf"\g<1>{root}/", word) for word in shlex.split(command)]
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notified:
        notified.bind(socket_path)
        os.chmod(socket_path, 0o777)
        process = subprocess.Popen(words, env={**variables, "NOTIFY_SOCKET": socket_path}, cwd="/",
                                   umask=int(unit.get("UMask", "22"), 8), stdin=subprocess.DEVNULL, stdout=log,
                                   stderr=log, **options)
        deadline = time.monotonic() + 60
        while process.poll() is None and time.monotonic() < deadline:
            if select.select([notified], [], [], 0.05)[0] and b"READY=1" in notified.recv(1000).split(b"\n"):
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
    if name == "--now":
        main(verb, *options)
        return main({"enable": "start", "disable": "stop"}[verb], *options)
    name = name.removesuffix(".service")
    link = Path(f"/etc/systemd/system/multi-user.target.wants/{name}.service")
    assert verb in ("daemon-reload", "disable", "enable", "is-active", "restart", "show", "start", "stop"), verb
    assert options == (("--property=MainPID", "--value") if verb == "show" else ()), options
    if verb == "show":
        print(Path(f"/run/{name}.pid").read_text() if is_active(name) else 0)
    elif verb == "restart":
        main("stop", name)
        main("start", name)
    elif verb == "disable":
        link.unlink(missing_ok=True)
    elif verb == "enable":
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(f"/lib/systemd/system/{re.sub('@.*', '@', name)}.service")
    elif verb == "is-active":
        sys.exit(0 if is_active(name) else 3)
    elif verb == "stop" and is_active(name):
        os.kill(int(Path(f"/run/{name}.pid").read_text()), signal.SIGTERM)
        while is_active(name):
            time.sleep(0.05)
    elif verb == "start" and not is_active(name):
        unit, log_path = read_unit("/lib/systemd/system", name), Path(f"/run/{name}.log")
        with open(log_path, "ab") as log:
            process = start(unit, "/run/notify", log, user=unit.get("User"), group=unit.get("Group"), extra_groups=[],
                            start_new_session=True)
        if process.poll() is not None:
            sys.exit(log_path.read_text())
        Path(f"/run/{name}.pid").write_text(str(process.pid))


if __name__ == "__main__":
    main(*sys.argv[1:])
