"""./dev bench --transactions: writes over two shards, and scripts, beside single writes and beside Redis."""

import argparse
import json
import os
import statistics
import subprocess
from typing import NamedTuple

import outputs
from filled import Found, bar_table, judged, results, say, start
from processes import Failure, Process, run, wait_until
from servers import LOAD, Torc, redis_name, redis_server

ROUNDS, SECONDS, KEYS = 5, 2, 100000
SCRIPTS = {
    "swap": "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return #old",
    "limit": "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end "
             "return n",
}
SET, PAIR = "SET KEY VALUE", "MULTI;SET KEY VALUE;SET OTHER VALUE;EXEC"
INCR, LIMIT = "INCR hits", "EVALSHA {limit} 1 hits 1000"


class Case(NamedTuple):
    commands: str
    clients: int
    zipf: bool = False
    on_redis: bool = False
    rival: str = ""  # As many other clients send this meanwhile.


CASES = {
    "SET, 1": Case(SET, 1),
    "two shards, 1": Case(PAIR, 1),
    "SET, 64": Case(SET, 64),
    "two shards, 64": Case(PAIR, 64),
    "script, 64": Case("EVALSHA {swap} 1 KEY VALUE", 64),
    **{f"Zipf, {clients}": Case(PAIR, clients, zipf=True) for clients in (16, 64, 256)},
    "INCR": Case(INCR, 64),
    "limiter": Case(LIMIT, 64),
    "limiter beside INCR": Case(LIMIT, 64, rival=INCR),
    "limiter on Redis": Case(LIMIT, 64, on_redis=True),
}


def start_redis(folder: str, port: int) -> Process:
    """One server without replicas, which syncs every write."""
    os.makedirs(folder)
    redis = Process([redis_server(), "--port", str(port), "--bind", "127.0.0.1", "--dir", folder, "--appendonly", "yes",
                     "--appendfsync", "always", "--save", ""], f"{folder}/log")
    ping = ["redis-cli", "-p", str(port), "PING"]
    wait_until(lambda: subprocess.run(ping, capture_output=True, check=False).returncode == 0, "Redis answers")
    return redis


def owners_of(torc: Torc) -> str:
    """Returns the value of torc-load's --owners."""
    owners = json.loads(run([torc.admin, "ring", "show", "--json", "--dir", torc.folder]))["owners"]
    return "".join(chr(ord("0") + shard) for shard in owners)  # One character, also from shard 10 on.


def measure(case: Case, port: int, more: list[str]) -> Found:
    shas = {name: run(["redis-cli", "-p", str(port), "SCRIPT", "LOAD", text]).strip() for name, text in SCRIPTS.items()}
    command = [LOAD, "--ports", str(port), "--clients", str(case.clients), "--seconds", str(SECONDS), *more]
    command += ["--keys", "1000", "--choice", "zipf"] if case.zipf else ["--keys", str(KEYS)]
    texts = [text.format(**shas) for text in (case.commands, case.rival) if text]
    found = results([start(command + ["--commands", text]) for text in texts])
    if any(one["errors"] for one in found):
        raise Failure(f"{case.commands}: some requests failed")
    return found[0]


def bars(rounds: list[Found]) -> list[Found]:
    def ratio(above: str, below: str, figure: str = "ops_s") -> float:
        return float(statistics.median(one[above][figure] / one[below][figure] for one in rounds))

    return judged([
        ("two keys on two shards / SET: p50 at one client", "<=", 2, ratio("two shards, 1", "SET, 1", "p50_us")),
        ("the same: rate at 64 clients", ">=", 0.3, ratio("two shards, 64", "SET, 64")),
        ("two shards, Zipf 0.99 over 1,000 keys: rate at 64 / 16 clients", ">=", 1, ratio("Zipf, 64", "Zipf, 16")),
        ("the same at 256 / 16 clients", ">=", 1, ratio("Zipf, 256", "Zipf, 16")),
        ("script of GET and SET / SET: rate at 64 clients", ">=", 0.4, ratio("script, 64", "SET, 64")),
        ("rate limiter on one key / INCR on one key, 64 clients", None, None, ratio("limiter", "INCR")),
        ("the same while 64 others INCR that key", None, None, ratio("limiter beside INCR", "INCR")),
        (f"rate limiter / the same on one {redis_name()} that syncs", None, None,
         ratio("limiter", "limiter on Redis")),
    ])


def run_transactions(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    torc, redis_port = Torc(f"{folder}/torc", options.port), options.port + 10
    redis = start_redis(f"{folder}/redis", redis_port)
    rounds: list[Found] = [{} for _ in range(ROUNDS)]
    try:
        torc.start()
        torc.fill(["--keys", str(KEYS), "--value", str(options.value)])
        torc.settle()
        owners = owners_of(torc)
        # Single clients come first: later they would share the machine with the compactions of heavy cases.
        order = sorted(((found, name) for found in rounds for name in CASES), key=lambda one: CASES[one[1]].clients > 1)
        for seed, (found, name) in enumerate(order):
            more = ["--owners", owners, "--value", str(options.value), "--seed", str(seed)]
            one = found[name] = measure(CASES[name], redis_port if CASES[name].on_redis else torc.port, more)
            say(f"  {name:20} {one['ops_s']:8,.0f}/s, p50 {one['p50_us'] / 1000:5.2f},"
                f" p99 {one['p99_us'] / 1000:5.1f} ms")
    finally:
        torc.stop()
        redis.end()
    say(bar_table(bars(rounds)))
    report = {"machine": machine, "settings": {"value": options.value}, "rounds": rounds, "bars": bars(rounds)}
    return outputs.write({options.json: json.dumps(report, indent=1)})
