"""Makes the page of a run: HTML with one picture, and without scripts or other files. Pure."""

import math
import statistics
import time
from collections import defaultdict
from collections.abc import Iterable
from html import escape

from tests.trial import bounds, checks
from tests.trial.checks import Verdict
from tests.trial.record import Began, Calm, Operation, Outage, Record, Stall, Status, StepDone, Usage
from tests.trial.schedule import KINDS

WIDTH, LEFT, RIGHT, LANE, CHART = 1200, 230, 20, 14, 64
BUCKETS_MAX, FLAWS_SHOWN, FLAW_SIZE_MAX = 600, 20, 1500
RED, AMBER, GREEN, BLUE, GREY = "#c0392b", "#e69f00", "#2e8b57", "#0072b2", "#888888"
COLOURS = (BLUE, AMBER, GREEN, "#cc79a7", "#56b4e9", "#d55e00", GREY)
STYLE = (f"body{{font:15px sans-serif;max-width:{WIDTH}px;margin:2em auto}}table{{border-collapse:collapse}}"
         "td,th{text-align:left;vertical-align:top;padding:3px 12px 3px 0;border-bottom:1px solid #ddd}"
         f"td{{white-space:pre-wrap}}.FAILED{{color:{RED};font-weight:bold}}")

Points = list[tuple[float, float]]


def clock_text(seconds: float) -> str:
    return "%d:%02d" % divmod(max(seconds, 0), 60)


def time_text(record: Record, at: float) -> str:
    """The time in the run, and the time in the logs."""
    return f"{clock_text(at - (record.began or at))} ({time.strftime('%TZ', time.gmtime(at))})"


class Timeline:
    """Lanes and charts below each other, with one axis of time."""

    def __init__(self, began: float, ended: float) -> None:
        self.began, self.ended, self.top = began, ended, 20
        self.parts: list[str] = []

    def x(self, at: float) -> float:
        share = (at - self.began) / (self.ended - self.began)
        return round(LEFT + (WIDTH - LEFT - RIGHT) * min(max(share, 0), 1), 1)

    def label(self, text: str, below: int, colour: str = "black") -> None:
        self.parts.append(f'<text x="{LEFT - 6}" y="{self.top + below}" text-anchor="end" fill="{colour}">'
                          f"{escape(text)}</text>")

    def lane(self, title: str, spans: Iterable[tuple[float, float, str, str]]) -> None:
        self.label(title, LANE - 4)
        for began, ended, colour, text in spans:
            width = max(self.x(ended) - self.x(began), 1.5)
            self.parts.append(f'<rect x="{self.x(began)}" y="{self.top}" width="{width:.1f}" height="{LANE - 3}"'
                              f' fill="{colour}"><title>{escape(text[:FLAW_SIZE_MAX])}</title></rect>')
        self.top += LANE

    def chart(self, title: str, lines: dict[str, Points]) -> None:
        most = max((value for points in lines.values() for _, value in points), default=0)
        # A line over the time in which a process did not run would look like growth.
        gap_seconds = max(15, 3 * (self.ended - self.began) / BUCKETS_MAX)
        self.top += 10
        self.label(title, CHART // 2 + 4)
        self.label(f"{most:,.0f}" if most >= 100 else f"{most:.3g}", 9, GREY)
        self.label("0", CHART, GREY)
        self.top += CHART
        self.parts.append(f'<path d="M{LEFT} {self.top}H{WIDTH - RIGHT}" stroke="#ccc"/>')
        for index, (name, points) in enumerate(lines.items()):
            path, last = "", -math.inf
            for at, value in points:
                pen = "M" if at - last > gap_seconds else "L"
                path, last = f"{path}{pen}{self.x(at)},{self.top - CHART * value / (most or 1):.1f}", at
            self.parts.append(f'<path d="{path}" fill="none" stroke="{COLOURS[index % len(COLOURS)]}">'
                              f"<title>{escape(name)}</title></path>")

    def svg(self) -> str:
        seconds, grid = self.ended - self.began, []
        for tick in range(0, math.ceil(seconds), 30 * math.ceil(seconds / 600)):
            x = self.x(self.began + tick)
            grid.append(f'<path d="M{x} 16V{self.top}" stroke="#eee"/>'
                        f'<text x="{x}" y="12" text-anchor="middle">{clock_text(tick)}</text>')
        return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {self.top + 10}" font-size="12"'
                ' font-family="sans-serif">' + "\n".join(grid + self.parts) + "</svg>")


def draw_lanes(picture: Timeline, record: Record, verdicts: list[Verdict]) -> None:
    for name, kind in KINDS.items():
        if steps := [one for one in record.all(StepDone) if one.kind == name]:
            picture.lane(name, [(one.began, one.ended, AMBER if kind.is_fault else BLUE, one.text) for one in steps])
    picture.lane("only clients", [(*one, GREY, "growth is judged here") for one in record.all(Calm)])
    picture.lane("no service promised", [(one.began, one.ended, GREY, str(one)) for one in record.all(Outage)])
    colours = {"healthy": GREEN, "degraded": AMBER}
    for site in sorted({one.site for one in record.all(Status)}):
        spans: list[tuple[float, float, str, str]] = []
        for one in (one for one in record.all(Status) if one.site == site):
            text = " ".join([one.health, *one.problems])
            if not spans or spans[-1][3] != text:  # Each span covers the rest of the one before it.
                spans.append((one.ended, picture.ended, colours.get(one.health, RED), text))
        picture.lane(f"status of {site}", spans)
    picture.lane("stalls of this machine", [(*one, "black", f"{one.ended - one.began:.2f} s")
                                            for one in record.all(Stall) if one.ended > picture.began])
    for verdict in (one for one in verdicts if one.flaws):
        picture.lane(f"FAILED: {verdict.name}", [(at, at, RED, text) for at, text in verdict.flaws[:BUCKETS_MAX]])


def draw_charts(picture: Timeline, record: Record) -> None:
    width = math.ceil((picture.ended - picture.began) / BUCKETS_MAX)
    done: dict[int, list[Operation]] = defaultdict(list)
    for one in record.all(Operation):
        if one.is_done:
            done[int((one.ended - picture.began) / width)].append(one)
    rates, medians, pauses = [], [], []
    for index in range(max(done, default=0)):
        at, ones = picture.began + (index + 1) * width, done[index]
        rates.append((at, len(ones) / width))
        if ones:
            medians.append((at, 1000 * statistics.median(one.ended - one.began for one in ones)))
            pauses.append((at, longest_pause(record, ones)))
    picture.chart("operations per second", {"all clients": rates})
    picture.chart("median latency, ms", {"all clients": medians})
    picture.chart("longest pause, s", {"light clients": pauses})
    series = checks.series_of(one for one in record.all(Usage) if picture.began <= one.time <= picture.ended)
    for title in "load average", "memory, MiB", *bounds.GROWTH:
        picture.chart(title, {owner: points for (measure, owner), points in series.items() if measure == title})


def longest_pause(record: Record, operations: Iterable[Operation]) -> float:
    return max((checks.promised_seconds(record, one) for one in operations if one.kind in checks.PROBES), default=0)


def step_row(record: Record, pauses: dict[str, float], step: StepDone) -> list[str]:
    until = checks.recovered_at(record, step)
    operations = (one for one in record.all(Operation) if step.began < one.ended and one.began < until)
    longest = longest_pause(record, operations)
    bound = bounds.pause_seconds(pauses, checks.steps_during(record, step.began, until))
    codes = {code for one in record.all(Status) if step.began < one.ended < until for code in one.problems}
    return [time_text(record, step.began), step.text, f"{step.ended - step.began:.0f}", f"{longest:.2f}",
            f"{bound:.1f}", f"{until - step.ended:.0f}", ", ".join(sorted(codes))]


def table(head: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["<tr>" + "".join(f"<th>{title}" for title in head)]
    lines += [("<tr class=FAILED>" if "FAILED" in row else "<tr>") + "".join(f"<td>{escape(cell)}" for cell in row)
              for row in rows]
    return "<table>" + "\n".join(lines) + "</table>"


def render(record: Record, verdicts: list[Verdict], pauses: dict[str, float]) -> str:
    title = "A trial of torc: " + ("FAILED" if any(one.flaws for one in verdicts) else "passed")
    parts = [f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title><style>{STYLE}</style>',
             f"<h1>{title}</h1>"]
    parts += [f"<p><code>{escape(one.command)}</code><p>{escape(one.description)}" for one in record.all(Began)]
    parts.append(table(["check", "claim", "judged", "verdict"],
                       ([one.name, one.claim, f"{one.judged:,} {one.unit}", one.word] for one in verdicts)))
    if record.all(Operation):
        picture = Timeline(record.began, max(one.ended for one in record.all(Operation)))
        draw_lanes(picture, record, verdicts)
        draw_charts(picture, record)
        parts += ["<h2>Timeline</h2><p>Point at a bar or a line to see its name. A status is green if healthy, amber if"
                  " degraded, and otherwise red.", picture.svg(), "<h2>Steps</h2>",
                  table(["time", "step", "took, s", "longest pause, s", "bound, s", "healthy after, s", "problems"],
                        (step_row(record, pauses, step) for step in sorted(record.all(StepDone))))]
    for verdict in (one for one in verdicts if one.flaws):
        shown = verdict.flaws[:FLAWS_SHOWN]
        parts += [f"<h2>Failures of {verdict.name}: {len(shown)} of {len(verdict.flaws)}</h2>",
                  table(["time", "failure"], ([time_text(record, at), text[:FLAW_SIZE_MAX]] for at, text in shown))]
    return "\n".join(parts) + "\n"
