"""./dev bench --layout: the trees of collections beside a row for each element, on RocksDB and without servers."""

import argparse
import json
import shutil
from concurrent.futures import ThreadPoolExecutor

import outputs
from filled import Found, bar_table, judged, say
from processes import run
from servers import BIN

PROGRAM = f"{BIN}/benchmarks/layout/layout"
ROWS, CHOSEN = "a row for each element", "pages of 2 KiB"
PAGE_SIZES = {ROWS: 0, "pages of 1 KiB": 1024, CHOSEN: 2048, "pages of 4 KiB": 4096}
TITLES = {"string": "SET", "hash": "HSET", "zset": "ZADD", "queue": "LPUSH and RPOP", "rank": "ZRANK"}
HEAP = {"MALLOC_CONF": "narenas:1,thp:always"}  # As lib/base/heap.c sets up the heap of a node.


def cell(cost: Found) -> str:
    return f"{cost['cpu_us']:,.1f}" + (f"; {cost['bytes']:,}" if cost["bytes"] else "")


def run_layout(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    costs: dict[str, dict[str, Found]] = {name: {} for name in TITLES}

    def measure(case: tuple[str, str]) -> None:
        kind, layout = case
        store = f"{folder}/{kind}-{PAGE_SIZES[layout]}"
        printed = run([PROGRAM, store, kind, str(PAGE_SIZES[layout]), str(options.size)], env=HEAP)
        for name, count, cpu_us, size in map(str.split, printed.splitlines()):
            costs[name][layout] = {"operations": int(count), "cpu_us": float(cpu_us), "bytes": int(size)}
        if not options.keep:
            shutil.rmtree(store)

    cases = [("string", ROWS)] + [(kind, layout) for kind in ("zset", "hash", "queue") for layout in PAGE_SIZES]
    # Each case counts the CPU time of its own process, so two can run at once.
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(measure, cases))

    say(f"| µs of CPU; bytes written | {' | '.join(PAGE_SIZES)} |\n|---|{'---|' * len(PAGE_SIZES)}")
    for name, title in TITLES.items():
        say(f"| {title} | {' | '.join(cell(costs[name][one]) if one in costs[name] else '' for one in PAGE_SIZES)} |")
    string_us = costs["string"][ROWS]["cpu_us"]
    bars = judged([(f"CPU of {TITLES[name]} with {CHOSEN} / SET", "<=", 5, costs[name][CHOSEN]["cpu_us"] / string_us)
                   for name in ("hash", "zset")])
    say("\n" + bar_table(bars))
    report = {"machine": machine, "settings": {"flush_mib": options.size}, "bars": bars, "measurements": costs}
    return outputs.write({options.json: json.dumps(report, indent=1)})
