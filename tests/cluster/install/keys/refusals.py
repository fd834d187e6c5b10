#!/usr/bin/python3 -B
"""A cluster with keys keeps strangers out, and both sides say why."""

import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib.keyed import run
from tests.cluster.lib.processes import ADMIN, ROUTER, SHARD
from tests.cluster.lib.waiting import wait_until

PUT = "tests/cluster/install/keys/put"


def says(text, *words):
    """Whether the program fails with this pattern. It gets no keys from the environment."""
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(done.stdout, end="")
    return done.returncode != 0 and re.search(text, " ".join(done.stdout.split()))


def strangers_are_told_why(cluster):
    cluster.create_keyed(count=1)
    ours, key, seed = cluster.cluster_file, cluster.keys / "cluster.key", cluster.at(1)
    for process in 1, "router":
        cluster.wait_logged(process, "event=keys_loaded")
    assert "event=key_refused" not in cluster.log(1) and "event=insecure" not in cluster.log(1)
    assert cluster.id in cluster.tool("status"), "the cluster file names the seeds"
    subprocess.run([PUT, ours, cluster.keys / "admin.key", "30000"], check=True)
    assert cluster.client().get("from") == b"libtorc"

    other = cluster.dir / "other"
    cluster.tool("cluster", "keys", other, "--cluster", cluster.id, "--seeds", seed)
    stranger, theirs = other / "router.key", other / "cluster.yaml"
    cluster.start_other_router("stranger", 201, cluster_file=str(ours), key_file=str(stranger))
    cluster.start_other_router("lost", 202, cluster_file=str(theirs), key_file=str(stranger))
    cluster.start_other_router("plain", 203, cluster=cluster.id, seeds=[seed])
    attempts = [
        ("wants a key", ADMIN, "status", "--nodes", seed),
        ("wants a key", ADMIN, "shard", "add", "--nodes", seed),
        ("does not admit this key", ADMIN, "status", "--cluster-file", ours, "--key-file", stranger),
        ("does not list", ADMIN, "status", "--cluster-file", theirs, "--key-file", key),
        ("does not admit this key", PUT, ours, stranger, 1500),
    ]
    with ThreadPoolExecutor(len(attempts)) as pool:
        list(pool.map(lambda attempt: wait_until(lambda: says(*attempt), attempt), attempts))
    cluster.wait_logged("stranger", "event=peer_unreachable.*does not admit this key")
    cluster.wait_logged("lost", "event=peer_unreachable.*does not list")
    public = cluster.tool("cluster", "keygen", stranger)
    for why in f"the key {public} from 127", "without a key", "another cluster key":
        cluster.wait_logged(1, f"event=key_refused.*{why}")
    secrets = [file.read_text().split("secret: ")[1].strip() for file in (key, stranger)]
    assert not any(secret in cluster.log(process) for process in cluster.running for secret in secrets)

    good = ours.read_text()
    ours.write_text(good + "cluster_key: 12\n")
    for process in 1, "router":
        cluster.wait_logged(process, "event=keys_reload_failed.*line 7")
    assert cluster.serves()
    ours.write_text(good)
    cluster.wait_logged(1, "event=keys_reloaded")


def a_key_never_dials_plain(cluster):
    cluster.make_keys(count=1)
    cluster.create(count=1)
    keys = ["--cluster-file", cluster.cluster_file, "--key-file", cluster.keys / "cluster.key"]
    wait_until(lambda: says("listens without keys|ends the handshake", ADMIN, "status", *keys), "the tool says why")
    wait_until(lambda: "healthy" in cluster.tool("status", *keys, "--key-rollout", 1, expect=None), "it gets in")


def bad_settings_are_refused(cluster):
    cluster.make_keys()
    data, key = cluster.dir / "data", cluster.keys / "cluster.key"
    subprocess.run([SHARD, "format", "--dir", data, "--cluster", cluster.id, "--node", "1", "--segment-size",
                    "20971520"], check=True)
    good = {"cluster_file": cluster.cluster_file, "key_file": key}

    def check(program=SHARD, **changed):
        settings = {**good, **({"node": 1, "dir": data} if program == SHARD else {}), **changed}
        return [program, "--check-config", *(f"--set={name}={value}" for name, value in settings.items())]

    printed = subprocess.check_output(check(listen="tcp://*:7401"), text=True)
    assert cluster.id in printed and key.read_text().split("secret: ")[1].strip() not in printed
    assert cluster.at(3) in subprocess.check_output(check(ROUTER), text=True)
    assert says("insecure: true", *check(listen="tcp://*:7401", key_rollout=1))
    assert says("must be the cluster key", *check(key_file=cluster.keys / "router.key"))
    assert says("outside the data directory", *check(key_file=shutil.copy(key, data)))
    open_key = shutil.copy(key, cluster.dir)
    os.chmod(open_key, 0o640)
    for program in SHARD, ROUTER:
        assert says("needs cluster_file", *check(program, cluster_file=""))
        assert says("needs key_file", *check(program, key_file=""))
        assert says("names another one", *check(program, cluster="0" * 32))
        assert says("chmod 600", *check(program, key_file=open_key))
        assert says("is not a cluster file", *check(program, cluster_file=key))
    assert says("chmod 600", PUT, cluster.cluster_file, open_key, 1000)
    assert says("--cluster-file", ADMIN, "status", "--key-file", key)
    assert says("another cluster", ADMIN, "cluster", "keys", cluster.keys, "--cluster", "0" * 32, "--seeds",
                cluster.at(1))
    before = key.read_text()
    cluster.make_keys()
    assert key.read_text() == before


def a_new_node_logs_refusals_with_its_number(cluster):
    cluster.make_keys(count=1)
    cluster.give_keys()
    (cluster.dir / "new").mkdir()
    settings = {"dir": str(cluster.dir / "new"), "listen": cluster.at(1), "format_if_empty": True}
    cluster.launch(1, SHARD, {**cluster.settings, **settings}, None)
    cluster.wait_logged(1, "event=no_number")
    # The node may have lost its data, and belong to a cluster whose other nodes are down.
    other_file = cluster.dir / "other.yaml"
    other_file.write_text(cluster.cluster_file.read_text().replace(cluster.at(1), cluster.at(2)))
    with cluster.using(cluster.keys / "cluster.key", other_file):
        assert f"{cluster.at(2)} does not answer" in cluster.tool("init", "--nodes", cluster.at(1), "--yes", expect=1)
    cluster.tool("init", "--nodes", cluster.at(1), "--shards", 1, "--yes")
    cluster.start_router([cluster.at(1)])  # The access record lacks the router's key.
    cluster.wait_logged(1, "event=key_refused node=1 ")


run(strangers_are_told_why, a_key_never_dials_plain, bad_settings_are_refused, a_new_node_logs_refusals_with_its_number)
