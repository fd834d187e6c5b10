"""The bounds of the checks, each with its source. A run that exceeds one is no reason to change it."""

import re

from tests.trial import ROOT

# docs/reference/pauses.md: a client reconnects after so long without a reply. A try that is lost just before a pause
# ends thus lengthens the pause by this time, and a shorter wait is no failure.
CLIENT_TIMEOUT_SECONDS = 1
# docs/reference/settings.md, request_timeout_ms: a command may wait so long, for example for a locked key.
REQUEST_TIMEOUT_SECONDS = 5
# docs/run/troubleshooting.md, "Commands that keep failing".
NOTICE_SECONDS = 10
# That section lets a problem outlast the last error by 15 s. Before that, a sender may avoid a repaired link for 30 s
# (docs/understand/messages.md, "Proxies").
RECOVERY_SECONDS = 30 + 15
# docs/run/repair.md, "A wrong clock".
EXPIRY_ERROR_SECONDS = 4
# docs/use/pubsub.md, "Failures": torc closes subscribers after 4 s without an answer. A subscriber that is
# reading keys notices that later.
CLOSING_SECONDS = 4 + CLIENT_TIMEOUT_SECONDS
# docs/reference/problems.md, history_behind and standby_behind, with a point per second.
LAG_SECONDS = {"lag of the history, s": 3 + 5, "lag of the standby, s": 3 + 10}

NO_FAULT, KILLED, ZONES_APART = "no fault", "a node is killed", "two zones cannot reach each other"
SWITCH = "a switch"
# The rows of docs/reference/pauses.md that apply to a step; all other steps get NO_FAULT. Here a zone's node and router
# share a machine, so each fault of a link also hits a router. A node that hands its shards over must be no worse than
# one that is killed. Only these steps may cost subscribers their connections.
ROWS = {
    **dict.fromkeys(("kill", "crash", "wipe", "full", "exhaust", "swap", "repair", "restart", "rotate", "upgrade",
                     "finish"), [KILLED]),
    "freeze": ["a node freezes"],
    "isolate": ["a node is cut off", "a router is cut off with a node"],
    "partition": [ZONES_APART],
    "oneway": ["a node cannot connect to another", "a router cannot reach a node"],
    "lossy": ["a link loses 30 % of its packets", ZONES_APART],
    "slow": ["a disk hangs for one second in two"],
    "hang": ["a disk's syncs hang"],
    "switch": [SWITCH],
}
# These steps may keep the recorder or the loader from a shard's leader, stop it, or set a clock wrong. Points must keep
# coming during all others.
STOP_POINTS = {*ROWS, "standby", "services", "clock"}

# The manual only says that these are bounded. A value keeps growing if it rises by more than this share and this
# amount. The log grows by whole segments, which the amount for the disk allows for.
GROWTH = {
    "memory outside of caches, MiB": (0.10, 16),
    "descriptors": (0, 4),
    "disk, MiB": (0.15, 64),
    "journal, MiB": (0, 1),
    "pending compactions, MiB": (0, 64),
    "lag of expiry, s": (0, 5),
    "lag of garbage collection, s": (0, 5),
    "oldest transaction, s": (0, 5),
    "lag of the history, s": (0, 5),
    "lag of the standby, s": (0, 5),
}
GROWTH_SECONDS_MIN = 120


def read_pauses() -> dict[str, float]:
    """Returns the longest pause of torc in each row of the manual's table, and the time for a switch."""
    text = (ROOT / "docs/reference/pauses.md").read_text(encoding="utf-8")
    lines = text.partition("<!-- end -->")[0].splitlines()
    switch, = re.findall(r"closes both sites for up to ([\d.]+) s", text)
    head, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in lines if line.startswith("| "))
    ours = [column for column, title in enumerate(head) if title.startswith(("Paxos", "Raft"))]
    table = {row[0]: max(float(one) for column in ours for one in re.findall(r"[\d.]+", row[column])) for row in rows}
    return table | {SWITCH: float(switch)}


def pause_seconds(pauses: dict[str, float], kinds: list[str]) -> float:
    """The pauses of two steps may follow each other, so their bounds add up."""
    total = sum(max(pauses[row] for row in ROWS[kind]) for kind in kinds if kind in ROWS)
    return max(total, pauses[NO_FAULT]) + CLIENT_TIMEOUT_SECONDS
