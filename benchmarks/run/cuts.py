"""./dev bench --cuts: what a cut per second does to clients that write at a fixed rate.

Runs without cuts and with them alternate on one cluster, and a SET's time counts from when it was due.
"""

import argparse
import concurrent.futures
import json
import os
import statistics
from typing import Any

import figures
import outputs
from filled import Found, say
from processes import Failure, cpu_seconds, machine_ticks, run
from servers import BIN, LOAD, Torc

SERIES, SIMULATED = f"{BIN}/benchmarks/cuts/series", f"{BIN}/tests/cost/traffic/cuts"
CLIENTS, KEYS, WARM_UP_SECONDS = 256, 100000, 2
SHARE_US = 10000  # A hundredth of the interval.
# Nodes, seconds, the interval, and how much later one node answers the tool.
SIMULATIONS = [(3, 4, 0, 0), (3, 4, 1000, 0), (256, 4, 0, 0), (256, 4, 1000, 0), (3, 4, 1000, 30)]


def load(torc: Torc, options: argparse.Namespace, seconds: int) -> Found:
    command = [LOAD, "--backend", "resp", "--ports", str(torc.port), "--op", "set", "--seconds", str(seconds)]
    command += ["--keys", str(KEYS), "--value", str(options.value), "--rate", str(options.rate)]
    result: Found = json.loads(run(command + ["--clients", str(CLIENTS)], seconds + 120))
    if result["errors"] > 0:
        raise Failure(f"{result['errors']} SETs failed; --keep keeps the servers' logs")
    return result


def one_run(torc: Torc, options: argparse.Namespace, has_cuts: bool) -> Found:
    pids = torc.pids()
    cpu, (busy, whole) = cpu_seconds(pids), machine_ticks()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        loading = pool.submit(load, torc, options, options.seconds)
        lines = run([SERIES, "--dir", torc.folder, "--seconds", str(options.seconds)]) if has_cuts else ""
        found = loading.result()
    busy_after, whole_after = machine_ticks()
    found["server_us"] = (cpu_seconds(pids) - cpu) * 1e6 / found["operations"]
    found["busy_percent"] = 100 * (busy_after - busy) / (whole_after - whole)
    return {**found, "load": os.getloadavg()[0], "tries": [json.loads(line) for line in lines.splitlines()]}


def measure(options: argparse.Namespace, folder: str, nodes: int) -> dict[str, list[Found]]:
    say(f"{nodes} nodes: {options.rounds} times {options.seconds} s without cuts, and with them")
    torc = Torc(f"{folder}/torc-{nodes}", options.port, nodes=nodes)
    torc.settings = ["memory=512MiB"]
    runs: dict[str, list[Found]] = {"none": [], "1 per second": []}
    try:
        torc.start()
        load(torc, options, WARM_UP_SECONDS)
        for number in range(options.rounds):
            for name in sorted(runs, reverse=number % 2 == 1):
                runs[name].append(one_run(torc, options, name != "none"))
    finally:
        torc.stop()
    return runs


def row(cells: list[Any]) -> str:
    return "| " + " | ".join(map(str, cells)) + " |"


def table(heads: list[str], rows: list[list[Any]]) -> str:
    return "\n".join([row(heads), "|" + "---|" * len(heads), *map(row, rows)])


def clients_table(real: dict[int, dict[str, list[Found]]]) -> str:
    columns = {"SETs per second": ("ops_s", 1), "p50, ms": ("p50_us", 1000), "p99, ms": ("p99_us", 1000),
               "p99.9, ms": ("p999_us", 1000), "server CPU per SET, µs": ("server_us", 1),
               "machine busy, %": ("busy_percent", 1), "load average": ("load", 1)}
    return table(["nodes", "cuts", *columns], [
        [nodes, name, *(figures.range_text(figures.spread([one[key] / unit for one in listed]))
                        for key, unit in columns.values())]
        for nodes, runs in real.items() for name, listed in runs.items()
    ])


def tries_table(real: dict[int, dict[str, list[Found]]]) -> str:
    rows = []
    for nodes, runs in real.items():
        tries = [one for found in runs["1 per second"] for one in found["tries"]]
        pauses = sorted(one["paused_us"] for one in tries)
        quantiles = (pauses[len(pauses) // 2], pauses[len(pauses) * 9 // 10], pauses[-1])
        rows.append([nodes, len(tries), sum(one["outcome"] != "taken" for one in tries),
                     ", ".join(f"{us / 1000:.0f}" for us in quantiles), sum(us > SHARE_US for us in pauses),
                     f"{statistics.median(one['took_us'] for one in tries) / 1000:.1f}"])
    return table(["nodes", "tries", "failed", "pause: p50, p90, most, ms", "pauses over 10 ms", "whole try, ms"], rows)


def simulate(options: argparse.Namespace) -> list[Found]:
    say("simulated clusters")
    names = ("nodes", "seconds", "interval_ms", "delay_ms")
    return [{**dict(zip(names, words)), **json.loads(run([SIMULATED, *map(str, words)]))}
            for words in SIMULATIONS[: 2 if options.quick else None]]


def simulated_table(simulated: list[Found]) -> str:
    heads = ["simulated nodes", "one node later by, ms", "tries, taken", "longest pause, ms", "SETs per second",
             "p50, p99, most, ms", "pauses, share of the time", "messages, bytes per try"]
    return table(heads, [
        [one["nodes"], one["delay_ms"], f"{one['tries']}, {one['taken']}", one["pause_ms_max"],
         f"{one['sets'] / one['seconds']:,.0f}", f"{one['p50_ms']}, {one['p99_ms']}, {one['max_ms']}",
         f"{one['paused_ms'] / one['seconds'] / 1000:.2%}",
         ", ".join(f"{one[key] // max(one['tries'], 1):,}" for key in ("messages", "bytes"))]
        for one in simulated
    ])


def run_cuts(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    real = {nodes: measure(options, folder, nodes) for nodes in (3, 12) if options.cuts in ("all", str(nodes))}
    simulated = simulate(options) if options.cuts in ("all", "simulated") else []
    tables = [clients_table(real), tries_table(real)] if real else []
    say("\n\n".join(tables + ([simulated_table(simulated)] if simulated else [])))
    settings = {"value": options.value, "seconds": options.seconds, "rounds": options.rounds, "rate": options.rate}
    report = {"machine": machine, "settings": settings, "figures": {"real": real, "simulated": simulated}}
    return outputs.write({options.json: json.dumps(report, indent=1)})
