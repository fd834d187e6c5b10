"""Judges a record. Pure. No check looks at the stalls of the machine."""

import bisect
import graphlib
import itertools
import math
import statistics
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple, Optional

from tests.cluster.lib import workload
from tests.trial import bounds
from tests.trial.record import (Audit, Calm, Catalog, Cutover, Ended, Exit, Keys, Operation, Outage, Record, Recovery,
                                Session, Status, StepDone, Subscription, Transaction, Trouble, Usage, Writes, ZoneLoss)
from tests.trial.schedule import KINDS

PROBES = ("read", "write", "transaction")  # The light clients of the manual's table, which share no keys.
UPGRADE = ("upgrade", "finish")
READERS = ("read", "audit", "subscribe")
# Errors that say "try again". clients.py begins the text of a lost connection or reply with CONNECTION.
PASSING_ERRORS = ("CONNECTION", *workload.PASSING_ERRORS)


class Flaw(NamedTuple):
    time: float
    text: str


class Verdict(NamedTuple):
    name: str
    claim: str
    judged: int  # How many observations the check has had.
    unit: str
    flaws: list[Flaw]

    @property
    def word(self) -> str:
        return "FAILED" if self.flaws else "passed" if self.judged else "not judged"


# ---- Data ----


def differing_keys(record: Record, copies: list[Keys]) -> Iterator[Flaw]:
    writes = [workload.Write(*row) for one in record.all(Writes) for row in one.rows]
    for copy in copies:
        try:
            workload.judge_keys(copy.keys, writes, at=copy.point_time or math.inf)
        except AssertionError as error:
            yield Flaw(copy.time, f"the bank and the queue: {error}")


def differing_catalogs(record: Record, action: str) -> Iterator[Flaw]:
    written: list[int] = []
    for one in record.all(Catalog):
        if one.action == "written":
            written = one.checksums
        elif one.action == action and one.checksums != written:
            parts = [part for part, (found, wanted) in enumerate(zip(one.checksums, written)) if found != wanted]
            yield Flaw(one.time, f"the parts {parts} of the catalog differ from the last bulk load")


def wrong_sessions(record: Record) -> Iterator[Flaw]:
    for one in record.all(Session):
        if one.value is None:
            if one.ended < one.expires_from - bounds.EXPIRY_ERROR_SECONDS:
                yield Flaw(one.ended, f"{one.key} is missing {one.expires_from - one.ended:.1f} s before its expiry")
        elif one.value != one.key:
            yield Flaw(one.ended, f"{one.key} has the value {one.value!r}")
        elif one.began > one.expires_until + bounds.EXPIRY_ERROR_SECONDS:
            yield Flaw(one.ended, f"{one.key} exists {one.began - one.expires_until:.1f} s after its expiry")


def check_writes(record: Record) -> Verdict:
    copies = [one for one in record.all(Keys) if one.point_time is None]
    flaws = [*differing_keys(record, copies), *differing_catalogs(record, "read"), *wrong_sessions(record)]
    count = sum(len(one.rows) for one in record.all(Writes)) + len(record.all(Session)) if copies else 0
    return Verdict("writes", "no acknowledged write is lost, and keys expire on time", count, "writes", flaws)


def check_restores(record: Record) -> Verdict:
    copies = [one for one in record.all(Keys) if one.point_time is not None and record.all(Writes)]
    flaws = [*differing_keys(record, copies), *differing_catalogs(record, "restored")]
    count = len(copies) + sum(one.action == "restored" for one in record.all(Catalog))
    return Verdict("restores", "each restore equals the clients' record", count, "restores", flaws)


# ---- A serial order ----


def impossible_values(transactions: list[Transaction]) -> Iterator[Flaw]:
    """Each value of a counter needs an increment of its own: one that returned it, or else one without a reply."""
    made: dict[str, list[int]] = defaultdict(list)
    unknown: dict[str, list[float]] = defaultdict(list)
    for one in transactions:
        for key in one.increments:
            if one.values:
                bisect.insort(made[key], one.values[key])
            else:
                bisect.insort(unknown[key], one.began)
    reported = set()
    for one in transactions:
        for key, value in one.values.items():
            below, up_to = bisect.bisect_left(made[key], value), bisect.bisect_right(made[key], value)
            is_repeated, is_excessive = up_to - below > 1, value > up_to + bisect.bisect(unknown[key], one.ended)
            if (is_repeated or is_excessive) and key not in reported:
                reported.add(key)
                yield Flaw(one.ended, f"two increments of {key} have returned {value}" if is_repeated else
                           f"{key} is {value}, which is more than its increments")


def cycles(transactions: list[Transaction], chains: Iterable[list[int]]) -> Iterator[Flaw]:
    """Uses the rule of tests/lib/history/cycles.h, with the value of a counter as its version. Each chain has indexes
    of transactions that must also keep that order.

    A vertex is the index of a transaction, or a barrier between two sets of them. Barriers keep the graph linear."""
    graph: graphlib.TopologicalSorter[object] = graphlib.TopologicalSorter()
    by_end = sorted(enumerate(transactions), key=lambda pair: pair[1].ended)
    ends = [one.ended for _, one in by_end]
    users: dict[tuple[str, int, bool], list[int]] = defaultdict(list)
    for rank, (index, one) in enumerate(by_end):
        graph.add(("ended", rank + 1), ("ended", rank), index)
        graph.add(index, ("ended", bisect.bisect_left(ends, one.began)))
        for key, value in one.values.items():
            users[key, value, key not in one.increments].append(index)
    for earlier, later in itertools.pairwise(sorted(users)):  # The writer of a value sorts before its readers.
        if earlier[0] == later[0]:
            graph.add(earlier, *users[earlier])
            for index in users[later]:
                graph.add(index, earlier)
    for chain in chains:
        for first, second in itertools.pairwise(chain):
            graph.add(second, first)
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        cycle = [transactions[vertex] for vertex in error.args[1][1:] if isinstance(vertex, int)]
        yield Flaw(max(one.began for one in cycle), f"each must precede the next, and the last the first: {cycle}")


def first_arrivals(record: Record) -> dict[Optional[int], float]:
    """Returns for each message when the first subscriber got it."""
    arrivals: dict[Optional[int], float] = {}
    for message, time in (pair for one in record.all(Subscription) for pair in one.messages):
        arrivals[message] = min(time, arrivals.get(message, time))
    return arrivals


def check_order(record: Record) -> Verdict:
    """A transaction has committed by the time that its message arrives, even if its reply comes later."""
    transactions, audits, arrivals = record.all(Transaction), record.all(Audit), first_arrivals(record)
    answered = [one._replace(ended=min(one.ended, arrivals.get(one.message, math.inf)))
                for one in transactions if one.ended < math.inf]
    pipelines = defaultdict(list)
    for index, one in enumerate(answered):
        if one.pipeline is not None:
            pipelines[one.pipeline].append(index)
    # An interrupted run lacks the increments that were under way.
    flaws = [*cycles(answered, pipelines.values()), *(impossible_values(transactions) if record.all(Writes) else ())]
    flaws += [Flaw(one.time, f"an audit has read a total of {one.total}") for one in audits
              if one.total != workload.BALANCE * len(workload.ACCOUNTS)]
    return Verdict("order", "transactions and pipelines have a serial order", len(transactions) + len(audits),
                   "transactions", flaws)


# ---- Service ----


def check_exits(record: Record) -> Verdict:
    flaws = [Flaw(one.time, f"{one.process} has exited with the status {one.status}") for one in record.all(Exit)
             if one.status != one.asked_status]
    count = len({one.owner for one in record.all(Usage) if "descriptors" in one.values})
    return Verdict("exits", "no process exits unasked", count, "processes", flaws)


def promised_seconds(record: Record, operation: Operation) -> float:
    """Returns the longest part of the operation during which the manual promises service."""
    longest, since = 0.0, operation.began
    for outage in sorted(record.all(Outage), key=lambda one: one.began):
        applies = outage.router in (None, operation.router) and not (outage.only_writes and operation.kind in READERS)
        if applies and outage.began < operation.ended and outage.ended > since:
            longest, since = max(longest, outage.began - since), outage.ended
    return max(longest, operation.ended - since)


def recovered_at(record: Record, step: StepDone) -> float:
    return min((one.ended for one in record.all(Recovery) if one.began >= step.ended), default=math.inf)


def steps_during(record: Record, began: float, ended: float) -> list[str]:
    return [one.kind for one in record.all(StepDone) if one.began < ended and began < recovered_at(record, one)]


def check_pauses(record: Record, pauses: dict[str, float]) -> Verdict:
    # An interrupted run lacks the steps and outages of its last round, which set the bounds.
    until = math.inf if record.all(Writes) else max((one.ended for one in record.all(Recovery)), default=0)
    flaws, operations = [], [one for one in record.all(Operation) if one.ended <= until]
    for one in operations:
        client = f"a client of host {one.router} ({one.kind})"
        flaws += [Flaw(one.began, f"{client} got the error {error}") for error in one.errors
                  if not any(word in error for word in PASSING_ERRORS)]
        if one.ended - one.began <= bounds.CLIENT_TIMEOUT_SECONDS:
            continue
        kinds, seconds = steps_during(record, one.began, one.ended), promised_seconds(record, one)
        bound = bounds.pause_seconds(pauses, kinds) + (0 if one.kind in PROBES else bounds.REQUEST_TIMEOUT_SECONDS)
        if seconds > bound:
            flaws.append(Flaw(one.began, f"{client} paused for {seconds:.2f} s during {'+'.join(kinds) or 'no step'},"
                                         f" where the bound is {bound:.1f} s; errors: {one.errors}"))
    return Verdict("pauses", "clients fail for no longer than the manual says", len(operations), "operations", flaws)


def check_status(record: Record) -> Verdict:
    flaws, statuses = [], record.all(Status)
    long = [one for one in record.all(Operation) if one.ended - one.began > bounds.NOTICE_SECONDS]
    for status in (one for one in statuses if one.is_primary and one.health == "healthy"):
        since = min((one.began for one in long if min(one.ended, one.last_error) > status.ended), default=math.inf)
        if status.began - since > bounds.NOTICE_SECONDS:
            flaws.append(Flaw(status.began, f"{status.site} is healthy, though a client has failed for"
                                            f" {status.began - since:.0f} s"))
    for recovery, site in itertools.product(record.all(Recovery), sorted({one.site for one in statuses})):
        after = [one for one in statuses
                 if one.site == site and 0 <= one.began - recovery.began <= bounds.RECOVERY_SECONDS]
        if not any(one.health == "healthy" for one in after):
            flaws.append(Flaw(recovery.began, f"{site} is not healthy within {bounds.RECOVERY_SECONDS} s:"
                                              f" {after[-1].problems if after else 'no answer'}"))
    return Verdict("status", "status reports failing clients, and is healthy after each fault", len(statuses),
                   "answers", flaws)


def check_zones(record: Record, pauses: dict[str, float]) -> Verdict:
    """Judges only the losses that fell into a replacement. check_pauses judges each operation in them."""
    flaws, losses = [], [one for one in record.all(ZoneLoss) if one.changing]
    for loss in losses:
        elected = loss.began + bounds.pause_seconds(pauses, ["crash"])
        text = f"zone {loss.zone} was lost while the shards {loss.changing} replaced replicas"
        answers = [one for one in record.all(Status) if one.is_primary and elected < one.began < one.ended < loss.ended]
        served = {one.kind for one in record.all(Operation) if one.is_done and elected < one.began < one.ended
                  < loss.ended}
        if stopped := [one for one in answers if one.health == "unavailable"]:
            flaws.append(Flaw(stopped[0].began, f"{text}, and the site was unavailable: {stopped[0].problems}"))
        elif missing := [kind for kind in PROBES if kind not in served]:
            flaws.append(Flaw(loss.began, f"{text}, and no {missing[0]} has succeeded until it came back"))
    return Verdict("zones", "shards survive the loss of a zone while their replicas change", len(losses), "losses",
                   flaws)


def check_cutovers(record: Record) -> Verdict:
    """Counts only the commands that a fault has hit. The manual lets an operator repeat those."""
    flaws, count = [], 0
    for one in record.all(Cutover):
        is_hit = any(KINDS[step.kind].is_fault and one.began <= step.began < one.ended for step in record.all(StepDone))
        count += is_hit
        if one.failures and not is_hit:
            flaws.append(Flaw(one.began, f"the command of {one.kind} has failed without a fault: {one.failures[0]}"))
        if one.open_routers:
            flaws.append(Flaw(one.ended, f"both sites are open: the hosts {one.open_routers} still serve reads"))
    return Verdict("cutovers", "a switch and a raise of the level complete despite a fault, and one site is open",
                   count, "commands", flaws)


def check_history(record: Record) -> Verdict:
    """Counts a lag only from the clients' start on, and from the recovery after a step that may stop points."""
    stops = [(one.began, recovered_at(record, one)) for one in record.all(StepDone) if one.kind in bounds.STOP_POINTS]
    # An interrupted run lacks the steps of its last round.
    until = math.inf if record.all(Writes) else max((one.ended for one in record.all(Recovery)), default=0)
    flaws, count = [], 0
    for one, (measure, bound) in itertools.product(record.all(Usage), bounds.LAG_SECONDS.items()):
        since = max([record.began, *(ended for began, ended in stops if began <= one.time)])
        if measure not in one.values or not since <= one.time <= until:
            continue
        count += 1
        if min(one.values[measure], one.time - since) > bound:
            flaws.append(Flaw(one.time, f"{one.owner}: {measure}: {one.values[measure]:.1f}; the bound is {bound}"))
    return Verdict("history", "the history and the standby keep up while no fault lasts", count, "answers", flaws)


# ---- Messages ----


def excused_until(record: Record, began: float, ended: float) -> float:
    """Returns when the sites had recovered from the steps of this time that may cost subscribers their connections."""
    recoveries = (recovered_at(record, one) for one in record.all(StepDone)
                  if one.kind in bounds.ROWS and one.began < ended)
    return max((time for time in recoveries if time > began), default=-math.inf)


def spurious_messages(record: Record) -> Iterator[Flaw]:
    sent = {one.message for one in record.all(Transaction)}
    for one in record.all(Subscription):
        seen = set()
        for message, time in one.messages:
            if message in seen or message not in sent:
                what = "again" if message in seen else "although no client has published it"
                yield Flaw(time, f"a subscriber of host {one.router} got the message {message} {what}")
            seen.add(message)


def missed_messages(record: Record, published: list[Transaction], arrivals: dict[Optional[int], float]
                    ) -> Iterator[Flaw]:
    """A message counts as published once its client has a reply, or any subscriber has the message."""
    for one in record.all(Subscription):
        got = {message for message, _ in one.messages}
        for sent in (sent for sent in published if one.began < sent.began < one.ended and sent.message not in got):
            known = min(sent.ended, arrivals.get(sent.message, math.inf))
            due = max(known, excused_until(record, sent.began, known + bounds.CLOSING_SECONDS)) + bounds.CLOSING_SECONDS
            if one.ended > due:
                yield Flaw(sent.began, f"a subscriber of host {one.router} has missed the message {sent.message}, and"
                                       f" kept its connection for {one.ended - sent.began:.0f} s: {sent}")


def check_messages(record: Record) -> Verdict:
    """The promises of docs/use/pubsub.md. Until an upgrade has raised the level, only `spurious_messages` applies."""
    claim = "subscribers get each message once and in one order, or lose their connections"
    if not record.all(Writes):  # An interrupted run lacks the open subscriptions, and the steps of its last round.
        return Verdict("messages", claim, 0, "messages", [])
    since = max((recovered_at(record, one) for one in record.all(StepDone) if one.kind in UPGRADE), default=0)
    subscriptions, arrivals = record.all(Subscription), first_arrivals(record)
    published = [one for one in record.all(Transaction) if one.message is not None and one.began > since]
    delivered = [one for one in published if one.message in arrivals]
    index_of = {one.message: index for index, one in enumerate(delivered)}
    orders = ([index_of[message] for message in dict(one.messages) if message in index_of] for one in subscriptions)
    flaws = [*spurious_messages(record), *cycles(delivered, orders), *missed_messages(record, published, arrivals)]
    # Without this rule, a router could keep the promises by closing its subscribers all the time.
    flaws += [Flaw(one.ended, f"a subscriber of host {one.router} has lost its connection without a fault")
              for one in subscriptions if one.is_lost and one.ended > since
              and excused_until(record, one.ended - bounds.CLOSING_SECONDS, one.ended) < 0]
    return Verdict("messages", claim, len(delivered), "messages", flaws)


# ---- Resources ----


def series_of(samples: Iterable[Usage]) -> dict[tuple[str, str], list[tuple[float, float]]]:
    """Returns the times and values for each measure and owner."""
    series = defaultdict(list)
    for one in samples:
        for measure, value in one.values.items():
            series[measure, one.owner].append((one.time, value))
    return series


def check_growth(record: Record) -> Verdict:
    """Leaves out the first quarter of the calm time, in which caches fill. One step up is no growth."""
    flaws, count = [], 0
    for calm in (one for one in record.all(Calm) if one.ended - one.began >= bounds.GROWTH_SECONDS_MIN):
        series = series_of(one for one in record.all(Usage) if calm.began <= one.time <= calm.ended)
        for (measure, owner), points in series.items():
            if measure not in bounds.GROWTH or (size := len(points) // 4) == 0:
                continue
            count += 1
            values = [value for _, value in points[-3 * size:]]
            early, middle, late = (statistics.median(values[at:at + size]) for at in (0, size, 2 * size))
            share, amount = bounds.GROWTH[measure]
            allowed = early * share + amount
            if late - early > allowed and min(middle - early, late - middle) > allowed / 4:
                flaws.append(Flaw(calm.ended, f"{owner}: {measure}: {early:.1f}, then {middle:.1f}, then {late:.1f}"))
    over = {one.owner: one for one in reversed(record.all(Usage))
            if one.values.get("memory, MiB", 0) > one.values.get("budget, MiB", math.inf)}
    flaws += [Flaw(one.time, f"{one.owner} exceeds its setting `memory`: {one.values}") for one in over.values()]
    return Verdict("growth", "memory, descriptors, disks and backlogs do not keep growing", count, "series", flaws)


def check_steps(record: Record) -> Verdict:
    flaws = [Flaw(*one) for one in record.all(Trouble)]
    if not flaws and not record.all(Ended):
        flaws.append(Flaw(max((one.ended for one in record.all(Operation)), default=0), "the run was cut short"))
    return Verdict("steps", "every command works, and replicas and the standby have equal keys",
                   len(record.all(StepDone)) + len(record.all(Ended)), "steps", flaws)


def judge(record: Record, pauses: dict[str, float]) -> list[Verdict]:
    verdicts = [check_writes(record), check_order(record), check_messages(record), check_restores(record),
                check_exits(record), check_pauses(record, pauses), check_status(record), check_zones(record, pauses),
                check_cutovers(record), check_history(record), check_growth(record), check_steps(record)]
    return [one._replace(flaws=sorted(one.flaws)) for one in verdicts]
