#!/usr/bin/python3 -B
"""Each dry run prints its plan, and changes neither the cluster nor a file, with or without --yes."""

import json
import subprocess

from tests.cluster.lib import processes

PLANS = [
    ("user set bob on nopass +get", "'bob' gets the rules", {"deleted": []}),
    ("user set alice off", "cannot log in", {"deleted": []}),
    ("user delete alice", "disconnected", {"set": [], "deleted": ["alice"]}),
    ("user delete nobody --if-exists", "No user", {"deleted": []}),
    ("user load users.acl", "disconnected", {"deleted": ["alice"]}),
    ("access add new --role viewer --file new.key", "goes into new.key", {"name": "new", "role": "viewer"}),
    ("access revoke reports", "locked out", {"name": "reports", "role": "reader"}),
    ("history stop", "no history", {"archive": None}),
    ("limits --key-size-max 1KiB", "can no longer be written", {"key_size_max": 1024}),
    ("limits --key-size-max 4KiB", "4,096", {"key_size_max": 4096}),
    ("export backup old.rdb --overwrite", "will be lost", {"keys": 40, "replaces": True}),
    ("export backup new.rdb", "go into new.rdb", {"replaces": False}),
    ("restore backup --overwrite", "lose their present values", {"restored": 40}),
]
REFUSALS = [("user set bob nonsense", 2), ("access revoke absent", 1), ("export backup old.rdb", 2),
            ("export backup absent/new.rdb", 1), ("access add reports --role admin --file new.key", 1),
            ("access add twin --role admin --file reports.key", 1)]


def dry_runs(cluster):
    files = cluster.dir / "files"

    def admin(line, expect=0):
        where = [] if line.startswith("export") else ["--nodes", cluster.at(1)]
        done = subprocess.run([processes.ADMIN, *line.split(), *where, "--json"], cwd=files, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)
        assert done.returncode == expect, done
        return json.loads(done.stdout), done.stderr

    def state():
        stored = admin("user list"), admin("access list")[0]["keys"], admin("limits")
        return stored, {path: path.stat().st_mtime_ns for path in files.rglob("*")}

    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1, shards=1)
    files.mkdir()
    (files / "users.acl").write_text("user carol on nopass\n")
    (files / "old.rdb").write_text("old")
    admin("user set alice on nopass +get")
    admin("access add reports --role reader --file reports.key")
    admin("backup backup")
    oldest = admin("backup kept --keep 1")[0]["name"]
    before = state()
    for line, text, fields in *PLANS, ("backup kept --keep 1", "is deleted", {"deleted": [oldest]}):
        for yes in "", "--yes":
            result, said = admin(f"{line} --dry-run {yes}")
            assert result["dry_run"] and fields.items() <= result["plan"].items() and text in said, (line, result, said)
    for line, status in REFUSALS:
        assert admin(f"{line} --dry-run", status)[0]["error"] in admin(line, status)[0]["error"], line
    assert state() == before


if __name__ == "__main__":
    processes.run(dry_runs)
