#!/usr/bin/python3 -B
"""Goes through the table of torc-admin's commands, and provokes each harm that a command declares."""

import contextlib
import json
import os
import pty
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import redis

from tests.cluster.lib import manual
from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN, SHARD, if_long
from tests.cluster.lib.waiting import wait_until

DELETES, ENDS, INTERRUPTS, DOUBTFUL = "deletes_data", "ends_protection", "interrupts_clients", "doubtful"
MOVES = "moves_data"
KINDS = {"delete data": DELETES, "end a protection": ENDS, "interrupt clients": INTERRUPTS,
         "take a doubtful argument": DOUBTFUL, "move data": MOVES}
# These harms need clusters of other kinds.
ELSEWHERE = {
    ("cluster rotate", ENDS),  # tests/cluster/install/lost/procedures.py
    ("node zone", ENDS),  # tests/cluster/change/spread/spread.py
    ("init", DELETES),  # tests/cluster/shard/birth/no_numbers.py
    ("grow", ENDS), ("grow", MOVES), ("replace", ENDS), ("replace", MOVES),  # tests/cluster/change/resize
    ("rebalance", MOVES),  # tests/unit/admin/change/grow/rebalance_test.c
    ("replica balance", MOVES),  # tests/cluster/change/spread/spread.py
    ("rebalance", DELETES),  # tests/unit/admin/change/grow/rebalance_test.c
    ("upgrade", ENDS),  # tests/cluster/inspect/monitor/copies.py
    ("standby promote", INTERRUPTS),  # tests/cluster/install/lost/sites.py
}
PROMOTE, ALIVE = "standby promote --dir second", "seems to be alive"

SCRATCH = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
os.environ["TMPDIR"] = str(SCRATCH)  # For the spool of the standby.
PORT = free_ports(10)
provoked = set()


def words(line):
    return [ADMIN, *shlex.split(line)]


def admin(line, expect=0):
    done = subprocess.run(words(line), cwd=SCRATCH, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert expect in (None, done.returncode), done
    return done


def result(line, expect=0):
    return json.loads(admin(f"{line} --json", expect).stdout)


@contextlib.contextmanager
def running(command, **streams):
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **streams}
    with subprocess.Popen(command, cwd=SCRATCH, text=True, **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def on_terminal(line, answer):
    """Answers each question by a function of what the terminal shows. Returns the exit status, and all of that."""
    ours, theirs = pty.openpty()
    with running(words(line), stdin=theirs, stdout=theirs, stderr=theirs) as process, open(ours, "r+b", 0) as terminal:
        os.close(theirs)
        shown = b""
        with contextlib.suppress(OSError):  # The command has exited.
            while part := terminal.read(4096):
                shown += part
                if shown.endswith(b"[yes/no] "):
                    terminal.write(answer(shown.decode()).encode() + b"\n")
        return process.wait(), shown.decode()


def warnings_in(text):
    """Ages and dates differ from run to run."""
    return [re.sub(r"\d+", "N", line) for line in re.findall(r"^warning: [^\r\n]*", text, re.M)]


COMMANDS = re.findall(r"^  ([a-z-]+(?: [a-z]+)?)  ", admin("help --all").stdout.partition("\nOptions")[0], re.M)


def declared():
    for command in COMMANDS:
        found = re.search(r"This command can (.*?)\.", " ".join(admin(f"help {command}").stdout.split()))
        yield from ((command, KINDS[kind]) for kind in (re.split(", | or ", found[1]) if found else []))


def documented():
    section = manual.text_under("docs/run/monitoring.md", "Before harm")
    for kind, commands in re.findall(r"^\| ([a-z ]+) \| (`.*) \|", section, re.M):
        yield from ((command, KINDS[kind]) for command in re.findall("`(.*?)`", commands))


def check(line, *kinds, names=""):
    """The dry run, the answer no and a script must change nothing, or the next run would find no harm left."""
    command = next(command for command in COMMANDS if f"{line} ".startswith(f"{command} "))
    dry = admin(f"{line} --dry-run --yes --json")
    harms, warnings = json.loads(dry.stdout)["harms"], warnings_in(dry.stderr)
    assert {harm["kind"] for harm in harms} >= set(kinds) and len(harms) == len(warnings) and names in dry.stderr, dry
    provoked.update((command, harm["kind"]) for harm in harms)

    status, shown = on_terminal(line, lambda _: "no")
    before, question, _ = shown.partition("[yes/no]")
    assert status != 0 and question and "nothing was changed" in shown, (line, shown)
    assert set(warnings_in(before)) >= lasting(warnings), (line, shown)

    done = admin(line, None)
    assert done.returncode != 0 and "--yes" in done.stderr, done
    assert done.returncode == 3 if command == "backup" else set(warnings_in(done.stderr)) >= lasting(warnings), done
    assert json.loads(admin(f"{line} --dry-run --json").stdout)["harms"], line


def agree(line, *kinds, names="", is_quiet=False):
    check(line, *kinds, names=names)
    assert bool(warnings_in(admin(f"{line} --yes").stderr)) != is_quiet, line


def harmless(*lines):
    for line in lines:
        assert not result(f"{line} --dry-run").get("harms"), line
        admin(line)


def lasting(warnings):
    """A stalled machine may let the source's newest point grow old between two runs."""
    return {warning for warning in warnings if ALIVE not in warning}


def profiles():
    admin("cluster new one --hosts 127.0.0.1")
    admin("cluster new other --hosts 127.0.0.1")
    for name in "tls.crt", "tls.key":
        shutil.copy(SCRATCH / "other" / name, SCRATCH / "one")
    agree("cluster invite --profile one", INTERRUPTS, names="another CA")
    agree("cluster cert --profile one --replace", INTERRUPTS, names="another CA")
    assert result("cluster cert --profile one") == {"done": True}
    check("cluster rotate keys --profile .torc/keys", INTERRUPTS)


def settings():
    check("config set replace_after=10s", ENDS)
    # A value that the router's present clients reach gets another warning, and that number changes between the runs.
    check("config set clients_max=50", INTERRUPTS)
    agree("config set timeout=1", DOUBTFUL)
    admin("config set timeout=0 databases=32 request_timeout_ms=20s silence_timeout_ms=6s --yes")
    check("config unset databases", INTERRUPTS)
    agree("config unset request_timeout_ms", DOUBTFUL)
    check("limits --key-size-max 1KiB", INTERRUPTS)
    check("quota set 0 1B", INTERRUPTS)
    harmless("limits --dir second --key-size-max 32KiB", "config set clients_max=900", "index add user: --detach")
    agree("index add user:1 --detach", DOUBTFUL)
    agree("index remove user:", INTERRUPTS)
    admin("index remove user:1 --yes")


def logins():
    admin("user set alice on +get --password-file one/password")
    harmless("user set alice +set", "user delete nobody --if-exists")
    (SCRATCH / "users.acl").write_text("user alice on nopass\n")
    check("user load users.acl", ENDS, INTERRUPTS)
    agree("user set alice off", INTERRUPTS)
    agree("user delete alice", INTERRUPTS)
    agree("user set default nopass", ENDS, names="without a password")
    admin("access add reports --role reader --file reports.key")
    agree("access revoke reports", INTERRUPTS)


def works(client):
    with contextlib.suppress(redis.RedisError):
        return client.set("key", 1)


def backups():
    client = redis.Redis("127.0.0.1", PORT, ssl=True, ssl_ca_certs=str(SCRATCH / ".torc/ca.crt"), socket_timeout=60)
    wait_until(lambda: works(client), "the router has learned that the user default needs no password")
    admin("backup backups")
    admin("backup backups --keep 1")
    agree("backup backups --keep 1", DELETES, is_quiet=True, names="000001")
    assert result("backup backups --check --dry-run")["harms"][0]["kind"] == DOUBTFUL
    provoked.add(("backup", DOUBTFUL))
    check("restore backups --overwrite", DELETES, INTERRUPTS, DOUBTFUL, names="000003")
    agree("export backups dump.rdb", DOUBTFUL, names="000003")
    newest = next((SCRATCH / "backups").glob("000003-*"))
    agree(f"export {newest} dump.rdb --overwrite", DELETES, is_quiet=True)
    check("import dump.rdb --overwrite", DELETES, INTERRUPTS)

    # An empty cluster is marked before the restore reads the keys, and this file never gives any.
    (newest / "keys.torc").unlink()
    os.mkfifo(newest / "keys.torc")
    with running(words(f"restore {newest} --dir second --yes")):
        wait_until(lambda: "has not ended" in admin("status --dir second", None).stdout, "the restore has begun")
    check("loading end --dir second", ENDS)
    admin("loading end --dir second --yes")


def nodes():
    """Node 2 is the only one in its zone, and the new node has no zone."""
    text = re.sub(r"(?m)^(node|zone):.*\n", "", (SCRATCH / ".torc/s1.yaml").read_text())
    new = f"127.0.0.1:{PORT + 5}"
    (SCRATCH / "new.yaml").write_text(text.replace(f"127.0.0.1:{PORT + 1}", new).replace("/s1'", "/new'"))
    admin(f"format --dir .torc/new --cluster {result('status')['cluster']}")
    with running([SHARD, "--config", "new.yaml"]):
        wait_until(lambda: admin(f"node add {new} --dry-run", None).returncode == 0, "the new node answers")
        check(f"node add {new}", ENDS, MOVES)
        check(f"node replace 2 --with {new}", ENDS)
    check("shrink 4", ENDS, MOVES)
    check("balance on", MOVES)
    check("node drain 2", ENDS)
    check("node remove 2", ENDS)
    check("replica replace 1 2", ENDS)
    check("shard add --dir second", DOUBTFUL)
    agree("dev replace s4", ENDS)


def send(number, folder, *names):
    for process in result(f"dev ps --dir {folder}"):
        if process["id"] in names:
            os.kill(process["pid"], number)


def standby():
    follow = "standby follow .torc/history --dir second --spool second"
    wait_until(lambda: works(redis.Redis("127.0.0.1", PORT + 8)), "the second cluster is open")
    record = "history record own --dir second --keep 1h --shorten-keep"
    harmless("history stop --dir second")
    with running(words(record.replace("1h", "2h"))):
        wait_until(lambda: "harms" in result(f"{record} --dry-run"), "the archive has its retention")
        wait_until(lambda: "harms" in result("history stop --dir second --dry-run"), "the history is on")
    check(record, DELETES)
    check(follow, DELETES, ENDS, INTERRUPTS)
    agree("history stop --dir second", ENDS, names="standby")
    with running(words(f"{follow} --yes --json"), stdout=subprocess.PIPE) as follower:
        assert any(json.loads(line)["phase"] == "following" for line in follower.stdout)
    agree("standby pause --dir second", ENDS)
    agree("standby resume --dir second", INTERRUPTS)
    check(PROMOTE, DELETES)
    wait_until(lambda: "`standby switch`" in admin(f"{PROMOTE} --dry-run").stderr, "promote finds the source alive")


def late_point():
    """The source seems lost when the plan is made, but records a point during the question."""

    def point():
        return result(f"{PROMOTE} --dry-run")["plan"]["point"]

    def answer(shown):
        if "all the same?" in shown:
            return "no"
        send(signal.SIGCONT, ".torc", "h1")
        wait_until(lambda: point() > last, "the source records another point")
        return "yes"

    send(signal.SIGSTOP, ".torc", "h1")
    wait_until(lambda: ALIVE not in admin(f"{PROMOTE} --dry-run").stderr, "the newest point is old")
    last = point()
    status, shown = on_terminal(PROMOTE, answer)
    assert status == 1 and ALIVE in shown.partition("[yes/no]")[2], shown
    provoked.add(("standby promote", ENDS))


def switch():
    send(signal.SIGKILL, ".torc", "s1")
    line = "standby switch --from .torc --to second"
    wait_until(lambda: admin(f"{line} --dry-run", None).returncode == 0, "all shards have leaders again")
    check(line, ENDS, INTERRUPTS, names="node 1 does not answer")
    assert result(f"{line} --yes")["switched"]


def losses():
    send(signal.SIGKILL, "second", "r1")
    wait_until(lambda: result("router forget --dir second --dry-run")["expects_none"], "the router counts as gone")
    agree("router forget --dir second", ENDS)
    send(signal.SIGKILL, ".torc", "s3", "s4")
    recover = "recover --lost 1,3,5 --silence 3"
    plan = wait_until(lambda: result(recover, None).get("plan"), "the lost nodes count as unreachable")
    check(f"{recover} --apply {plan}", DELETES)


try:
    table = set(declared())
    assert table == set(documented()), table ^ set(documented())
    admin(f"dev up --detach --no-load --secure --history --nodes 4 --zones 3 --shards 1 --port {PORT}")
    admin(f"dev up --detach --no-load --nodes 1 --shards 1 --port {PORT + 8} --dir second --set insecure=true")
    for part in profiles, logins, backups, *if_long(settings, nodes), standby, *if_long(late_point, switch, losses):
        part()
    if if_long(all):
        assert provoked | ELSEWHERE == table, table ^ (provoked | ELSEWHERE)
finally:
    admin("dev down", None)
    admin("dev down --dir second", None)
    shutil.rmtree(SCRATCH)
