"""./dev bench --move: how fast vnodes move between shards, and what clients notice of it."""

import argparse
import json
import shutil
import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import outputs
import spent
from filled import CLIENTS, KEY_SIZE, Filled, Found, bar_table, judged, results, say, start
from processes import Failure, run, wait_until
from servers import ADMIN, BIN, LOAD

REPLICAS, VNODES = 3, 4096
STORE_RATE = f"{BIN}/benchmarks/load/store-rate"
STEP_SECONDS = 2  # Beside a move the clients run again and again for this time.
DELETED_SECONDS = 5  # A store compacts so long after the last delete.
ALONE_VNODES = 2560  # The fourth shard gets so many more in all moves without clients together.
WRITERS = 16  # The clients that only write. Their cluster has so many keys for each MiB of --size:
WRITERS_KEYS_PER_MIB = 800000 / 512
BUSY_MIB_LEAST, OPS_LEAST, IDLE_LEAST, STORE_LEAST = 8, 0.6, 0.7, 0.4


def mib_s(said: Found) -> float:
    return float(said["measured"]["bytes"] / said["measured"]["ms"] * 1000 / (1 << 20))


def moved_text(said: Found) -> str:
    return (
        f"  {said['plan']['moves']:,} vnodes, {said['measured']['bytes'] / (1 << 20):,.0f} MiB"
        f" in {said['measured']['ms'] / 1000:.1f} s, forecast {said['plan']['ms'] / 1000:.1f} s:"
        f" {mib_s(said):.1f} MiB/s"
    )


def joined(runs: list[tuple[int, Found]]) -> Found:
    """Takes the seconds and figures of several runs of the clients, and returns their means over time."""
    lengths = [seconds for seconds, _ in runs]
    found: Found = {"seconds": sum(lengths)}
    for op in ("set", "get"):
        found[op] = {
            name: statistics.fmean([one[op][name] for _, one in runs], lengths)
            for name in ("ops_s", "p50_us", "p99_us")
        }
    return found


def ops_s(turn: Found) -> float:
    return float(turn["set"]["ops_s"] + turn["get"]["ops_s"])


class Rebalanced(Filled):
    """A filled cluster that gets a fourth shard."""

    def admin(self, *words: str) -> str:
        return run([ADMIN, *words, "--dir", self.torc.folder])

    def rebalance(self, *words: str) -> Found:
        said: Found = json.loads(self.admin("rebalance", "--yes", "--json", *words))
        said["plan"].pop("moving")  # A line for each vnode.
        return said

    def listed(self) -> Found:
        said: Found = json.loads(self.admin("move", "list", "--json"))
        return said

    def rebalance_beside(self, clients: Callable[[int], Found]) -> tuple[Found, list[Found]]:
        """Returns what a default rebalance says, and the figures of the clients' runs meanwhile."""
        runs = []
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.rebalance)
            # The deletion of the old copies is a part of what the moves cost.
            while not running.done() or (running.exception() is None and self.listed()["moves"]):
                runs.append(clients(STEP_SECONDS))
        return running.result(), runs


class Writers(Rebalanced):
    """A few clients that only write. Each waits for its last write, so they feel every delay of the logs."""

    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__(options, f"{folder}/writers", round(options.size * WRITERS_KEYS_PER_MIB))

    def write(self, seconds: int) -> Found:
        self.runs += 1
        command = [LOAD, "--backend", "resp", "--ports", str(self.torc.port), "--clients", str(WRITERS), "--op", "set"]
        [found] = results([start(command + ["--seconds", str(seconds), "--seed", str(self.runs)] + self.data)])
        if found["errors"] > 0:
            raise Failure(f"{found['errors']} writes failed")
        return found

    def run(self) -> Found:
        try:
            self.torc.start()
            self.fill()
            self.admin("shard", "add", "--yes")
            say(f"3 to 4 shards, beside {WRITERS} clients that only write")
            self.write(self.options.seconds)  # Caches fill, and compactions begin.
            rests = [self.write(self.options.seconds)]
            said, runs = self.rebalance_beside(self.write)
            rests.append(self.write(self.options.seconds))
        finally:
            self.torc.stop()
        shutil.rmtree(self.folder)
        found = dict(said, rest_ops_s=[one["ops_s"] for one in rests],
                     ops_s=statistics.fmean(one["ops_s"] for one in runs))
        say(f"  {rests[0]['ops_s']:7,.0f} ops/s before, {found['ops_s']:,.0f} beside the moves,"
            f" {rests[1]['ops_s']:,.0f} after them")
        say(moved_text(found))
        return found


class Move(Rebalanced):
    """One cluster: its data moves to a fourth shard, first beside clients, then without them."""

    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__(options, folder)
        self.found: Found = {"rest": [], "auto": [], "off": []}

    def rest(self) -> None:
        self.found["rest"].append(self.clients(self.options.seconds))
        say(f"  {ops_s(self.found['rest'][-1]):7,.0f} ops/s without moves")

    def gentle(self) -> None:
        """Begins a rebalance with --throttle gentle, and cancels it."""
        self.rebalance("--detach", "--throttle", "gentle")
        self.clients(STEP_SECONDS)  # The leaders notice the clients.
        left, began = self.listed()["left"], time.monotonic()
        found = self.clients(self.options.seconds)
        mib = (left - self.listed()["left"]) * self.keys * (KEY_SIZE + self.options.value) / VNODES / (1 << 20)
        self.found["gentle"] = dict(found, mib_s=mib / (time.monotonic() - began))
        self.admin("rebalance", "--cancel", "--yes")
        self.admin("rebalance", "--resume", "--throttle", "auto")
        say(f"  {ops_s(found):7,.0f} ops/s with --throttle gentle, at {self.found['gentle']['mib_s']:.2f} MiB/s")

    def beside(self) -> None:
        """Runs a whole rebalance while clients work. A request that fails ends the benchmark."""
        say(f"3 to 4 shards, beside {CLIENTS} clients")
        self.clients(self.options.seconds)  # Caches fill, and compactions begin.
        self.rest()
        self.gentle()
        self.clients(STEP_SECONDS)
        said, steps = self.rebalance_beside(self.clients)
        runs = [(STEP_SECONDS, step) for step in steps]
        self.found["busy"] = dict(said, clients=joined(runs))
        say(f"  {ops_s(joined(runs)):7,.0f} ops/s with the default throttle, for {STEP_SECONDS * len(runs)} s")
        say(moved_text(self.found["busy"]))
        self.rest()

    def settle(self) -> None:
        """Waits until old copies are compared, deleted and compacted."""
        wait_until(lambda: not self.listed()["moves"], "the old copies are deleted", 300)
        time.sleep(DELETED_SECONDS)
        self.torc.settle()

    def alone(self) -> None:
        """Moves equal parts without clients. The order auto, off, off, auto gives neither the better turns."""
        turns = 2 * self.options.rounds
        for turn in range(turns):
            throttle = "auto" if turn % 4 in (0, 3) else "off"
            vnodes = VNODES // 4 + ALONE_VNODES * (turn + 1) // turns
            weights = [f"--weight={shard}={3 * vnodes if shard == 4 else VNODES - vnodes}" for shard in (1, 2, 3, 4)]
            self.settle()
            say(f"no clients, --throttle {throttle}")
            watch, began = spent.Watch(self.torc.pids(), self.folder), time.monotonic()
            said = self.rebalance("--throttle", throttle, *weights)
            said["spent"] = watch.stop(time.monotonic() - began)
            self.found[throttle].append(said)
            say(moved_text(said))
        say(spent.text(said["spent"]))

    def store(self) -> None:
        """Writes a quarter of the rows into one store for each replica, which already has the others."""
        folders = [f"{self.folder}/store{i}" for i in range(REPLICAS)]
        rows = [str(self.keys // 4), str(self.options.value), str(self.keys - self.keys // 4)]
        stores = [start([STORE_RATE, folder, *rows]) for folder in folders]
        for store in stores:  # All of them have come to rest, and begin together.
            assert store.stdout is not None
            store.stdout.readline()
        said = results(stores, "\n")
        for folder in folders:
            shutil.rmtree(folder)
        self.found["store_mib_s"] = said[0]["bytes"] / max(one["seconds"] for one in said) / (1 << 20)
        say(f"the rows of a fourth shard into RocksDB alone: {self.found['store_mib_s']:.0f} MiB/s")

    def run(self) -> Found:
        try:
            self.torc.start()
            self.fill()
            self.admin("shard", "add", "--yes")
            self.beside()
            self.alone()
        finally:
            self.torc.stop()
        if not self.options.quick:
            self.store()
        return self.found


# ---- What the run is held to ----


def writers_bars(writers: Found) -> list[tuple[str, str, float, float]]:
    return [
        ("beside writers: MiB moved in a second", ">=", BUSY_MIB_LEAST, mib_s(writers)),
        ("beside writers: their operations a second / without moves; none failed", ">=", OPS_LEAST,
         writers["ops_s"] / max(writers["rest_ops_s"])),
    ]


def bars(found: Found) -> list[Found]:
    # The moves' compactions may slow the clients down afterwards, so the better of the two rests counts.
    rest = max(found["rest"], key=ops_s)
    busy, clients, writers = found["busy"], found["busy"]["clients"], found["writers"]
    auto, off = (statistics.harmonic_mean([mib_s(one) for one in found[name]]) for name in ("auto", "off"))

    def of_forecast(runs: list[Found]) -> float:
        return float(sum(one["measured"]["ms"] for one in runs) / sum(one["plan"]["ms"] for one in runs))

    return judged([
        ("beside clients: MiB moved in a second", ">=", BUSY_MIB_LEAST, mib_s(busy)),
        ("beside clients: their operations a second / without moves; none failed", ">=", OPS_LEAST,
         ops_s(clients) / ops_s(rest)),
        ("no clients: rate of the default / of --throttle off", ">=", IDLE_LEAST, auto / off),
        ("no clients: rate of --throttle off / of RocksDB alone", ">=", STORE_LEAST,
         off / found["store_mib_s"] if "store_mib_s" in found else None),
        *writers_bars(writers),
        ("no clients: MiB moved in a second", None, None, auto),
        ("beside clients: p99 of SETs / without moves", None, None, clients["set"]["p99_us"] / rest["set"]["p99_us"]),
        ("beside clients: p99 of GETs / without moves", None, None, clients["get"]["p99_us"] / rest["get"]["p99_us"]),
        ("beside clients: ms in which a vnode has no owner, median", None, None,
         busy["measured"]["unavailable"]["median_ms"]),
        ("gentle: MiB moved in a second", None, None, found["gentle"]["mib_s"]),
        ("gentle: clients' operations a second / without moves", None, None, ops_s(found["gentle"]) / ops_s(rest)),
        ("beside clients: time / forecast", None, None, of_forecast([busy])),
        ("no clients: time / forecast", None, None, of_forecast(found["auto"] + found["off"])),
    ])


def run_move(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Whether all was measured, and told."""
    found = Move(options, folder).run() if options.move == "all" else {}
    found["writers"] = Writers(options, folder).run()
    found["bars"] = bars(found) if options.move == "all" else judged(writers_bars(found["writers"]))
    say(bar_table(found["bars"]))
    settings = {"size_mib": options.size, "value": options.value, "clients": CLIENTS}
    return outputs.write({options.json: json.dumps({"machine": machine, "settings": settings, **found}, indent=1)})
