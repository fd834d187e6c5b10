#!/usr/bin/python3
"""Runs an application's job queue while servers are killed, and counts the jobs that were lost.

Each application has a program in this folder, which takes one word:

    check     prints `SKIPPED: why` if the application is missing; may print its version
    add       reads lines `FIRST END`, and adds a job for each number from FIRST to END - 1
    work      runs the application's worker
    inspect   checks the queue through the application's own interface, once all jobs are done
    list      prints a line `N PLACE` for each unfinished job that the server still has
    bulk      takes CALL JOBS BYTES: checks and times one call on so many jobs, while another client uses the queue

QUEUE_URL names the server. The programs append lines to the file QUEUE_JOURNAL, so the count does not depend on the
server: `acknowledged N` or `refused N` when the call that adds job N has ended, and `done N` when a worker has run it.
"""

import argparse
import collections
import contextlib
import functools
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

HERE = "tests/compat/clients/queues"

# The program, and how many of its workers run. The workers of the first three run several jobs at once.
APPLICATIONS = {
    "bullmq": (["tests/compat/clients/node.sh", "queues/bullmq_jobs"], 1),
    "sidekiq": (["ruby", f"{HERE}/sidekiq_jobs.rb"], 1),
    "celery": ([f"{HERE}/celery_jobs.py"], 1),
    "rq": ([f"{HERE}/rq_jobs.py"], 16),  # Each job takes many round trips, one after the other.
    "laravel": (["php", f"{HERE}/laravel_jobs.php"], 4),
}
PRODUCERS = 4
BULK_CALLS = {"bullmq": ["clean", "drain", "obliterate"], "laravel": ["migrate"]}

# Longer than BullMQ (60 s) and Laravel (90 s) take to hand out a job again whose worker has not reported.
SILENCE_MAX_S = 120


class Torc(processes.Cluster):
    """Three nodes with three shards, and three routers on one port. The kernel picks one for each connection."""

    def begin(self):
        self.settings["memory"] = "1GiB"
        self.router_settings["memory"] = "4GiB"  # With less, the router lowers the limits of scripts.
        self.create()
        wait_until(lambda: len({self.client().info("server")["process_id"] for _ in range(20)}) == 3,
                   "all routers serve")

    def start_router(self, seeds, stderr=None):
        settings = {"cluster": self.id, "seeds": seeds, "resp.listen": f"{self.net}.200:{self.port}",
                    "resp.reuse_port": True, **self.router_settings}
        for name in "r1", "r2", "r3":
            self.launch(name, processes.ROUTER, {"id": name, **settings}, stderr)

    def faults(self):
        kill = self.node_is_killed
        return [functools.partial(kill, 1), self.shard_is_added, functools.partial(kill, 2), functools.partial(kill, 3)]

    @contextlib.contextmanager
    def node_is_killed(self, node):
        self.stop(node)
        yield f"node {node} was killed"
        self.start(node, node)
        wait_until(self.is_healthy, f"node {node} has caught up", SILENCE_MAX_S)

    @contextlib.contextmanager
    def shard_is_added(self):
        self.admin("shard", "add", "--yes", expect=0)
        self.admin("rebalance", "--yes", expect=0)
        yield "a shard was added"

    def verify(self):
        self.admin("verify", expect=0)


class Redis(processes.Cluster):
    """A primary at the router's address, and a replica, with default settings."""

    def begin(self):
        self.start_server("primary", 200)
        self.start_server("replica", 1, "--replicaof", f"{self.net}.200", self.port)
        self.replica = redis.Redis(f"{self.net}.1", self.port)
        wait_until(lambda: self.replica.info()["master_link_status"] == "up", "the replica follows")

    def start_server(self, name, place, *words):
        (self.dir / name).mkdir()
        words = ["redis-server", "--bind", f"{self.net}.{place}", "--port", self.port, "--dir", self.dir / name, *words]
        with open(self.dir / f"{name}.log", "wb") as log:
            self.running[name] = subprocess.Popen(map(str, words), stdout=log)
        wait_until(lambda: self.listens(place), f"the {name} listens")

    def faults(self):
        return [self.replica_takes_over]

    @contextlib.contextmanager
    def replica_takes_over(self):
        """The replica takes the primary's address too, so the applications need no settings for Sentinel."""
        self.stop("primary")
        time.sleep(1)
        self.replica.execute_command("REPLICAOF", "NO", "ONE")
        self.replica.config_set("bind", f"{self.net}.200")
        yield "the primary was killed"

    def verify(self):
        assert self.client().info()["role"] == "master"


def environment_for(server: Torc | Redis) -> dict[str, str]:
    return dict(os.environ, QUEUE_URL=f"redis://{server.net}.200:{server.port}")


class Application:
    """The producers and the workers, and what they have written to the journal."""

    def __init__(self, name, server):
        self.program, worker_count = APPLICATIONS[name]
        journal = server.dir / "journal"
        journal.touch()
        self.journal, self.rest = open(journal), ""
        self.env = dict(environment_for(server), QUEUE_JOURNAL=str(journal))
        self.log = open(server.dir / f"{name}.log", "ab")
        self.acknowledged, self.refused, self.done = (collections.Counter() for _ in range(3))
        self.restarts = 0
        self.producers = [self.start("add") for _ in range(PRODUCERS)]
        self.workers = [self.start("work") for _ in range(worker_count)]

    def start(self, word):
        return subprocess.Popen([*self.program, word], env=self.env, stdin=subprocess.PIPE, stdout=self.log,
                                stderr=self.log, text=True, start_new_session=True)

    def stop(self):
        for process in self.producers + self.workers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def answered(self):
        return len(self.acknowledged) + len(self.refused)

    def waiting(self):
        return self.acknowledged.keys() - self.done.keys()

    def poll(self):
        """Reads the journal, and starts workers again that have ended, as a service manager does."""
        assert all(producer.poll() is None for producer in self.producers), "a producer has ended"
        for i, worker in enumerate(self.workers):
            if worker.poll() is not None:
                self.workers[i] = self.start("work")
                self.restarts += 1
        *lines, self.rest = (self.rest + self.journal.read()).split("\n")
        for event, number in map(str.split, lines):
            {"acknowledged": self.acknowledged, "refused": self.refused, "done": self.done}[event][int(number)] += 1
        return bool(lines)

    def reaches(self, condition):
        """False: the journal has stopped growing before the condition held."""
        deadline = time.monotonic() + SILENCE_MAX_S
        while not condition() and time.monotonic() < deadline:
            time.sleep(0.05)
            if self.poll():
                deadline = time.monotonic() + SILENCE_MAX_S
        return condition()

    def places(self) -> dict[str, str]:
        """Returns where the server keeps each unfinished job."""
        listed = subprocess.check_output([*self.program, "list"], env=self.env, text=True, timeout=600)
        return dict(line.split(" ", 1) for line in listed.splitlines())

    def explain(self, lost: list[int]) -> None:
        """Tells the jobs that the server has lost from those that the application has left behind."""
        places = self.places()
        by_place = collections.defaultdict(list)
        for number in lost:
            by_place[places.get(str(number), "not on the server")].append(number)
        for place, numbers in by_place.items():
            print(f"  {len(numbers):,} lost ({place}), beginning with", *numbers[:20])

    def add_under(self, fault, first, end):
        """The fault begins when a quarter of the jobs are added and the workers run, and lasts until all are added."""
        done_before = len(self.done)
        bounds = [first + (end - first) * i // PRODUCERS for i in range(PRODUCERS + 1)]
        for i, producer in enumerate(self.producers):
            print(*bounds[i:i + 2], file=producer.stdin, flush=True)
        assert self.reaches(lambda: self.answered() >= first + (end - first) // 4 and len(self.done) > done_before), \
            "the jobs do not run"
        left = end - len(self.refused) - len(self.done)
        with fault() as what:
            print(f"  {what} while {left:,} jobs were to be added or done", flush=True)
            assert self.reaches(lambda: self.answered() == end), "a producer hangs"


def count_lost(name, server, job_count):
    server.begin()
    application = Application(name, server)
    try:
        faults = server.faults()
        for i, fault in enumerate(faults):
            application.add_under(fault, job_count * i // len(faults), job_count * (i + 1) // len(faults))
        application.reaches(lambda: not application.waiting())
        lost = sorted(application.waiting())
        if lost:
            application.explain(lost)
        else:
            subprocess.run([*application.program, "inspect"], env=application.env, check=True, timeout=600)
        application.poll()
        print(f"  {len(application.acknowledged):,} acknowledged, {len(application.refused):,} refused,",
              f"{len(application.done):,} done, {sum(runs > 1 for runs in application.done.values()):,} done twice,",
              f"{len(lost):,} lost; {application.restarts} restarts of workers", flush=True)
        assert len(application.acknowledged) >= job_count // 4, "nearly all jobs were refused"
        server.verify()
        return len(lost)
    finally:
        application.stop()


def call_in_bulk(server: Torc | Redis, options: argparse.Namespace) -> None:
    server.begin()
    for call in options.bulk:
        words = [*APPLICATIONS[options.application][0], "bulk", call, str(options.jobs), str(options.size)]
        subprocess.run(words, env=environment_for(server), check=True, timeout=1800)
    server.verify()


def run_on(kind: type[Torc | Redis], options: argparse.Namespace) -> None:
    server = kind()
    try:
        if options.bulk:
            call_in_bulk(server, options)
        else:
            lost = count_lost(options.application, server, options.jobs)
            assert lost == 0 or kind is Redis, "torc has lost acknowledged jobs"
    except BaseException:
        for log in sorted(server.dir.glob("*.log")):
            print(f"--- {log.name}", *log.read_text().splitlines()[-30:], sep="\n")
        raise
    finally:
        server.stop(*server.running)


def version_of(name):
    program = APPLICATIONS[name][0]
    if shutil.which(program[0]) is None:
        return f"SKIPPED: {program[0]} is not installed"
    return subprocess.run([*program, "check"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip() or name


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("application", choices=APPLICATIONS)
    parser.add_argument("--jobs", type=int, help="at least 100 (default: 10000; with --bulk: 100000)")
    parser.add_argument("--bulk", nargs="*", metavar="CALL", choices=sum(BULK_CALLS.values(), []),
                        help="kill nothing, and make calls on all jobs at once: %(choices)s (default: all that apply)")
    parser.add_argument("--size", type=int, default=500, help="with --bulk: bytes of a job (default: 500)")
    parser.add_argument("--only", choices=("torc", "redis"), help="default: both")
    options = parser.parse_args()
    if options.bulk is not None:
        calls = BULK_CALLS.get(options.application, [])
        if not calls or not set(options.bulk) <= set(calls):
            parser.error(f"the calls of {options.application} for --bulk are: {', '.join(calls) or 'none'}")
        options.bulk = options.bulk or calls
    if options.jobs is None:
        options.jobs = 100000 if options.bulk else 10000
    if options.jobs < 100:
        parser.error("--jobs must be at least 100")
    return options


def main() -> None:
    options = read_options()
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        os.environ.update(TEST_TMPDIR=str(Path(folder).resolve()))
        version = version_of(options.application)
        print(version)
        if version.startswith("SKIPPED"):
            return
        for target, kind in ("torc", Torc), ("redis", Redis):
            if kind is Redis and shutil.which("redis-server") is None:
                print("redis-server is not installed")
            elif options.only in (None, target):
                print(f"{options.application} on {target}, {options.jobs:,} jobs:", flush=True)
                run_on(kind, options)


if __name__ == "__main__":
    main()
