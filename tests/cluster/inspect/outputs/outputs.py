#!/usr/bin/python3 -B
"""Runs the commands of torc-admin on a healthy and on a troubled cluster, for people and with --json.

Alone, it checks that no command crashes, that --json prints one value, and that advice can be pasted. To see what a
change does to the outputs, set TORC_ADMIN_BEFORE to the torc-admin of another build. Both programs then run each line
on the same cluster, and each difference is printed and fails the test. TORC_OUTPUTS names a directory that gets all
outputs.
"""

import difflib
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

BEFORE = os.environ.get("TORC_ADMIN_BEFORE")

# NEW is a node that has not joined yet. No line changes the cluster, so that both programs find the same one.
READS = """
    status; status --verbose; hot; key key1; key absent; explain key1; txn list; txn show 1; verify;
    rehearse --lose 1; rehearse --lose 1,2; shard list; balance; ring show; ring plan; ring plan --weight 1=3;
    ring plan --by size; move list; move compare; ok-to-stop 1; ok-to-stop 1,2; node list; replica list;
    recover --report; config get; limits; index list; user list; access list; standby verify;
    grow --watch --timeout 1; history list absent; history check absent; node drain 9""".split(";")
PLANS = """
    grow NEW; grow NEW --shards 5; shrink 4; shrink 3 --dead; replace 3 --with NEW; grow --cancel; shard add;
    shard add --count 2; shard remove 1; shard remove 9; rebalance; rebalance --weight 1=3;
    rebalance --weight 2=0; balance on; node add NEW; node drain 4; node remove 4; node remove 3 --dead;
    node replace 3 --with NEW; node address 3 NEW; node zone 1 east; replica replace 1 1; replica balance;
    leader balance; router forget; recover --lost 3; config set replace_after=0; config unset replace_after;
    limits --key-size-max 1KiB; index add other:; index remove key; upgrade; user set bob on nopass +get;
    user delete alice; access add new --role viewer --file new.key; access revoke reports; backup second;
    restore backup --overwrite; history stop; loading end; standby pause; standby resume; standby promote""".split(";")
OFFLINE = ["export backup new.rdb --dry-run", "dev ps", "dev status", "format", "init", "cluster invite", "import"]


def run(program, words, cwd):
    done = subprocess.run([program, *words], cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert 0 <= done.returncode <= 4, done
    if "--json" in words and done.stdout:
        json.loads(done.stdout)
    return f"exit status {done.returncode}\n{done.stdout}-- standard error\n{done.stderr}"


def steady(output):
    """Takes out what differs between two runs: times, rates, counters, and so the widths of columns.

    Other numbers of one digit are mostly ids, and stay."""
    output = re.sub(r'(_ms|_us|_per_\w+|bytes|chosen|applied)": ?-?[\d.]+', r'\1":#', output).replace(',"', ',\n"')
    output = re.sub(r"(?m)^ +| +$| +(?= )", "", output)
    output = re.sub(r"(?m)(?<=iB) \d+ \d+$", "", output)  # The times of syncs and links in `node list`.
    output = re.sub(r"\b[0-9a-f]{12,}\b|[\d.,]+ (?:[mµ]?s|min|[KMG]iB|operations)\b|\d[\d.,]*\d", "#", output)
    return re.sub(r" *#(?: +#)*(?: %[ \d#]*$)?", " #", output, flags=re.MULTILINE).splitlines()


def compare(words, cwd):
    """Returns the output, and how it differs from that of the other program."""
    for _ in range(3):  # The cluster may change between two runs, but hardly each time.
        now = run(processes.ADMIN, words, cwd)
        before = run(BEFORE, words, cwd) if BEFORE else now
        changes = list(difflib.unified_diff(steady(before), steady(now), n=1, lineterm=""))[2:]
        if not changes:
            break
    return now, changes


def record(state, lines, cwd):
    """Returns the number of lines for which the programs differ."""
    with ThreadPoolExecutor(16 if state == "troubled" else 1) as pool:  # Each command waits for the dead node.
        results = list(zip(map(" ".join, lines), pool.map(lambda words: compare(words, cwd), lines)))
    for line, (now, changes) in results:
        if "--nodes" in line:  # Whoever has worded the advice, it must reach this cluster when it is pasted.
            assert all("--nodes" in command for command in re.findall(r"`torc-admin [^`]*`", now)), (line, now)
        if changes:
            print(f"==== {state}: {line}", *changes, sep="\n", flush=True)
    if "TORC_OUTPUTS" in os.environ:
        outputs = "".join(f"==== {line}\n{now}" for line, (now, _) in results)
        Path(os.environ["TORC_OUTPUTS"], f"{state}.txt").write_text(outputs)
    return sum(bool(changes) for _, (_, changes) in results)


def helps(cluster):
    listed = run(processes.ADMIN, ["help", "--all"], cluster.dir)
    commands = re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+)?)  ", listed, re.MULTILINE)
    assert len(commands) > 80, listed
    lines = [["help"], ["help", "--all"]] + [[*command.split(), "--help"] for command in commands]
    for words in lines[2:]:
        text = run(processes.ADMIN, words, cluster.dir)
        assert "Exit status" in text or "With --json, a command that fails" not in text, words
    assert record("helps", lines, cluster.dir) == 0


def prepare(cluster):
    """Returns the command lines."""
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=4)
    cluster.start(5, 5)
    where = ["--nodes", cluster.at(1)]
    for line in ("user set alice on nopass +get", "access add reports --role reader --file reports.key",
                 "index add key", "backup backup"):
        assert run(processes.ADMIN, [*line.split(), "--yes", *where], cluster.dir).startswith("exit status 0"), line
    wait_until(lambda: cluster.is_healthy([cluster.at(1)]), "the cluster is healthy")
    lines = [line.split() + where for line in READS] + [line.split() for line in OFFLINE]
    lines += [line.replace("NEW", cluster.at(5)).split() + ["--dry-run", *where] for line in PLANS]
    return [words + form for words in lines for form in ([], ["--json"])]


def healthy(cluster):
    assert record("healthy", prepare(cluster), cluster.dir) == 0


def troubled(cluster):
    """A node and the router are dead, and paused moves wait."""
    lines = prepare(cluster)
    for line in "rebalance --pause", "rebalance --weight 1=2 --detach":
        # An older program may not read the map once a newer one has changed it.
        said = run(BEFORE or processes.ADMIN, [*line.split(), "--yes", "--nodes", cluster.at(1)], cluster.dir)
        assert said.startswith("exit status 0"), said
    cluster.stop(3, "router")
    wait_until(lambda: all(group["leader"] for group in cluster.status([cluster.at(1)])["groups"]), "all shards serve")
    wait_until(lambda: "no_router" in str(cluster.status([cluster.at(1)])), "the nodes miss the router")
    assert record("troubled", lines, cluster.dir) == 0


if __name__ == "__main__":
    processes.run(helps, healthy, troubled)
