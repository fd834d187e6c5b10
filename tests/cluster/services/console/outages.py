#!/usr/bin/python3
"""A browser shows the console while a cluster loses its only router, a machine with two nodes, and a whole zone."""

import re
import subprocess

from tests.cluster.lib.processes import ADMIN, Cluster, run
from tests.cluster.services.console.page import Page

HOSTS = {1: "db1", 2: "db2", 3: "db3", 4: "db4", 5: "db5", 6: "db1"}
ZONES = {"db1": "east", "db2": "west", "db3": "north", "db4": "west", "db5": "north"}


class Zones(Cluster):
    def start(self, node, place, stderr=None):
        self.settings.update(host=HOSTS[node], zone=ZONES[HOSTS[node]])
        super().start(node, place, stderr)


def the_router_dies(cluster, page):
    # A slow browser may miss any one state, so the page itself keeps all that its header has said.
    page.run("""const health = document.getElementById("health");
                window.said = [health.textContent];
                new MutationObserver(() => said.push(health.textContent))
                  .observe(health, { childList: true, subtree: true, characterData: true });""")
    cluster.stop("router")
    page.wait_for("#health", "unavailable")
    # On a busy machine the cluster may be degraded anyway, and the header then keeps that word.
    said = page.run("return said")
    assert said[said.index("unavailable") - 1] in ("no router reports", "degraded"), said
    page.wait_for("#problems", "No router serves")
    page.wait_for("#recent", "all shards have leaders, but clients cannot use")
    cluster.start_router(cluster.addresses())
    page.wait_for("#recent", r"healthy again, after (\d\d s|.*min)")


def nodes_die(cluster, page, nodes, card, up, rows):
    """One card names the cause, and all shards keep serving. The router's machine is the sixth."""
    page.open("overview")
    cluster.stop(*nodes)
    page.wait_for("#problems h2", f"^{card}$")
    page.wait_for("#tiles", rf"Machines up\s+{up} of 6.*Data shards serving\s+6 of 6")
    page.wait_for("#health", "degraded")
    page.keep_picture(f"{up}-machines-up")
    page.open("nodes")
    page.wait_for("#nodes", rows)
    for node in nodes:
        cluster.start(node, node)
    page.wait_for("#health", "healthy")
    page.open("timeline")
    for node in nodes:
        loss = rf"Node {node} at \S+ does not answer, on machine {HOSTS[node]}"
        page.wait_for("#events", f"Node {node} answers again.*{loss}")


def outages(cluster):
    cluster.settings = {"slow_handover": False}
    cluster.create(count=len(HOSTS), shards=6)
    words = [ADMIN, "console", "--nodes", cluster.at(1)]
    console = cluster.running["console"] = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
    page = Page(cluster.dir)
    try:
        page.driver.get(re.search(r"http://\S+", console.stdout.readline())[0])
        page.wait_for("#health", "healthy")
        the_router_dies(cluster, page)
        nodes_die(cluster, page, (1, 6), "Machine db1 in zone east is unreachable", 5,
                  r"Zone east\s+0 of 1 machine.*db1\s+down")
        nodes_die(cluster, page, (2, 4), "Machines db2 and db4 in zone west are unreachable", 4,
                  r"Zone west\s+0 of 2 machines.*db2\s+down.*db4\s+down")
        assert page.errors() == []
    finally:
        page.driver.quit()


run(outages, kind=Zones)
