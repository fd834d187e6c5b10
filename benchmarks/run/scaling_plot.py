"""Draws the picture of ./dev bench --capacity: rates by the number of nodes, and the rate during a rebalance."""

import itertools
import math
from html import escape
from typing import NamedTuple, Optional

from plot import short

WIDTH, MARGIN, AXIS_WIDTH, LABEL_WIDTH = 1040, 16, 42, 44
HEAD_HEIGHT, PANEL_HEIGHT, TIME_HEIGHT = 58, 270, 220
TITLE_HEIGHT, FOOT_HEIGHT, LINE_HEIGHT, LETTER_WIDTH = 34, 42, 13, 6.5
# The picture paints its own background. So it stays legible where a page's theme is not that of the system.
STYLE = """
svg { font: 12px -apple-system, "Segoe UI", Helvetica, Arial, sans-serif; }
text { fill: #1f2328; }
.page { fill: #ffffff; stroke: #d0d7de; }
.head { font-size: 14px; font-weight: 600; }
.note { fill: #59636e; }
.grid { stroke: #d8dee4; fill: none; }
.band { fill: #f0f3f6; }
.ideal { stroke: #8c959f; stroke-dasharray: 4 4; fill: none; }
.mean { stroke: #8c959f; stroke-width: 2; }
.store0 { color: #0969da; } .store1 { color: #bc4c00; } .store2 { color: #1a7f37; } .store3 { color: #8c959f; }
.rate { stroke: currentColor; stroke-width: 2; fill: none; }
.dot { stroke: currentColor; stroke-width: 2; fill: currentColor; }
.open { fill: #ffffff; }
.times { fill: currentColor; font-weight: 600; }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc; }
  .page { fill: #0d1117; stroke: #3d444d; }
  .note { fill: #9198a1; }
  .grid { stroke: #2f353d; }
  .band { fill: #1a212b; }
  .store0 { color: #4493f8; } .store1 { color: #f0883e; } .store2 { color: #3fb950; }
  .open { fill: #0d1117; }
}
"""


class Point(NamedTuple):
    store: str
    op: str
    nodes: int
    rate: float
    times: Optional[float]  # The rate as a multiple of that of the smallest cluster.
    is_saturated: bool  # The nodes were the limit.


class Second(NamedTuple):
    phase: str
    end: float
    rate: float


class Frame(NamedTuple):
    """The area inside the axes."""

    left: float
    right: float
    top: float
    bottom: float

    def x(self, share: float) -> float:
        return self.left + (self.right - self.left) * share

    def y(self, share: float) -> float:
        return self.bottom - (self.bottom - self.top) * share


def text(x: float, y: float, words: str, kind: str = "note", anchor: str = "start") -> str:
    return f'<text class="{kind}" x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}">{escape(words)}</text>'


def line(points: list[tuple[float, float]], kind: str) -> str:
    return f'<polyline class="{kind}" points="{" ".join(f"{x:.1f},{y:.1f}" for x, y in points)}"/>'


def dot(x: float, y: float, kind: str, words: str) -> str:
    return f'<circle class="dot {kind}" cx="{x:.1f}" cy="{y:.1f}" r="3.5"><title>{escape(words)}</title></circle>'


def grid(frame: Frame, ticks: list[float]) -> list[str]:
    """Draws a line for each tick. The ticks are equally far apart."""
    parts = []
    for i, tick in enumerate(ticks):
        y = frame.y(i / (len(ticks) - 1))
        parts += [line([(frame.left, y), (frame.right, y)], "grid"),
                  text(frame.left - 8, y + 4, short(tick), anchor="end")]
    return parts


def apart(ys: list[float]) -> list[float]:
    """Moves labels down until none covers another. `ys` is sorted."""
    return list(itertools.accumulate(ys, lambda above, y: max(y, above + LINE_HEIGHT)))


def rates_panel(frame: Frame, points: list[Point], stores: list[str], decades: range) -> list[str]:
    """Both axes are logarithmic. So stores whose rates differ a hundredfold fit into one panel, and all rates that
    grow in proportion to the nodes have the same slope."""
    sizes = sorted({one.nodes for one in points})

    def at(nodes: int, rate: float) -> tuple[float, float]:
        share = math.log(nodes / sizes[0]) / math.log(sizes[-1] / sizes[0]) if len(sizes) > 1 else 0.5
        return frame.x(0.06 + 0.88 * share), frame.y((math.log10(rate) - decades[0]) / (len(decades) - 1))

    parts = [text(frame.left, frame.top - 14, points[0].op, "head"), *grid(frame, [10.0 ** one for one in decades])]
    parts += [text(at(size, 1)[0], frame.bottom + 18, str(size), anchor="middle") for size in sizes]
    parts.append(text(frame.right + 2, frame.bottom + 18, "nodes"))
    labels = []
    for number, store in reversed(list(enumerate(stores))):  # The first store covers the others.
        ones = sorted((one for one in points if one.store == store), key=lambda one: one.nodes)
        if not ones:
            continue
        first, last, kind = ones[0], ones[-1], f"store{number}"
        parts.append(line([at(first.nodes, first.rate), at(last.nodes, ideal(first, last.nodes))], "ideal"))
        parts.append(line([at(one.nodes, one.rate) for one in ones], f"rate {kind}"))
        parts += [dot(*at(one.nodes, one.rate), kind if one.is_saturated else f"{kind} open",
                      f"{store}, {one.nodes} nodes: {one.rate:,.0f} per second") for one in ones]
        if last.times is not None and last is not first:
            labels.append((at(last.nodes, last.rate)[1] + 4, f"×{last.times:.1f}", kind))
    labels.sort()
    for y, (_, words, kind) in zip(apart([label[0] for label in labels]), labels, strict=True):
        parts.append(text(frame.right + 2, y, words, f"times {kind}"))
    return parts


def ideal(smallest: Point, nodes: int) -> float:
    return smallest.rate * nodes / smallest.nodes


def round_step(span: float, count: int) -> float:
    """Returns the smallest step of 1, 2 or 5 times a power of ten with which `count` steps cover the span."""
    power = 10.0 ** math.floor(math.log10(max(span / count, 1)))
    return next(factor * power for factor in (1, 2, 5, 10) if factor * power * count >= span)


def time_panel(frame: Frame, seconds: list[Second]) -> list[str]:
    duration, most = seconds[-1].end, max(1, 1.15 * max(one.rate for one in seconds))  # The names need room.
    step = round_step(most, 5)
    ticks = [step * i for i in range(math.ceil(most / step) + 1)]
    parts, names, begin = [text(frame.left, frame.top - 14, "torc's SETs during a rebalance", "head")], [], 0.0
    parts.append(text(frame.right, frame.top - 14, "each second, and the mean of each phase", anchor="end"))
    for number, (phase, ones) in enumerate(itertools.groupby(seconds, lambda one: one.phase)):
        spans = list(ones)
        end = spans[-1].end
        done = sum(one.rate * (one.end - since) for since, one in zip([begin, *(one.end for one in spans)], spans))
        left, right = frame.x(begin / duration), frame.x(end / duration)
        if number % 2:
            parts.append(f'<rect class="band" x="{left:.1f}" y="{frame.top:.1f}" width="{right - left:.1f}"'
                         f' height="{frame.bottom - frame.top:.1f}"/>')
        # The names of short phases stand at the bottom, where they cannot run into those of their neighbours.
        fits = len(phase) * LETTER_WIDTH <= right - left or number % 2 == 0
        names.append(text((left + right) / 2, frame.top + 15 if fits else frame.bottom - 6, phase, anchor="middle"))
        names.append(line([(x, frame.y(done / (end - begin) / ticks[-1])) for x in (left, right)], "mean"))
        begin = end
    parts += grid(frame, ticks) + names
    parts += [text(frame.x(at / duration), frame.bottom + 18, f"{at} s", anchor="middle")
              for at in range(0, int(duration) + 1, int(round_step(duration, 10)))]
    middles = [(before + one.end) / 2 for before, one in zip([0.0, *(one.end for one in seconds)], seconds)]
    return [*parts, line([(frame.x(middle / duration), frame.y(one.rate / ticks[-1]))
                          for middle, one in zip(middles, seconds, strict=True)], "rate store0")]


def legend(stores: list[str], has_open: bool, y: float) -> list[str]:
    entries = [(store, f"store{number}") for number, store in enumerate(stores)]
    entries += [("in proportion to the nodes", "ideal")] + [("the nodes were not the limit", "open")] * has_open
    parts, x = [], float(MARGIN)
    for words, kind in entries:
        parts.append(line([(x, y - 4), (x + 20, y - 4)], kind) if kind == "ideal" else
                     dot(x + 14, y - 4, "store0 open" if kind == "open" else kind, words))
        parts.append(text(x + 26, y, words))
        x += 40 + len(words) * LETTER_WIDTH
    return parts


def picture(title: str, points: list[Point], seconds: list[Second]) -> str:
    """Returns an SVG with a panel for each operation in `points`, and one for `seconds`. Either may be empty."""
    parts, top = [text(MARGIN, 26, title, "head")], float(HEAD_HEIGHT if points else TITLE_HEIGHT)
    if points:
        stores, ops = list(dict.fromkeys(one.store for one in points)), list(dict.fromkeys(one.op for one in points))
        largest = max(one.nodes for one in points)
        low = math.floor(math.log10(min(one.rate for one in points)))
        high = math.ceil(math.log10(max(ideal(one, largest) for one in points)))
        parts += legend(stores, not all(one.is_saturated for one in points), 48)
        width = (WIDTH - MARGIN) / len(ops)
        for i, op in enumerate(ops):
            frame = Frame(MARGIN + i * width + AXIS_WIDTH, MARGIN + (i + 1) * width - LABEL_WIDTH, top + TITLE_HEIGHT,
                          top + PANEL_HEIGHT - FOOT_HEIGHT)
            parts += rates_panel(frame, [one for one in points if one.op == op], stores,
                                 range(low, max(high, low + 1) + 1))
        top += PANEL_HEIGHT
    if seconds:
        parts += time_panel(Frame(MARGIN + AXIS_WIDTH, WIDTH - LABEL_WIDTH, top + TITLE_HEIGHT,
                                  top + TIME_HEIGHT - FOOT_HEIGHT), seconds)
        top += TIME_HEIGHT
    return page(title, parts, top)


def page(title: str, parts: list[str], top: float) -> str:
    """`top` is where a further part would begin."""
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {top:.0f}" width="{WIDTH}" height="{top:.0f}"'
        ' role="img">', f"<title>{escape(title)}</title>", f"<style>{STYLE}</style>",
        f'<rect class="page" x="0.5" y="0.5" width="{WIDTH - 1}" height="{top - 1:.0f}" rx="6"/>', *parts, "</svg>\n"])
