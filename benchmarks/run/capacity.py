"""./dev bench --capacity: how the throughput of a cluster grows with its nodes.

One machine cannot give twelve nodes a CPU each, but it can give each the same small share of one. Clients then saturate
the nodes, and the rate is measured. Each row says whether the nodes were in fact the limit.
tests/cost/traffic counts the messages of larger clusters, which it simulates.
"""

import argparse
import contextlib
import itertools
import json
import statistics
import subprocess
from typing import NamedTuple, Optional, Union

import cgroups
import growth
import outputs
import scaling_plot
from filled import Found, bar_table, judged, say, verdicts
from limited import (CLIENTS_PER_NODE, KEYS_PER_NODE, OPS, ORDERS, PIPELINE, ROUTERS_MAX, USUAL, Form, Limited,
                     LimitedEtcd, LimitedRedis, LimitedTorc)
from processes import check_ports, run
from servers import BIN

Store = Union[type[LimitedTorc], type[LimitedRedis], type[LimitedEtcd]]
STORES: dict[str, Store] = {"torc": LimitedTorc, "redis": LimitedRedis, "etcd": LimitedEtcd}
PARTS = (*STORES, "rebalance", "traffic")
ROUTERS, CHOICES = {"1-router": 1, f"{ROUTERS_MAX}-routers": ROUTERS_MAX}, {"even": "uniform", "zipf": "zipf"}
WORDS = (*PARTS, *OPS, *ROUTERS, *CHOICES)  # For --only, beside the sizes.
SIZES, SIMULATED_SIZES, QUICK_SIMULATED_SIZES = (3, 6, 12), (3, 48, 256), (3, 48)
QUOTA_PERCENT, SECONDS = 8, 2
# A pipelined GET costs the router about as much CPU time as the nodes. So the quotas of the largest cluster together
# must stay well below the CPU that the one router can get, and GETs run with this share of the quota.
GET_QUOTA_SHARE = 3 / 8
SATURATED = 0.9  # A node, a process or the machine is a limit if it uses so much of the CPU time that it can have.
AIM = 3.6  # The rate of the largest cluster, in rates of the smallest.
ORDER_CPU_MAX, ORDER_GROWTH_MIN = 1.5, 0.8  # The musts for the strict order, beside the order `keys`.
NODES = "the nodes"
TRAFFIC = f"{BIN}/tests/cost/traffic/traffic"


def chosen(text: Optional[str]) -> tuple[list[str], list[str], list[int]]:
    """Reads the value of --only. Returns the parts, operations and sizes. Raises ValueError with a message."""
    words, sizes = text.split(",") if text else [], [str(size) for size in SIZES]
    for word in words:
        if word not in (*WORDS, *sizes):
            raise ValueError(f"--only {word!r}: with --capacity there are {', '.join(WORDS)}, and numbers of"
                             f" nodes ({', '.join(sizes)})")
    names_form = bool({*ROUTERS, *CHOICES} & set(words))
    ops = [op for op in OPS if op in words] or list(ORDERS if names_form else OPS)
    parts = [part for part in PARTS if part in words] or list(["torc"] if names_form else STORES if words else PARTS)
    parts = [part for part in parts if part not in STORES or set(ops) & set(STORES[part].ops)]
    if not parts:
        raise ValueError("--only leaves nothing to run: only torc has transactions over two shards and orders of"
                         " pipelines, and etcd has no plain SETs")
    return parts, ops, [int(size) for size in sizes if size in words] or list(SIZES)


def chosen_forms(text: Optional[str]) -> list[Form]:
    words = text.split(",") if text else []
    routers = [count for word, count in ROUTERS.items() if word in words] or ROUTERS.values()
    choices = [choice for word, choice in CHOICES.items() if word in words] or CHOICES.values()
    return [Form(*pair) for pair in itertools.product(routers, choices)]


# ---- Figures ----


def limit_of(row: Found) -> str:
    """Names what has limited the rate. A cluster is saturated when its busiest node is. A router is saturated when it
    always has work, even if other processes take its CPU for much of that time."""
    shares = {NODES: row["busiest"], "the router": row["router"] + row["router_wait"],
              "the load generator": row["load"], "the machine's CPUs": row["machine"]}
    for name, share in shares.items():
        if share >= SATURATED:
            return name
    return "waiting, not CPU"


def form_of(found: Found) -> Form:
    return Form(*found.get("form", USUAL))


def summed(turns: list[Found]) -> Found:
    """Returns the rate of some turns, and the shares that they used: of a quota, of one CPU, and of the machine."""
    seconds, operations = sum(one["wall_s"] for one in turns), sum(one["operations"] for one in turns)
    nodes = [sum(node) for node in zip(*(one["nodes_cpu_s"] for one in turns), strict=True)]
    quota = seconds * turns[0]["quota_percent"] / 100
    rates, routers = [one["ops_s"] for one in turns], form_of(turns[0]).routers
    row = {"ops_s": statistics.median(rates), "least": min(rates), "most": max(rates), "seconds": seconds,
           "operations": operations, "errors": sum(one["errors"] for one in turns),
           "node_us": sum(nodes) / max(1, operations) * 1e6,
           "router_us": sum(one["router_cpu_s"] for one in turns) / max(1, operations) * 1e6,
           # Each turn has its own busiest node: a leader may change between turns.
           "busiest": sum(max(one["nodes_cpu_s"]) for one in turns) / quota, "mean": statistics.mean(nodes) / quota,
           "router": sum(one["router_cpu_s"] for one in turns) / seconds / routers,
           "router_wait": sum(one["router_wait_s"] for one in turns) / seconds / routers,
           "load": sum(one["load_cpu_s"] for one in turns) / seconds,
           "machine": statistics.mean(one["machine_busy"] for one in turns)}
    return {**row, "limit": limit_of(row)}


def rows_of(turns: list[Found]) -> list[Found]:
    """Makes a row for each store, case and size. `times` is its rate as a multiple of that of SIZES[0] nodes:
    the median of the rounds' ratios, since the machine's speed changes less within a round."""
    cases: dict[tuple[str, str, int], list[Found]] = {}
    for one in turns:
        cases.setdefault((one["store"], one["case"], one["nodes"]), []).append(one)
    rows = []
    for (store, case, nodes), ones in cases.items():
        ratios = [one["ops_s"] / base["ops_s"] for one, base in zip(ones, cases.get((store, case, SIZES[0]), []))]
        counts = {name: sum(one["counts"][name] for one in ones) for name in ones[0]["counts"]}
        rows.append({"store": store, "case": case, "op": ones[0]["op"], "nodes": nodes, **summed(ones),
                     "form": form_of(ones[0]), "counts": counts,
                     "times": statistics.median(ratios) if ratios else None})
    return rows


def phases_of(samples: list[Found]) -> list[Found]:
    """The rate of a phase is its mean, so that seconds in which the clients stall count fully."""
    rows = [{"phase": phase, **summed(list(ones))}
            for phase, ones in itertools.groupby(samples, lambda one: one["phase"])]
    return [{**row, "ops_s": row["operations"] / row["seconds"]} for row in rows]


def bars(rows: list[Found]) -> list[Found]:
    """A ratio counts only if the nodes were the limit of the smallest cluster. Otherwise it would be too high."""
    torc = [one for one in rows if one["store"] == LimitedTorc.name and one["op"] in (*ORDERS, "get")
            and one["form"] == USUAL]
    saturated = {one["case"] for one in torc if one["nodes"] == SIZES[0] and one["limit"] == NODES}
    return judged([(f"{one['case']}: rate of {SIZES[-1]} nodes / of {SIZES[0]}", ">=", AIM,
                    one["times"] if one["case"] in saturated else None) for one in torc if one["nodes"] == SIZES[-1]])


def order_pairs(rows: list[Found]) -> list[tuple[Found, Found]]:
    """Returns the rows of pipelined SETs in the strict order, each with its like in the order `keys`."""
    keys = {(one["form"], one["nodes"]): one for one in rows if one["op"] == "keys"}
    return [(one, keys[one["form"], one["nodes"]]) for one in rows
            if one["store"] == LimitedTorc.name and one["op"] == "set" and (one["form"], one["nodes"]) in keys]


def cpu_ratio(strict: Found, keys: Found) -> float:
    return float((strict["node_us"] + strict["router_us"]) / (keys["node_us"] + keys["router_us"]))


def musts(rows: list[Found]) -> list[Found]:
    listed: list[tuple[str, Optional[str], Optional[float], Optional[float]]] = []
    for strict, keys in order_pairs(rows):
        where = f"{strict['form'].title()}, {strict['nodes']} nodes"
        listed.append((f"{where}: CPU per SET, strict / keys", "<=", ORDER_CPU_MAX, cpu_ratio(strict, keys)))
        if strict["nodes"] == SIZES[-1] and strict["times"]:
            listed.append((f"{where}: growth of the rate, strict / keys", ">=", ORDER_GROWTH_MIN,
                           strict["times"] / keys["times"]))
    return judged(listed)


# ---- Tables ----

USE_HEAD = ["quota used: busiest node, mean", "router, load generator: share of a CPU", "machine busy", "the limit"]


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cells) + " |" for cells in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]]) if rows else ""


def use_cells(row: Found) -> list[str]:
    def percent(name: str) -> str:
        return f"{100 * row[name]:.0f} %" if row[name] else "none"

    limit = row["limit"] if row["limit"] == NODES else f"**{row['limit']}**"
    return [f"{percent('busiest')}, {percent('mean')}", f"{percent('router')}, {percent('load')}", percent("machine"),
            limit + (f"; **{row['errors']:,} errors**" if row["errors"] else "")]


def rate_table(rows: list[Found]) -> str:
    return table(["", "nodes", "per second", f"times {SIZES[0]} nodes", *USE_HEAD], [
        [f"{one['store']}, {one['case']}", str(one["nodes"]),
         f"{one['ops_s']:,.0f}" + (f" ({one['least']:,.0f}-{one['most']:,.0f})" if one["least"] < one["most"] else ""),
         "" if one["times"] is None else f"{one['times']:.2f}", *use_cells(one)] for one in rows])


def count_table(rows: list[Found]) -> str:
    def batch(row: Found, name: str) -> str:
        is_counted = name == "replies" or row["op"] != "get"
        return f"{row['operations'] / max(1, row['counts'][name]):,.1f}" if is_counted else ""

    head = ["torc", "nodes", "CPU of all nodes per operation, µs", "operations per message to the router",
            "per log entry", "per sync of any node", "leader changes"]
    return table(head, [
        [one["case"], str(one["nodes"]), f"{one['node_us']:.1f}",
         *(batch(one, name) for name in ("replies", "entries", "syncs")), str(one["counts"]["leader_changes"])]
        for one in rows if one["counts"]])


def order_table(rows: list[Found]) -> str:
    def both(pair: tuple[Found, Found], name: str, style: str) -> str:
        return "" if pair[0][name] is None else " / ".join(format(one[name], style) for one in pair)

    head = ["pipelined SETs: strict / keys", "nodes", "per second", f"times {SIZES[0]} nodes",
            "CPU of all nodes per SET, µs", "of all routers", "ratio of both together", "failed commands"]
    return table(head, [
        [pair[0]["form"].title(), str(pair[0]["nodes"]), both(pair, "ops_s", ",.0f"), both(pair, "times", ".2f"),
         both(pair, "node_us", ".1f"), both(pair, "router_us", ".1f"), f"{cpu_ratio(*pair):.2f}",
         both(pair, "errors", ",")] for pair in order_pairs(rows)])


def phase_table(rows: list[Found]) -> str:
    return table(["a rebalance", "seconds", "SETs per second", *USE_HEAD],
                 [[one["phase"], f"{one['seconds']:.0f}", f"{one['ops_s']:,.0f}", *use_cells(one)] for one in rows])


def traffic_table(rows: list[Found]) -> str:
    kinds = {"set": "per SET", "get": "per GET", "idle": "of an idle node per second"}
    return table(["simulated nodes", *(f"messages, bytes {text}" for text in kinds.values())], [
        [str(one["nodes"]), *(f"{one[kind]['messages']:,.{0 if kind == 'idle' else 3}f}, {one[kind]['bytes']:,.0f}"
                              for kind in kinds)] for one in rows])


def quota_text(settings: Found) -> str:
    return f"{settings['quota_percent']} % of a CPU for each node ({settings['get_quota_percent']} % for GET)"


def verdict(rows: list[Found]) -> str:
    others = [f"  {one['store']}, {one['case']}, {one['nodes']} nodes: {one['limit']}"
              for one in rows if one["limit"] != NODES]
    if not others:
        return f"The nodes were the limit in every row: the busiest used at least {SATURATED:.0%} of its quota."
    return "\n".join(["In these rows the nodes were NOT the limit, so the rates understate them. Use a quieter or"
                      " larger machine, or a smaller --quota.", *others])


# ---- The run ----


class Case(NamedTuple):
    case: str
    op: str
    quota_percent: int
    form: Form = USUAL


def get_quota(quota_percent: int) -> int:
    return max(cgroups.PERCENT_MIN, round(GET_QUOTA_SHARE * quota_percent))


def cases_of(store: Store, ops: list[str], forms: list[Form], quota_percent: int) -> list[list[Case]]:
    """Returns groups of cases that share their rounds, because they are compared with each other.
    GETs come first. After writes, nodes have work left that would count against the GETs."""
    groups = [[Case(OPS["get"], "get", get_quota(quota_percent))]]
    groups += [[Case(OPS[op] + (f", {form.title()}" if form != USUAL else ""), op, quota_percent, form)
                for op in ORDERS] for form in (forms if store is LimitedTorc else [USUAL])]
    groups += [[Case(OPS[op], op, quota_percent)] for op in OPS if op not in ("get", *ORDERS)]
    groups = [[case for case in group if case.op in ops and case.op in store.ops] for group in groups]
    return [group for group in groups if group]


def measure(store: Store, ops: list[str], sizes: list[int], options: argparse.Namespace, folder: str,
            quotas: cgroups.Quotas) -> list[Found]:
    """The sizes take short turns, so that a machine whose speed drifts treats them alike."""
    clusters: list[Limited] = []
    turns, port = [], options.port
    with contextlib.ExitStack() as stack:
        for size in sizes:
            clusters.append(store(f"{folder}-{size}", port, size, options.value))
            say(f"{clusters[-1].name} with {size} nodes starts and gets its keys")
            port += store.port_count(size)
            stack.callback(clusters[-1].stop)
            clusters[-1].start()
        stack.callback(quotas.lift)
        for pids in (pids for cluster in clusters for pids in cluster.nodes):
            quotas.limit(pids)
        groups = cases_of(store, ops, chosen_forms(options.only), options.quota)
        for group, number in itertools.product(groups, range(options.rounds)):
            quotas.change(group[0].quota_percent)
            pairs = list(itertools.product(clusters, group))
            for cluster, case in reversed(pairs) if number % 2 else pairs:
                cluster.use(case.form)
                turns.append({**cluster.turn(case.op, options.seconds, seed=2 + number), **case._asdict()})
                row = summed(turns[-1:])
                say(f"  {case.case}, {cluster.size:2} nodes: {row['ops_s']:8,.0f}/s, busiest node at"
                    f" {row['busiest']:.0%} of its quota")
    return sorted(turns, key=lambda one: list(OPS).index(one["op"]))


def usable_place(percent: float) -> Optional[cgroups.Place]:
    """Tries everything that the run does with cgroups, before any server starts. Says why it does not work."""
    try:
        place = cgroups.find_place()
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as idle, cgroups.quotas(place, percent) as quotas:
            quotas.limit([idle.pid])
        return place
    except cgroups.Unavailable as why:
        say(f"SKIPPED: the rates, because the nodes cannot get CPU quotas: {why}.\n"
            "Run this benchmark as root, or in a cgroup that is delegated to you with the CPU controller.")
        return None


def measure_limited(options: argparse.Namespace, folder: str) -> tuple[list[Found], list[Found]]:
    """Returns the turns of all stores, and the samples of the rebalance."""
    parts, ops, sizes = chosen(options.only)
    stores = {name: store for name, store in STORES.items() if name in parts}
    place = usable_place(options.quota) if stores or "rebalance" in parts else None
    turns: list[Found] = []
    if place is None:
        return turns, []
    check_ports(options.port, max([growth.PORT_COUNT, *(sum(map(one.port_count, sizes)) for one in stores.values())]))
    say(f"each node gets {options.quota} % of a CPU (cgroup v{place.version}, below {place.folder})")
    for name, store in stores.items():
        with cgroups.quotas(place, options.quota) as quotas:
            turns += measure(store, ops, sizes, options, f"{folder}/{name}", quotas)
    if "rebalance" not in parts:
        return turns, []
    with cgroups.quotas(place, options.quota) as quotas:
        return turns, growth.measure(f"{folder}/growth", options.port, options.value, 4 * options.seconds, quotas)


def run_capacity(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written, and no request has failed."""
    turns, samples = measure_limited(options, folder)
    traffic = []
    if "traffic" in chosen(options.only)[0]:
        for nodes in QUICK_SIMULATED_SIZES if options.quick else SIMULATED_SIZES:
            say(f"{nodes} simulated nodes")
            traffic.append(json.loads(run([TRAFFIC, str(nodes)])))
    rows, phases = rows_of(turns), phases_of(samples)
    listed, needed = bars(rows), musts(rows)
    say("\n\n".join(filter(None, [
        rate_table(rows), count_table(rows), order_table(rows), phase_table(phases), traffic_table(traffic),
        bar_table(listed) if listed else "", verdicts("must", needed), verdict(rows) if rows else ""])))
    settings = {"value": options.value, "rounds": options.rounds, "seconds": options.seconds,
                "quota_percent": options.quota, "quota_us": cgroups.QUOTA_US, "clients_per_node": CLIENTS_PER_NODE,
                "pipeline": PIPELINE, "keys_per_node": KEYS_PER_NODE, "get_quota_percent": get_quota(options.quota)}
    report = {"machine": machine, "settings": settings, "bars": listed + needed, "rows": rows, "turns": turns,
              "phases": phases, "samples": samples, "traffic": traffic}
    texts = {options.json: json.dumps(report, indent=1)}
    points = [scaling_plot.Point(one["store"], one["case"], one["nodes"], one["ops_s"], one["times"],
                                 one["limit"] == NODES) for one in rows if one["form"] == USUAL]
    if points or samples:
        seconds = [scaling_plot.Second(one["phase"], one["at_s"], one["ops_s"]) for one in samples]
        title = f"Operations per second, with {quota_text(settings)}"
        texts[options.json.removesuffix(".json") + ".svg"] = scaling_plot.picture(title, points, seconds)
    return outputs.write(texts) and not any(one["errors"] for one in rows + phases)
