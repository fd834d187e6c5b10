"""The cases of ./dev bench --latency, and the choice among them by --only."""

from collections.abc import Iterable
from typing import NamedTuple, Optional


class Distance(NamedTuple):
    title: str
    delay_ms: float  # The time of each message between zones.
    pool: int  # Clients that share a fixed rate. So many suffice for the slowest load.
    turn_ms: int
    rounds: int


class Level(NamedTuple):
    title: str
    clients: int = 0
    rate: int = 0


class Case(NamedTuple):
    load: str
    level: str


# The machine's speed matters little at 10 ms, but one client needs a long turn there for a few operations.
DISTANCES = {
    "loopback": Distance("on loopback", 0, pool=64, turn_ms=400, rounds=3),
    "0.5ms": Distance("0.5 ms between zones", 0.5, pool=64, turn_ms=400, rounds=3),
    "10ms": Distance("10 ms between zones", 10, pool=256, turn_ms=1200, rounds=1),
}
LONE, CROWD, STEADY = "1", "64", "500/s"
LEVELS = {
    LONE: Level("1 client", clients=1),
    "4": Level("4 clients", clients=4),
    "16": Level("16 clients", clients=16),
    CROWD: Level("64 clients", clients=64),
    STEADY: Level("500 per second", rate=500),
    "2000/s": Level("2,000 per second", rate=2000),
}
USUAL_LEVELS = (LONE, "4", "16", "2000/s")
# Reads come first. After writes, servers have work left that would count against the reads.
LOADS = {"get": "GET", "get-x16": "16 pipelined GETs", "mget": "MGET of 10", "set": "SET",
         "set-x16": "16 pipelined SETs", "script": "rate limiter", "watch": "WATCH, GET, EXEC",
         "multi": "two-shard MULTI", "mix-x16": "16 pipelined GETs and SETs",
         "ioredis": "GETs and SETs over one connection of ioredis",
         "hot-script": "script on 24 keys that pipelines write"}
NAMED_LOADS = ("mix-x16", "ioredis", "hot-script")  # These run only if --only names them.
USUAL_LOADS = ("get", "mget", "set", "script", "watch")
# The must for entries that overlap: this case, at this distance, beside a lone SET.
STEADY_CASE, STEADY_DISTANCE = Case("set", STEADY), "10ms"
OURS, THEIRS = "torc", "there"  # The other checkout of --against is "there".
STORES = (OURS, "etcd", "redis", "redis-cluster")
KEY_ORDER = "torc-keys"  # With pipeline_order=keys. It runs only if --only names it.
LARGE, NODES, LARGE_NODES = "12-nodes", 3, 12
WORDS = (*STORES, KEY_ORDER, *DISTANCES, *LOADS, *LEVELS, LARGE)


class Plan(NamedTuple):
    stores: list[str]
    cases: dict[str, list[Case]]  # By distance.
    nodes: int


def chosen(text: Optional[str], is_against: bool = False, is_quick: bool = False) -> Plan:
    """Reads the value of --only. Raises ValueError with a message."""
    words = text.split(",") if text else []
    for word in words:
        if word not in WORDS:
            raise ValueError(f"--only {word!r}: with --latency there are {', '.join(WORDS)}")

    def named(names: Iterable[str]) -> list[str]:
        return [name for name in names if name in words]

    stores = named(STORES) or ([OURS] if is_against or named([LARGE, KEY_ORDER]) else list(STORES))
    if LARGE in words and stores != [OURS]:
        raise ValueError(f"--only {LARGE}: only torc runs with so many nodes")
    if is_against:
        stores = [OURS, THEIRS, *(store for store in stores if store != OURS)]
    stores += named([KEY_ORDER])
    crowd_loads = [load for load in LOADS if load not in NAMED_LOADS]
    levels = named(LEVELS) or ([LONE] if is_quick else list(USUAL_LEVELS))
    cases = {}
    for distance in named(DISTANCES) or DISTANCES:
        wanted = {Case(load, level) for level in levels
                  for load in named(LOADS) or (crowd_loads if level == CROWD else USUAL_LOADS)}
        if distance == STEADY_DISTANCE and not named(LEVELS) and Case(STEADY_CASE.load, LONE) in wanted:
            wanted.add(STEADY_CASE)
        cases[distance] = [Case(load, level) for load in LOADS for level in LEVELS if Case(load, level) in wanted]
    return Plan(stores, cases, LARGE_NODES if LARGE in words else NODES)
