#!/usr/bin/python3
"""Cluster and Sentinel clients work off jobs on three routers, while each router is stopped and then killed in turn.

Each program takes the word `check`, `add` or `work`. `add` adds one job after the other, and repeats a job until it is
acknowledged. JOBS_HOSTS and JOBS_PORT name the cluster ports. With JOBS_CA the clients use TLS and JOBS_PASSWORD.
The programs append `acknowledged N SECONDS` and `done N SECONDS` to the file JOBS_JOURNAL.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import sys

sys.path.insert(0, "tests/cluster/cluster_port")
from three_routers import PASSWORD, ROUTERS, Cluster, processes, wait_until  # noqa: E402

HERE = "tests/clients/routers"
NODE = ["tests/clients/node.sh", "node/router_jobs"]

# The program, and how many jobs its worker may be popping at once. The others keep a job stored until it is done.
CLIENTS = {
    "ioredis": ([*NODE, "ioredis"], 0),
    "node-redis": ([*NODE, "node-redis"], 0),
    "redis-py": ([f"{HERE}/python_jobs.py", "redis-py"], 0),
    "redis-cli": ([f"{HERE}/python_jobs.py", "redis-cli"], 0),
    "ioredis-sentinel": ([*NODE, "ioredis-sentinel"], 0),
    "node-redis-sentinel": ([*NODE, "node-redis-sentinel"], 0),
    "sidekiq": (["ruby", f"{HERE}/sidekiq_jobs.rb"], 2),
    "celery": ([f"{HERE}/python_jobs.py", "celery"], 2),
}


class Client:
    def __init__(self, name, cluster):
        self.name, (program, self.pops) = name, CLIENTS[name]
        self.journal = cluster.dir / f"{name}.journal"
        self.journal.touch()
        env = dict(os.environ, JOBS_JOURNAL=str(self.journal), JOBS_PORT=str(cluster.port),
                   JOBS_HOSTS=",".join(map(cluster.host, ROUTERS)))
        if "ssl" in cluster.options:
            env.update(JOBS_CA=cluster.options["ssl_ca_certs"], CLIENT_CA_FILE=cluster.options["ssl_ca_certs"],
                       JOBS_PASSWORD=PASSWORD)
        with open(cluster.dir / f"{name}.log", "ab") as log:
            self.producer, self.worker = (subprocess.Popen([*program, word], env=env, stdout=log, stderr=log,
                                                           start_new_session=True) for word in ("add", "work"))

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

    def lost(self, end):
        return sorted(number for number in self.events("acknowledged").keys() - self.events("done").keys()
                      if number <= end)

    def stop(self):
        for process in self.producer, self.worker:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def wait_for_work(clients):
    """Waits until each client has added and done so many further jobs that some were for each router."""
    for client, goal in [(client, client.newest("acknowledged") + 25) for client in clients]:
        wait_until(lambda client=client, goal=goal: client.newest("done") >= goal, f"{client.name} works", 120)


def stop_each_router(cluster, clients, number):
    """The oldest router goes first, so the master of the Sentinel clients goes each time."""
    pauses = {client: [] for client in clients}
    lost_before = {client: len(client.lost(client.newest("done") - 10)) for client in clients}
    for _ in ROUTERS:
        first, *others = cluster.wait_listed(*ROUTERS)
        since = {client: client.newest("done") - 1 for client in clients}
        cluster.stop(f"router{first}", number=number)
        cluster.wait_listed(*others)
        wait_for_work(clients)
        for client in clients:
            pauses[client].append([client.pause(kind, since[client]) for kind in ("acknowledged", "done")])
        cluster.start_numbered(first)
    cluster.wait_listed(*ROUTERS)
    ends = {client: client.newest("acknowledged") for client in clients}
    wait_for_work(clients)
    failed = []
    for client in clients:
        lost = len(client.lost(ends[client])) - lost_before[client]
        adding, working = ("/".join(f"{seconds:.1f}" for seconds in column) for column in zip(*pauses[client]))
        print(f"  {number.name} {client.name}: {ends[client]} jobs so far, {lost} lost;",
              f"adding paused for {adding} s, working for {working} s", flush=True)
        # A pop that the shard has done, and whose reply dies with the router, takes its job with it.
        if lost > (client.pops * len(ROUTERS) if number == signal.SIGKILL else 0):
            failed.append(client.name)
    assert not failed, f"{failed} have lost acknowledged jobs"


def installed():
    """Returns the names of the clients that can run. JOBS_ONLY may name some."""
    checks = {}
    for name in os.environ.get("JOBS_ONLY", " ".join(CLIENTS)).split():
        program = CLIENTS[name][0]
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
            stop_each_router(cluster, clients, number)
    finally:
        for client in clients:
            client.stop()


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
