"""./dev bench --contention: 64 clients on a few common keys, through one router and through three, beside Kvrocks and
Valkey that sync each write.

The clients are spread evenly over the routers. The stores take turns with each shape, and a figure sums up the rounds.
"""

import argparse
import contextlib
import fnmatch
import itertools
import json
import re
import statistics
import time
from collections import Counter
from collections.abc import Iterator
from typing import Optional

import outputs
from contention_shapes import CLIENTS, SHAPES, Shape
from elements import THREE, add_routers, start_servers
from filled import Found, bar_table, judged, say, verdicts
from limited import exact_cpu_seconds
from width import Store
from width_client import Client, Clients, ErrorReply, drive
from width_data import load

ROUNDS, TURN_SECONDS = 3, 1.0
# A key keeps its home for a second, and finds one in less than this warm-up.
PAUSE_SECONDS, WARM_UP_SECONDS = 1.0, 0.2
MEAN_MAX, WORST_MAX = 1.3, 1.7  # Times the time with one router.
ONE = "one router"
COUNTERS = {"requests": "requests", "batches": "transaction_batches", "conflicts": "transaction_conflicts",
            "handed over": "transactions_handed_over"}

Costs = dict[str, dict[str, float]]  # By store and figure, for one operation.


def chosen(only: Optional[str]) -> list[Shape]:
    """Raises ValueError if a word of --only matches no shape."""
    patterns, names = (only or "*").split(","), [shape.name for shape in SHAPES]
    for pattern in patterns:
        if not fnmatch.filter(names, pattern):
            raise ValueError(f"--only {pattern}: there are {', '.join(names)}")
    return [shape for shape in SHAPES if any(fnmatch.fnmatch(shape.name, pattern) for pattern in patterns)]


def counters(controls: list[Client]) -> Counter[str]:
    texts = [control.call(("INFO", "torc")).decode() for control in controls]
    return Counter({name: sum(int(found) for text in texts for found in re.findall(rf"\n{field}:(\d+)", text))
                    for name, field in COUNTERS.items()})


def take_turn(store: Store, ports: list[int], shape: Shape, numbers: Iterator[int], seconds: float) -> dict[str, float]:
    """Returns the number of operations, and their costs together."""
    with contextlib.ExitStack() as stack:
        dials = [stack.enter_context(contextlib.closing(Clients(port))) for port in ports]
        clients = [dials[i % len(dials)].open() for i in range(CLIENTS)]
        controls = [dial.open() for dial in dials if store.name == "torc"]
        store.settle()
        drive(clients, lambda: shape.work(next(numbers)), WARM_UP_SECONDS)
        before, cpu, began = counters(controls), exact_cpu_seconds(store.pids), time.monotonic()
        count = drive(clients, lambda: shape.work(next(numbers)), seconds)
        took, cpu = time.monotonic() - began, exact_cpu_seconds(store.pids) - cpu
        risen = counters(controls) - before
    if len(ports) > 1:
        time.sleep(PAUSE_SECONDS)
    return {"count": count, "time_us": took * 1e6, "cpu_us": max(cpu - store.idle_share * took, cpu / 10) * 1e6,
            **{name: risen[name] for name in COUNTERS}}


def measure_shape(ways: dict[str, tuple[Store, list[int]]], shape: Shape, rounds: int, seconds: float) -> Costs:
    """Leaves out a store that answers with an error, as Kvrocks does to commands that it lacks."""
    turns: dict[str, list[dict[str, float]]] = {name: [] for name in ways}
    numbers: dict[str, Iterator[int]] = {}
    for name, (store, ports) in list(ways.items()) * rounds:
        try:
            if store.name not in numbers:
                numbers[store.name] = itertools.count(1)
                with contextlib.closing(Clients(ports[0])) as clients:
                    load(clients.open(), ["scripts"], store.loaded)
                    clients.open().load(shape.data())
            if name in turns:
                turns[name].append(take_turn(store, ports, shape, numbers[store.name], seconds))
        except ErrorReply as error:
            say(f"{shape.name}: {name} has answered {error}")
            del turns[name]
    return {name: {figure: sum(one[figure] for one in taken) / sum(one["count"] for one in taken)
                   for figure in taken[0] if figure != "count"} for name, taken in turns.items()}


def ratios(measured: dict[str, Costs], figure: str) -> list[float]:
    return [costs[THREE][figure] / costs[ONE][figure] for costs in measured.values() if ONE in costs and THREE in costs]


def bars_of(measured: dict[str, Costs]) -> list[Found]:
    times, cpus = ratios(measured, "time_us"), ratios(measured, "cpu_us")
    if not times:
        return []
    return judged([(f"time of {THREE} / one, geometric mean", "<=", MEAN_MAX, statistics.geometric_mean(times)),
                   (f"time of {THREE} / one, worst shape", "<=", WORST_MAX, max(times)),
                   (f"CPU of {THREE} / one, geometric mean", None, None, statistics.geometric_mean(cpus)),
                   (f"CPU of {THREE} / one, worst shape", None, None, max(cpus))])


def rates_table(measured: dict[str, Costs], names: list[str]) -> str:
    lines = [f"| operations per second | {' | '.join(names)} |", f"|---|{'---|' * len(names)}"]
    for shape, costs in measured.items():
        cells = (f"{1e6 / costs[name]['time_us']:,.0f}" if name in costs else "none" for name in names)
        lines.append(f"| {shape} | {' | '.join(cells)} |")
    return "\n".join(lines)


def run_contention(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if torc has run all shapes, and the report was written."""
    rounds, seconds = options.rounds or (1 if options.quick else ROUNDS), options.seconds or TURN_SECONDS
    measured: dict[str, Costs] = {}
    with contextlib.ExitStack() as stack:
        torc, *peers = start_servers(options, folder, stack)
        routers = add_routers(torc, folder, stack)
        cluster = Store(torc._replace(pids=[*torc.pids, *routers.values()]))
        ways = {ONE: (cluster, [torc.port]), THREE: (cluster, [torc.port, *routers]),
                **{peer.name: (Store(peer), [peer.port]) for peer in peers}}
        say(f"{'for one operation':42}" + "".join(f"{name:>12}" for name in ("µs of time", "µs of CPU", *COUNTERS)))
        for shape in chosen(options.only):
            measured[shape.name] = measure_shape(ways, shape, rounds, seconds)
            for name, cost in measured[shape.name].items():
                say(f"{shape.name:28}{name:14}{cost['time_us']:12,.0f}{cost['cpu_us']:12,.0f}"
                    + "".join(f"{cost[counter]:12.2f}" for counter in COUNTERS if name in (ONE, THREE)))
    bars = bars_of(measured)
    say(f"\n{rates_table(measured, list(ways))}\n\n{bar_table(bars)}\n\n{verdicts('must', bars)}")
    report = {"machine": machine, "settings": {"rounds": rounds, "seconds": seconds}, "bars": bars, "shapes": measured}
    written = outputs.write({options.json: json.dumps(report, indent=1)})
    return written and len(ratios(measured, "time_us")) == len(measured)
