"""The steady clients. Each is a thread with one connection, and records what it sees without judging it."""

import collections
import dataclasses
import functools
import itertools
import math
import random
import ssl
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, Optional, TypeVar

import redis
from fault_hosts import CLIENT_PORT
from processes import Failure
from redis.backoff import NoBackoff
from redis.retry import Retry

from tests.cluster.lib import workload
from tests.trial import bounds
from tests.trial.checks import PROBES
from tests.trial.record import Audit, Operation, Session, Transaction, Writes
from tests.trial.schedule import ZONES
from tests.trial.sites import USER, Machine, World

COUNTERS = [f"counter:{i}" for i in range(8)]
PROBE_KEYS, PROBE_VALUE = 50, "p" * 100
SESSION_SECONDS, SESSIONS_KEPT = (5, 30), 200
PROBE_RETRY_SECONDS, RETRY_SECONDS = 0.05, 0.5
PATIENT_SECONDS, PATIENT_TRIES = 30, 12

Result = TypeVar("Result")
Action = Callable[[Any, int], object]  # Gets a connection, and the number of the client's successes so far.

# The library would reconnect after each LOADING. The TLS handshakes of all threads would then stall this process.
redis.connection.DefaultParser.EXCEPTION_CLASSES.pop("LOADING")


@functools.cache
def tls_context(ca_file: Path) -> ssl.SSLContext:
    return ssl.create_default_context(cafile=ca_file)


class TlsConnection(redis.Connection):
    """The library's own class parses all CAs of the system for each connection. When all clients reconnect at once,
    that work would count as a pause of torc."""

    def __init__(self, context: ssl.SSLContext, **options: Any) -> None:
        super().__init__(**options)
        self.context = context

    def _connect(self) -> ssl.SSLSocket:
        return self.context.wrap_socket(super()._connect(), server_hostname=self.host)


def connect(machine: Machine, timeout: float, database: int = 0) -> Any:
    """The library must not repeat a command by itself, since the checks count the tries."""
    return redis.Redis(connection_pool=redis.ConnectionPool(
        TlsConnection, context=tls_context(machine.site.profile / "ca.crt"), host=machine.address, port=CLIENT_PORT,
        db=database, username=USER, password=machine.world.password, socket_timeout=timeout,
        retry=Retry(NoBackoff(), 0)))


def text_of(error: Exception) -> str:
    code = "CONNECTION " if type(error) in (redis.ConnectionError, redis.TimeoutError) else ""
    return code + str(error).rpartition("caused error: ")[2][:200]


def patiently(world: World, action: Callable[[Any], Result], database: int = 0) -> Result:
    """Tries one router after the other. The action must be safe to repeat."""
    for zone in itertools.islice(itertools.cycle(ZONES), PATIENT_TRIES):
        client = connect(world.primary.machine(zone), PATIENT_SECONDS, database)
        try:
            return action(client)
        except redis.RedisError as error:
            last = text_of(error)
        finally:
            client.connection_pool.disconnect()
        time.sleep(1)
    raise Failure(f"a client gave up after {PATIENT_TRIES} tries: {last}")


class Caller:
    """Uses the router of its zone at the primary site. While that router is down, it uses that of the next zone."""

    def __init__(self, world: World, kind: str, zone: int, action: Action) -> None:
        self.world, self.kind, self.zone, self.action = world, kind, zone, action
        self.clients: dict[Machine, Any] = {}
        # The other clients wait for the router's own timeout, and so get its errors.
        self.timeout = bounds.CLIENT_TIMEOUT_SECONDS + (0 if kind in PROBES else bounds.REQUEST_TIMEOUT_SECONDS)

    def error_of_try(self, machine: Machine, number: int) -> Optional[Exception]:
        if machine not in self.clients:
            self.clients[machine] = connect(machine, self.timeout)
        try:
            self.action(self.clients[machine], number)
            return None
        except redis.RedisError as error:
            return error

    def operate(self, number: int, over: threading.Event) -> None:
        began, zone, errors = time.time(), self.zone, {}
        host = self.world.primary.machine(zone).host
        while (error := self.error_of_try(machine := self.world.primary.machine(zone), number)) is not None:
            errors[f"host {machine.host}: {text_of(error)}"] = time.time() - began
            if isinstance(error, redis.ConnectionError) or text_of(error).startswith("LOADING"):
                zone = zone % len(ZONES) + 1
            if over.wait(PROBE_RETRY_SECONDS if self.kind in PROBES else RETRY_SECONDS):
                break
        texts = [f"{text} (last after {seconds:.2f} s)" for text, seconds in errors.items()]
        last_error = began + max(errors.values(), default=math.inf)
        self.world.record.add(Operation(began, time.time(), self.kind, host, texts, error is None, last_error))

    def run(self, pause_seconds: float, over: threading.Event) -> None:
        for number in itertools.count():
            if over.wait(random.uniform(0, 2 * pause_seconds)):
                return
            self.operate(number, over)


def probe(kind: str, zone: int, client: Any, number: int) -> None:
    """A repeated try has the same keys, so that other shards cannot hide one that fails."""
    key, other = (f"probe:{kind}:{zone}:{(number + i) % PROBE_KEYS}" for i in (0, PROBE_KEYS // 2))
    if kind == "read":
        client.get(key)
    elif kind == "write":
        client.set(key, PROBE_VALUE)
    else:
        client.mset({key: PROBE_VALUE, other: PROBE_VALUE})


class Clients:
    def __init__(self, world: World, rate: float) -> None:
        self.world, self.record, self.over = world, world.record, threading.Event()
        # The callers take the place of the workload's own threads, which neither fail over nor record pauses.
        self.bank = patiently(world, lambda client: workload.Workload(lambda: client))
        self.sessions: collections.deque[tuple[str, float, float]] = collections.deque(maxlen=SESSIONS_KEPT)
        self.serials = itertools.count()
        callers = []
        for teller, zone in zip(range(workload.TELLERS), ZONES, strict=True):
            actions: dict[str, Action] = {kind: functools.partial(probe, kind, zone) for kind in PROBES}
            actions |= {"transfer": functools.partial(self.transfer, teller), "counters": self.count}
            callers += [Caller(world, kind, zone, action) for kind, action in actions.items()]
        callers += [Caller(world, "producer", 1, self.produce), Caller(world, "consumer", 2, self.bank.consume),
                    Caller(world, "sessions", 3, self.use_sessions), Caller(world, "audit", 1, self.audit)]
        self.threads = [threading.Thread(target=one.run, args=(len(callers) / rate, self.over)) for one in callers]

    def start(self) -> None:
        for thread in self.threads:
            thread.start()

    def stop(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()
        self.record.add(Writes([dataclasses.astuple(write) for write in self.bank.writes]))

    def transfer(self, teller: int, client: Any, _: int) -> None:
        self.bank.transfer(client, f"teller{teller}:{next(self.serials)}")

    def produce(self, client: Any, _: int) -> None:
        self.bank.produce(client, f"producer:{next(self.serials)}")

    def audit(self, client: Any, _: int) -> None:
        self.record.add(Audit(time.time(), sum(int(value or 0) for value in client.mget(workload.ACCOUNTS))))

    def count(self, client: Any, _: int) -> None:
        keys = random.sample(COUNTERS, random.randint(1, 3))
        self.transact(client, keys, keys[:random.randint(0, len(keys))])

    def transact(self, client: Any, keys: list[str], increments: list[str]) -> None:
        client.ping()  # A try without a connection would count as an increment that may have happened.
        pipeline = client.pipeline(transaction=len(keys) > 1)
        for key in keys:
            pipeline.execute_command("INCR" if key in increments else "GET", key)
        began = time.time()
        try:
            values = {key: int(value or 0) for key, value in zip(keys, pipeline.execute(), strict=True)}
        except redis.RedisError as error:
            if not text_of(error).startswith("TIMEOUT"):  # That error promises that nothing was done.
                self.record.add(Transaction(began, math.inf, increments, {}))
            raise
        self.record.add(Transaction(began, time.time(), increments, values))

    def use_sessions(self, client: Any, _: int) -> None:
        key, seconds, began = f"session:{next(self.serials)}", random.randint(*SESSION_SECONDS), time.time()
        client.set(key, key, ex=seconds)
        self.sessions.append((key, began + seconds, time.time() + seconds))
        session, began = random.choice(self.sessions), time.time()
        value = client.get(session[0])
        self.record.add(Session(began, time.time(), *session, None if value is None else value.decode("latin-1")))
