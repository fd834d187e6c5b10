#!/usr/bin/python3 -B
"""`torc-admin dev up --secure`, and the other commands on its cluster."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

import redis

from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN, SHARD

SCRATCH = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
DIR = SCRATCH / "it's secure"


PORT = free_ports(5)


def dev(command, *words, status=0, directory=DIR):
    done = subprocess.run([ADMIN, "dev", command, "--dir", directory, *map(str, words)], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=200)
    assert done.returncode == status, done.stdout
    return done.stdout


def client(password, host="localhost"):
    return redis.Redis(host, PORT, password=password, ssl=True, ssl_ca_certs=str(DIR / "ca.crt"),
                       ssl_check_hostname=True, socket_timeout=60)


def is_refused(one):
    try:
        return not one.ping()
    except (redis.AuthenticationError, redis.ResponseError) as error:
        return bool(re.search("WRONGPASS|Authentication required|invalid username-password|speaks TLS", str(error)))


def printed_line_works(printed, reply):
    line = re.search(r".*redis-cli .* incr visits", printed)[0]
    assert subprocess.check_output(["sh", "-c", line], text=True) == f"{reply}\n"


def first_start():
    (SCRATCH / "pairs").write_text("greeting\thello\n")
    printed = dev("up", "--secure", "--detach", "--port", PORT, "--shards", 1, "--segment-size", 20 << 20,
                  "--load", SCRATCH / "pairs")
    password = (DIR / "password").read_text()
    logs = "".join(log.read_text() for log in DIR.glob("*.log"))
    assert not re.findall(r".*event=\w*(?:refus|denied|failed|unreachable).*", logs), logs
    assert password not in printed + logs + "".join(one.read_text() for one in DIR.glob("*.yaml"))
    for secret in DIR / "password", *DIR.glob("keys/*.key"):
        assert secret.stat().st_mode & 0o777 == 0o600, secret
    printed_line_works(printed, 1)
    assert client(password).get("greeting") == client(password, "127.0.0.1").get("greeting") == b"hello"
    assert is_refused(client(None)) and is_refused(client("wrong")) and is_refused(redis.Redis(port=PORT))
    return password


def commands_find_their_key():
    assert json.loads(dev("status", "--json"))["nodes"]
    assert "default" in dev("admin", "--", "user", "list")
    assert subprocess.run([ADMIN, "status", "--nodes", f"tcp://127.0.0.1:{PORT + 1}"], capture_output=True).returncode
    dev("restart", "s2")
    settings = (DIR / "r1.yaml").read_text()
    (DIR / "r1.yaml").write_text(settings, encoding="utf-16")
    assert "save the file as UTF-8" in dev("restart", "r1", status=2) and " down " not in dev("ps")
    (DIR / "r1.yaml").write_text(settings, encoding="utf-8-sig")
    dev("restart", "r1")
    with subprocess.Popen([ADMIN, "dev", "console", "--dir", DIR], stdout=subprocess.PIPE, text=True) as console:
        try:
            url = next(found[0] for line in console.stdout if (found := re.search(r"http://\S+", line)))
            assert urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60).status == 200
        finally:
            console.terminate()


def nodes_are_added_and_replaced():
    dev("replace", "s3", "--yes")
    cluster, address = json.loads((DIR / "cluster.json").read_text())["cluster"], f"tcp://127.0.0.1:{PORT + 4}"
    subprocess.run([SHARD, "format", "--dir", SCRATCH / "new", "--cluster", cluster, "--node", "9",
                    "--segment-size", str(20 << 20)], check=True)
    sets = ["--set", "node=9", "--set", f"dir={SCRATCH / 'new'}", "--set", f"listen={address}"]
    with subprocess.Popen([SHARD, "--config", DIR / "s1.yaml", *sets], stderr=subprocess.PIPE, text=True) as node:
        try:
            next(line for line in node.stderr if "event=started" in line)
            dev("admin", "--", "node", "add", address, "--yes")
            assert address in dev("admin", "--", "node", "list")
        finally:
            node.kill()


def later_starts(password):
    """A changed password stays, until its file is deleted."""
    assert client(password).config_set("requirepass", "mine")
    dev("down")
    printed = dev("up", "--detach")
    assert "no longer admits" in printed and client("mine").get("visits") == b"1" and is_refused(client(password))
    dev("down")
    (DIR / "password").write_text("mine", encoding="utf-16")
    assert "save the file as UTF-8" in dev("up", "--detach", status=2)
    (DIR / "password").unlink()
    (DIR / "ca.crt").unlink()
    printed_line_works(dev("up", "--secure", "--detach"), 2)
    assert is_refused(client("mine"))
    dev("down")

    plain = json.loads((DIR / "cluster.json").read_text()) | {"version": 1, "secure": False}
    (SCRATCH / "plain").mkdir()
    (SCRATCH / "plain/cluster.json").write_text(json.dumps(plain))
    assert "made without --secure" in dev("up", "--secure", status=2, directory=SCRATCH / "plain")


def timed(step, *arguments):
    began, result = time.monotonic(), step(*arguments)
    print(f"{step.__name__}: {time.monotonic() - began:.1f} s", flush=True)
    return result


try:
    first_password = timed(first_start)
    timed(commands_find_their_key)
    if sys.argv[1:] == ["nodes"]:
        timed(nodes_are_added_and_replaced)
    else:
        timed(later_starts, first_password)
except BaseException:
    for log in sorted(DIR.glob("*.log")):
        print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
    raise
finally:
    subprocess.run([ADMIN, "dev", "down", "--dir", DIR])
    shutil.rmtree(SCRATCH)
