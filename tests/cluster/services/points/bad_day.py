#!/usr/bin/python3 -B
"""A history and its standby meet wrong clocks, old disks, a recovery, and a switch that fails."""

import contextlib
import errno
import json
import os
import shutil
import signal
import subprocess
import time

import recorded
from tests.cluster.lib import faults, processes, watched
from tests.cluster.lib.processes import ADMIN, library
from tests.cluster.lib.waiting import wait_until


def caught_up(standby):
    now_ms = time.time() * 1000
    wait_until(lambda: ((standby.status()["standby"] or {}).get("point_ms") or 0) > now_ms, "the standby catches up")


@contextlib.contextmanager
def followed(cluster):
    cluster.create(count=1, shards=2)
    cluster.start_recorder("--keep", "forever")
    with recorded.another() as standby:
        standby.start_tool("loader", "standby", "follow", cluster.archive)
        caught_up(standby)
        yield standby


def watching(cluster):
    prometheus = watched.Prometheus(cluster, {"torc": [cluster.http(1)]})
    wait_until(lambda: watched.get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    return prometheus


def switch(source, target, *more):
    """The command obeys faults.fail_calls of the target."""
    env = dict(target.env, TORC_TEST_FAULT=str(target.dir / "fault"), LD_PRELOAD=library("failing_calls"))
    return subprocess.run([ADMIN, "standby", "switch", "--from", source.at(1), "--to", target.at(1), "--new-archive",
                           target.archive, "--yes", *more], env=env, capture_output=True, text=True)


def failed_switches_leave_the_source_open(cluster):
    with followed(cluster) as standby:
        assert switch(cluster, standby, "--dry-run").returncode == 0
        faults.fail_calls(standby, "write", errno.EACCES, f"{cluster.archive}/*")
        for more in (["--dry-run"], []):
            done = switch(cluster, standby, *more)
            assert done.returncode == 1 and "must store the last point" in done.stderr, done
        assert "what=set_loading" not in cluster.log(1)

        # The checks pass, and the first point of the new history fails.
        faults.heal_calls(standby)
        standby.archive.mkdir()
        (standby.archive / "points").touch()
        done = switch(cluster, standby)
        assert done.returncode == 1 and "is open again" in done.stderr, done
        cluster.client().set("after", 1)
        caught_up(standby)
        assert "has not ended" not in standby.log("loader"), "the loader warns of a switch that still runs"

        shutil.rmtree(standby.archive)
        if os.geteuid() == 0:
            subprocess.run(["chown", "-fR", "54321", cluster.archive])
        done = switch(cluster, standby)
        assert done.returncode == 0 and standby.client().get("after") == b"1", done
        assert {path.stat().st_uid for path in standby.archive.rglob("*")} == {cluster.archive.stat().st_uid}
        assert os.listdir(standby.archive / "retention") == os.listdir(cluster.archive / "retention")


def a_slow_switch_takes_the_point_of_the_recorder(cluster):
    """The recorder takes each number before the switch has written its own point."""
    with followed(cluster) as standby:
        faults.fail_calls(standby, "delay", 3, f"{cluster.archive}/*")
        cluster.client().set("last", 1)
        done = switch(cluster, standby)
        assert done.returncode == 0 and standby.client().get("last") == b"1", done


@contextlib.contextmanager
def behind_a_new_archive(cluster):
    """The standby's follower has stopped. Its point has a higher number than any of the archive, which is later."""
    with followed(cluster) as standby:
        wait_until(lambda: len(cluster.points()) >= 10, "the first archive has ten points")
        caught_up(standby)
        standby.stop("loader")
        cluster.stop("recorder")
        shutil.rmtree(cluster.archive)
        cluster.client().set("last", 1)
        cluster.start_recorder()
        cluster.wait_point()
        cluster.stop("recorder", number=signal.SIGTERM)
        yield standby


def a_switch_loads_an_archive_that_has_begun_again(cluster):
    with behind_a_new_archive(cluster) as standby:
        done = switch(cluster, standby)
        assert done.returncode == 0 and standby.client().get("last") == b"1", done


def a_promotion_loads_an_archive_that_has_begun_again(cluster):
    with behind_a_new_archive(cluster) as standby:
        assert "is loaded first" in standby.admin("standby", "promote", "--dry-run", expect=0)[1]
        standby.admin("standby", "promote", "--yes", expect=0)
        assert standby.client().get("last") == b"1"


def old_disks_stop_the_standby_and_the_source_learns_of_its_promotion(cluster):
    with followed(cluster) as standby:
        prometheus = watching(cluster)
        cluster.stop(1)
        subprocess.run(["cp", "-a", "--sparse=always", cluster.dir / "data1", cluster.dir / "old"], check=True)
        cluster.start(1, 1)
        wait_until(cluster.serves, "the cluster serves")
        cluster.client().set("new", 1)
        caught_up(standby)
        cluster.stop(1)
        shutil.rmtree(cluster.dir / "data1")
        (cluster.dir / "old").rename(cluster.dir / "data1")
        cluster.start(1, 1)
        cluster.wait_logged("recorder", "event=history_forked")
        standby.wait_logged("loader", "back in time.*--accept-recovery 10000")
        assert "back in time" in switch(cluster, standby, "--dry-run").stderr
        for word in "--dry-run", "--yes":
            assert "back in time" in standby.admin("standby", "promote", word, expect=1)[1]
        assert standby.status()["standby"]["promotable"]
        assert standby.run_json(standby.words("standby", "promote", "--as-is", "--yes"))["source_notified"]
        assert standby.client().get("new") == b"1"

        cluster.wait_problem("standby_promoted")
        prometheus.wait_for(("TorcStandbyPromoted", "torc"))
        cluster.check_archive()
        wait_until(lambda: "has closed" in (cluster.archive / "promoted").read_text(), "the source has closed")
        cluster.admin("standby", "promote", "--as-is", "--yes", expect=0)
        cluster.wait_problem_ends("standby_promoted")
        standby.admin("standby", "promote", "--archive", cluster.archive, "--yes", expect=0)
        cluster.wait_problem("standby_promoted")


def clocks_that_are_ahead_are_problems(cluster):
    cluster.preload("wrong_clock")
    cluster.env["TORC_TEST_CLOCK"] = str(cluster.dir / "clock")
    cluster.set_tool_clock(3600)
    with followed(cluster) as standby:
        standby.wait_problem("standby_not_promotable")
        watching(standby).wait_for(("TorcStandbyNotPromotable", "torc"))
        assert "ahead" in standby.admin("standby", "promote", "--dry-run", expect=1)[1]
        assert "ahead" in switch(cluster, standby, "--dry-run").stderr
        standby.admin("standby", "promote", "--empty", "--yes", expect=0)
        standby.wait_problem_ends("standby_not_promotable")

    cluster.set_tool_clock(0)
    cluster.wait_problem("history_ahead")
    cluster.stop("recorder")
    shutil.rmtree(cluster.archive)
    cluster.start_recorder()
    cluster.wait_problem_ends("history_ahead")


def the_history_outlasts_a_recovery_to_an_earlier_map(cluster):
    cluster.create(count=3, shards=2)
    cluster.stop(1)
    cluster.start_tool("recorder", "history", "record", cluster.archive, "--every", "100ms")
    cluster.wait_point()
    cluster.stop(2, 3)
    cluster.start(1, 1)
    words = ["recover", "--lost", "2,3", "--silence", 3]
    wait_until(lambda: cluster.admin(*words)[0] == 0, "there is a plan")
    plan = cluster.run_json(cluster.words(*words))["plan"]
    assert "history" in cluster.admin(*words, "--apply", plan, "--yes", expect=0)[1]
    cluster.wait_point()
    cluster.admin("history", "stop", "--yes", expect=0)
    cluster.expect_exit("recorder", 0)


def a_cursor_of_another_archive_gives_a_resync(cluster):
    def record():
        shutil.rmtree(cluster.archive, ignore_errors=True)
        cluster.start_recorder()
        cluster.wait_point(cluster.wait_point() + 2)
        cluster.stop("recorder", number=signal.SIGTERM)
        return feed()

    def feed(*words):
        lines = subprocess.check_output([ADMIN, "history", "feed", cluster.archive, *words]).splitlines()
        return list(map(json.loads, lines))

    cluster.create(count=1, shards=1)
    old, new = record(), record()
    assert feed("--after", new[0]["cursor"]) == new[1:] and feed("--after", new[-1]["cursor"]) == []
    for cursor in [event["cursor"] for event in old] + ["9" + old[0]["cursor"]]:
        assert feed("--after", cursor) == [new[-1] | {"event": "resync"}]


processes.run(failed_switches_leave_the_source_open, old_disks_stop_the_standby_and_the_source_learns_of_its_promotion,
              clocks_that_are_ahead_are_problems, the_history_outlasts_a_recovery_to_an_earlier_map,
              a_cursor_of_another_archive_gives_a_resync, a_slow_switch_takes_the_point_of_the_recorder,
              a_switch_loads_an_archive_that_has_begun_again, a_promotion_loads_an_archive_that_has_begun_again,
              kind=recorded.Cluster)
