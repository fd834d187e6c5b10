#!/usr/bin/python3 -B
"""`status`, the console, Prometheus and the dashboard follow a history and its standby through their faults."""

import json
import re
import signal
from pathlib import Path

import recorded
from tests.cluster.lib import faults, processes, watched
from tests.cluster.lib.browser import Browser
from tests.cluster.lib.waiting import wait_until


def both_are_well(cluster, standby, prometheus):
    cluster.wait_point()
    wait_until(cluster.is_healthy, "the source is healthy")
    wait_until(standby.is_healthy, "the standby is healthy")
    assert re.search(r"history: restorable from 2\S+Z until [^;]+ ago", cluster.admin("status")[1])
    assert re.search(r"standby: following; at point \d+ of 2\S+Z, [^;]+ behind", standby.admin("status")[1])
    wait_until(lambda: not {name for name, _ in prometheus.firing() if re.search("Hist|Stand|Journ|Backup", name)},
               "the alerts end")


def late_points(cluster, standby, prometheus):
    """Only the second point has the first images. The recorder's clock is 50 s behind, and so are its points."""
    cluster.set_tool_clock(-50)
    cluster.start_tool("recorder", "history", "record", cluster.archive, "--every", "1h")
    cluster.wait_problem("history_incomplete")
    cluster.stop("recorder")
    cluster.start_recorder("--journal-size", "64KiB")
    cluster.wait_problem_ends("history_incomplete")
    cluster.wait_problem("history_behind")
    standby.start_tool("loader", "standby", "follow", cluster.archive)
    wait_until(lambda: (standby.status()["standby"] or {}).get("point"), "the standby has a point")
    standby.wait_problem("standby_behind")
    prometheus.wait_for(("TorcHistoryBehind", "torc"), ("TorcStandbyBehind", "torc-standby"))
    cluster.set_tool_clock(0)
    cluster.wait_problem_ends("history_behind")
    standby.wait_problem_ends("standby_behind")


def damaged_point(cluster, standby):
    standby.running["loader"].send_signal(signal.SIGSTOP)
    cluster.wait_point()
    point = next(cluster.archive.glob(f"points/*/{cluster.history()['point']:012}"))
    cluster.stop("recorder")  # It would heal the damage.
    faults.flip(point, 20)
    standby.running["loader"].send_signal(signal.SIGCONT)
    wait_until(lambda: point.name in (standby.status()["standby"]["trouble"] or ""), "status names the object")
    standby.wait_problem("standby_stuck")
    faults.flip(point, 20)
    cluster.start_recorder("--journal-size", "64KiB")
    standby.wait_problem_ends("standby_stuck")


def pause(standby):
    standby.admin("standby", "pause", "--yes", expect=0)
    status = standby.status()
    assert status["standby"]["paused"] and "standby resume" in status["notes"][0], status
    wait_until(lambda: watched.scrape(standby.http(1))["torc_standby_paused"] == 1, "the metric shows the pause")
    standby.admin("standby", "resume", "--yes", expect=0)


def dead_tools(cluster, standby, prometheus):
    cluster.stop("recorder")
    standby.stop("loader")
    cluster.client().mset({f"{i:0500}": i for i in range(200)})
    prometheus.wait_for(("TorcJournalFillsUp", "torc"), ("TorcHistoryBehind", "torc"))
    cluster.wait_problem("recorder_missing")
    standby.wait_problem("standby_loader_missing")
    cluster.start_recorder()
    standby.start_tool("loader", "standby", "follow", cluster.archive)
    cluster.wait_problem_ends("recorder_missing")
    standby.wait_problem_ends("standby_loader_missing")


def dashboard_has_the_ages(prometheus):
    panels = json.loads(Path("packaging/dashboard.json").read_text())["panels"]
    queries = [one["expr"] for panel in panels for one in panel.get("targets", []) if "timestamp" in one["expr"]]
    results = [prometheus.ask("query", query=query.replace("$job", "torc.*"))["result"] for query in queries]
    newest, of_standby, oldest = (float(result[0]["value"][1]) for result in results)
    assert -1 < newest < 600 and -1 < of_standby < 600 and oldest > 80, (newest, of_standby, oldest)


def console_shows(page, cluster, pattern):
    cluster.start_tool("console", "console")
    cluster.wait_logged("console", r"/#\w{32}")
    page.driver.get(re.search(r"http://\S+", cluster.log("console"))[0])
    wait_until(lambda: re.search(pattern, page.text("#history")), f"the console shows {pattern}")
    assert page.errors() == []


def consoles_show_both(cluster, standby):
    page = Browser(cluster.dir)
    try:
        console_shows(page, standby, r"At point \d+ of .*, \d+ s behind")
        console_shows(page, cluster, r"Restorable from .* until \d+ s ago")
        page.keep_picture("history")
    finally:
        page.driver.quit()


def faults_are_shown(cluster):
    cluster.create(count=1, shards=2)
    with recorded.another() as standby:
        prometheus = watched.Prometheus(cluster, {"torc": [cluster.http(1)], "torc-standby": [standby.http(1)]})
        wait_until(lambda: watched.get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
        assert cluster.status()["history"] is None and standby.status()["standby"] is None
        late_points(cluster, standby, prometheus)
        both_are_well(cluster, standby, prometheus)
        damaged_point(cluster, standby)
        pause(standby)
        dead_tools(cluster, standby, prometheus)
        both_are_well(cluster, standby, prometheus)
        dashboard_has_the_ages(prometheus)
        consoles_show_both(cluster, standby)

    cluster.admin("history", "stop", "--yes", expect=0)
    cluster.expect_exit("recorder", 0)
    assert cluster.status()["history"] is None
    wait_until(lambda: watched.scrape(cluster.http(1))["torc_journal_bytes"] == 0, "the journals are gone")


processes.run(faults_are_shown, kind=recorded.Cluster)
