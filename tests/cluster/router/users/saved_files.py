#!/usr/bin/python3
"""Passwords and ACL files, as editors and shells of other systems save them."""

import hashlib
import json

from tests.cluster.lib.processes import run

FORMS = [("utf-8-sig", "\r\n"), ("utf-8", "\r\n")]
PASSWORD = "s\u00e9cret"


def hash_of(password):
    return "#" + hashlib.sha256(password.encode()).hexdigest()


def rules_of(cluster, name):
    users = json.loads(cluster.admin("user", "list", "--json", expect=0)[1])["users"]
    return {user["name"]: user["rules"] for user in users}[name].split()


def files_mean_what_they_show(cluster):
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1, shards=1)
    file = cluster.dir / "file"
    for number, (encoding, end) in enumerate(FORMS):
        file.write_bytes(f"# users{end}user u{number} on >{PASSWORD} ~* +get \t{end}".encode(encoding))
        cluster.admin("user", "load", file, "--yes", expect=0)
        assert {hash_of(PASSWORD), "+get"} <= set(rules_of(cluster, f"u{number}")), encoding
        file.write_bytes(f"{PASSWORD}{number}{end}".encode(encoding))
        said = cluster.admin("user", "set", "default", "--yes", "--password-file", file, expect=0)[1]
        assert hash_of(f"{PASSWORD}{number}") in rules_of(cluster, "default"), encoding
        assert ("byte order mark" in said) == (encoding != "utf-8"), said

    file.write_text("secret \n")
    assert "with a blank" in cluster.admin("user", "set", "default", "--yes", "--password-file", file, expect=0)[1]
    assert hash_of("secret ") in rules_of(cluster, "default")
    for encoding in "utf-16", "utf-16-be", "latin-1":
        file.write_bytes(f"user v on >{PASSWORD}".encode(encoding))
        for words in ("load", file), ("set", "default", "--password-file", file):
            assert "save the file as UTF-8" in cluster.admin("user", *words, "--yes", expect=2)[1], encoding
    assert hash_of("secret ") in rules_of(cluster, "default")


run(files_mean_what_they_show)
