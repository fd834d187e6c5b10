"""./dev bench --move: how fast vnodes move between shards, and what clients notice of it."""

import argparse
import json
import math
import shutil
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

import figures
import outputs
import spent
from processes import Failure, die_with_parent, run
from servers import ADMIN, BIN, LOAD, Torc

KEY_SIZE, REPLICAS, CLIENTS = 16, 3, 64
STORE_RATE = f"{BIN}/benchmarks/load/store-rate"
# Compactions make clients twice as fast or slow within a minute. So clients are measured in many short turns:
# without a move, with one, without, and so on. A turn is as long as one cycle of the leaders' pace.
ROUNDS, TURN_SECONDS = 20, 4
PAUSE_SECONDS, RESUME_SECONDS = 2, 1  # Copies that have begun end, or the first ones begin. Not measured.
DELETED_SECONDS = 5  # A store compacts so long after the last delete.
# Weights with which all three old shards give the fourth some more vnodes: 63 in all, or 614.
FEW_MORE = [f"--weight={shard}={12 if shard < 4 else 13}" for shard in (1, 2, 3, 4)]
MANY_MORE = ["--weight=4=2"]
RATE_LEAST, P99_MOST, OPS_LEAST, OUTAGE_MOST, FORECAST_ERROR = 0.4, 1.5, 0.95, 3, 0.2

Found = dict[str, Any]


def say(words: str) -> None:
    print(words, flush=True)


def start(command: list[str]) -> "subprocess.Popen[str]":
    return subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent
    )


def results(programs: list["subprocess.Popen[str]"], word: str = "") -> list[Found]:
    """Sends `word` to programs that run side by side. Each prints one line of JSON."""
    for program in programs:
        assert program.stdin is not None
        program.stdin.write(word)
        program.stdin.flush()
    said = [program.communicate()[0] for program in programs]
    for program in programs:
        if program.returncode != 0:
            raise Failure(f"{program.args!r}: exit {program.returncode}; what it said is above")
    return [json.loads(line) for line in said]


def moved_text(said: Found) -> str:
    return (
        f"  {said['plan']['moves']:,} vnodes, {said['measured']['bytes'] / 1e6:,.0f} MB"
        f" in {said['measured']['ms'] / 1000:.1f} s, forecast {said['plan']['ms'] / 1000:.1f} s"
    )


class Move:
    """One cluster: its data moves to a fourth shard, first without clients and throttle, then with them."""

    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        self.options, self.folder = options, folder
        self.keys = max(4, (options.size << 20) // (KEY_SIZE + options.value))
        self.data = ["--keys", str(self.keys), "--value", str(options.value)]
        self.torc = Torc(f"{folder}/torc", options.port)
        self.found: Found = {"rest": [], "beside": []}
        self.runs = 0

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

    def fill(self) -> None:
        say(f"3 shards get {self.keys:,} keys of {KEY_SIZE} + {self.options.value} bytes")
        router = [LOAD, "--backend", "resp", "--ports", str(self.torc.port)]
        run(router + ["--op", "fill", "--clients", "64", "--pipeline", "16"] + self.data)
        self.torc.settle()

    def store(self) -> None:
        """Writes the rows that the fourth shard will get into one store for each of its replicas."""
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
        self.found["store_bytes_s"] = said[0]["bytes"] / max(one["seconds"] for one in said)
        say(f"the rows of a fourth shard into RocksDB alone: {self.found['store_bytes_s'] / 1e6:.0f} MB/s")

    def settle(self) -> None:
        """Waits until old copies are compared, deleted and compacted."""
        self.torc.settle()
        time.sleep(DELETED_SECONDS)
        self.torc.settle()

    def alone(self) -> None:
        say("3 to 4 shards, no clients, no throttle")
        self.admin("shard", "add", "--yes")
        watch = spent.Watch(self.torc.pids(), self.folder)
        began = time.monotonic()
        said = self.rebalance("--throttle", "off")
        ended = time.monotonic()
        said["spent"] = watch.stop(ended - began)
        say(moved_text(said))
        say(spent.text(said["spent"]))
        self.settle()
        said["settled_seconds"] = time.monotonic() - ended
        say(f"  old copies were compared, deleted and compacted within {said['settled_seconds']:.0f} s more")
        self.found["alone"] = said

    def clients(self, seconds: int) -> Found:
        """Runs the clients: half of them write, half read. Each call has other keys, or caches would have them all."""
        self.runs += 1
        command = [LOAD, "--backend", "resp", "--ports", str(self.torc.port), "--clients", str(CLIENTS // 2)]
        command += ["--seconds", str(seconds)] + self.data
        writes, reads = results(
            [start(command + ["--op", op, "--seed", str(2 * self.runs + i)]) for i, op in enumerate(("set", "get"))]
        )
        if writes["errors"] + reads["errors"] > 0:
            raise Failure(f"{writes['errors']} writes and {reads['errors']} reads failed")
        return {"set": writes, "get": reads}

    def turn(self, name: str) -> Found:
        found = self.clients(TURN_SECONDS)
        say(f"  {name:8}" + "".join(
            f"  {op.upper()} {one['ops_s']:7,.0f}/s, p50 {one['p50_us'] / 1000:5.2f},"
            f" p99 {one['p99_us'] / 1000:5.1f} ms"
            for op, one in found.items()))
        return found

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

    def in_turns(self) -> None:
        say("the same clients, with moves paused and resumed in turns")
        self.admin("rebalance", "--pause")
        self.found["back"] = self.rebalance("--detach", *MANY_MORE)
        self.clients(TURN_SECONDS)
        self.found["rest"].append(self.turn("no move"))
        for _ in range(ROUNDS):
            self.admin("rebalance", "--resume")
            self.clients(RESUME_SECONDS)
            left, before = self.moved()
            one = self.turn("moves")
            left_now, after = self.moved()
            if left_now == 0:  # With little data, the moves may have ended before the turn did.
                break
            one["vnodes"], one["seconds"] = left - left_now, TURN_SECONDS
            one["outages_ms"] = [ms for ms in sorted(after) for _ in range(after[ms] - before.get(ms, 0))]
            self.found["beside"].append(one)
            self.admin("rebalance", "--pause")
            self.clients(PAUSE_SECONDS)
            self.found["rest"].append(self.turn("no move"))
        vnodes = sum(one["vnodes"] for one in self.found["beside"])
        if vnodes == 0:
            raise Failure("no vnode moved during a whole turn; try another --size")
        say(f"  {vnodes} vnodes moved in {len(self.found['beside'])} turns")
        self.admin("rebalance", "--cancel", "--yes")
        self.admin("rebalance", "--resume")

    def whole_alone(self) -> None:
        say("a whole rebalance, no clients, the usual throttle")
        self.torc.settle()
        self.found["whole_alone"] = self.rebalance("--weight=4=3")
        say(moved_text(self.found["whole_alone"]))

    def run(self) -> Found:
        try:
            self.torc.start()
            self.fill()
            self.store()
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
    ops = turn_ratios(found, lambda one: one["set"]["ops_s"] + one["get"]["ops_s"])
    write_ms = statistics.median(one["set"]["p50_us"] for one in found["rest"]) / 1000
    outages = [ms / write_ms for one in found["beside"] for ms in one["outages_ms"]]
    listed = [
        ("bytes moved in a second / written into RocksDB alone, no clients, no throttle", ">=", RATE_LEAST,
         found["bytes"] / found["alone"]["measured"]["ms"] * 1000 / found["store_bytes_s"]),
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
    return [
        {"name": name, "relation": relation, "bound": bound, "value": value,
         "met": None if value is None or bound is None else value >= bound if relation == ">=" else value <= bound}
        for name, relation, bound, value in listed
    ]


def bar_table(listed: list[Found]) -> str:
    lines = ["| bar | wanted | measured | |", "|---|---|---|---|"]
    for one in listed:
        wanted = "" if one["bound"] is None else f"{one['relation']} {one['bound']}"
        met = {True: "met", False: "MISSED"}.get(one["met"], "" if one["bound"] is None else "not measured")
        lines.append(f"| {one['name']} | {wanted} | {figures.number(one['value'])} | {met} |")
    return "\n".join(lines)


def run_move(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Whether all was measured, and told."""
    found = Move(options, folder).run()
    found["bars"] = bars(found)
    say(bar_table(found["bars"]))
    settings = {"size_mib": options.size, "value": options.value, "clients": CLIENTS}
    return outputs.write({options.json: json.dumps({"machine": machine, "settings": settings, **found}, indent=1)})
