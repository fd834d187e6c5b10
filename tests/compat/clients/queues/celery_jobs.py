#!/usr/bin/python3
"""Celery's jobs for queues.py: plain ones, countdowns and retries. The server keeps their results too."""

import json
import os
import sys

from journal import add_all, note

try:
    import celery
    import kombu
    import redis
except ImportError:
    print("SKIPPED: it needs the Debian packages python3-celery and python3-redis")
    sys.exit(0)

app = celery.Celery("jobs", broker=os.environ.get("QUEUE_URL"), backend=os.environ.get("QUEUE_URL"))


@app.task(bind=True)
def job(task, number):
    if number % 10 == 1 and task.request.retries == 0:
        raise task.retry(countdown=0.1)
    note("done", number)


@app.task
def total(numbers):
    return sum(numbers)


def add(number):
    job.apply_async([number], countdown=0.5 if number % 10 == 2 else None)


def inspect():
    assert len(app.control.ping(timeout=60, limit=1)) == 1
    assert celery.chord(total.s([i, 1]) for i in range(200))(total.s()).get(timeout=120) == sum(range(201))


def list_jobs() -> None:
    server = redis.from_url(os.environ["QUEUE_URL"])
    queued = [json.loads(text) for text in server.lrange("celery", 0, -1)]
    taken = [json.loads(text)[0] for text in server.hvals("unacked")]
    for place, messages in ("queued", queued), ("unacked", taken):
        for message in messages:
            print(message["headers"]["argsrepr"].strip("[](),"), place)


{
    "check": lambda: print("Celery", celery.__version__),
    "add": lambda: add_all(add, (redis.RedisError, kombu.exceptions.OperationalError)),
    "work": lambda: app.worker_main(["worker"]),
    "inspect": inspect,
    "list": list_jobs,
}[sys.argv[1]]()
