"""Makes the figures of README.md from the tables that ./dev figures has written into the other pages.

A summary reads only those tables. So its wording can change without a new measurement, and the pages cannot disagree.
"""

import argparse
import re
import shlex
import textwrap
from collections.abc import Callable

import bench
import capacity
from processes import Failure

PICTURE = "docs/pictures/scaling.svg"
LINE_WIDTH = 150
# One fault of each kind. The last is the one in which torc is no better than etcd.
FAULTS = ("a node is killed", "a node freezes", "a node is cut off", "the link between two nodes breaks",
          "a disk's syncs hang")

Row = dict[str, str]  # A cell for each title. The first cell has the title "".


class Run:
    """A block of a page: a line about the run, and its tables."""

    def __init__(self, options: str, text: str) -> None:
        self.options: argparse.Namespace = bench.read_options(shlex.split(options))
        self.origin, *self.tables = text.strip().split("\n\n")

    def peers(self) -> list[str]:
        """Returns the other stores with their versions, etcd first."""
        return re.findall(r"(?:beside|and) (\w+ \d[\d.]+)", self.origin)

    def rows(self, title: str) -> list[Row]:
        """Returns the rows of the first table whose head has this text."""
        for table in self.tables:
            head, _, *rows = ([cell.strip() for cell in line[1:-1].split("|")] for line in table.splitlines())
            if any(title in cell for cell in head):
                return [dict(zip(["", *head[1:]], row, strict=True)) for row in rows]
        raise KeyError(title)

    def row(self, title: str, name: str) -> Row:
        return {row[""]: row for row in self.rows(title)}[name]


def comparison(run: Run) -> str:
    etcd, redis = run.peers()
    rows = {op: run.row("clients x pipeline", f"{op} 64 x 1 uniform, per second") for op in ("SET", "GET")}
    return capacity.table(
        [f"commands per second: 64 clients, values of {run.options.value} bytes", "torc", etcd, f"{redis} Cluster"],
        [[op, *(row[store].split()[0] for store in ("torc", "etcd", redis.split()[0]))] for op, row in rows.items()])


def latency(run: Run) -> str:
    def milliseconds(cell: str) -> str:
        median = float(cell.split(" / ")[0].replace(",", "")) / 1000
        return f"{median:.{2 if median < 1 else 1}f} ms"

    etcd, redis = run.peers()
    rows = {op: run.row("on loopback", f"{op}, 1 client") for op in ("SET", "GET")}
    stores = "torc", "etcd", f"{redis.split()[0]} Cluster"
    return capacity.table(["median time of a command: one client", "torc", etcd, f"{redis} Cluster"],
                          [[op, *(milliseconds(row[store]) for store in stores)] for op, row in rows.items()])


def faults(run: Run) -> str:
    def pause_of_writes(cell: str) -> str:
        return cell.split(" / ")[1].replace(">", "over ") + " s"

    rows = [run.row("longest pause", fault) for fault in FAULTS]
    return capacity.table(["longest pause of a writing client", "torc", *run.peers()],
                          [[row[""], pause_of_writes(row["Paxos"]), pause_of_writes(row["etcd"])] for row in rows])


def scaling(run: Run) -> str:
    smallest, largest = capacity.SIZES[0], capacity.SIZES[-1]
    words = {"plain SET": "SET", "GET": "pipelined GET", "two-shard MULTI": "a transaction over two shards",
             "SET": "pipelined SET", "SET, 3 routers, Zipf keys": "pipelined SET on skewed keys through three routers"}
    rows = [{**row, "": name} for case, name in words.items() for row in run.rows("the limit")
            if row[""] == f"torc, {case}"]
    times = [f"{float(row[f'times {smallest} nodes']):.1f} for {row['']}" for row in rows
             if row["nodes"] == str(largest)]
    others = [f"{row['']} on {row['nodes']} nodes ({row['the limit']})" for row in rows
              if row["the limit"] != capacity.NODES]
    text = (f"Going from {smallest} to {largest} nodes multiplies the rate by {', by '.join(times[:-1])}, and by"
            f" {times[-1]}. To fit on one machine, each node was limited to {run.options.quota} % of a CPU, or to"
            f" {capacity.get_quota(run.options.quota)} % for GET."
            + (f" Something other than the nodes limited {' and '.join(others)}." if others else ""))
    return (f"{textwrap.fill(text, LINE_WIDTH)}\n\n"
            f"![The rates of 3, 6 and 12 nodes beside other stores, and during a rebalance]({PICTURE})")


SUMMARIES: dict[str, Callable[[Run], str]] = {
    "comparison": comparison, "latency": latency, "faults": faults, "capacity": scaling}


def summary(name: str, options: str, text: str) -> str:
    run = Run(options, text)
    try:
        figures = SUMMARIES[name](run)
    except KeyError as error:
        raise Failure(f"the summary of {name} in README.md needs {error}, which its tables lack") from None
    # Python-Markdown would take a table right below the opening comment for text.
    return f"\n{figures}\n\nMeasured with `./dev figures {name}` at {run.origin.partition(', at ')[2]}"
