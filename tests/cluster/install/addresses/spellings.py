#!/usr/bin/python3
"""Every command and setting takes an address in every spelling, and a cluster with only IPv6 does all its jobs."""

import ipaddress
import os
import re
import subprocess
from pathlib import Path

from network import (ADMIN, CLUSTER_PORT, NODE_PORT, RESP_PORT, ROOT, ROUTER, SHARD, SIXES, admin, client, listens,
                     main, run, setup)
from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.mock_s3 import MockS3
from tests.cluster.lib.redis_servers import DEBIAN
from tests.cluster.lib.talk import Client, expect, pairs
from tests.cluster.lib.waiting import wait_until

A, B, C, D = SIXES


def hosts(ip):
    long = ipaddress.ip_address(ip).exploded.upper()
    return [ip, f"[{ip}]", long, f"tcp://[{long}]"]


def with_port(ip, port):
    return [f"[{ip}]:{port}", f"tcp://[{ip}]:{port}", f"[{ipaddress.ip_address(ip).exploded.upper()}]:{port}"]


def addresses(ip, port=NODE_PORT):
    return [ip, f"[{ip}]", f"[{ip}]:{port}", f"tcp://[{ipaddress.ip_address(ip).exploded.upper()}]:{port}"]


def check_table(rows):
    """A row has the spellings, a command with {} in their place, its exit status, and a text that it must print."""
    for spellings, command, status, text in rows:
        for spelling in spellings:
            said = run(*(str(word).replace("{}", spelling) for word in command), expect=status)
            assert text in " ".join(said.split()), f"'{text}' is missing"


def taking_turns(rows):
    """Without --long each row keeps one spelling, and the next row the next one."""
    return rows if IS_LONG else [([spellings[i % len(spellings)]], *rest) for i, (spellings, *rest) in enumerate(rows)]


def create():
    """Each machine gets its host in another spelling."""
    run(ADMIN, "cluster", "new", "prod", "--hosts", ",".join([A, hosts(B)[1], hosts(C)[3]]))
    expect(re.findall(r"tcp://\S+", Path("prod/cluster.yaml").read_text()), [f"tcp://[{ip}]:7401" for ip in (A, B, C)])
    for i, ip in enumerate(SIXES):
        said = setup(ip[-1], "prod/invite", "--host", hosts(ip)[i - 1], "--listen", hosts(ip)[i - 2], "--nodes", 1,
                     "--routers", int(ip != D), "--memory", "512MiB", "--cluster-port", CLUSTER_PORT)
        assert f"grow 'tcp://[{ip}]:7401' " in said, "the advice can be pasted"
        # The machines share 127.0.0.1, so their ports for /metrics would collide.
        setup(ip[-1], "stop", "--yes")
        for path in Path(ip[-1]).glob("*-1.yaml"):
            path.write_text(re.sub(r"http.listen: .*\n", "", path.read_text()))
    for ip in SIXES:
        setup(ip[-1], "start")
    assert f" -h {A} " in admin("init", "--yes", "--nodes", f"{A},[{B}],[{C}]:7401")
    wait_until(lambda: admin("status", "--json", expect=None).count('"serving"') >= 3, "the routers have reported")


def check_commands():
    tool = [ADMIN, "--profile", "prod"]
    check_table(taking_turns([
        (addresses(B), [*tool, "node", "list", "--nodes", "{}"], 0, f"tcp://[{C}]:7401"),
        (addresses(D), [*tool, "grow", "{}", "--dry-run"], 0, D),
        (addresses(D), [*tool, "node", "add", "{}", "--dry-run"], 0, f"tcp://[{D}]:7401"),
        (addresses(D), [*tool, "replace", 2, "--with", "{}", "--dry-run"], 0, D),
        (addresses(B), [*tool, "replace", "{}", "--with", D, "--dry-run"], 0, D),
        (addresses(B), [*tool, "node", "replace", "{}", "--with", D, "--dry-run"], 0, f"[{B}]:7401 4 0"),
        (addresses(B), [*tool, "node", "zone", "{}", "z", "--dry-run", "--json"], 0, '"node":2'),
        (addresses(B), [*tool, "node", "address", 2, "{}", "--dry-run"], 0, f"to tcp://[{B}]:7401"),
        (addresses(B), [*tool, "shrink", "{}", "--dry-run"], 1, "would have only 2"),
        (addresses(B), [*tool, "rehearse", "--lose", "{}"], 3, "0 2 no node is left"),
        (addresses(B), [*tool, "ok-to-stop", "{}", "--wait"], 0, "(node 2) may stop"),
        (addresses(B, RESP_PORT), [*tool, "router", "forget", "{}"], 1, "serves"),
        (hosts("fd00::e"), [*tool, "cluster", "cert", "--names", "{}"], 0, ""),
        (hosts(B), [*tool, "cluster", "cert", "--hosts", "{}"], 0, ""),
    ]))
    expect(Path("prod/names").read_text().split(), ["fd00::e"])
    expect(Path("prod/cluster.yaml").read_text().count("tcp://"), 3)
    assert "(nodes 1, 2, 3)" in admin("ok-to-stop", hosts(A)[1], hosts(B)[2], C, expect=4)


def check_cluster_port():
    """Redis writes no brackets in these replies, and its clients split them at the last colon."""
    first = client(A, CLUSTER_PORT)
    wait_until(lambda: len({row[2][0] for row in first("CLUSTER", "SLOTS")}) == 3, "each router has slots")
    expect({tuple(row[2][:2]) for row in first("CLUSTER", "SLOTS")}, {(ip, CLUSTER_PORT) for ip in (A, B, C)})
    expect({pairs(pairs(shard)["nodes"][0])["endpoint"] for shard in first("CLUSTER", "SHARDS")}, {A, B, C})
    expect({line.split()[1].split("@")[0] for line in first("CLUSTER", "NODES").splitlines()},
           {f"{ip}:{CLUSTER_PORT}" for ip in (A, B, C)})
    key, moved = wait_until(lambda: next(((key, reply) for key in range(50)
                                          if str(reply := first("GET", key)).startswith("-MOVED")), None), "MOVED")
    host, _, port = moved.split()[2].rpartition(":")
    expect(client(host, int(port))("SET", key, "moved"), "OK")
    expect(client(A)("GETDEL", key), "moved")


def check_data():
    redis = subprocess.Popen(["redis-server", "--bind", D, "--save", "", "--protected-mode", "no",
                              "--repl-diskless-sync-delay", "0"], executable=DEBIAN, stdout=subprocess.DEVNULL)
    wait_until(lambda: listens(D, 6379), "Redis listens")
    expect(Client((D, 6379))("SET", "imported", "yes"), "OK")
    check_table([([one for one in addresses(D, 6379) if "tcp://" not in one],
                  [ADMIN, "--profile", "prod", "import", "redis://{}", "--dry-run"], 0, f"redis://[{D}]:6379")])
    admin("import", f"redis://[{D}]", "--yes")
    redis.kill()
    expect(client(B)("GET", "imported"), "yes")
    with MockS3(ipv6=True) as store:
        admin("backup", f"s3://{store.bucket}/one", env=store.environment(os.environ))
        assert store.objects


def a_cluster_with_only_ipv6():
    create()
    check_cluster_port()
    check_data()
    check_commands()
    for ip in SIXES:
        setup(ip[-1], "stop", "--yes")


def settings_and_libtorc():
    cluster = 32 * "a"
    said = run(SHARD, "format", "--dir", "data", "--cluster", cluster, "--node", 1)
    storage = next(one for one in re.findall(r"\b[0-9a-f]{32}\b", said) if one != cluster)
    Path("node.yaml").write_text(f"dir: data\ncluster: {cluster}\nnode: 1\nmemory: 256MiB\ninsecure: true\n")
    node = [SHARD, "--config", "node.yaml", "--check-config", "--set"]
    router = [ROUTER, "--check-config", "--set", f"cluster={cluster}", "--set", "seeds=db:1", "--set", "insecure=true",
              "--set"]
    of_four = ["[10.0.0.1]:1", "tcp://[::ffff:10.0.0.1]:1"]
    for spellings, plain in (with_port(A, 1), f"[{A}]:1"), (of_four, "10.0.0.1:1"):
        check_table([(spellings, [*node, name + "={}"], 0, f"tcp://{plain}") for name in ("listen", "advertise")])
        check_table([(spellings, [*node, "http.listen={}"], 0, plain), (spellings, [*router, "seeds={}"], 0, plain)])
        check_table([(spellings, [*router, name + "={}"], 0, plain) for name in
                     ("resp.listen", "resp.cluster_listen", "resp.advertise", "resp.cluster_advertise", "http.listen")])
    check_table([([f"{A}:7380"], [*router, "resp.cluster_advertise={}"], 0, f"[{A}]:7380"),
                 ([A, f"{A}:1", "db:1"], [*node, "listen={}"], 2, "must be an address")])
    Path("router.yaml").write_text("resp.listen: [::]:7379\n")
    assert "needs quotes" in run(ROUTER, "--config", "router.yaml", "--check-config", expect=2)

    with open("node.log", "w") as log:
        shard = subprocess.Popen([SHARD, "--config", "node.yaml", "--set", "listen=[0::1]:7401"], stderr=log)
    wait_until(lambda: listens("::1", NODE_PORT), "the node listens")
    check_table([
        (addresses("::1"), [ADMIN, "init", "--cluster", cluster, "--replicas", 1, "--shards", 1, "--yes", "--nodes",
                            "1={}=" + storage], 0, ""),
        (with_port("::1", NODE_PORT), [ROOT / "router/libtorc/examples/put_get", cluster, "{}"], 0, "colour is green"),
    ])
    for i, spelling in enumerate(addresses("::1")):
        run(ADMIN, "cluster", "keys", f"keys{i}", "--cluster", cluster, "--seeds", spelling)
        assert "  - tcp://[::1]:7401\n" in Path(f"keys{i}/cluster.yaml").read_text()
    shard.kill()


main(settings_and_libtorc, a_cluster_with_only_ipv6)
