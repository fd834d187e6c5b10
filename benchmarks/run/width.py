"""./dev bench --width: the CPU time of many shapes of work, beside Kvrocks and Valkey that sync each write.

The stores take turns with each shape, and a figure is the least of the rounds. The client limits the rates of the
cheapest shapes, so the CPU time says more than the time.
"""

import argparse
import contextlib
import fnmatch
import functools
import itertools
import json
import re
import statistics
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple, Optional

import outputs
import width_data
from elements import Server, start_servers
from filled import Found, bar_table, judged, say
from limited import exact_cpu_seconds
from width_client import Client, Clients, ErrorReply, drive
from width_shapes import SHAPES, Shape, events_set, operation_of

ROUNDS, TURN_SECONDS, QUICK_TURN_SECONDS = 2, 0.3, 0.1
SETTLE_SECONDS = 3
WORST_SHOWN = 15
MEAN_AIM, WORST_AIM = 1.4, 15  # Times the CPU of Kvrocks.


class Cost(NamedTuple):
    """The cost of one operation. With several clients, the time is the inverse of the rate."""

    time_us: float
    cpu_us: float
    requests: float  # From torc's router to the shards.


def chosen(only: Optional[str]) -> list[Shape]:
    """Raises ValueError if a word of --only matches no shape."""
    patterns = (only or "*").split(",")
    names = [shape.name for shape in SHAPES]
    for pattern in patterns:
        if not fnmatch.filter(names, pattern):
            raise ValueError(f"--only {pattern}: no shape has such a name; tests/cost/width/figures.txt lists them")
    return [shape for shape in SHAPES if any(fnmatch.fnmatch(shape.name, pattern) for pattern in patterns)]


class Store:
    def __init__(self, server: Server) -> None:
        self.name, self.port, self.pids = server
        self.loaded: set[str] = set()
        self.numbers: dict[str, Iterator[int]] = {}  # A shape goes on counting in the next round.
        self.idle_share = min(self.cpu_share(0.4) for _ in range(3))

    def cpu_share(self, seconds: float) -> float:
        before = exact_cpu_seconds(self.pids)
        time.sleep(seconds)
        return (exact_cpu_seconds(self.pids) - before) / seconds

    def settle(self) -> None:
        """Waits for the compactions of earlier work."""
        end = time.monotonic() + SETTLE_SECONDS
        while self.cpu_share(0.03) > 2 * self.idle_share + 0.1 and time.monotonic() < end:
            pass

    def requests(self, client: Client) -> int:
        found = re.search(rb"\nrequests:(\d+)", client.call(("INFO", "torc"))) if self.name == "torc" else None
        return int(found[1]) if found else 0


class Turn:
    """One shape on one store. It sums up the parts that are measured."""

    def __init__(self, store: Store, shape: Shape, clients: Clients) -> None:
        self.store, self.shape, self.clients, self.control = store, shape, clients, clients.open()
        self.numbers = store.numbers.setdefault(shape.name, itertools.count())
        self.count, self.seconds, self.cpu_seconds, self.requests = 0, 0.0, 0.0, 0

    def measure(self, run: Callable[[], int]) -> None:
        """`run` returns the number of its operations."""
        store = self.store
        requests, cpu, began = store.requests(self.control), exact_cpu_seconds(store.pids), time.monotonic()
        self.count += run()
        seconds, cpu = time.monotonic() - began, exact_cpu_seconds(store.pids) - cpu
        self.seconds += seconds
        self.cpu_seconds += max(cpu - store.idle_share * seconds, cpu / 10)  # A busy server has less idle work.
        self.requests += store.requests(self.control) - requests

    def run(self, seconds: float) -> Cost:
        shape = self.shape
        if shape.opens is None and shape.before is None:
            clients = [self.clients.open() for _ in range(shape.client_count())]
            for client in clients:
                client.call(("PING",))
            self.measure(lambda: drive(clients, lambda: shape.work(next(self.numbers)), seconds))
        else:
            self.run_one_by_one(seconds)
        return Cost(self.seconds / self.count * 1e6, self.cpu_seconds / self.count * 1e6, self.requests / self.count)

    def run_one_by_one(self, seconds: float) -> None:
        operation, end = operation_of(self.shape, self.clients), time.monotonic() + seconds

        def repeat(number: int, until: float) -> int:
            operation(number)
            count = 1
            while time.monotonic() < until:
                operation(next(self.numbers))
                count += 1
            return count

        while self.count == 0 or time.monotonic() < end:
            number = next(self.numbers)
            if self.shape.before is not None:
                self.control.load(self.shape.before(number))
                time.sleep(0.012)  # The followers apply these commands meanwhile.
            self.measure(functools.partial(repeat, number, 0 if self.shape.before else end))


def take_turn(store: Store, shape: Shape, seconds: float) -> Cost:
    with contextlib.closing(Clients(store.port)) as clients, contextlib.ExitStack() as stack:
        width_data.load(clients.open(), shape.data(), store.loaded)
        if shape.events:
            events_set(clients, shape.events)
            stack.callback(events_set, clients, "")
        store.settle()
        cost = Turn(store, shape, clients).run(seconds)
    return cost


def measure_shape(stores: list[Store], shape: Shape, rounds: int, seconds: float) -> dict[str, Cost]:
    """Leaves out a store that answers with an error, as Kvrocks does to commands that it lacks."""
    turns: dict[str, list[Cost]] = {store.name: [] for store in stores}
    for store in stores * rounds:
        try:
            if store.name in turns:
                turns[store.name].append(take_turn(store, shape, seconds))
        except ErrorReply as error:
            say(f"{shape.name}: {store.name} has answered {error}")
            del turns[store.name]
    return {name: Cost(*(min(column) for column in zip(*costs, strict=True))) for name, costs in turns.items()}


def ratios(measured: dict[str, dict[str, Cost]], peer: str) -> dict[str, float]:
    """Returns torc's CPU time divided by the peer's, for the shapes that both have run."""
    return {name: costs["torc"].cpu_us / costs[peer].cpu_us
            for name, costs in measured.items() if "torc" in costs and peer in costs}


def worst_table(measured: dict[str, dict[str, Cost]], peers: list[str]) -> str:
    """Lists the shapes that compare worst with the last peer."""
    stores, of_last = ["torc", *peers], ratios(measured, peers[-1])
    lines = [f"| µs of CPU | {' | '.join(stores)} | torc / {peers[-1]} | torc's requests |",
             f"|---|{'---|' * (len(stores) + 2)}"]
    for name in sorted(of_last, key=lambda name: -of_last[name])[:WORST_SHOWN]:
        costs = measured[name]
        cells = " | ".join(f"{costs[store].cpu_us:,.0f}" if store in costs else "none" for store in stores)
        lines.append(f"| {name} | {cells} | {of_last[name]:.1f} | {costs['torc'].requests:.1f} |")
    return "\n".join(lines)


def bars_of(measured: dict[str, dict[str, Cost]], peers: list[str]) -> list[Found]:
    bars = []
    for peer in peers:
        if found := ratios(measured, peer).values():
            aims = (MEAN_AIM, WORST_AIM) if peer == "Kvrocks" else (None, None)
            bars += judged([(f"CPU of torc / {peer}, geometric mean of {len(found)} shapes", "<=", aims[0],
                             statistics.geometric_mean(found)),
                            (f"CPU of torc / {peer}, worst shape", "<=", aims[1], max(found))])
    return bars


def run_width(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if torc has run all shapes, and the report was written."""
    seconds = options.seconds or (QUICK_TURN_SECONDS if options.quick else TURN_SECONDS)
    rounds = options.rounds or (1 if options.quick else ROUNDS)
    measured: dict[str, dict[str, Cost]] = {}
    with contextlib.ExitStack() as stack:
        stores = [Store(server) for server in start_servers(options, folder, stack)]
        say(f"{'µs of time and of CPU':28}" + "".join(f"{store.name:>20}" for store in stores) + "  requests")
        for shape in chosen(options.only):
            costs = measured[shape.name] = measure_shape(stores, shape, rounds, seconds)
            cells = [f"{cost.time_us:10,.0f}{cost.cpu_us:10,.0f}" if (cost := costs.get(store.name)) else " " * 20
                     for store in stores]
            say(f"{shape.name:28}{''.join(cells)}" + (f"{costs['torc'].requests:10.1f}" if "torc" in costs else ""))
    peers = [store.name for store in stores[1:]]
    bars = bars_of(measured, peers)
    say(f"\n{worst_table(measured, peers)}\n\n{bar_table(bars)}")
    shapes = {name: {store: cost._asdict() for store, cost in costs.items()} for name, costs in measured.items()}
    report = {"machine": machine, "settings": {"rounds": rounds, "seconds": seconds}, "bars": bars, "shapes": shapes}
    written = outputs.write({options.json: json.dumps(report, indent=1)})
    return written and all("torc" in costs for costs in measured.values())
