#!/usr/bin/python3 -B
"""Restores and standbys copy what clients can observe. For other settings, they print commands for a shell."""

import json
import re
import subprocess

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

LONG_KEY = "k" * 6000
COPIED = {"key_size_max": "8KiB", "slowlog-max-len": "777", "notify-keyspace-events": "xE",
          "index": "prefix a\\x20b: in database 2", "quota": "1GiB"}
KEPT = {"rebuild_rate_max": "77MiB"}


class Cluster(processes.Cluster):
    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", 16] if words[0] == "init" else []), **options)

    def result(self, *words, names_cluster=True):
        words = [processes.ADMIN, *words, "--json", *(["--nodes", self.at(1)] if names_cluster else [])]
        return json.loads(subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE).stdout)

    def start_service(self, *words):
        with open(self.dir / "service.log", "ab") as log:
            self.running["service"] = subprocess.Popen([processes.ADMIN, *words, "--nodes", self.at(1)], stdout=log,
                                                       stderr=log, env=dict(self.env, TMPDIR=self.dir))


def paste(command):
    subprocess.run(f"{processes.ADMIN.parent}/{command} --yes", shell=True, check=True)


def source_values(result, field="differences"):
    assert result["settings"]["known"], result
    return {found["name"]: found["source"] for found in result["settings"][field]}


def save(source):
    """Returns a backup and an archive. The backup `oversized` has a value above the limit of its source."""
    backup, archive = source.dir / "backup", source.dir / "archive"
    source.admin("limits", "--key-size-max", "16KiB", "--yes", expect=0)
    source.admin("config", "set", "rebuild_rate_max=77MiB", "slowlog-max-len=777", expect=0)
    source.admin("index", "add", "a b:", "--database", 2, expect=0)
    source.admin("quota", "set", 3, "1GiB", expect=0)
    source.client().config_set("notify-keyspace-events", "Ex")
    source.client().set(LONG_KEY, "fits")
    source.admin("backup", source.dir / "earlier", expect=0)
    source.admin("limits", "--value-size-max", "9MiB", expect=0)
    wait_until(lambda: source.client().pipeline(transaction=False).set("large", bytes(9 << 20))
               .execute(raise_on_error=False) == [True], "the router has the higher limit")
    source.admin("limits", "--key-size-max", "8KiB", "--value-size-max", "8MiB", "--request-size-max", "9MiB", "--yes",
                 expect=0)
    source.admin("backup", source.dir / "oversized", expect=0)
    source.client().delete("large")
    source.admin("backup", backup, expect=0)
    source.start_service("history", "record", archive, "--every", "300ms")
    wait_until(lambda: source.result("history", "list", archive).get("newest"), "a point is complete")
    return backup, archive


def a_restore_copies_them(target, backup, archive):
    refusal = target.admin("restore", backup.parent / "oversized", "--dry-run", expect=2)[1]
    assert "rebuild_rate_max of the nodes: 77MiB in the source, not stored here" in refusal, refusal
    assert source_values(target.result("restore", backup, "--missing", "--dry-run")) == COPIED | KEPT
    result = target.result("restore", backup.parent / "earlier", "--yes")
    assert (source_values(result, "copied"), source_values(result)) == (COPIED | {"key_size_max": "16KiB"}, KEPT)
    wait_until(target.serves, "the target opens")
    assert target.client().get(LONG_KEY) == b"fits"
    assert re.search("`torc-admin limits --key-size-max 8KiB --value-size-max 9MiB ", refusal), refusal

    target.client().flushall()
    target.admin("history", "extract", archive, target.dir / "extract", "--at", "latest", expect=0)
    for words in [backup], [target.dir / "extract"], [archive, "--at", "latest"]:
        plan = target.result("restore", *words, "--dry-run")["plan"]
        assert (source_values(plan, "copied"), source_values(plan)) == ({}, KEPT | {"key_size_max": "8KiB"}), plan


def a_standby_copies_them(source, target, archive):
    target.admin("config", "set", "slowlog-max-len=5", "timeout=99", "--yes", expect=0)
    target.admin("index", "add", "own:", expect=0)
    target.admin("quota", "set", 3, 0, expect=0)
    target.admin("quota", "set", 4, "1GiB", expect=0)
    target.client().config_set("notify-keyspace-events", "")
    target.start_service("standby", "follow", archive, "--json")
    target.wait_logged("service", r'"point":\d')

    def switch():
        return target.result("standby", "switch", "--from", source.at(1), "--to", target.at(1), "--dry-run",
                             names_cluster=False)

    plan = target.result("standby", "promote", "--dry-run")["plan"]
    assert source_values(plan, "copied") == {"key_size_max": "8KiB"}, "only a lower limit is left to copy"
    wait_until(lambda: switch().get("plan", {}).get("settings") == plan["settings"], "a switch prints the same")
    result = target.result("standby", "promote", "--yes")
    assert source_values(result) == KEPT and result["settings"] == plan["settings"], (plan, result)


def the_commands_apply_the_rest(target, backup):
    target.admin("config", "set", "log.level=debug", expect=0)
    again = ["restore", backup, "--missing", "--dry-run"]
    assert source_values(target.result(*again)) == KEPT | {"log.level": None}
    for command in target.result(*again)["settings"]["commands"]:
        paste(command)
    assert source_values(target.result(*again)) == {}


def settings_reach_another_cluster(source):
    target = Cluster()
    try:
        for cluster in source, target:
            cluster.create(count=1, shards=1)
        target.client().flushall()
        backup, archive = save(source)
        a_restore_copies_them(target, backup, archive)
        a_standby_copies_them(source, target, archive)
        the_commands_apply_the_rest(target, backup)
    finally:
        target.stop(*target.running)


if __name__ == "__main__":
    processes.run(settings_reach_another_cluster, kind=Cluster)
