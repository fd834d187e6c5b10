"""./dev bench --cache: what the router's cache saves the nodes, with Zipf 0.99 and 5 % writes."""

import argparse
import contextlib
import json
import statistics

import figures
import outputs
from filled import CLIENTS, Found, bar_table, judged, say
from processes import Failure, cpu_seconds, run
from servers import FILL, LOAD, Torc, redis_name
from transactions import start_redis

WRITES_PERCENT, STALENESS_MS = 5, 100
WARM_UP_READS_PER_KEY = 8
CPU_SHARE_MOST, GET_SHARE_LEAST = 0.333, 0.8
REDIS_PORT_OFFSET = 30
PLAIN, CACHED, REDIS = "torc", "torc with the cache", redis_name()
MIX, GETS = f"{WRITES_PERCENT} % SETs", "only GETs"
OPS = {MIX: ["--op", "mix", "--writes", str(WRITES_PERCENT)], GETS: ["--op", "get"]}


class Turns:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.data = ["--keys", str(options.keys), "--value", str(options.value)]
        self.nodes: list[int] = []
        self.runs = 0
        self.found: dict[str, list[Found]] = {}

    def load(self, server: str, *words: str) -> Found:
        self.runs += 1
        port = self.options.port + (REDIS_PORT_OFFSET if server == REDIS else 0)
        first = ["--first", f"CLIENT READCACHE {STALENESS_MS}"] if server == CACHED else []
        one: Found = json.loads(run([LOAD, "--backend", "resp", "--ports", str(port), *self.data, *first, *words,
                                     "--seed", str(self.runs)]))
        if one["errors"] > 0:
            raise Failure(f"{server}: {one['errors']} requests failed")
        return one

    def zipf(self, server: str, mix: str, pipeline: int = 1) -> Found:
        return self.load(server, *OPS[mix], "--choice", "zipf", "--clients", str(CLIENTS), "--pipeline", str(pipeline),
                         "--seconds", str(self.options.seconds))

    def counts(self) -> tuple[int, int]:
        """Returns the hits of the cache, and all its reads."""
        lines = run(["redis-cli", "-p", str(self.options.port), "INFO", "torc"]).splitlines()
        info = dict(line.split(":", 1) for line in lines if ":" in line)
        return int(info["cache_hits"]), sum(int(info[f"cache_{name}"]) for name in ("hits", "misses", "shared_misses"))

    def turn(self, server: str, mix: str) -> None:
        """The nodes' time includes that for the SETs, which the cache cannot save."""
        cpu, (hits, reads) = cpu_seconds(self.nodes), self.counts()
        one = self.zipf(server, mix)
        gets = one["operations"] * (1 - WRITES_PERCENT / 100 if mix == MIX else 1)
        one["node_cpu_us"] = (cpu_seconds(self.nodes) - cpu) / gets * 1e6
        hits_after, reads_after = self.counts()
        one["hit_share"] = (hits_after - hits) / max(1, reads_after - reads)
        self.found.setdefault(f"{server}, {mix}", []).append(one)
        say(f"  {server + ', ' + mix:32} {one['ops_s']:8,.0f}/s, p50 {one['p50_us'] / 1000:5.2f} ms"
            + (f", nodes {one['node_cpu_us']:5.2f} µs for a GET" if server != REDIS else "")
            + (f", {one['hit_share']:.0%} hits" if server == CACHED else ""))

    def ratio(self, figure: str, mix: str, other: str) -> float:
        pairs = zip(self.found[f"{CACHED}, {mix}"], self.found[f"{other}, {mix}"], strict=True)
        return float(statistics.median(ours[figure] / theirs[figure] for ours, theirs in pairs))

    def table(self) -> str:
        def median(server: str, mix: str, figure: str) -> str:
            return figures.number(statistics.median(one[figure] for one in self.found[f"{server}, {mix}"]))

        lines = [f"| | {PLAIN} | {CACHED} | {REDIS} |", "|---|---|---|---|"]
        for mix in OPS:
            rates = " | ".join(median(server, mix, "ops_s") for server in (PLAIN, CACHED, REDIS))
            costs = " | ".join(median(server, mix, "node_cpu_us") for server in (PLAIN, CACHED))
            lines += [f"| {mix}: commands per second | {rates} |", f"| the nodes' CPU time per GET, µs | {costs} | |"]
        return "\n".join(lines)


def run_cache(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    turns, torc = Turns(options), Torc(f"{folder}/torc", options.port)
    with contextlib.ExitStack() as stack:
        stack.callback(torc.stop)
        torc.start()
        stack.callback(start_redis(f"{folder}/redis", options.port + REDIS_PORT_OFFSET).end)
        say(f"torc and {REDIS} get {options.keys:,} keys of {options.value} bytes")
        for server in (PLAIN, REDIS):
            turns.load(server, *FILL)
        torc.settle()
        turns.nodes = [one["pid"] for one in torc.processes() if one["id"].startswith("s")]
        say("pipelines of the same commands warm the caches")
        while turns.counts()[1] < WARM_UP_READS_PER_KEY * options.keys:
            turns.zipf(CACHED, MIX, pipeline=16)
        for _ in range(options.rounds):
            for mix in OPS:
                for server in (PLAIN, CACHED, REDIS):
                    turns.turn(server, mix)
    bars = judged([
        (f"nodes' CPU for a GET, with the cache / without, {MIX}", "<=", CPU_SHARE_MOST,
         turns.ratio("node_cpu_us", MIX, PLAIN)),
        (f"the same, {GETS}", None, None, turns.ratio("node_cpu_us", GETS, PLAIN)),
        (f"rate with the cache / {REDIS}'s, {GETS}", ">=", GET_SHARE_LEAST, turns.ratio("ops_s", GETS, REDIS)),
        (f"the same, {MIX}", ">=", GET_SHARE_LEAST, turns.ratio("ops_s", MIX, REDIS)),
    ])
    say(f"{turns.table()}\n\n{bar_table(bars)}")
    settings = {"keys": options.keys, "value": options.value, "seconds": options.seconds, "staleness_ms": STALENESS_MS}
    report = {"machine": machine, "settings": settings, "figures": turns.found, "bars": bars}
    return outputs.write({options.json: json.dumps(report, indent=1)})
