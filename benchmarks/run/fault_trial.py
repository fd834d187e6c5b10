"""One trial of --faults: fault_trial.py STORE FAULT SECONDS FOLDER, in namespaces of its own. Prints JSON."""

import contextlib
import itertools
import json
import os
import sys
import threading
import time
import traceback
from collections import Counter
from typing import Any, Optional, Union

from fault_hosts import ZONES, Hosts
from fault_kinds import FAULTS
from fault_stores import ERRORS, EtcdClient, EtcdStore, TorcClient, TorcStore

KINDS = ("reads", "writes", "transactions")
# A client that waited longer for a lost request would measure its own timeout.
TIMEOUT_SECONDS = 1
THINK_SECONDS, WARM_SECONDS = 0.05, 2
SLOW_SECONDS = 0.5

Store = Union[TorcStore, EtcdStore]
Span = tuple[float, float]


class Caller(threading.Thread):
    """Sends one kind of operation to each shard in turn, and repeats an operation until it succeeds."""

    def __init__(self, store: Store, zone: int, kind: str) -> None:
        super().__init__(daemon=True)
        self.store, self.zone, self.kind = store, zone, kind
        self.client: Optional[Union[TorcClient, EtcdClient]] = None
        self.spans: list[Span] = []  # From the first try of each operation to its success.
        self.errors: Counter[str] = Counter()

    def succeeds(self, shard: int) -> bool:
        key, other = (self.store.key(one, f"{self.kind}{self.zone}") for one in (shard, shard % len(ZONES) + 1))
        try:
            self.client = self.client or self.store.client(self.zone, TIMEOUT_SECONDS)
            if self.kind == "reads":
                self.client.read(self.store.stored_key(shard))
            elif self.kind == "writes":
                self.client.write(key, size=self.store.fault.value_size)
            else:
                self.client.write(key, other)
            return True
        except ERRORS as error:
            self.errors[str(error)] += 1
            if self.client is not None:
                with contextlib.suppress(OSError):
                    self.client.close()
            self.client = None
            return False

    def run(self) -> None:
        for shard in itertools.cycle(ZONES):
            began = time.monotonic()
            self.spans.append((began, float("inf")))
            while not self.succeeds(shard):
                time.sleep(THINK_SECONDS)
            self.spans[-1] = (began, time.monotonic())
            time.sleep(THINK_SECONDS)


def pauses(spans: list[Span], began: float, ended: float) -> dict[str, Any]:
    """Sums up the operations under way from `began` to `ended`. `slow_until_s` counts from `began`."""
    within = [(max(first, began), min(last, ended)) for first, last in spans if last > began and first < ended]
    first, last = max(within, key=lambda span: span[1] - span[0])
    slow_until = max((end for start, end in within if end - start > SLOW_SECONDS), default=began)
    return {"longest_s": last - first, "is_unfinished": last == ended, "slow_until_s": slow_until - began,
            "operations": len(within)}


def trial(store_name: str, fault_name: str, seconds: int, folder: str) -> dict[str, Any]:
    hosts, fault = Hosts(folder), FAULTS[fault_name]
    consensus, _, keys = store_name.partition("-")
    store: Store = EtcdStore(hosts, fault) if store_name == "etcd" else TorcStore(hosts, fault, consensus, bool(keys))
    store.start()
    print("ready", flush=True)
    sys.stdin.readline()  # Trials run side by side, and the start of one would slow the clients of another.
    callers = [Caller(store, zone, kind) for zone in store.zones for kind in KINDS]
    for caller in callers:
        caller.start()
    time.sleep(WARM_SECONDS)

    def cause() -> None:
        fault.cause(hosts)
        threading.Event().wait()  # A process exits with the thread that has started it.

    began = time.monotonic()
    threading.Thread(target=cause, daemon=True).start()
    time.sleep(seconds)
    found = {kind: pauses([span for one in callers if one.kind == kind for span in one.spans], began, began + seconds)
             for kind in KINDS}
    return {"store": store_name, "fault": fault_name, "pauses": found, **store.verdict(),
            "errors": sum((one.errors.copy() for one in callers), Counter[str]()),
            "exited": [host for host, server in hosts.servers.items()
                       if not server.alive() and (fault_name, host) != ("killed", 1)]}


def fail(arguments: threading.ExceptHookArgs) -> None:
    """A fault that could not be caused must not count as survived."""
    traceback.print_exception(arguments.exc_value)
    os._exit(1)


if __name__ == "__main__":
    threading.excepthook = fail
    print(json.dumps(trial(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4])), flush=True)
    os._exit(0)  # The callers never stop.
