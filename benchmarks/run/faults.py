"""./dev bench --faults: how long clients pause while a fault lasts, and what `status` says then.

Each trial has three zones, each with a node and a router in network namespaces (fault_hosts.py). Each router has a
reader, a writer, and a writer to two shards (fault_trial.py). After an error or 1 s, a client reconnects and tries
again. A *pause* lasts from the first try to the success. etcd's clients use its members, except one that has failed.
"""

import argparse
import contextlib
import json
import os
import shutil
import sys
from typing import Optional

import fault_trial
import outputs
from capacity import table
from fault_hosts import isolated
from fault_kinds import FAULTS
from filled import Found, judged, results, say, start, verdicts
from processes import Failure

STORES = {"paxos": "Paxos", "paxos-keys": "Paxos, keys", "raft": "Raft", "raft-keys": "Raft, keys", "etcd": "etcd"}
WORDS = [*STORES, *FAULTS]
SECONDS = 20
PAUSE_SECONDS_AIM = 3


def chosen(only: Optional[str]) -> dict[str, list[str]]:
    """Reads --only, and returns the stores of each fault. A dimension without a word is chosen whole."""
    words = [] if only is None else only.split(",")
    for word in words:
        if word not in WORDS:
            raise ValueError(f"--only {word!r}: with --faults there are {', '.join(WORDS)}")
    stores = [one for one in STORES if one in words] or list(STORES)
    faults = [one for one in FAULTS if one in words] or list(FAULTS)
    choice = {fault: fitting for fault in faults
              if (fitting := [store for store in stores if store != "etcd" or FAULTS[fault].has_etcd])}
    if not choice:
        raise ValueError(f"--only {only}: etcd cannot have this fault; choose another fault or store")
    return choice


def measure(options: argparse.Namespace, folder: str, fault: str, stores: list[str]) -> list[Found]:
    """The load is light, so the trials of one fault run side by side."""
    with contextlib.ExitStack() as stack:
        programs = []
        for store in stores:
            own = f"{folder}/{fault}-{store}"
            os.mkdir(own)
            if not options.keep:
                stack.callback(shutil.rmtree, own, ignore_errors=True)
            command = [sys.executable, "-B", fault_trial.__file__, store, fault, str(options.seconds), own]
            programs.append(stack.enter_context(start(isolated(command))))
            stack.callback(programs[-1].kill)
        for store, program in zip(stores, programs, strict=True):
            if program.stdout is None or program.stdout.readline() != "ready\n":
                raise Failure(f"{store} did not start in its network namespaces; the reason is above")
        trials = results(programs, "\n")
    return trials


def pauses_text(trial: Found, seconds: int) -> str:
    pauses = trial["pauses"].values()
    is_still_slow = any(one["slow_until_s"] > 0.75 * seconds for one in pauses)
    texts = [f"{'>' if one['is_unfinished'] else ''}{one['longest_s']:.1f}" for one in pauses]
    return " / ".join(texts) + (" †" if is_still_slow else "")


def status_text(trials: list[Found]) -> str:
    """Joins what the trials of torc have said, since they mostly agree."""
    ours = [one for one in trials if one["store"] != "etcd"]
    signs = sorted({f"`{problem['code']}`" for one in ours for problem in one["problems"]})
    signs += sorted({f"router {zone} is not ready" for one in ours for zone in one["unready"]})
    return " or ".join(sorted({one["health"] for one in ours})) + (f": {', '.join(signs)}" if signs else "")


def trials_table(trials: list[Found], seconds: int) -> str:
    stores = [store for store in STORES if any(one["store"] == store for one in trials)]
    rows = []
    for fault in dict.fromkeys(one["fault"] for one in trials):
        found = {one["store"]: one for one in trials if one["fault"] == fault}
        cells = [pauses_text(found[store], seconds) if store in found else "" for store in stores]
        rows.append([FAULTS[fault].title, *cells, status_text(list(found.values()))])
    return table(["longest pause of reads / writes / transactions, s", *(STORES[one] for one in stores), "`status`"],
                 rows)


def run_faults(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written. Pauses are a result, but a server that exits fails the run."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    trials = []
    for fault, stores in chosen(options.only).items():
        for one in measure(options, folder, fault, stores):
            if one["exited"]:
                raise Failure(f"{fault}, {one['store']}: the servers of hosts {one['exited']} exited; see --keep")
            say(f"{fault}, {one['store']}: {pauses_text(one, options.seconds)} {status_text([one])}")
            trials.append(one)
    longest = [pause["longest_s"] for one in trials if one["store"] != "etcd" for pause in one["pauses"].values()]
    bars = judged([("torc's longest pause, s", "<=", PAUSE_SECONDS_AIM, max(longest, default=None))])
    say(f"\n{trials_table(trials, options.seconds)}\n\n{verdicts('aim', bars)}")
    report = {"machine": machine, "settings": {"seconds": options.seconds}, "bars": bars, "measurements": trials}
    return outputs.write({options.json: json.dumps(report, indent=1)})
