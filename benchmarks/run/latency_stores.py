"""The stores of ./dev bench --latency, and how each runs the loads.

Every server has a zone of its own, and the clients have another, which torc's router shares.
"""

import contextlib
import hashlib
import json
import os
from collections.abc import Callable
from typing import NamedTuple, Optional

import distance
from latency_plan import KEY_ORDER, OURS, THEIRS, USUAL_LOADS
from processes import Failure, run
from servers import FILL, LOAD, Etcd, Redis, Torc, admin_of, redis_name
from transactions import PAIR, SCRIPTS, owners_of, start_redis

KEYS = 10000
HOT_KEYS = ["--keys", "24"]
LIMITER, SWAP = SCRIPTS["limit"], SCRIPTS["swap"]
LIMITER_WINDOW_MS = 3600 * 1000  # No counter expires during a run, which would add work to later turns.
# The options of torc-load for each load.
RESP_LOADS = {
    "get": ["--op", "get"],
    "mget": ["--commands", "MGET KEY" + 9 * " OTHER"],
    "set": ["--op", "set"],
    "script": ["--commands", f"EVALSHA {hashlib.sha1(LIMITER.encode()).hexdigest()} 1 {{KEY}} {LIMITER_WINDOW_MS}"],
    "watch": ["--commands", "WATCH KEY|GET KEY|MULTI;SET KEY VALUE;EXEC"],
    "get-x16": ["--op", "get", "--pipeline", "16"],
    "set-x16": ["--op", "set", "--pipeline", "16"],
    "mix-x16": ["--op", "mix", "--pipeline", "16"],
    "hot-script": ["--commands", f"EVALSHA {hashlib.sha1(SWAP.encode()).hexdigest()} 1 KEY VALUE", *HOT_KEYS],
}
# Other clients that run beside a load. Only their errors count.
RIVALS = {"hot-script": [*RESP_LOADS["set-x16"], *HOT_KEYS, "--clients", "16"]}
IOREDIS = ["tests/compat/clients/node.sh", "queues/ioredis_tasks"]
# etcd has neither scripts nor pipelines.
ETCD_LOADS = {load: ["--op", load] for load in ("get", "mget", "set", "watch")}
# Redis Cluster refuses an MGET of keys in several slots.
CLUSTER_LOADS = {load: options + ([] if load.startswith("get") else ["--wait"])
                 for load, options in RESP_LOADS.items()
                 if load in (*USUAL_LOADS, "get-x16", "set-x16") and load != "mget"}


class Setup(NamedTuple):
    folder: str
    port: int
    delay_ms: float
    nodes: int
    value: int
    against: Optional[str]
    stack: contextlib.ExitStack  # Stops the servers, and then their relay.

    def client(self, backend: str, *ports: int) -> list[str]:
        return [LOAD, "--backend", backend, "--ports", ",".join(map(str, ports)),
                "--keys", str(KEYS), "--value", str(self.value)]

    def detours(self, *ports: int) -> distance.Detours:
        return self.stack.enter_context(distance.relayed(ports, self.delay_ms))


class Store(NamedTuple):
    """A running store that has all keys."""

    client: list[str]
    env: dict[str, str]  # The client runs with it.
    loads: dict[str, list[str]]
    pids: list[int]
    port_count: int
    is_strict: bool = False  # It is a torc that keeps the strict order of pipelines.

    def command(self, load: str) -> list[str]:
        if load == "ioredis":
            return [*IOREDIS, *self.client[self.client.index("--ports"):]]
        return [*self.client, *self.loads[load]]


def title_of(store: str) -> str:
    titles = {THEIRS: "torc there", KEY_ORDER: "torc with the order keys",
              "redis": redis_name(), "redis-cluster": f"{redis_name()} Cluster"}
    return titles.get(store, store)


def fill(client: list[str]) -> None:
    if errors := json.loads(run([*client, *FILL, "--clients", "64"]))["errors"]:
        raise Failure(f"{errors:,} keys were not stored; --keep keeps the servers' logs")


def install_ioredis(folder: str) -> None:
    """node.sh takes the folder for the packages from the environment."""
    os.environ["TEST_TMPDIR"] = folder
    if "SKIPPED" in (said := run([*IOREDIS, "check"], 120)):
        raise Failure(f"ioredis cannot run: {said.strip()}")


def load_scripts(*ports: int) -> None:
    for port in ports:
        for script in LIMITER, SWAP:
            run(["redis-cli", "-p", str(port), "SCRIPT", "LOAD", script], 30)


def start_torc(setup: Setup, checkout: str = ".", settings: tuple[str, ...] = ()) -> Store:
    torc = Torc(setup.folder, setup.port, nodes=setup.nodes)
    torc.admin = admin_of(checkout)
    torc.settings += settings
    setup.stack.enter_context(distance.apart(torc, setup.delay_ms))
    setup.stack.callback(torc.stop)
    torc.start()
    client = setup.client("resp", torc.port)
    fill(client)
    load_scripts(torc.port)
    torc.balance_leaders()
    loads: dict[str, list[str]] = {**RESP_LOADS, "ioredis": []}
    loads["multi"] = ["--commands", PAIR, "--owners", owners_of(torc)]
    is_strict = run(["redis-cli", "-p", str(torc.port), "CLIENT", "ORDER"], 30).strip() == "strict"
    return Store(client, {}, loads, torc.pids(), 1 + torc.nodes, is_strict)


def start_etcd(setup: Setup) -> Store:
    """The clients talk to the leader, which saves etcd a round trip for each request."""
    etcd = Etcd(setup.folder, setup.port)
    etcd.detours = setup.detours(*range(etcd.port, etcd.port + 2 * etcd.size))
    setup.stack.callback(etcd.stop)
    etcd.start()
    fill(setup.client("etcd", etcd.leader() or etcd.port))
    client = setup.client("etcd", etcd.leader() or etcd.port)
    return Store(client, distance.environment(etcd.detours), ETCD_LOADS, etcd.pids(), 2 * etcd.size)


def start_single_redis(setup: Setup) -> Store:
    detours = setup.detours(setup.port)
    redis = start_redis(setup.folder, setup.port)
    setup.stack.callback(redis.end)
    client = setup.client("resp", setup.port)
    fill(client)
    load_scripts(setup.port)
    return Store(client, distance.environment(detours), RESP_LOADS, [redis.pid], 1)


def start_redis_cluster(setup: Setup) -> Store:
    """The cluster bus has no delay, since no request waits for it."""
    redis = Redis(setup.folder, setup.port)
    redis.env = distance.environment(setup.detours(*redis.ports()))
    setup.stack.callback(redis.stop)
    redis.start()
    client = setup.client("redis-cluster", *redis.ports())
    fill(client)
    load_scripts(*redis.ports())
    return Store(client, redis.env, CLUSTER_LOADS, redis.pids(), 2 * redis.size)


STARTS: dict[str, Callable[[Setup], Store]] = {
    OURS: start_torc, THEIRS: lambda setup: start_torc(setup, setup.against or "."), "etcd": start_etcd,
    KEY_ORDER: lambda setup: start_torc(setup, settings=("pipeline_order=keys",)),
    "redis": start_single_redis, "redis-cluster": start_redis_cluster}
