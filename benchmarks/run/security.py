"""./dev bench --security: the servers' CPU time for an operation with users, keys and TLS.

Each stage adds one of the three to the stage before it. The stages take turns, so that a change of the machine's speed
hits all alike. The client is redis-benchmark, because torc-load speaks no TLS.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
from typing import NamedTuple

import outputs
from filled import Found, bar_table, judged, say
from processes import cpu_seconds, run
from servers import ADMIN, Torc

CLIENTS, KEYS = 64, 10000
REQUESTS = {"set": 30000, "get": 80000}
USER, PASSWORD = "bench", "only for this run"
RULES = ["on", "~session:*", "%R~shared:*", "~key:*", "+@read", "+@write", "-@dangerous"]
LOGIN = ["--user", USER, "-a", PASSWORD]


class Stage(NamedTuple):
    name: str
    aim: float  # The CPU time, as a multiple of that of the stage before.
    cluster: Torc
    words: list[str]  # For redis-benchmark.


def start_stages(folder: str, port: int, stack: contextlib.ExitStack) -> list[Stage]:
    plain, with_user, secure = (Torc(f"{folder}/{name}", port + 10 * i) for i, name in enumerate(["a", "b", "c"]))
    without_tls = secure.port + 5
    with_user.settings = ["insecure=true"]
    secure.is_secure, secure.settings = True, [f"resp.listen=127.0.0.1:{without_tls}"]
    for cluster in plain, with_user, secure:
        stack.callback(cluster.stop)
        cluster.start()
    secret = pathlib.Path(folder, "password")
    secret.write_text(PASSWORD, encoding="utf-8")
    for cluster in with_user, secure:
        run([ADMIN, "dev", "admin", "--dir", cluster.folder, "--", "user", "set", USER, "--password-file", str(secret),
             "--", *RULES])
    tls = ["--tls", "--cacert", f"{secure.folder}/ca.crt"]
    return [
        Stage("nothing", 1, plain, ["-p", str(plain.port)]),
        Stage("a user", 1.03, with_user, ["-p", str(with_user.port), *LOGIN]),
        Stage("keys", 1.1, secure, ["-p", str(without_tls), *LOGIN]),
        Stage("TLS", 1.25, secure, ["-p", str(secure.port), *LOGIN, *tls]),
    ]


def cpu_us(stage: Stage, op: str, value: int) -> float:
    """redis-benchmark fails at the first reply that is an error."""
    pids = stage.cluster.pids()
    before = cpu_seconds(pids)
    run(["redis-benchmark", *stage.words, "-q", "-t", op, "-n", str(REQUESTS[op]), "-c", str(CLIENTS), "-r", str(KEYS),
         "-d", str(value)])
    return (cpu_seconds(pids) - before) / REQUESTS[op] * 1e6


def run_security(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    measured: dict[str, list[list[float]]] = {op: [] for op in REQUESTS}  # For each round, the figures of the stages.
    with contextlib.ExitStack() as stack:
        stages = start_stages(folder, options.port, stack)
        for stage in stages:
            cpu_us(stage, "set", options.value)  # Fills the keys and the caches.
        for number in range(1, options.rounds + 1):
            for op, rounds in measured.items():
                rounds.append([cpu_us(stage, op, options.value) for stage in stages])
                say(f"round {number}, {op.upper()}, µs: " + ", ".join(f"{us:.1f}" for us in rounds[-1]))
    listed: list[tuple[str, str | None, float | None, float | None]] = []
    for op, rounds in measured.items():
        listed.append((f"{op.upper()}: server CPU, µs", None, None, statistics.median(one[0] for one in rounds)))
        for i, stage in enumerate(stages[1:], 1):
            ratio = statistics.median(one[i] / one[i - 1] for one in rounds)
            listed.append((f"{op.upper()}: with {stage.name} / without", "<=", stage.aim, ratio))
    bars = judged(listed)
    say(bar_table(bars))
    report = {"machine": machine, "settings": {"value": options.value}, "bars": bars, "measurements": measured}
    return outputs.write({options.json: json.dumps(report, indent=1)})
