#!/usr/bin/python3
"""Cluster and Sentinel clients work off jobs on three routers, while each router is stopped and then killed in turn.

Each program takes the word `check`, `add` or `work`. `add` adds one job after the other, and repeats a job until it is
acknowledged. JOBS_HOSTS and JOBS_PORT name the cluster ports. With JOBS_CA the clients use TLS and JOBS_PASSWORD.
The programs append `acknowledged N SECONDS` and `done N SECONDS` to the file JOBS_JOURNAL.
Those that pop with BRPOP also write the trace of pops.py. The others keep a job stored until it is done.
"""

import collections
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, "tests/cluster/cluster_port")
import pops  # noqa: E402
from three_routers import PASSWORD, ROUTERS, Cluster, processes, wait_until  # noqa: E402

HERE = "tests/clients/routers"
NODE = ["tests/clients/node.sh", "node/router_jobs"]

CLIENTS = {
    "ioredis": [*NODE, "ioredis"],
    "node-redis": [*NODE, "node-redis"],
    "redis-py": [f"{HERE}/python_jobs.py", "redis-py"],
    "redis-py-7": [f"{HERE}/python_jobs.py", "redis-py-7"],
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
        self.journal, self.trace, self.log = (cluster.dir / f"{name}.{kind}" for kind in ("journal", "pops", "log"))
        self.journal.touch()
        self.trace.touch()
        self.env = dict(os.environ, JOBS_JOURNAL=str(self.journal), JOBS_POPS=str(self.trace),
                        JOBS_PORT=str(cluster.port), JOBS_HOSTS=",".join(map(cluster.host, ROUTERS)))
        if "ssl" in cluster.options:
            authority = cluster.options["ssl_ca_certs"]
            self.env.update(JOBS_CA=authority, CLIENT_CA_FILE=authority, JOBS_PASSWORD=PASSWORD)
        self.producer, self.worker = self.start("add"), self.start("work")

    def start(self, word):
        with open(self.log, "ab") as log:
            return subprocess.Popen([*CLIENTS[self.name], word], env=self.env, stdout=log, stderr=log,
                                    start_new_session=True)

    def events(self, kind):
        """Returns the time of each job's first event of this kind."""
        lines = [line.split() for line in self.journal.read_text().split("\n")[:-1]]
        return {int(number): float(time) for event, number, time in reversed(lines) if event == kind}

    def newest(self, kind):
        return max(self.events(kind), default=0)

    def pause(self, kind, since):
        """Returns the longest time without such an event, from job `since` on."""
        times = sorted(time for number, time in self.events(kind).items() if number >= since)
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def missing(self, end):
        return sorted(number for number in self.events("acknowledged").keys() - self.events("done").keys()
                      if number <= end)

    def explained(self, end, kills):
        return pops.explain(self.missing(end), self.events("acknowledged"), pops.read(self.trace), kills)

    def unexplained(self, end, kills):
        explained = self.explained(end, kills)
        return [number for number in self.missing(end) if number not in explained]

    def restart_worker(self):
        stop(self.worker)
        self.worker = self.start("work")

    def has_done(self, goal):
        # Celery's worker exits at an error reply, and a BRPOP gets -TIMEOUT on an overloaded machine.
        if self.name == "celery" and self.worker.poll() is not None:
            print(f"  celery: the worker has exited, and starts again; {pops.read(self.trace)[-1:]}", flush=True)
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
    """The oldest router goes first, so the master of the Sentinel clients goes each time. Returns the kills."""
    pauses, kills = {client: [] for client in clients}, []
    for _ in ROUTERS:
        first, *others = cluster.wait_listed(*ROUTERS)
        for client in clients:
            if client.name == "sidekiq-reliable":  # It sleeps most of the time, and a kill would miss its fetches.
                wait_for_fetching(client)
        since = {client: client.newest("done") - 1 for client in clients}
        began = time.time()
        cluster.stop(f"router{first}", number=number)
        if number == signal.SIGKILL:
            kills.append(pops.Kill(cluster.master_host(first), began, time.time()))
        cluster.wait_listed(*others)
        wait_for_work(clients)
        for client in clients:
            pauses[client].append([client.pause(kind, since[client]) for kind in ("acknowledged", "done")])
        cluster.start_numbered(first)
    cluster.wait_listed(*ROUTERS)
    for client in clients:
        adding, working = ("/".join(f"{seconds:.1f}" for seconds in column) for column in zip(*pauses[client]))
        print(f"  {number.name} {client.name}: adding paused for {adding} s, working for {working} s", flush=True)
    return kills


def account_for_jobs(clients, kills):
    """Each acknowledged job must get done, unless a BRPOP that died with its router can have taken it."""
    ends = {client: client.newest("acknowledged") for client in clients}
    wait_for_work(clients)
    late = {client: client.unexplained(ends[client], kills) for client in clients}
    for client in clients:
        # Reliable fetch gives back only the jobs of a worker that has been gone for a minute.
        if client.name == "sidekiq-reliable" and kills and late[client]:
            client.restart_worker()
    with contextlib.suppress(AssertionError):  # The report below says more.
        wait_until(lambda: not any(client.unexplained(ends[client], kills) for client in clients if late[client]),
                   "stored jobs come back", 180)
    failed = {}
    for client, end in ends.items():
        missing, traced = client.missing(end), pops.read(client.trace)
        print(f"  {client.name}: {end} jobs so far, lost {missing}, late {sorted(set(late[client]) - set(missing))};",
              f"BRPOPs {dict(collections.Counter(pop.outcome for pop in traced))}", flush=True)
        if uncopied := sorted(client.events("uncopied")):
            print(f"    the worker had to repeat its copy of {uncopied}")
        for number, pop in client.explained(end, kills).items():
            print(f"    job {number}: {pop}")
        for number in client.unexplained(end, kills):
            failed.setdefault(client.name, []).append(number)
            print(f"    job {number} IS NOT EXPLAINED; replies:", [pop for pop in traced if pop.detail == str(number)])
    assert not failed, f"acknowledged jobs are lost: {failed}"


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
    clients = [Client(name, cluster) for name in list(installed())]
    try:
        wait_for_work(clients)
        for number in signal.SIGTERM, signal.SIGKILL:
            account_for_jobs(clients, stop_each_router(cluster, clients, number))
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


os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
processes.run(plain, secure, kind=Cluster)
