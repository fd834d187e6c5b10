"""Computes medians, ratios and comparisons with targets from measurements. Does not run any program."""

import statistics
from collections.abc import Callable
from typing import Any, Optional

Row = dict[str, Any]  # Named figures.
Case = tuple[Any, ...]  # The values of CASE.
Found = dict[tuple[Case, str], Row]  # By case and peer.

MEASURED = ("ops_s", "p50_us", "p99_us", "p999_us", "server_cpu_s_per_kop")
CASE = ("op", "clients", "pipeline", "choice", "pinned")
ETCD_CLIENTS = ("etcd-c", "etcd-go")


def spread(values: list[float]) -> Row:
    """Returns the median, the lowest and the highest value."""
    return {"median": statistics.median(values), "least": min(values), "most": max(values)}


def case_of(measurement: Row) -> Case:
    return tuple(measurement[name] for name in CASE)


def summarize(measurements: list[Row]) -> list[Row]:
    """Makes one row for each case and peer, in the order of their first measurement."""
    groups: dict[tuple[Case, str], list[Row]] = {}
    for one in measurements:
        groups.setdefault((case_of(one), one["peer"]), []).append(one)
    rows = []
    for (case, peer), ones in groups.items():
        row = dict(zip(CASE, case), peer=peer, rounds=len(ones), errors=sum(one["errors"] for one in ones))
        for name in MEASURED:
            row[name] = spread([one[name] for one in ones])
        row["syncs_s"] = {
            node: statistics.median(one["syncs_s"].get(node, 0) for one in ones) for node in ones[0]["syncs_s"]
        }
        rows.append(row)
    return rows


def index(rows: list[Row]) -> Found:
    """Returns the rows by case and peer. "etcd" stands for the faster one of its clients in that case."""
    found = {(case_of(row), row["peer"]): row for row in rows}
    for row in rows:
        if row["peer"] in ETCD_CLIENTS:
            best = found.get((case_of(row), "etcd"))
            if best is None or row["ops_s"]["median"] > best["ops_s"]["median"]:
                found[case_of(row), "etcd"] = row
    return found


def comparable(row: Row) -> bool:
    """Returns False for rows with errors, and for writes without a sync: their speed means nothing."""
    return row["errors"] == 0 and (row["op"] == "get" or sum(row["syncs_s"].values()) > 0)


def ratio(found: Found, case: Case, ours: str, theirs: str, name: str = "ops_s") -> Optional[float]:
    """Returns the ratio of two medians, or None if one of them is missing or not comparable."""
    a, b = found.get((case, ours)), found.get((case, theirs))
    if a is None or b is None or not comparable(a) or not comparable(b) or b[name]["median"] == 0:
        return None
    return a[name]["median"] / b[name]["median"]


def ratios(rows: list[Row]) -> list[Row]:
    found = index(rows)
    listed = []
    for case in dict.fromkeys(case_of(row) for row in rows):
        for ours in ("torc", "torc-3", "torc-libtorc", "torc-lease"):
            for theirs in ("etcd", "redis"):
                value = ratio(found, case, ours, theirs)
                if value is not None:
                    chosen = found[case, theirs]["peer"]
                    listed.append(dict(zip(CASE, case), ours=ours, theirs=chosen, ratio=value))
    return listed


def bars(rows: list[Row], probe_p50_us: Optional[float], redis: str = "Redis", cpu_max: float = 0.05) -> list[Row]:
    """Compares the results with the targets. Each row has the figures through the router and through libtorc."""
    found = index(rows)

    def case(op: str, clients: int, pipeline: int, pinned: bool = False) -> Case:
        return (op, clients, pipeline, "uniform", pinned)

    def row_value(ours: str, at: Case, name: str) -> Optional[float]:
        row = found.get((at, ours))
        return row[name]["median"] if row is not None and comparable(row) else None

    def over_probe(ours: str) -> Optional[float]:
        value = row_value(ours, case("set", 1, 1, True), "p50_us")
        return value / probe_p50_us if value is not None and probe_p50_us else None

    wide = 64
    wanted: list[tuple[str, str, float, Callable[[str], Optional[float]]]] = [
        ("SET, 64 clients, x etcd", ">=", 4, lambda us: ratio(found, case("set", wide, 1), us, "etcd")),
        (f"SET, 64 clients, x {redis} + WAIT", ">=", 1.5, lambda us: ratio(found, case("set", wide, 1), us, "redis")),
        ("GET, 64 clients, x etcd", ">=", 8, lambda us: ratio(found, case("get", wide, 1), us, "etcd")),
        (f"GET, 64 clients, x {redis} Cluster", ">=", 0.35, lambda us: ratio(found, case("get", wide, 1), us, "redis")),
        (
            "server CPU seconds per 1,000 SETs, 64 clients",
            "<=",
            cpu_max,
            lambda us: row_value(us, case("set", wide, 1), "server_cpu_s_per_kop"),
        ),
        (
            f"SET, 64 clients, pipeline 16, x {redis} + WAIT",
            ">=",
            0.5,
            lambda us: ratio(found, case("set", wide, 16), us, "redis"),
        ),
        ("SET, 1 client, pinned: p50 / p50 of a sync", "<=", 2.5, over_probe),
    ]
    listed = []
    for name, relation, bound, value_of in wanted:
        value = value_of("torc")
        met = None if value is None else value >= bound if relation == ">=" else value <= bound
        listed.append(
            {
                "name": name,
                "relation": relation,
                "bound": bound,
                "router": value,
                "libtorc": value_of("torc-libtorc"),
                "met": met,
            }
        )
    return listed


def number(value: Optional[float]) -> str:
    """Formats a number with three significant digits, and without decimals from 100 on."""
    if value is None:
        return "none"
    if value >= 100:
        return f"{value:,.0f}"
    return f"{value:.3g}"


def measured(value: Optional[float]) -> str:
    """./dev figures leaves out the rows that say "not measured"."""
    return "not measured" if value is None else number(value)


def range_text(values: Row) -> str:
    return f"{number(values['median'])} ({number(values['least'])}-{number(values['most'])})"


def case_text(row: Row) -> str:
    pinned = ", pinned" if row["pinned"] else ""
    return f"{row['op'].upper()} {row['clients']} x {row['pipeline']} {row['choice']}{pinned}"


def table(rows: list[Row]) -> str:
    """Formats the rows as a table in Markdown."""
    lines = [
        "| case | peer | ops/s | p50 µs | p99 µs | p99.9 µs | server CPU s / 1,000 | syncs/s by node | errors |",
        "|---|---|---|---|---|---|---|---|---|",
    ]
    for row in rows:
        cells = [case_text(row), row["peer"]] + [range_text(row[name]) for name in MEASURED]
        cells.append(" ".join(f"{node} {count:,.0f}" for node, count in row["syncs_s"].items()) or "none")
        lines.append("| " + " | ".join(cells + [str(row["errors"])]) + " |")
    return "\n".join(lines)


def peer_table(rows: list[Row], redis: str = "Redis") -> str:
    """Formats the main figures with a column for each peer. etcd has that of its faster client."""
    found = index(rows)
    titles = {"torc": "torc", "torc-3": "three routers", "torc-libtorc": "libtorc", "torc-lease": "leases",
              "etcd": "etcd", "redis": redis}
    peers = [peer for peer in titles if any(peer == measured for _, measured in found)]
    cells: dict[str, Callable[[Row], str]] = {
        "{}, per second": lambda row: range_text(row["ops_s"]),
        "p50, p99, ms": lambda row: ", ".join(number(row[name]["median"] / 1000) for name in ("p50_us", "p99_us")),
        "server CPU per operation, µs": lambda row: number(row["server_cpu_s_per_kop"]["median"] * 1000),
    }
    lines = ["| clients x pipeline | " + " | ".join(titles[peer] for peer in peers) + " |"]
    lines.append("|---" * (1 + len(peers)) + "|")
    for case, text in {case_of(row): case_text(row) for row in rows}.items():
        for title, cell in cells.items():
            texts = [cell(found[case, peer]) if (case, peer) in found else "" for peer in peers]
            lines.append("| " + " | ".join([title.format(text), *texts]) + " |")
    return "\n".join(lines)


def ratio_table(listed: list[Row]) -> str:
    lines = ["| case | torc | peer | ratio of ops/s |", "|---|---|---|---|"]
    for one in listed:
        lines.append(f"| {case_text(one)} | {one['ours']} | {one['theirs']} | {number(one['ratio'])} |")
    return "\n".join(lines)


def bar_table(listed: list[Row]) -> str:
    lines = ["| figure | through the router | through libtorc |", "|---|---|---|"]
    for one in listed:
        lines.append(f"| {one['name']} | {measured(one['router'])} | {number(one['libtorc'])} |")
    return "\n".join(lines)
