"""The trace of a worker's BRPOPs, which must explain each job that is missing.

A worker appends lines `ID EVENT DETAIL SECONDS` to the file JOBS_POPS. Each BRPOP has `sent HOST`, and then one of
`job NUMBER`, `null -`, `refused ERROR`, `abandoned -` (the worker has closed the connection) and `broken ERROR`.
"""

import base64
import itertools
import json
import math
import os
import time
from typing import NamedTuple


class Pop(NamedTuple):
    host: str
    sent: float
    outcome: str
    detail: str
    ended: float


class Kill(NamedTuple):
    host: str
    began: float
    ended: float


def read(path):
    """Returns the BRPOPs that have ended, in the order in which they were sent."""
    sent, pops = {}, []
    for key, event, detail, seconds in map(str.split, path.read_text().split("\n")[:-1]):
        if event == "sent":
            sent[key] = detail, float(seconds)
        else:
            pops.append(Pop(*sent.pop(key), event, detail, float(seconds)))
    return sorted(pops, key=lambda pop: pop.sent)


def explain(missing, acknowledged, pops, kills):
    """Returns, for those missing jobs that have one, a BRPOP of their own that a kill has left without a reply.

    An idle worker has such a BRPOP at every kill, so the times must fit too. The job before the missing one was
    acknowledged before the router died, and the BRPOP was sent before any later job came out of the queue.
    """
    received = [(int(pop.detail), pop.ended) for pop in pops if pop.outcome == "job"]
    unanswered = [(pop, kill) for kill in kills for pop in pops if pop.outcome == "broken" and pop.host == kill.host
                  and pop.sent < kill.ended and pop.ended > kill.began]
    explained = {}
    for job in sorted(set(missing) - {number for number, _ in received}):
        overtaken = min((seconds for number, seconds in received if number > job), default=math.inf)
        for pop, kill in unanswered:
            if acknowledged.get(job - 1, 0) < kill.ended and pop.sent < overtaken and pop not in explained.values():
                explained[job] = pop
                break
    return explained


def trace_celery():
    """Traces at redis-py's connections, below all retries."""
    from redis import Connection, RedisError, ResponseError
    send, receive, disconnect = Connection.send_command, Connection.read_response, Connection.disconnect
    keys, waiting = itertools.count(), {}

    def note(key, event, detail, seconds=None):
        with open(os.environ["JOBS_POPS"], "a") as trace:
            trace.write(f"{os.getpid()}.{key} {event} {detail} {seconds or time.time()}\n")

    def traced_send(self, *words, **options):
        began = time.time()
        send(self, *words, **options)
        if words[0] == "BRPOP":
            waiting[self] = next(keys)
            note(waiting[self], "sent", self.host, began)

    def traced_receive(self, *words, **options):
        if self not in waiting:
            return receive(self, *words, **options)
        key = waiting.pop(self)
        try:
            reply = receive(self, *words, **options)
        except RedisError as error:
            note(key, "refused" if isinstance(error, ResponseError) else "broken", "_".join(str(error).split()))
            raise
        if reply:
            note(key, "job", json.loads(base64.b64decode(json.loads(reply[1])["body"]))[0][0])
        else:
            note(key, "null", "-")
        return reply

    def traced_disconnect(self, *words):
        """Celery closes all connections when one fails. A reply that it leaves unread has come nevertheless."""
        if self in waiting:
            key = waiting.pop(self)
            try:
                if self.can_read():
                    waiting[self] = key
                    key = None
                    traced_receive(self)
                else:
                    note(key, "abandoned", "-")
            except RedisError as error:
                if key is not None:
                    note(key, "broken", "_".join(str(error).split()))
        disconnect(self, *words)

    Connection.send_command, Connection.read_response = traced_send, traced_receive
    Connection.disconnect = traced_disconnect
