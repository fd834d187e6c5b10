"""./dev bench --move: how fast vnodes move between shards, and what clients notice of it."""

import argparse
import json
import math
import shutil
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

import outputs
import spent
from filled import CLIENTS, TURN_SECONDS, Filled, Found, bar_table, judged, results, say, start
from processes import Failure, run
from servers import ADMIN, BIN

REPLICAS = 3
# RocksDB alone and the move take only seconds, and a disturbance of the machine can halve either rate. So both are
# measured in several new clusters, and the median of their ratios counts.
RATE_TURNS = 3
STORE_RATE = f"{BIN}/benchmarks/load/store-rate"
# Compactions make clients twice as fast or slow within a minute. So clients are measured in many short turns:
# without a move, with one, without, and so on.
ROUNDS, SHORT_SECONDS = 40, 3
DRAIN_SECONDS_MAX = 120  # After a pause, copies that have begun must end within this time.
DELETED_SECONDS = 5  # A store compacts so long after the last delete.
# Weights with which all three old shards give the fourth some more vnodes: 63 in all, or 614.
FEW_MORE = [f"--weight={shard}={12 if shard < 4 else 13}" for shard in (1, 2, 3, 4)]
MANY_MORE = ["--weight=4=2"]
RATE_LEAST, P99_MOST, OPS_LEAST, OUTAGE_MOST, FORECAST_ERROR = 0.4, 1.5, 0.95, 3, 0.2


def moved_text(said: Found) -> str:
    return (
        f"  {said['plan']['moves']:,} vnodes, {said['measured']['bytes'] / 1e6:,.0f} MB"
        f" in {said['measured']['ms'] / 1000:.1f} s, forecast {said['plan']['ms'] / 1000:.1f} s"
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


class Move(Filled):
    """One cluster: its data moves to a fourth shard, first without clients and throttle, then with them."""

    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        super().__init__(options, folder)
        self.found: Found = {"rates": [], "rest": [], "beside": []}

    def admin(self, *words: str) -> str:
        return run([ADMIN, *words, "--dir", self.torc.folder])

    def rebalance(self, *words: str) -> Found:
        said: Found = json.loads(self.admin("rebalance", "--yes", "--json", *words))
        said["plan"].pop("moving")  # A line for each vnode.
        return said

    def moved(self) -> tuple[int, dict[int, int]]:
        """How many vnodes are left to move; and so far, by milliseconds: how many had no owner for so long."""
        said = json.loads(self.admin("move", "list", "--json"))
        outages: dict[int, int] = {}
        for one in (one for shard in said["unavailable"] for one in shard["times"]):
            outages[one["ms"]] = outages.get(one["ms"], 0) + one["vnodes"]
        return int(said["left"]), outages

    def store(self) -> float:
        """Writes the rows that the fourth shard will get into one store for each replica. Returns the rate."""
        folders = [f"{self.folder}/store{i}" for i in range(REPLICAS)]
        rows = [str(self.keys // 4), str(self.options.value), str(self.keys - self.keys // 4)]
        stores = [start([STORE_RATE, folder, *rows]) for folder in folders]
        for store in stores:  # All of them have come to rest, and begin together.
            assert store.stdout is not None
            store.stdout.readline()
        said = results(stores, "\n")
        for folder in folders:
            shutil.rmtree(folder)
        self.found["bytes"] = said[0]["bytes"]  # Exact, while torc-admin only estimates them.
        rate = float(said[0]["bytes"] / max(one["seconds"] for one in said))
        say(f"the rows of a fourth shard into RocksDB alone: {rate / 1e6:.0f} MB/s")
        return rate

    def settle(self) -> None:
        """Waits until old copies are compared, deleted and compacted."""
        self.torc.settle()
        time.sleep(DELETED_SECONDS)
        self.torc.settle()

    def rate_turn(self) -> None:
        """Fills a new cluster, and measures RocksDB alone and then the move to a fourth shard."""
        self.torc.stop()
        shutil.rmtree(self.torc.folder, ignore_errors=True)
        self.torc.start()
        self.fill()
        store_bytes_s = self.store()
        say("3 to 4 shards, no clients, no throttle")
        self.admin("shard", "add", "--yes")
        watch = spent.Watch(self.torc.pids(), self.folder)
        began = time.monotonic()
        said = self.rebalance("--throttle", "off")
        said["spent"] = watch.stop(time.monotonic() - began)
        say(moved_text(said))
        say(spent.text(said["spent"]))
        ratio = self.found["bytes"] / said["measured"]["ms"] * 1000 / store_bytes_s
        say(f"  that is {ratio:.2f} of RocksDB's rate")
        self.found["rates"].append({"ratio": ratio, "store_bytes_s": store_bytes_s, "alone": said})

    def alone(self) -> None:
        """Leaves the cluster of the last turn running."""
        for _ in range(RATE_TURNS):
            self.rate_turn()
        ended = time.monotonic()
        self.settle()
        seconds = time.monotonic() - ended
        say(f"  old copies were compared, deleted and compacted within {seconds:.0f} s more")
        median = sorted(self.found["rates"], key=lambda turn: turn["ratio"])[RATE_TURNS // 2]
        self.found["store_bytes_s"] = median["store_bytes_s"]
        self.found["alone"] = dict(median["alone"], settled_seconds=seconds)

    def whole_beside(self) -> None:
        """Runs a rebalance from its forecast to its end while clients work."""
        say(f"a whole rebalance, {CLIENTS} clients, the usual throttle")
        self.clients(2 * TURN_SECONDS)
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.rebalance, "--throttle", "auto", *FEW_MORE)
            while not running.done():
                self.clients(TURN_SECONDS)
        self.found["whole_beside"] = running.result()
        say(moved_text(self.found["whole_beside"]))

    def moves_go_on(self) -> bool:
        moves = json.loads(self.admin("move", "list", "--json"))["moves"]
        return any(one["step"] != "waits" and not one["obstacle"] for one in moves)

    def turn_with_moves(self) -> Found:
        """Lasts until all copies that it began are compared and deleted, so that they cannot slow the next turn."""
        self.admin("rebalance", "--resume")
        runs = [(SHORT_SECONDS, self.clients(SHORT_SECONDS))]
        self.admin("rebalance", "--pause")
        while self.moves_go_on():
            if len(runs) > DRAIN_SECONDS_MAX:
                raise Failure(f"moves go on {DRAIN_SECONDS_MAX} s after they were paused")
            runs.append((1, self.clients(1)))
        return joined(runs)

    def in_turns(self) -> None:
        say("the same clients, with moves paused and resumed in turns")
        self.admin("rebalance", "--pause")
        self.found["back"] = self.rebalance("--detach", *MANY_MORE)
        self.clients(TURN_SECONDS)
        self.found["rest"].append(self.clients(SHORT_SECONDS))
        for _ in range(ROUNDS):
            left, before = self.moved()
            one = self.turn_with_moves()
            left_now, after = self.moved()
            if left_now == 0:  # With little data, the moves may have ended before the turn did.
                break
            one["vnodes"] = left - left_now
            one["outages_ms"] = [ms for ms in sorted(after) for _ in range(after[ms] - before.get(ms, 0))]
            self.found["beside"].append(one)
            self.found["rest"].append(self.clients(SHORT_SECONDS))
            say(f"  {ops_s(one):7,.0f} ops/s while {one['vnodes']} vnodes moved in {one['seconds']} s,"
                f" then {ops_s(self.found['rest'][-1]):7,.0f} without moves")
        vnodes = sum(one["vnodes"] for one in self.found["beside"])
        if vnodes == 0:
            raise Failure("no vnode moved during a whole turn; try another --size")
        seconds = sum(one["seconds"] for one in self.found["beside"])
        say(f"  {vnodes} vnodes moved in {len(self.found['beside'])} turns of {seconds} s together")
        self.admin("rebalance", "--cancel", "--yes")
        self.admin("rebalance", "--resume")

    def whole_alone(self) -> None:
        say("a whole rebalance, no clients, the usual throttle")
        self.torc.settle()
        self.found["whole_alone"] = self.rebalance("--weight=4=3")
        say(moved_text(self.found["whole_alone"]))

    def run(self) -> Found:
        try:
            self.alone()
            self.whole_beside()
            self.in_turns()
            self.whole_alone()
        finally:
            self.torc.stop()
        return self.found


# ---- What the run is held to ----


def turn_ratios(found: Found, figure: Callable[[Found], float]) -> list[float]:
    """Divides the figure of each turn with moves by its geometric mean in the turns before and after."""
    rests = [figure(one) for one in found["rest"]]
    return [figure(one) / math.sqrt(rests[i] * rests[i + 1]) for i, one in enumerate(found["beside"])]


def off_forecast(said: Found) -> float:
    return float(abs(said["measured"]["ms"] / said["plan"]["ms"] - 1))


def bars(found: Found) -> list[Found]:
    ops = turn_ratios(found, ops_s)
    write_ms = statistics.median(one["set"]["p50_us"] for one in found["rest"]) / 1000
    outages = [ms / write_ms for one in found["beside"] for ms in one["outages_ms"]]
    listed = [
        ("bytes moved in a second / written into RocksDB alone, no clients, no throttle", ">=", RATE_LEAST,
         found["bytes"] / found["alone"]["measured"]["ms"] * 1000 / found["store_bytes_s"]),
        ("the same, in the worst turn", None, None, min(turn["ratio"] for turn in found["rates"])),
        ("the same, in the best turn", None, None, max(turn["ratio"] for turn in found["rates"])),
        ("p99 of SETs during a move / without", "<=", P99_MOST,
         statistics.geometric_mean(turn_ratios(found, lambda one: one["set"]["p99_us"]))),
        ("p99 of GETs during a move / without", "<=", P99_MOST,
         statistics.geometric_mean(turn_ratios(found, lambda one: one["get"]["p99_us"]))),
        ("operations a second during a move / without", ">=", OPS_LEAST, statistics.geometric_mean(ops)),
        ("the standard error of that", None, None,
         statistics.stdev(ops) / math.sqrt(len(ops)) if len(ops) > 1 else None),
        ("time in which a vnode has no owner, median / a SET's p50", "<=", OUTAGE_MOST,
         statistics.median(outages) if outages else None),
        ("the same, worst", None, None, max(outages, default=None)),
        ("time of the move beside clients: off the forecast by", "<=", FORECAST_ERROR,
         off_forecast(found["whole_beside"])),
        ("time of the move without clients: off the forecast by", "<=", FORECAST_ERROR,
         off_forecast(found["whole_alone"])),
        ("time of the move without a throttle: off the forecast by", "<=", FORECAST_ERROR,
         off_forecast(found["alone"])),
    ]
    return judged(listed)


def run_move(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Whether all was measured, and told."""
    found = Move(options, folder).run()
    found["bars"] = bars(found)
    say(bar_table(found["bars"]))
    settings = {"size_mib": options.size, "value": options.value, "clients": CLIENTS}
    return outputs.write({options.json: json.dumps({"machine": machine, "settings": settings, **found}, indent=1)})
