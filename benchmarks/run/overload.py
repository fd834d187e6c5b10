"""./dev bench --overload: the acknowledged writes and the latency of light clients, by the offered load.

A *curve* is one store under one limit. Each of its points has fresh servers, since the backlog of one point would take
capacity from the next. The keys are few, so that compactions never fall behind: --fill measures that.
"""

import argparse
import contextlib
import json
import math
import os
import resource
import shutil
import statistics
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple, Optional

import cgroups
import outputs
import overload_plot
from capacity import table
from cold import install_kvrocks
from filled import Found, judged, results, say, start, verdicts
from processes import Failure, cpu_seconds, run
from servers import ADMIN, FILL, LOAD, Etcd, Kvrocks, Torc, admin_of


class Limit(NamedTuple):
    title: str
    value_size: int
    calm_clients: int  # Enough to reach the limit, and too few for a long queue.


DISK_MB_S = 10
LIMITS = {"disk": Limit(f"disks of {DISK_MB_S} MB/s", 1000, 32), "cpu": Limit("one CPU", 100, 64)}
STORES = {"torc": "torc", "etcd": "etcd", "kvrocks": "Kvrocks", "against": "the other checkout"}
# Each multiple of the calm rate, and its share of --seconds. An overload needs time until requests expire.
SHARES = {0.5: 0.2, 1: 0.2, 2: 0.5, 5: 0.5, 10: 1}
CALM_SHARE = SHARES[10]
# Flushes and new files of the log can take most of a slow disk for ten seconds, and a short run may measure only such a
# dip. So if the seconds of the calm run deviate by this share of their mean, all runs of the curve are longer.
SWING_MAX, SWING_STRETCH = 0.3, 3
# A shared CPU can lose half of its speed for ten seconds. So with the CPU as the limit, an overload is compared with
# the calm runs before and after it. The highest load, which the bars judge, is the median of so many runs.
HIGHEST_RUNS = 3
SECONDS, CALM_PIPELINE = 20, 16
WORDS = [*STORES, *LIMITS, *map(str, SHARES)]
# Together these are as many SETs as a router takes by default. A deeper pipeline would exceed the window of HTTP/2.
CONNECTIONS, PIPELINE = 2048, 32
KEYS, READ_KEYS = 10000, 100
# With so many connections, a light request need not wait for the reply to an earlier one.
LIGHT_CLIENTS, LIGHT_RATES = 256, {"get": 50, "set": 10}
ETCD_PORT_OFFSET = 20
SHARE_MUST, SHARE_AIM, READER_P99_MS_AIM = 0.7, 0.9, 50


class Choice(NamedTuple):
    stores: list[str]
    limits: list[str]
    multiples: list[float]


class Running(NamedTuple):
    backend: str
    port: int
    nodes: list[int]  # The processes that have a disk.
    pids: list[int]


def chosen(options: argparse.Namespace) -> Choice:
    """Reads --only. A dimension without a word is chosen whole."""
    words = [] if options.only is None else options.only.split(",")
    for word in words:
        if word not in WORDS:
            raise ValueError(f"--only {word!r}: with --overload there are {', '.join(WORDS)}")
    if "against" in words and not options.against:
        raise ValueError("--only against needs --against DIR")
    stores = [store for store in STORES if store != "against" or options.against]
    return Choice([one for one in stores if one in words] or stores,
                  [one for one in LIMITS if one in words] or list(LIMITS),
                  [one for one in SHARES if str(one) in words] or list(SHARES))


def earlier_curves(path: Optional[str]) -> list[Found]:
    if path is None:
        return []
    try:
        with open(path, encoding="utf-8") as stream:
            curves: list[Found] = json.load(stream)["curves"]
        curves_table(curves)  # A wrong file must fail now, and not after the run.
    except OSError as error:
        raise ValueError(f"--beside {path}: {error.strerror}") from None
    except (ValueError, KeyError, TypeError):
        raise ValueError(f"--beside {path}: this is no result of --overload") from None
    return curves


def merged(earlier: list[Found], measured: list[Found]) -> list[Found]:
    curves = {(one["limit"], one["store"]): one for one in earlier + measured}
    return [curves[limit, store] for limit in LIMITS for store in STORES if (limit, store) in curves]


# ---- Measuring ----


@contextlib.contextmanager
def starting_on(cpus: set[int]) -> Iterator[None]:
    """Programs that start in this block stay on these CPUs, and choose the number of their threads for them."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, cpus)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def summed(seconds: list[Found]) -> Found:
    """The rate is that of the second half, when the queues have filled. Errors count from the start."""
    late = seconds[len(seconds) // 2:]
    return {"acknowledged_s": sum(one["operations"] for one in late) / sum(one["seconds"] for one in late),
            "errors": sum(one["errors"] for one in seconds), "unknown": sum(one["unknown"] for one in seconds),
            "each_second": [round(one["ops_s"]) for one in seconds]}


def swings(point: Found) -> bool:
    rates: list[float] = point["each_second"]
    return statistics.pstdev(rates) > SWING_MAX * statistics.mean(rates)


class Curve:
    def __init__(self, options: argparse.Namespace, folder: str, store: str, limit: str, program: str) -> None:
        self.options, self.folder, self.store, self.limit, self.program = options, folder, store, limit, program
        self.name, self.seconds = f"{STORES[store]}, {LIMITS[limit].title}", options.seconds
        cpus = os.sched_getaffinity(0)
        self.server_cpus = {options.cpu} if limit == "cpu" else cpus
        self.client_cpus = cpus - self.server_cpus or cpus

    def start_servers(self, stack: contextlib.ExitStack, folder: str) -> Running:
        if self.store == "etcd":
            etcd = Etcd(folder, self.options.port + ETCD_PORT_OFFSET)
            stack.callback(etcd.stop)
            etcd.start()
            return Running("etcd", etcd.leader() or etcd.port, etcd.pids(), etcd.pids())
        if self.store == "kvrocks":
            kvrocks = Kvrocks(self.program, folder, self.options.port + Kvrocks.PORT_OFFSET)
            stack.callback(kvrocks.kill)
            kvrocks.start_syncing()
            assert kvrocks.server is not None
            return Running("resp", kvrocks.port, [kvrocks.server.pid], [kvrocks.server.pid])
        torc = Torc(folder, self.options.port)
        torc.admin = self.program
        stack.callback(torc.stop)
        torc.start()
        torc.balance_leaders()
        # Soon after its first write, a node touches the memory of its filters, which stops it once for up to 100 ms.
        torc.fill(["--keys", str(READ_KEYS)])
        time.sleep(1)
        nodes = [one["pid"] for one in torc.processes() if one["id"].startswith("s")]
        return Running("resp", torc.port, nodes, torc.pids())

    @contextlib.contextmanager
    def limited_servers(self) -> Iterator[Running]:
        with contextlib.ExitStack() as stack:
            folder, disks = tempfile.mkdtemp(prefix=f"{self.store}-{self.limit}.", dir=self.folder), None
            if not self.options.keep:
                stack.callback(shutil.rmtree, folder)
            if self.limit == "disk":
                place = cgroups.find_place(controller="io")
                disks = stack.enter_context(cgroups.write_limits(place, cgroups.disk_under(folder)))
            with starting_on(self.server_cpus):
                servers = self.start_servers(stack, f"{folder}/data")
            run(self.load(servers, READ_KEYS) + FILL)
            if disks is not None:
                stack.callback(disks.lift)
                for pid in servers.nodes:
                    disks.limit(pid, DISK_MB_S * 1000000)
            yield servers

    def load(self, servers: Running, keys: int) -> list[str]:
        return [LOAD, "--backend", servers.backend, "--ports", str(servers.port), "--keys", str(keys),
                "--value", str(LIMITS[self.limit].value_size)]

    def point(self, clients: int, pace: list[str], share: float) -> Found:
        seconds = math.ceil(self.seconds * share)
        timed = ["--overload", "--seconds", str(seconds)]
        with self.limited_servers() as servers, starting_on(self.client_cpus):
            writers = self.load(servers, KEYS) + timed + pace + ["--op", "set", "--clients", str(clients)]
            writers += ["--connections", str(clients)] if servers.backend == "etcd" else []
            light = self.load(servers, READ_KEYS) + timed + ["--clients", str(LIGHT_CLIENTS)]
            began, cpu = time.monotonic(), cpu_seconds(servers.pids)
            lights = [start(light + ["--op", op, "--rate", str(rate)]) for op, rate in LIGHT_RATES.items()]
            lines = run(writers + ["--report", "1"], seconds + 120).splitlines()
            cpus = (cpu_seconds(servers.pids) - cpu) / (time.monotonic() - began)
            reader, writer = results(lights)
        return {**summed([json.loads(line) for line in lines]), "cpus": cpus, "reader": reader, "writer": writer}

    def calm_point(self) -> Found:
        return self.point(LIMITS[self.limit].calm_clients, ["--pipeline", str(CALM_PIPELINE)], CALM_SHARE)

    def calm_rate(self, calm: Found) -> float:
        rate: float = calm["acknowledged_s"]
        if calm["errors"] > 0 or rate == 0:
            raise Failure(f"{self.name}: the calm load had {calm['errors']} errors, and {rate:.0f} SETs per second")
        say(f"{self.name}: the calm rate is {rate:,.0f} SETs per second")
        return rate

    def loaded_point(self, multiple: float, rate: float, ends_calm: bool) -> Found:
        rounds = max(1, round(multiple * rate / PIPELINE))
        one = self.point(CONNECTIONS, ["--pipeline", str(PIPELINE), "--rate", str(rounds)], SHARES[multiple])
        rates = [rate, self.calm_rate(self.calm_point())] if ends_calm else [rate]
        one.update(multiple=multiple, offered_s=rounds * PIPELINE, calm_rates=rates,
                   share=one["acknowledged_s"] / statistics.mean(rates))
        say(f"  {multiple} times the calm rate: {one['share']:.2f} of it acknowledged, {one['errors']:,} errors,"
            f" the reader's p99 {one['reader']['p99_us'] / 1000:,.1f} ms")
        return one

    def measure(self, multiples: list[float]) -> Found:
        calm = self.calm_point()
        if swings(calm) and calm["errors"] == 0 and not self.options.quick:
            say(f"{self.name}: the calm rate swings, so the runs are {SWING_STRETCH} times as long")
            self.seconds *= SWING_STRETCH
            calm = self.calm_point()
        rate, points = self.calm_rate(calm), []
        for multiple in multiples:
            drifts, runs = self.limit == "cpu" and multiple > 1 and not self.options.quick, []
            for _ in range(HIGHEST_RUNS if drifts and multiple == max(SHARES) else 1):
                runs.append(self.loaded_point(multiple, rate, drifts))
                rate = runs[-1]["calm_rates"][-1]
            runs.sort(key=lambda one: one["share"])
            median = runs.pop(len(runs) // 2)
            points.append({**median, "other_runs": runs})
        return {"store": self.store, "limit": self.limit, "calm": calm, "points": points, "seconds": self.seconds}


# ---- The report ----


def curves_table(curves: list[Found]) -> str:
    def row(curve: Found, offered: str, one: Found) -> list[str]:
        lights = one["reader"], one["writer"]
        unknown = f" ({one['unknown']:,})" if one["errors"] and curve["store"] in ("torc", "against") else ""
        return [LIMITS[curve["limit"]].title, STORES[curve["store"]], offered, f"{one['acknowledged_s']:,.0f}",
                f"{one.get('share', 1):.2f}", f"{one['errors']:,}{unknown}",
                *(f"{light['p50_us'] / 1000:,.1f} / {light['p99_us'] / 1000:,.1f}" for light in lights),
                f"{sum(light['errors'] for light in lights):,}", f"{one['cpus']:.2f}"]

    rows = []
    for curve in curves:
        rows += [row(curve, "calm", curve["calm"]), *(row(curve, f"×{p['multiple']}", p) for p in curve["points"])]
    return table(["limit", "store", "offered", "acknowledged per second", "of the calm rate", "errors (UNKNOWN)",
                  "light GET, p50 / p99 ms", "light SET, p50 / p99 ms", "light errors", "busy CPUs"], rows)


def light_errors(curve: Found) -> int:
    runs = [curve["calm"], *(run for one in curve["points"] for run in [one, *one.get("other_runs", [])])]
    return sum(one[light]["errors"] for one in runs for light in ("reader", "writer"))


def bars(curves: list[Found]) -> tuple[list[Found], list[Found]]:
    """Returns the musts and the aims for torc. All but the light clients' errors are about the highest load."""
    musts, aims = [], []
    for curve in (one for one in curves if one["store"] == "torc"):
        musts += judged([(f"{LIMITS[curve['limit']].title}: the light clients' errors in all runs", "<=", 0,
                          light_errors(curve))])
        one = curve["points"][-1]
        if one["multiple"] == max(SHARES):
            where = f"{LIMITS[curve['limit']].title}, ×{one['multiple']}"
            share = f"{where}: the acknowledged share of the calm rate"
            musts += judged([(share, ">=", SHARE_MUST, one["share"])])
            aims += judged([
                (share, ">=", SHARE_AIM, one["share"]),
                (f"{where}: the light reader's p99, ms", "<=", READER_P99_MS_AIM, one["reader"]["p99_us"] / 1000),
            ])
    return musts, aims


def write_report(options: argparse.Namespace, machine: Found, curves: list[Found]) -> bool:
    musts, aims = bars(curves)
    say("\n".join(["", curves_table(curves), "", verdicts("must", musts), verdicts("aim", aims)]).rstrip())
    report = {"machine": machine, "curves": curves, "bars": musts + aims}
    picture = overload_plot.picture(curves, STORES, {name: limit.title for name, limit in LIMITS.items()})
    return outputs.write({options.json: json.dumps(report, indent=1),
                          f"{options.json.removesuffix('.json')}.svg": picture})


def program_of(store: str, options: argparse.Namespace) -> Optional[str]:
    if store == "kvrocks":
        return install_kvrocks(options.dir)
    if store == "against":
        return admin_of(options.against)
    return ADMIN if store == "torc" else store


def run_overload(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written. Errors under overload are a result, and do not fail the run."""
    choice, earlier = chosen(options), earlier_curves(options.beside)
    programs = {store: program for store in choice.stores if (program := program_of(store, options))}
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))  # The usual 1,024 are fewer than CONNECTIONS.
    curves, written = [], True
    try:
        for limit in choice.limits:
            try:
                for store, program in programs.items():
                    curve = Curve(options, folder, store, limit, program).measure(choice.multiples)
                    curves.append({**curve, "machine": machine})
            except cgroups.Unavailable as reason:
                say(f"SKIPPED: {LIMITS[limit].title}: {reason}")
    finally:
        if curves:  # An interrupted run keeps its finished curves, for --beside.
            written = write_report(options, machine, merged(earlier, curves))
    return written
