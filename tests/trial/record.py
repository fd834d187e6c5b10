"""The record of a run: a file with one observation per line. The checks and the page read nothing else of the run.

All times are Unix times in seconds, because the points of a history have such times.
"""

import json
import math
import threading
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple, Optional, TypeVar


class Began(NamedTuple):
    """The clients have started."""

    time: float
    command: str
    description: str


class Ended(NamedTuple):
    """The run has reached its end, and has read the keys."""

    time: float


class Trouble(NamedTuple):
    """A command has failed, or the trial itself has."""

    time: float
    text: str


class StepDone(NamedTuple):
    began: float
    ended: float
    kind: str
    text: str


class Recovery(NamedTuple):
    """All faults and commands were over at `began`, and the run waited until `ended` for healthy sites."""

    began: float
    ended: float


class Calm(NamedTuple):
    """Only the steady clients have run."""

    began: float
    ended: float


class Outage(NamedTuple):
    """The manual promises no service to these clients."""

    began: float
    ended: float
    router: Optional[int]  # None: the clients of all routers.
    only_writes: bool


class ZoneLoss(NamedTuple):
    """All processes of a zone of the primary site were down."""

    began: float
    ended: float
    zone: int
    changing: list[int]  # The shards that were replacing a replica at `began`.


class Cutover(NamedTuple):
    """The command of a `switch`, or the one with which `finish` raises the level, from its warning to its success."""

    began: float
    ended: float
    kind: str
    failures: list[str]  # The command ran again after each.
    open_routers: list[int]  # The hosts of the former primary site that served a read after a switch.


class Operation(NamedTuple):
    """The time from a client's first try to its next success."""

    began: float
    ended: float
    kind: str
    router: int  # The host of the first try.
    errors: list[str]  # Each error of each router once.
    is_done: bool = True  # False: the run ended first.
    last_error: float = math.inf  # When the last try failed. The client rests before its next one.


class Transaction(NamedTuple):
    """One try to increment and read counters, to publish a message, or both. Each command of a pipeline is a
    transaction of its own. Without a reply, `ended` is infinite and `values` is empty."""

    began: float
    ended: float
    increments: list[str]
    values: dict[str, int]
    message: Optional[int] = None  # Each message is another number.
    pipeline: Optional[int] = None  # The record has the commands of a pipeline in the order in which they were sent.


class Subscription(NamedTuple):
    """One connection of a subscriber to all channels, from the confirmation on."""

    began: float
    ended: float
    router: int
    is_lost: bool  # False: the subscriber itself has closed the connection.
    messages: list[tuple[int, float]]  # Each message, with the time of its arrival.


class Audit(NamedTuple):
    time: float
    total: int


class Session(NamedTuple):
    """One read of a key that should expire between two times."""

    began: float
    ended: float
    key: str
    expires_from: float
    expires_until: float
    value: Optional[str]  # The value of a session is its key.


class Writes(NamedTuple):
    """The fields of each workload.Write of the bank and the queue."""

    rows: list[Any]


class Keys(NamedTuple):
    """The result of workload.read_keys: of a point that was restored, or else of the cluster at the end."""

    time: float
    keys: dict[str, Any]
    point_time: Optional[float]


class Catalog(NamedTuple):
    """A checksum of each part of the bulk data, as it was `written`, `read` or `restored`."""

    time: float
    action: str
    checksums: list[int]


class Exit(NamedTuple):
    time: float
    process: str
    status: int  # Negative for a signal.
    asked_status: Optional[int]


class Status(NamedTuple):
    began: float
    ended: float
    site: str
    is_primary: bool
    health: str
    problems: dict[str, str]  # A text for each code.


class Usage(NamedTuple):
    time: float
    owner: str  # A process or a site.
    values: dict[str, float]


class Stall(NamedTuple):
    """A thread that only sleeps has woken up late."""

    began: float
    ended: float


KINDS = {kind.__name__: kind for kind in (Began, Ended, Trouble, StepDone, Recovery, Calm, Outage, Operation,
                                          Transaction, Audit, Session, Writes, Keys, Catalog, Exit, Status, Usage,
                                          Stall, ZoneLoss, Subscription, Cutover)}
Entry = TypeVar("Entry")


class Writer:
    """Writes each line at once, so that an interrupted run leaves a record too."""

    def __init__(self, path: Path) -> None:
        self.file, self.lock = path.open("w", buffering=1, encoding="utf-8"), threading.Lock()

    def add(self, entry: tuple[Any, ...]) -> None:
        line = json.dumps([type(entry).__name__, *entry]) + "\n"
        with self.lock:
            self.file.write(line)


class Record:
    def __init__(self, entries: Iterable[Any]) -> None:
        self.entries: dict[type, list[Any]] = defaultdict(list)
        for entry in entries:
            self.entries[type(entry)].append(entry)

    def all(self, kind: type[Entry]) -> list[Entry]:
        return self.entries[kind]

    @property
    def began(self) -> float:
        return next((one.time for one in self.all(Began)), 0.0)


def read(path: Path) -> Record:
    """Leaves out a last line that a kill has cut short."""
    with path.open(encoding="utf-8") as lines:
        return Record(KINDS[name](*fields) for name, *fields in (json.loads(one) for one in lines if one[-1] == "\n"))
