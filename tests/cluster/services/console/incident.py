#!/usr/bin/python3
"""A browser shows the console while a cluster grows, loses its nodes one by one, and gets them back."""

import http.client
import re
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import redis
from selenium.webdriver.common.keys import Keys

from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.processes import ADMIN, Cluster, run
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.console.page import Page

# Each key, and how the page must show it.
KEYS = {
    b"<img src=x onerror=alert(1)>": "<img src=x onerror=alert(1)>",
    b"</td>'\"`&amp;": "</td>'\\x22`&amp;",
    b"\xff\x00\n\x1b[2J": "\\xff\\x00\\x0a\\x1b[2J",
}


CALLER = Path("tests/cluster/services/console/caller")


class Machines(Cluster):
    def start(self, node, place, stderr=None):
        self.settings["host"] = f"db{place}"
        super().start(node, place, stderr)


def get(address, path, **headers):
    connection = http.client.HTTPConnection(address, timeout=30)
    connection.request("GET", path, headers=headers)
    response = connection.getresponse()
    return response.status, response.read(), response.headers


def use_keys(cluster, stop):
    client = cluster.client()
    while not stop.wait(0.1):
        pipeline = client.pipeline(transaction=False)
        for key in list(KEYS) * 30:
            pipeline.get(key)
        try:
            pipeline.incr("count").lpop("count").execute()
        except redis.RedisError:
            pass  # LPOP gets WRONGTYPE, and a move may be slow.


def strangers_are_refused(address, token):
    bearer = f"Bearer {token}"
    status, body, _ = get(address, "/report", Authorization=bearer)
    assert status == 200 and b'"health":"healthy"' in body, body
    assert re.search("default-src 'none'.*frame-ancestors 'none'", get(address, "/")[2]["Content-Security-Policy"])
    assert get(address, "/report")[0] == 403 and get(address, "/usage")[0] == 403
    assert get(address, "/report", Authorization="Bearer " + "0" * len(token))[0] == 403
    assert get(address, "/report", Authorization=bearer, Host="rebound.test")[0] == 403


def clients_are_measured(cluster, page):
    times = r"[\d.]+ m?s\s+[\d.]+ m?s"
    page.wait_for("#router-rows tbody tr:first-child", rf"127\.\d+\.\d+\.200:\d+\s+(serving|pacing).*{times}")
    page.wait_for("#router-rows tbody", rf"libtorc programs\s+[1-9]\d*\s+{times}")
    page.wait_for("#tiles", r"Commands per second\s+[1-9].*Client latency, p99\s+[\d.]+ m?s.*all replicas\s+3 of 3")
    page.wait_for("#latency-chart", r"libtorc p99\W*[\d.]+ m?s")
    page.wait_for("#error-chart", r"other errors\W*[1-9]")
    lines = "clients: mean .* other in the last .* libtorc: [1-9]"
    wait_until(lambda: re.search(lines, cluster.admin("status")[1]), "status shows the same")
    page.open("nodes")
    page.wait_for("#commit-chart", r"mean\W*[\d.]+ m?s")


def keys_stay_text(cluster, page):
    page.open("activity")
    wait_until(lambda: set(KEYS.values()) <= set(page.text("#hot-keys .key").split("\n")), "the hot keys are shown")
    client = cluster.client()
    client.client_setname("<i>report</i>")
    client.eval("local n = 0 while n < 3e7 do n = n + 1 end --größe", 0)
    page.wait_for("#slow", r"EVAL local n = 0 .*--größe….*<i>report</i>")
    page.wait_for("#databases", r"Quota\s+0\s+[\d.]+ (Ki|Mi)?B")
    assert page.run("return document.querySelectorAll('main img, .key *').length") == 0
    page.keep_picture("activity")


def vnodes_travel(cluster, page):
    page.open("overview")
    cluster.admin("grow", cluster.at(3), "--shards", 4, "--yes", "--detach", "--throttle", "64KiB", expect=0)
    page.wait_for("#ring-centre", r"keys, about .*\d vnodes to move")
    page.emulate(motion="no-preference")
    wait_until(page.ring_moves, "vnodes travel")
    page.emulate()
    assert not page.ring_moves()
    page.wait_for("#order [role=progressbar]", r"^\d+ %")
    page.keep_picture("grow")
    cluster.admin("grow", "--watch", "--throttle", "off", expect=0)
    page.wait_for("#order", '^The order "grow db3" is done')


def keys_alone_tell_why_a_vnode_moved(cluster, page):
    cluster.admin("rebalance", "--by", "size", "--weight", "4=3", "--yes", "--throttle", "off", expect=0)
    page.open("balance")
    page.wait_for("#balance-tiles", r"Balanced by\s+size.*Fullest: shard \d\s+\d\.\d\d . share")
    page.wait_for("#balancer-mode", "off")
    cluster.admin("balance", "recommend", expect=0)
    page.wait_for("#balancer", r"By size, when a shard or node has been more than \d+ % above")
    why = r"An operator decided to move [\d,]+ vnodes? \(.*B\) to even out the data: shard \d had \d\.\d\d times"
    page.wait_for("#decisions li:first-child", why)
    page.press("#decisions button", Keys.ENTER)
    page.wait_for("#vnodes-title", "The vnodes of decision")
    page.wait_for("#vnode-rows tbody tr:first-child", "KiB")
    page.press("#vnode-rows button", Keys.ENTER)
    page.wait_for("#vnode", r"Size\s+[\d.]+ KiB in \d+ key.*Why\s+Decision \d.*" + why)
    page.press("#ring-colour", Keys.DOWN)
    page.wait_for("#heat-legend", "as wide as its size.*KiB")
    page.keep_picture("balance")
    page.press("#decisions button", Keys.ENTER)
    page.press("#ring-colour", Keys.DOWN)
    page.wait_for("#heat-legend", r"as wide as its load.*\d/s")
    page.press("#ring", Keys.HOME)
    page.wait_for("#vnode", r"is in\s+shard 1")
    page.press("#ring", Keys.PAGE_DOWN)
    page.wait_for("#vnode", r"is in\s+shard 2")
    page.press("#ring", Keys.ESCAPE)
    page.press("#vnode-order", Keys.DOWN)
    page.wait_for("#vnode-rows tbody tr:first-child td:nth-child(6)", "^[1-9]")
    page.open("overview")
    page.keep_picture("load")
    cluster.admin("balance", "off", expect=0)
    page.press("#ring-colour", Keys.HOME)


def nodes_die(cluster, page, address, token):
    """Node 1 dies first. It is the only node whose address the console was given."""
    cluster.admin("leader", "transfer", 1, 1, expect=0)
    page.wait_for("#node-rows tbody tr:first-child .leader", "1")
    cluster.stop(1)
    page.wait_for("#problems", r"^Machine db1 is unreachable.*Node 1 at \S+ does not answer.*to do: Start it again")
    page.wait_for("#problems code", f"replace db1 --with MACHINE --nodes {cluster.at(2)}")
    page.wait_for("#node-rows tbody tr:first-child", r"db1\s+down\s+1\s+unreachable")
    page.wait_for("#ring-centre", r"4\s+of 4 shards\s+stop if another\s+replica fails")
    page.wait_for("#ring-risks", r"^Could not lose another replica: shards 0 \(the cluster map\), 1, 2, 3, 4$")
    assert page.text("#problems").count("torc-admin replace") == 1
    page.wait_for("#health", "degraded")
    page.wait_for("#rate-chart .shades", "cluster degraded")
    page.keep_picture("degraded")
    cluster.stop(2)
    page.wait_for("#problems", "^Machines db1 and db2 are unreachable, so .*As a result.*2 of its 3 replicas are")
    assert page.text("#problems h2").count("no leader") == 1
    page.wait_for("#tiles", r"Failed commands\s+[1-9]")  # Only the libtorc program is still running.
    assert page.text("#health .unavailable") == "unavailable"
    page.keep_picture("unavailable")
    cluster.stop(3)
    page.wait_for("#banner", "The console has lost the cluster")
    assert page.text("#health") == "no contact"
    page.keep_picture("lost")

    # The console now waits for silent nodes nearly all the time, a second each time.
    times = []
    for _ in range(5):
        began = time.monotonic()
        assert get(address, "/report", Authorization=f"Bearer {token}")[0] == 200
        times.append(time.monotonic() - began)
    assert min(times) < 0.5, times

    for node in cluster.places:
        cluster.start(node, node)
    page.wait_for("#health", "healthy")
    assert page.text("#banner") == ""
    page.wait_for("#latency-chart .shades", "cluster unavailable.*cluster out of reach")
    page.open("timeline")
    story = [  # The newest first.
        "The cluster is healthy again",
        "The console has lost the cluster",
        # The console may see the shards lose their leaders in two looks, and then writes two lines.
        r"No majority, and so no leader, for shards? [^:]*: only 1 of 3 replicas answers",
        r"Node \d was elected to lead shard",
        "The rebalance has ended",
        "A rebalance has begun",
    ]
    page.wait_for("#events", ".*".join(story))
    events = r"Node 1 at \S+ does not answer, on machine db1", "Node 1 answers again", "has added shard 4"
    for event in (*events, 'The order "grow db3" is done', "Commands of clients have begun to fail"):
        page.wait_for("#events", event)
    assert page.text("#events").count('"grow db3" has begun') == 1
    page.keep_picture("timeline")


def replacements_say_who_wanted_them(cluster, page):
    cluster.start(4, 4)
    cluster.admin("node", "add", cluster.at(4), "--empty", "--yes", expect=0)
    cluster.admin("replica", "replace", 1, 2, "--to", 4, "--yes", expect=0)
    page.wait_for("#events", "Ordered replacement: an operator's command replaces node 2 in shard 1")

    # Each command would wait two seconds for a dead node, so the zones come first.
    page.open("nodes")
    assert page.text("#nodes .zone") == ""
    for node, zone in ((4, "east"), (1, "west"), (2, "east")):
        cluster.admin("node", "zone", node, zone, expect=0)
    cluster.admin("leader", "prefer", "west", expect=0)
    page.open("timeline")
    cluster.stop(3)
    page.wait_for("#events", r"Automatic replacement: node 3 has been unreachable for 3\.0 s")
    page.keep_picture("replacements")


def machines_stand_in_their_zones(page):
    """Node 3 is dead by now."""
    page.open("nodes")
    order = r"Zone east\s+2 of 2 machines.*db2\s+Node 2.*db4\s+Node 4.*Zone west.*preferred.*db1.*No zone.*db3\s+down"
    page.wait_for("#nodes", order)
    page.keep_picture("zones")
    page.open("overview")
    page.wait_for("#node-rows tbody", r"east\s+db2\s+2.*east\s+db4\s+4.*west\s+db1\s+1")
    page.wait_for("#problems", "would not survive the loss of zone east.*node 3 has no zone")
    for table in ("node-rows", "router-rows"):
        assert page.run(f"const e = document.getElementById('{table}'); return e.scrollWidth <= e.clientWidth"), table
    page.keep_picture("overview")


def many_shards_fit_a_narrow_screen(page):
    page.run(Path(__file__).with_name("large.js").read_text())
    page.emulate(width=360, scheme="dark")
    page.open("shards")
    page.wait_for("#shard-rows tbody tr:first-child", r"^\s*777\s+no leader")
    page.press("#next", Keys.SPACE)
    page.wait_for("#shard-range", "51 to 100 of 1,001")
    page.press("#shard-number", "999")
    page.wait_for("#shard-rows tbody", r"^\s*999\s")
    page.open("balance")
    page.wait_for("#vnode-rows tbody tr:first-child", r"^\s*65535\s+\{<i>tenant</i>\}.*64\.0 GiB")
    assert page.run("""const key = document.querySelector("#vnode-rows .key");
                       return key.getBoundingClientRect().right <= key.closest("td").getBoundingClientRect().right""")
    page.press("#ring-colour", Keys.DOWN)
    page.point_at_ring(0, 0.9)  # The one large vnode has nearly all of the ring.
    page.wait_for("#vnode", r"Vnode 65535.*came from\s+shard 42.*64\.0 GiB.*Decision 1000.*<b>markup</b>.*<i>tenant")
    page.press("#vnode-number", "40000")
    page.wait_for("#vnode", r"Vnode 40000.*1\.0 KiB.*No decision has moved this vnode")
    page.open("overview")
    page.wait_for("#health", "pacing clients")
    page.wait_for("#problems .paced", "slows its clients down.*Node 1 is pacing writes")
    page.wait_for("#order [role=progressbar]", "31 %")
    page.wait_for("#recent", r"\d\d:\d\d:\d\d")
    for name in ("shards", "nodes", "balance", "timeline", "overview", "activity"):
        page.open(name)
        assert page.run("return document.documentElement.scrollWidth") <= 360, name
    page.wait_for("#txns .key", re.escape("<img src=x onerror=alert(2)>"))


def fill(cluster):
    """The browser starts meanwhile, and may take the processors for longer than a request may wait."""
    try:
        return cluster.client().mset({f"{{{i}}}": "x" * 4000 for i in range(200)})
    except redis.ResponseError as error:
        assert str(error).startswith(("TIMEOUT", "UNKNOWN")), error
        return False


def start(cluster, stop):
    """Starts the cluster, its clients and the console. Returns the console's URL, address and token."""
    cluster.settings = {"replace_after": "3s", "slow_handover": False}
    cluster.create()
    wait_until(lambda: fill(cluster), "the cluster takes the keys")
    threading.Thread(target=use_keys, args=(cluster, stop), daemon=True).start()
    cluster.running["caller"] = subprocess.Popen([CALLER, cluster.id, cluster.at(3)])
    words = [ADMIN, "console", "--nodes", cluster.at(1)]
    console = cluster.running["console"] = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
    return re.search(r"(http://(127\.0\.0\.1:\d+)/#(\w{32}))", console.stdout.readline()).groups()


def incident(cluster):
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:  # The cluster and the browser each take seconds to start.
        started = pool.submit(start, cluster, stop)
        page = Page(cluster.dir)
    try:
        url, address, token = started.result()
        page.driver.get(url)
        page.wait_for("#health", "healthy")
        strangers_are_refused(address, token)
        clients_are_measured(cluster, page)
        keys_stay_text(cluster, page)
        vnodes_travel(cluster, page)
        if IS_LONG:
            keys_alone_tell_why_a_vnode_moved(cluster, page)
        stop.set()
        nodes_die(cluster, page, address, token)
        if IS_LONG:
            replacements_say_who_wanted_them(cluster, page)
            machines_stand_in_their_zones(page)
        many_shards_fit_a_narrow_screen(page)
        assert page.errors() == []

        page.driver.get(f"http://{address}/?again#wrong")
        page.wait_for("#banner", "The token is missing or wrong")
        assert page.text("main") == ""
        page.driver.get(url)
        page.wait_for("#health", "degraded" if IS_LONG else "healthy")
        assert cluster.stop("console", number=2) == [0]
        page.wait_for("#banner", "This page has lost the console process")
    finally:
        stop.set()
        page.driver.quit()


run(incident, kind=Machines)
