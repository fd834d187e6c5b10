#!/usr/bin/python3
"""jobs.py APPLICATION: an application of tests/compat/clients/queues moves from Redis to torc in the middle
of its jobs."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import redis

from tests.cluster.lib.following import SOURCE, finish, follower_start, source_address, source_start, wait_caught_up
from tests.cluster.lib.processes import run
from tests.compat.clients.queues.queues import APPLICATIONS, PRODUCERS, Application, Torc, version_of

NAME, JOBS = sys.argv.pop(1), 10000


class Moving(Application):
    def __init__(self, cluster):
        self.url = source_address(cluster)
        self.dropped = set()
        super().__init__(NAME, cluster)

    def start(self, word):
        self.env["QUEUE_URL"] = self.url
        return super().start(word)

    def add(self, first, end):
        bounds = [first + (end - first) * i // PRODUCERS for i in range(PRODUCERS + 1)]
        for i, producer in enumerate(self.producers):
            print(*bounds[i:i + 2], file=producer.stdin, flush=True)

    def stop_workers(self):
        """Celery's worker then returns its jobs. BullMQ's just dies, and its locks have to expire in torc."""
        for worker in self.workers:
            worker.terminate()
            worker.wait(120)
        self.workers = []

    def note_dropped(self):
        """A Celery worker that stops does not read the reply to its last BRPOP. Redis then lacks that job already."""
        if NAME == "celery":
            self.dropped = self.waiting() - set(map(int, self.places()))
            print("  jobs that Redis lacks before the move:", sorted(self.dropped), flush=True)
            assert len(self.dropped) <= APPLICATIONS[NAME][1], "more than one job per worker"

    def age_unacked(self):
        """SIGTERM can interrupt a Celery worker after it has stored a job in `unacked`, and before it has noted that
        it must return the job. Celery delivers such a job after an hour. With an old time, the next worker does so at
        once. This changes only Redis, so a job that gets stuck in torc still counts as lost."""
        if NAME == "celery":
            source = redis.from_url(self.url)
            tags = source.zrange("unacked_index", 0, -1)
            print("  jobs that the worker has left unacked in Redis:", len(tags), flush=True)
            for tag in tags:
                source.zadd("unacked_index", {tag: 1})

    def waiting(self):
        return super().waiting() - self.dropped

    def restart_at(self, url):
        self.url = url
        self.producers = [self.start("add") for _ in range(PRODUCERS)]
        self.workers = [self.start("work") for _ in range(APPLICATIONS[NAME][1])]


def move(cluster):
    cluster.begin()
    torc = cluster.client()
    torc.flushall()
    source_start(cluster)
    application = Moving(cluster)
    try:
        application.add(0, JOBS // 4)
        assert application.reaches(lambda: len(application.done) > JOBS // 20), "the jobs do not run on Redis"
        follower_start(cluster)
        wait_caught_up(cluster)
        application.add(JOBS // 4, JOBS // 2 - 500)
        assert application.reaches(lambda: len(application.done) > JOBS // 3)
        application.stop_workers()
        application.add(JOBS // 2 - 500, JOBS // 2)
        assert application.reaches(lambda: application.answered() == JOBS // 2), "a producer hangs"
        application.stop()
        application.note_dropped()
        application.age_unacked()
        moved = len(application.waiting())
        told = finish(cluster)
        cluster.stop(SOURCE)
        print(f"  {moved:,} unfinished jobs moved in {told['keys']:,} keys within {told['took_ms']} ms", flush=True)

        application.restart_at(f"redis://{cluster.net}.200:{cluster.port}")
        application.add(JOBS // 2, JOBS)
        application.reaches(lambda: application.answered() == JOBS and not application.waiting())
        lost = sorted(application.waiting())
        print(f"  {len(application.acknowledged):,} acknowledged, {len(application.done):,} done,",
              f"{sum(runs > 1 for runs in application.done.values()):,} done twice, {len(lost):,} lost", flush=True)
        if lost:
            application.explain(lost)
        assert not lost and moved >= 500 and len(application.acknowledged) > 0.99 * JOBS
        subprocess.run([*application.program, "inspect"], env=application.env, check=True, timeout=600)
    finally:
        application.stop()


with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
    os.environ.update(TEST_TMPDIR=str(Path(folder).resolve()))
    version = version_of(NAME)
    print(version)
    if not version.startswith("SKIPPED"):
        run(move, kind=Torc)
