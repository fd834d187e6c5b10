#!/usr/bin/python3
"""A new machine serves IPv4 and IPv6, whichever it has. A machine that has listened only on IPv4 goes on so."""

import json
import os
import re
from pathlib import Path

from network import (ADMIN, CLUSTER_PORT, FOUR, HTTP_OFFSET, NODE_PORT, RESP_PORT, ROOT, SIXES, admin, client, listens,
                     main, name_is, run, setup)
from tests.cluster.lib.processes import if_long
from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until

SIX = SIXES[0]
PORTS = [NODE_PORT, RESP_PORT, CLUSTER_PORT, NODE_PORT + HTTP_OFFSET, RESP_PORT + HTTP_OFFSET]
OPTIONS = "--host", "db", "--nodes", 1, "--routers", 1, "--memory", "768MiB", "--cluster-port", CLUSTER_PORT, \
    "--metrics", "on"


def create(*options, **how):
    run(ADMIN, "cluster", "new", "prod", "--hosts", "db", **how)
    setup("db", "prod/invite", *OPTIONS, *options, **how)
    admin("init", "--yes", **how)


def expect_families(*hosts):
    """All ports answer at these addresses, and none at the other one."""
    wait_until(lambda: all(listens(host, port) for host in hosts for port in PORTS), f"all ports listen at {hosts}")
    expect([(host, port) for host in {FOUR, SIX} - set(hosts) for port in PORTS if listens(host, port)], [])


def a_new_machine_serves_both():
    name_is(FOUR, SIX)
    create()
    expect_families(FOUR, SIX)
    for host, shown in (FOUR, FOUR), (SIX, f"[{SIX}]"):
        info = client(host, name="db")("CLIENT", "INFO")
        assert f" addr={shown}:" in info and f" laddr={shown}:{RESP_PORT} " in info, info
    wait_until(lambda: "serving" in admin("status", "--json", expect=None), "the router has reported")
    assert "::ffff:" not in admin("status", "--json", expect=None) + Path("db/node-1.log").read_text()
    setup("db", "stop", "--yes")


def an_old_machine_stays_on_ipv4():
    """Earlier versions wrote the same files without --listen."""
    name_is(FOUR, SIX)
    create("--listen", "*")
    assert "--listen=*\n" in Path("db/.setup/options").read_text()
    assert f"listen: 'tcp://*:{NODE_PORT}'" in Path("db/node-1.yaml").read_text()
    expect_families(FOUR)
    setup("db", "stop", "--yes")
    setup("db", "prod/invite", "--routers", 2)
    expect_families(FOUR)
    assert not listens(SIX, CLUSTER_PORT + 1)

    setup("db", "stop", "--yes")
    os.unlink("db/.setup/options")
    setup("db", "prod/invite", *OPTIONS, "--routers", 2, "--force")
    expect_families(FOUR)

    setup("db", "stop", "--yes")
    for path in Path("db").glob("*-?.yaml"):
        path.write_text(re.sub(r"\*(?=:\d)", "0.0.0.0", path.read_text()))
    setup("db", "start")
    expect_families(FOUR)

    setup("db", "stop", "--yes")
    setup("db", "prod/invite", "--listen", "::")
    expect_families(FOUR, SIX)
    setup("db", "stop", "--yes")


def a_kernel_without_ipv6_serves_ipv4():
    name_is(SIX, FOUR)
    create(env=dict(os.environ, LD_PRELOAD=str(ROOT / "tests/cluster/lib/preload/libno_ipv6.so")))
    assert "[::]" in Path("db/node-1.yaml").read_text()
    expect_families(FOUR)
    expect(client(FOUR, name="db")("SET", "k", "v"), "OK")
    setup("db", "stop", "--yes")


def a_name_of_both_families_finds_a_node_of_ipv6():
    name_is(FOUR, SIX)
    create("--listen", SIX)
    expect_families(SIX)
    expect(client(SIX, name="db")("SET", "k", "v"), "OK")
    assert json.loads(admin("node", "list", "--json"))
    setup("db", "stop", "--yes")


main(a_new_machine_serves_both, a_kernel_without_ipv6_serves_ipv4,
     *if_long(an_old_machine_stays_on_ipv4, a_name_of_both_families_finds_a_node_of_ipv6))
