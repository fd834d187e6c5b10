#!/usr/bin/python3
"""Cluster and Sentinel clients work off jobs on three routers, while each router is stopped and then killed in turn.

Each program takes the word `check`, `add` or `work`. `add` adds one job after the other, and repeats a job until it is
acknowledged. JOBS_HOSTS and JOBS_PORT name the cluster ports. With JOBS_CA the clients use TLS and JOBS_PASSWORD.
With JOBS_WITHOUT_RECEIPTS the test shows what is lost without the setting pop_receipts. JOBS_SLOW_COPY makes
Celery's losses likely.
The programs append `acknowledged N SECONDS` and `done N SECONDS` to the file JOBS_JOURNAL.
Sidekiq and Celery pop with BRPOP, and rely on the setting pop_receipts. The others keep a job stored until it is done.
"""

import collections
import contextlib
import math
import os
import shutil
import signal
import subprocess
import time

from tests.cluster.lib import processes
from tests.cluster.lib.three_routers import PASSWORD, ROUTERS, Cluster
from tests.cluster.lib.waiting import wait_until

RETURN_SECONDS = 10  # An element of a dead router is back by then.
HERE = "tests/compat/clients/routers"
NODE = ["tests/compat/clients/node.sh", "node/router_jobs"]

CLIENTS = {
    "ioredis": [*NODE, "ioredis"],
    "node-redis": [*NODE, "node-redis"],
    "redis-py": [f"{HERE}/python_jobs.py", "redis-py"],
    "redis-py-7": ["env", f"PYTHONPATH={os.environ['TEST_TMPDIR']}/redis-py-7", f"{HERE}/python_jobs.py", "redis-py-7"],
    "redis-cli": [f"{HERE}/python_jobs.py", "redis-cli"],
    "ioredis-sentinel": [*NODE, "ioredis-sentinel"],
    "node-redis-sentinel": [*NODE, "node-redis-sentinel"],
    "sidekiq": ["ruby", f"{HERE}/sidekiq_jobs.rb", "basic"],
    "sidekiq-reliable": ["ruby", f"{HERE}/sidekiq_jobs.rb", "reliable"],
    "celery": [f"{HERE}/python_jobs.py", "celery"],
}


class Client:
    def __init__(self, name, cluster):
        self.name = name
        self.journal, self.log = cluster.dir / f"{name}.journal", cluster.dir / f"{name}.log"
        self.journal.touch()
        self.env = dict(os.environ, JOBS_JOURNAL=str(self.journal), JOBS_PORT=str(cluster.port),
                        JOBS_HOSTS=",".join(map(cluster.host, ROUTERS)))
        if "ssl" in cluster.options:
            authority = cluster.options["ssl_ca_certs"]
            self.env.update(JOBS_CA=authority, CLIENT_CA_FILE=authority, JOBS_PASSWORD=PASSWORD)
        self.producer, self.worker = self.start("add"), self.start("work")

    def start(self, word):
        with open(self.log, "ab") as log:
            return subprocess.Popen([*CLIENTS[self.name], word], env=self.env, stdout=log, stderr=log,
                                    start_new_session=True)

    def entries(self, kind):
        lines = [line.split() for line in self.journal.read_text().split("\n")[:-1]]
        return [(int(number), float(time)) for event, number, time in lines if event == kind]

    def events(self, kind):
        """Returns the time of each job's first event of this kind."""
        return dict(reversed(self.entries(kind)))

    def newest(self, kind):
        return max(self.events(kind), default=0)

    def pause(self, kind, since):
        """Returns the longest time without such an event, from job `since` on."""
        times = sorted(time for number, time in self.events(kind).items() if number >= since)
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def missing(self, end):
        return sorted(number for number in self.events("acknowledged").keys() - self.events("done").keys()
                      if number <= end)

    def repeated(self):
        counts = collections.Counter(number for number, _ in self.entries("done"))
        return sorted(number for number, count in counts.items() if count > 1)

    def late(self):
        """Returns how long the jobs took that were overtaken by ten later ones."""
        acknowledged, done = self.events("acknowledged"), self.events("done")
        return {number: round(done[number] - acknowledged[number], 1) for number in sorted(done.keys() & acknowledged)
                if done.get(number + 10, math.inf) < done[number]}

    def restart_worker(self):
        stop(self.worker)
        self.worker = self.start("work")

    def has_done(self, goal):
        assert self.producer.poll() is None, f"{self.name}: the producer has exited:\n{self.log.read_text()[-20000:]}"
        # Celery's worker exits at an error reply, and any of its commands may get -TIMEOUT on an overloaded machine.
        if self.name == "celery" and self.worker.poll() is not None:
            print("  celery: the worker has exited, and starts again", flush=True)
            self.restart_worker()
        return self.newest("done") >= goal


def stop(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def wait_for_work(clients):
    """Waits until each client has added and done so many further jobs that some were for each router."""
    for client, goal in [(client, client.newest("acknowledged") + 25) for client in clients]:
        wait_until(lambda client=client, goal=goal: client.has_done(goal), f"{client.name} works", 120)


def wait_for_fetching(client):
    done = client.newest("done")
    wait_until(lambda: client.newest("done") > done, f"{client.name} fetches", 120)


def stop_each_router(cluster, clients, number):
    """The oldest router goes first, so the master of the Sentinel clients goes each time."""
    pauses = {client: [] for client in clients}
    for _ in ROUTERS:
        first, *others = cluster.wait_listed(*ROUTERS)
        for client in clients:
            if client.name == "sidekiq-reliable":  # It sleeps most of the time, and a kill would miss its fetches.
                wait_for_fetching(client)
        since = {client: client.newest("done") - 1 for client in clients}
        cluster.stop(f"router{first}", number=number)
        cluster.wait_listed(*others)
        wait_for_work(clients)
        for client in clients:
            pauses[client].append([client.pause(kind, since[client]) for kind in ("acknowledged", "done")])
        cluster.start_numbered(first)
    cluster.wait_listed(*ROUTERS)
    for client in clients:
        adding, working = ("/".join(f"{seconds:.1f}" for seconds in column) for column in zip(*pauses[client]))
        print(f"  {number.name} {client.name}: adding paused for {adding} s, working for {working} s", flush=True)


def account_for_jobs(clients, number):
    """Each acknowledged job must get done."""
    ends = {client: client.newest("acknowledged") for client in clients}
    wait_for_work(clients)
    for client in clients:
        # Reliable fetch gives back only the jobs of a worker that has been gone for a minute.
        if client.name == "sidekiq-reliable" and number == signal.SIGKILL and client.missing(ends[client]):
            client.restart_worker()
    time.sleep(RETURN_SECONDS)  # Only for the count of duplicates.
    with contextlib.suppress(AssertionError):  # The report below says more.
        wait_until(lambda: not any(client.missing(end) for client, end in ends.items()), "stored jobs come back", 180)
    for client, end in ends.items():
        print(f"  {client.name}: {end} jobs so far, lost {client.missing(end)}, done twice {client.repeated()},",
              f"seconds of late jobs {client.late()}", flush=True)
    lost = {client.name: client.missing(end) for client, end in ends.items() if client.missing(end)}
    assert not lost, f"acknowledged jobs are lost: {lost}"


def installed():
    """Returns the names of the clients that can run. JOBS_ONLY may name some."""
    checks = {}
    for name in os.environ.get("JOBS_ONLY", " ".join(CLIENTS)).split():
        program = CLIENTS[name]
        words = (*NODE, "check") if program[0] == NODE[0] else (*program, "check")
        if words not in checks:
            checks[words] = (subprocess.check_output(words, text=True) if shutil.which(words[0])
                             else f"SKIPPED: {words[0]} is not installed\n")
            print(checks[words], end="")
        if "SKIPPED" not in checks[words]:
            yield name


def work_off_jobs(cluster):
    if "JOBS_WITHOUT_RECEIPTS" not in os.environ:
        cluster.use_receipts()
    clients = [Client(name, cluster) for name in list(installed())]
    try:
        wait_for_work(clients)
        for number in signal.SIGTERM, signal.SIGKILL:
            stop_each_router(cluster, clients, number)
            account_for_jobs(clients, number)
    finally:
        for client in clients:
            stop(client.producer)
            stop(client.worker)


def plain(cluster):
    cluster.begin()
    work_off_jobs(cluster)


def secure(cluster):
    cluster.use_tls()
    cluster.begin()
    cluster.use_password()
    work_off_jobs(cluster)


processes.run(plain, secure, kind=Cluster)
