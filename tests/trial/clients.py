"""The steady clients. Each is a thread with one connection, and records what it sees without judging it."""

import collections
import contextlib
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
from tests.trial.record import Audit, Operation, Session, Subscription, Transaction, Writes
from tests.trial.schedule import ZONES
from tests.trial.sites import USER, Machine, World

COUNTERS = [f"counter:{i}" for i in range(8)]
CHANNELS, CHANNEL_PATTERN = [f"news:{i}" for i in range(3)], "news:*"
# ARGV has the number of keys to increment, the channel and the message.
PUBLISHING_SCRIPT = """
local values = {}
for i, key in ipairs(KEYS) do
    values[i] = redis.call(i <= tonumber(ARGV[1]) and 'INCR' or 'GET', key) or 0
end
redis.call('PUBLISH', ARGV[2], ARGV[3])
return values
"""
PIPELINE_LENGTHS, PUBLISHING_PIPELINES_SHARE = (2, 12), 0.25
# The callers of these kinds send at the same moments. At this low rate, they would otherwise hardly ever meet on a key.
SIMULTANEOUS = ("pipeline", "publish")
LISTEN_SECONDS, READ_PAUSE_SECONDS, AWAY_SECONDS = 0.5, 1, 60
PROBE_KEYS, PROBE_VALUE = 50, "p" * 100
SESSION_SECONDS, SESSIONS_KEPT = (5, 30), 200
PROBE_RETRY_SECONDS, RETRY_SECONDS = 0.05, 0.5
PATIENT_SECONDS, PATIENT_TRIES = 30, 12

Result = TypeVar("Result")
Command = tuple[str | int, ...]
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


def serves(machine: Machine) -> bool:
    client = connect(machine, bounds.CLIENT_TIMEOUT_SECONDS)
    try:
        client.get(random.choice(COUNTERS))
        return True
    except redis.RedisError:
        return False
    finally:
        client.connection_pool.disconnect()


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
            until_tick = pause_seconds - time.time() % pause_seconds
            if over.wait(until_tick if self.kind in SIMULTANEOUS else random.uniform(0, 2 * pause_seconds)):
                return
            self.operate(number, over)


class Subscriber(Caller):
    """Each operation is a subscription to all channels. The subscriber of the last zone uses a pattern."""

    def __init__(self, world: World, zone: int, read_counters: Callable[[Any], None]) -> None:
        super().__init__(world, "subscribe", zone, self.subscribe)
        self.read_counters = read_counters
        self.subscribed: Optional[tuple[Machine, Any]] = None

    def subscribe(self, client: Any, _: int) -> None:
        command, *names = ("PSUBSCRIBE", CHANNEL_PATTERN) if self.zone == ZONES[-1] else ("SUBSCRIBE", *CHANNELS)
        connection = client.connection_pool.make_connection()
        try:
            connection.send_command(command, *names)
            while connection.read_response() != [command.lower().encode(), names[-1].encode(), len(names)]:
                pass
        except redis.RedisError:
            connection.disconnect()
            raise
        self.subscribed = next(machine for machine, one in self.clients.items() if one is client), connection

    def listen(self, machine: Machine, connection: Any, over: threading.Event) -> None:
        """Reads the counters just after some messages, since that read must see the message's commit.

        A subscriber that has failed over returns to its own router. Otherwise all would end up on one router."""
        began, is_lost, last_read = time.time(), False, 0.0
        messages: list[tuple[int, float]] = []
        reader = connect(machine, bounds.CLIENT_TIMEOUT_SECONDS)
        try:
            while not over.is_set() and (time.time() - began < AWAY_SECONDS or machine.zone == self.zone):
                if not connection.can_read(LISTEN_SECONDS):
                    continue
                messages.append((int(connection.read_response()[-1]), time.time()))
                if time.time() - last_read > READ_PAUSE_SECONDS:
                    with contextlib.suppress(redis.RedisError):  # The other clients record the errors of reads.
                        self.read_counters(reader)
                    last_read = time.time()
        except redis.ConnectionError:
            is_lost = True
        finally:
            self.world.record.add(Subscription(began, time.time(), machine.host, is_lost, messages))
            connection.disconnect()
            reader.connection_pool.disconnect()

    def run(self, pause_seconds: float, over: threading.Event) -> None:
        while not over.wait(pause_seconds):
            self.subscribed = None
            self.operate(0, over)
            if self.subscribed:
                self.listen(*self.subscribed, over)


def probe(kind: str, zone: int, client: Any, number: int) -> None:
    """A repeated try has the same keys, so that other shards cannot hide one that fails."""
    key, other = (f"probe:{kind}:{zone}:{(number + i) % PROBE_KEYS}" for i in (0, PROBE_KEYS // 2))
    if kind == "read":
        client.get(key)
    elif kind == "write":
        client.set(key, PROBE_VALUE)
    else:
        client.mset({key: PROBE_VALUE, other: PROBE_VALUE})


def commands_of(keys: list[str], increments: list[str], message: Optional[int]) -> list[Command]:
    commands: list[Command] = [("INCR" if key in increments else "GET", key) for key in keys]
    return commands if message is None else [*commands, ("PUBLISH", random.choice(CHANNELS), message)]


def queued(pipeline: Any, commands: list[Command]) -> Any:
    for command in commands:
        pipeline.execute_command(*command)
    return pipeline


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
            actions |= {"transfer": functools.partial(self.transfer, teller), "counters": self.count,
                        "pipeline": self.send_pipeline, "publish": self.publish}
            callers += [Caller(world, kind, zone, action) for kind, action in actions.items()]
        callers += [Caller(world, "producer", 1, self.produce), Caller(world, "consumer", 2, self.bank.consume),
                    Caller(world, "sessions", 3, self.use_sessions), Caller(world, "audit", 1, self.audit)]
        subscribers = [Subscriber(world, zone, self.read_counters) for zone in ZONES]
        self.threads = [threading.Thread(target=one.run, args=(len(callers) / rate, self.over))
                        for one in (*callers, *subscribers)]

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

    def read_counters(self, client: Any) -> None:
        self.transact(client, COUNTERS, [])

    def count(self, client: Any, _: int) -> None:
        keys = random.sample(COUNTERS, random.randint(1, 3))
        self.transact(client, keys, keys[:random.randint(0, len(keys))])

    def publish(self, client: Any, _: int) -> None:
        """Sends a plain PUBLISH, or one inside a MULTI or a script."""
        keys = random.sample(COUNTERS, random.randint(0, 3))
        self.transact(client, keys, keys[:random.randint(0, len(keys))], next(self.serials))

    def transact(self, client: Any, keys: list[str], increments: list[str], message: Optional[int] = None) -> None:
        """The increments are the first of the keys."""
        if increments:
            client.ping()  # A try without a connection would count as an increment that may have happened.
        commands = commands_of(keys, increments, message)
        tried = Transaction(time.time(), math.inf, increments, {}, message)
        try:
            if keys and message is not None and random.random() < 0.5:
                replies = client.eval(PUBLISHING_SCRIPT, len(keys), *keys, len(increments), *commands[-1][1:])
            else:
                replies = queued(client.pipeline(transaction=len(commands) > 1), commands).execute()
        except redis.RedisError as error:
            self.record_error(tried, error)
            raise
        self.record_replies(tried._replace(ended=time.time()), keys, replies)

    def send_pipeline(self, client: Any, _: int) -> None:
        client.ping()
        parts: list[tuple[list[str], list[str], Optional[int]]] = [
            ([key], random.choice(([key], [])), None)
            for key in random.choices(COUNTERS, k=random.randint(*PIPELINE_LENGTHS))]
        if random.random() < PUBLISHING_PIPELINES_SHARE:
            parts.append(([], [], next(self.serials)))
        pipeline = queued(client.pipeline(transaction=False), [commands_of(*part)[0] for part in parts])
        number, began = next(self.serials), time.time()
        try:
            replies = pipeline.execute(raise_on_error=False)
        except redis.RedisError as error:
            replies = [error] * len(parts)
        ended = time.time()
        for (keys, increments, message), reply in zip(parts, replies, strict=True):
            tried = Transaction(began, math.inf, increments, {}, message, number)
            if isinstance(reply, redis.RedisError):
                self.record_error(tried, reply)
            else:
                self.record_replies(tried._replace(ended=ended), keys, [reply])
        for reply in replies:
            if isinstance(reply, redis.RedisError):
                raise reply

    def record_replies(self, done: Transaction, keys: list[str], replies: list[Any]) -> None:
        values = zip(keys, replies[:len(keys)], strict=True)
        self.record.add(done._replace(values={key: int(value or 0) for key, value in values}))

    def record_error(self, tried: Transaction, error: Exception) -> None:
        if not text_of(error).startswith("TIMEOUT"):  # That error promises that nothing was done.
            self.record.add(tried)

    def use_sessions(self, client: Any, _: int) -> None:
        key, seconds, began = f"session:{next(self.serials)}", random.randint(*SESSION_SECONDS), time.time()
        client.set(key, key, ex=seconds)
        self.sessions.append((key, began + seconds, time.time() + seconds))
        session, began = random.choice(self.sessions), time.time()
        value = client.get(session[0])
        self.record.add(Session(began, time.time(), *session, None if value is None else value.decode("latin-1")))
