"""./dev bench --against DIR: the servers' CPU time for cached GETs and SETs, beside that of another checkout.

Shards with one leader share their messages. So a cluster whose leaders happen to be on one node takes a third less CPU
time than one whose leaders are spread. Therefore each cluster spreads its leaders first, as it should in production.
The machine's speed changes from second to second, so the run has many short turns, and many fresh pairs of clusters.
"""

import argparse
import contextlib
import json
import os
import shutil
import statistics

import outputs
from filled import CLIENTS, Found, bar_table, judged, say
from processes import Failure, cpu_seconds, run
from servers import FILL, LOAD, admin_of

KEYS, PAIRS_PER_ROUND, TURNS = 10000, 4, 4
CASES = [(op, pipeline) for pipeline in (1, 16) for op in ("get", "set")]


class Cluster:
    """Uses only options that every version of `torc-admin dev` has."""

    def __init__(self, checkout: str, folder: str, port: int, value: int) -> None:
        self.admin, self.folder, self.port = admin_of(checkout), folder, port
        self.load = [LOAD, "--backend", "resp", "--ports", str(port), "--keys", str(KEYS), "--value", str(value)]
        self.pids: list[int] = []

    def dev(self, *words: str) -> str:
        return run([self.admin, "dev", *words, "--dir", self.folder], 120)

    def start(self) -> None:
        self.dev("up", "--detach", "--no-load", "--port", str(self.port))
        self.pids = [one["pid"] for one in json.loads(self.dev("ps", "--json"))]
        run(self.load + FILL)
        run([self.admin, "leader", "balance", "--dir", self.folder], 120)

    def stop(self) -> None:
        if os.path.exists(f"{self.folder}/cluster.json"):
            self.dev("down")
            shutil.rmtree(self.folder)

    def cpu_us(self, op: str, pipeline: int) -> float:
        before = cpu_seconds(self.pids)
        one = json.loads(run([*self.load, "--op", op, "--clients", str(CLIENTS), "--pipeline", str(pipeline),
                              "--seconds", "1"]))
        if one["errors"] > 0:
            raise Failure(f"{self.admin}: {one['errors']} requests failed")
        return float((cpu_seconds(self.pids) - before) / one["operations"] * 1e6)


def pair_ratios(ours: Cluster, theirs: Cluster) -> list[float]:
    """Returns a ratio for each case. The clusters take turns, and each is the first in half of them."""
    ratios = []
    with contextlib.ExitStack() as stack:
        for cluster in (ours, theirs):
            stack.callback(cluster.stop)
            cluster.start()
        for case in CASES:
            spent = {ours: 0.0, theirs: 0.0}
            for turn in range(TURNS):
                for cluster in (ours, theirs) if turn % 2 else (theirs, ours):
                    spent[cluster] += cluster.cpu_us(*case)
            ratios.append(spent[ours] / spent[theirs])
    return ratios


def run_against(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    ours = Cluster(".", f"{folder}/ours", options.port, options.value)
    theirs = Cluster(options.against, f"{folder}/theirs", options.port + 10, options.value)
    names = [f"{op.upper()}, pipeline {pipeline}" for op, pipeline in CASES]
    pairs = []
    for _ in range(PAIRS_PER_ROUND * options.rounds):
        pairs.append(pair_ratios(ours, theirs))
        say("  " + "; ".join(f"{name}: {ratio:.2f}" for name, ratio in zip(names, pairs[-1], strict=True)))
    bars = judged([(f"CPU here / there, {name}", "<=", 1, statistics.median(ratios))
                   for name, *ratios in zip(names, *pairs, strict=True)])
    say(bar_table(bars))
    report = {"machine": machine, "settings": {"against": options.against}, "pairs": pairs, "bars": bars}
    return outputs.write({options.json: json.dumps(report, indent=1)})
