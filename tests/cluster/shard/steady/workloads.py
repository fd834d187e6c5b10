"""Five loads that run for ever on a constant amount of live data.

Each function returns one pipeline of a client. A client sends it again and again, with a new number in the place
of ROUND, so that making the commands costs next to nothing."""

import os
import random
from dataclasses import dataclass, field
from typing import Callable

ROUND = "<-round->"
CLIENTS, SESSIONS = 4, 500


def noise(size):
    return os.urandom(size // 2).hex()


def sessions(client):
    """Each request renews its session for a month. Now and then one transaction renews several, in any shards."""
    month, keys = 30 * 86400, [f"session:{client}:{i}:{'x' * 40}" for i in range(SESSIONS)]
    writes = [["SET", key, noise(100), "EX", month] for key in keys]
    return [*writes[4:], *(["GETEX", key, "EX", month] for key in keys[::5]), ["MULTI"], *writes[:4], ["EXEC"]]


def rate_limiter(client):
    """Each window of each caller has a counter, which nobody deletes."""
    keys = [f"limit:{client}:{i}:{ROUND}" for i in range(1000)]
    return [command for key in keys for command in (["INCR", key], ["PEXPIRE", key, 20])]


def capped_log(client):
    """A stream and a list, each cut down to its last 100 entries."""
    lines = [["RPUSH", f"lines:{client}", *(noise(1000) for _ in range(20))] for _ in range(25)]
    entries = [["XADD", f"log:{client}", "MAXLEN", 100, "*", "line", noise(1500)] for _ in range(250)]
    return [*entries, *lines, ["LTRIM", f"lines:{client}", -100, -1]]


def job_queue(client):
    """Each client works through a queue of its own. Few jobs go to the workers, and most of these wait elsewhere."""
    pushes = [["LPUSH", f"busy:{client}", noise(200)] for _ in range(200)]
    return [*pushes, ["LPUSH", "jobs", noise(200)], ["LTRIM", "jobs", 0, 99], *[["RPOP", f"busy:{client}"]] * 200]


def leaderboard(client):
    """Scores change, new players come, and those below the best 5,000 go."""
    changes = [["ZINCRBY", "board", random.randrange(-50, 51), f"player:{random.randrange(4000)}"] for _ in range(200)]
    guests = [["ZADD", "board", random.randrange(1000), f"guest:{client}:{i}:{ROUND}"] for i in range(50)]
    return [*changes, *guests, ["ZREVRANGE", "board", 0, 9], ["ZREMRANGEBYRANK", "board", 0, -5001]]


@dataclass
class Workload:
    pipeline: Callable
    rounds: int  # Pipelines of all clients together, in the short form.
    rows_max: dict  # By the kinds of torc_state_rows: the live rows, and a backlog that no length of the run changes.
    workers: list = field(default_factory=list)  # The commands in which further clients wait.


WORKLOADS = {
    "sessions": Workload(sessions, 300, {"keys": CLIENTS * SESSIONS, "expiries": CLIENTS * SESSIONS}),
    "rate_limiter": Workload(rate_limiter, 240, {"keys": 40_000, "expiries": 40_000}),
    "capped_log": Workload(capped_log, 200, {"keys": 2 * CLIENTS, "pages": 25_000, "expiries": 25_000}),
    "job_queue": Workload(job_queue, 200, {"keys": 1 + CLIENTS, "pages": 1000, "expiries": 1000},
                          [["BRPOP", "jobs" if i < 20 else f"jobs:{i}", 0] for i in range(200)]),
    "leaderboard": Workload(leaderboard, 200, {"keys": 1, "pages": 2000, "expiries": 1000}),
}
