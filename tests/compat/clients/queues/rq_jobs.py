#!/usr/bin/python3
"""RQ's jobs for queues.py: plain ones, retries, and jobs that depend on another job."""

import os
import sys
import time

from journal import add_all, note

try:
    import redis
    import rq
    import rq.results  # Otherwise the child process of each job would import it.
except ImportError:
    print("SKIPPED: it needs the Debian package python3-rq")
    sys.exit(0)


def job(number):
    if rq.get_current_job().retries_left:
        raise RuntimeError("the first attempt fails")
    note("done", number)


def add(queue, number):
    queue.enqueue("rq_jobs.job", number, retry=rq.Retry(max=1) if number % 10 == 1 else None,
                  depends_on=queue.enqueue("math.sqrt", 4) if number % 10 == 4 else None)


def inspect(queue):
    root = queue.enqueue("math.sqrt", 9)
    while not root.is_finished:
        time.sleep(0.1)
    assert root.result == 3 and root.id in queue.finished_job_registry
    assert queue.count == 0 and rq.Worker.count(queue=queue) > 0


def list_jobs(queue: rq.Queue) -> None:
    ids = {key.decode().split(":")[2] for key in queue.connection.scan_iter("rq:job:*", count=1000)}
    queued = set(queue.job_ids)
    for one in rq.job.Job.fetch_many(list(ids), queue.connection):
        if one and one.func_name == "rq_jobs.job" and (status := one.get_status(refresh=False)) != "finished":
            print(one.args[0], f"marked as {status},", "in the queue" if one.id in queued else "not in the queue")


def main(word):
    if word == "check":
        print("RQ", rq.VERSION)
        return
    queue = rq.Queue(connection=redis.from_url(os.environ["QUEUE_URL"]))
    {
        "add": lambda: add_all(lambda number: add(queue, number), redis.RedisError),
        "work": lambda: rq.Worker([queue], connection=queue.connection).work(),
        "inspect": lambda: inspect(queue),
        "list": lambda: list_jobs(queue),
    }[word]()


if __name__ == "__main__":
    import rq_jobs  # Otherwise the worker would import this file anew in the child process of each job.
    rq_jobs.main(sys.argv[1])
