"""./dev bench --latency: how long one operation takes for few clients, on loopback and between zones.

The machine's speed changes from second to second. So all stores run side by side, and take short turns at each case.
Two clusters of the same programs can also differ for as long as they run. So with --against, each round has a fresh
pair of clusters, and each of the two is the first in every other turn. Its turns are cut into short pieces, because the
speed changes less between two short turns than between two long ones.
"""

import argparse
import contextlib
import json
import os
import shutil
import statistics
import time

import latency_figures
import outputs
from filled import Found, bar_table, judged, results, say, start, verdicts
from latency_figures import Turns
from latency_plan import DISTANCES, LEVELS, Case, Distance, Plan, chosen
from latency_stores import KEYS, RIVALS, STARTS, Setup, Store, install_ioredis, title_of
from limited import exact_cpu_seconds
from processes import Failure, run

WARM_MS, QUICK_TURN_MS = 200, 200
SYNC_COUNT, SYNC_SIZE = 500, 4096


def sync_us(folder: str) -> float:
    """Returns the median time in which the disk overwrites and syncs one block, as for a log entry."""
    times_us = []
    with open(f"{folder}/probe", "wb", buffering=0) as file:
        for _ in range(SYNC_COUNT):
            began = time.monotonic()
            os.pwrite(file.fileno(), bytes(SYNC_SIZE), 0)
            os.fdatasync(file)
            times_us.append((time.monotonic() - began) * 1e6)
    return statistics.median(times_us)


def turn(store: Store, case: Case, distance: Distance, ms: int, seed: int) -> Found:
    level = LEVELS[case.level]
    command = [*store.command(case.load), "--clients", str(level.clients or distance.pool),
               *(["--rate", str(level.rate)] if level.rate else []), "--ms", str(ms), "--seed", str(seed)]
    before = exact_cpu_seconds(store.pids)
    rivals = [start([*store.client, *RIVALS[case.load], "--ms", str(ms)])] if case.load in RIVALS else []
    found: Found = json.loads(run(command, ms / 1000 + 60, store.env))
    found["errors"] += sum(rival["errors"] for rival in results(rivals))
    if found["operations"] == 0:
        raise Failure(f"no operation was done by {' '.join(command)[:300]}; --keep keeps the servers' logs")
    return {**found, "is_strict": store.is_strict,
            "cpu_us": (exact_cpu_seconds(store.pids) - before) / found["operations"] * 1e6}


class Run:
    def __init__(self, options: argparse.Namespace, plan: Plan) -> None:
        self.options, self.plan = options, plan
        self.turns: Turns = {}
        self.seed = 0

    def start(self, folder: str, distance: Distance, stack: contextlib.ExitStack) -> dict[str, Store]:
        options, stores, port = self.options, {}, self.options.port
        os.makedirs(folder)
        if not options.keep:
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
        for name in self.plan.stores:
            stores[name] = STARTS[name](Setup(f"{folder}/{name}", port, distance.delay_ms, self.plan.nodes,
                                              options.value, options.against, stack))
            port += stores[name].port_count
        for store in stores.values():
            turn(store, Case("get", "16"), distance, WARM_MS, seed=0)
        return stores

    def measure(self, name: str, folder: str, turn_count: int) -> None:
        """Runs all cases of one distance on fresh servers."""
        distance = DISTANCES[name]
        ms = 1000 * (self.options.seconds or 0) or (QUICK_TURN_MS if self.options.quick else distance.turn_ms)
        if self.options.against:
            pieces = max(1, 2 * ms // distance.turn_ms)
            ms, turn_count = ms // pieces, turn_count * pieces
        with contextlib.ExitStack() as stack:
            stores = self.start(folder, distance, stack)
            for case in self.plan.cases[name]:
                able = [store for store in stores if case.load in stores[store].loads]
                for number in range(turn_count):
                    self.seed += 1
                    for store in reversed(able) if number % 2 else able:
                        found = turn(stores[store], case, distance, ms, self.seed)
                        self.turns.setdefault((name, case, store), []).append(found)
                say(f"  {latency_figures.case_title(case):35} p50, µs: " + ", ".join(
                    f"{title_of(store)} {latency_figures.median(self.turns[name, case, store], 'p50_us'):,.0f}"
                    for store in able))

    def measure_all(self, folder: str) -> None:
        for name in self.plan.cases:
            rounds = self.options.rounds or (1 if self.options.quick else DISTANCES[name].rounds)
            starts, turn_count = (rounds, 2) if self.options.against else (1, rounds)
            for number in range(1, starts + 1):
                say(f"{DISTANCES[name].title}: fresh servers, {number} of {starts}")
                self.measure(name, f"{folder}/{name}-{number}", turn_count)


def run_latency(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written, and no request has failed."""
    plan = chosen(options.only, bool(options.against), options.quick)
    if any(case.load == "ioredis" for cases in plan.cases.values() for case in cases):
        install_ioredis(folder)
    done, sync = Run(options, plan), sync_us(folder)
    done.measure_all(folder)
    turns, titles = done.turns, {store: title_of(store) for store in plan.stores}
    musts, aims = latency_figures.musts(turns), latency_figures.aims(turns)
    bars = [*judged([("a sync of the disk, µs", None, None, sync)]), *musts, *aims]
    say("\n" + "\n\n".join(filter(None, [
        *(latency_figures.times_table(turns, distance, titles, sync) for distance in plan.cases),
        *(latency_figures.ratio_table(turns, distance) for distance in plan.cases),
        bar_table(bars), verdicts("must", musts), verdicts("aim", aims)])))
    listed = [{"distance": distance, **case._asdict(), "store": store, **one}
              for (distance, case, store), ones in turns.items() for one in ones]
    settings = {"keys": KEYS, "value": options.value, "nodes": plan.nodes, "against": options.against}
    report = {"machine": machine, "settings": settings, "bars": bars, "turns": listed}
    return outputs.write({options.json: json.dumps(report, indent=1)}) and not any(one["errors"] for one in listed)
