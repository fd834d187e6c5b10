"""Draws the picture of ./dev bench --overload: a row of panels for each limit, and a line for each store."""

import math
from collections.abc import Callable
from typing import NamedTuple

from filled import Found
from scaling_plot import (AXIS_WIDTH, FOOT_HEIGHT, HEAD_HEIGHT, LETTER_WIDTH, MARGIN, PANEL_HEIGHT, TITLE_HEIGHT, WIDTH,
                          Frame, dot, grid, line, page, text)

TITLE = "Acknowledged writes and the latency of light clients, by the offered load"
SHARE_STEP, ROW_HEAD_HEIGHT = 0.25, 22


class Panel(NamedTuple):
    title: str
    value: Callable[[Found], float]
    errors: Callable[[Found], int]
    is_logarithmic: bool


PANELS = [
    Panel("acknowledged SETs / calm rate", lambda one: one["share"], lambda one: one["errors"], False),
    Panel("light GETs: p99, ms", lambda one: one["reader"]["p99_us"] / 1000, lambda one: one["reader"]["errors"], True),
    Panel("light SETs: p99, ms", lambda one: one["writer"]["p99_us"] / 1000, lambda one: one["writer"]["errors"], True),
]


def ticks_for(panel: Panel, values: list[float]) -> list[float]:
    if not panel.is_logarithmic:
        return [SHARE_STEP * i for i in range(math.ceil(max(1, *values) / SHARE_STEP) + 1)]
    return [10.0 ** i for i in range(math.floor(math.log10(min(values))), math.floor(math.log10(max(values))) + 2)]


def draw(frame: Frame, panel: Panel, curves: list[Found], kinds: dict[str, str]) -> list[str]:
    points = [one for curve in curves for one in curve["points"]]
    multiples, ticks = sorted({one["multiple"] for one in points}), ticks_for(panel, list(map(panel.value, points)))

    def x(multiple: float) -> float:
        share = math.log(multiple / multiples[0], multiples[-1] / multiples[0]) if len(multiples) > 1 else 0.5
        return frame.x(0.06 + 0.88 * share)

    def y(value: float) -> float:
        return frame.y(math.log(value / ticks[0], ticks[-1] / ticks[0]) if panel.is_logarithmic else value / ticks[-1])

    parts = [text(frame.left, frame.top - 12, panel.title), *grid(frame, ticks)]
    parts += [text(x(multiple), frame.bottom + 16, f"×{multiple}", anchor="middle") for multiple in multiples]
    parts.append(text(frame.x(0.5), frame.bottom + 31, "offered SETs / calm rate", anchor="middle"))
    for curve in reversed(curves):  # The first store covers the others.
        kind, places = kinds[curve["store"]], [(x(one["multiple"]), y(panel.value(one))) for one in curve["points"]]
        parts.append(line(places, f"rate {kind}"))
        parts += [dot(*place, f"{kind} open" if panel.errors(one) else kind,
                      f"{panel.value(one):,.2f}, with {panel.errors(one):,} errors")
                  for place, one in zip(places, curve["points"], strict=True)]
    return parts


def picture(curves: list[Found], stores: dict[str, str], limits: dict[str, str]) -> str:
    """`stores` and `limits` have the names to show."""
    kinds = {store: f"store{number}" for number, store in enumerate(stores)}
    parts, left, top = [text(MARGIN, 26, TITLE, "head")], float(MARGIN), float(HEAD_HEIGHT)
    shown = {stores[curve["store"]]: kinds[curve["store"]] for curve in curves}
    for words, kind in {**shown, "some requests failed": "store3 open"}.items():
        parts += [dot(left + 4, 44, kind, words), text(left + 16, 48, words)]
        left += 40 + len(words) * LETTER_WIDTH
    width = (WIDTH - MARGIN) / len(PANELS)
    for limit in dict.fromkeys(curve["limit"] for curve in curves):
        row = [curve for curve in curves if curve["limit"] == limit]
        calm = "; ".join(f"{stores[curve['store']]} {curve['calm']['acknowledged_s']:,.0f}" for curve in row)
        top += ROW_HEAD_HEIGHT
        parts += [text(MARGIN, top, f"The limit: {limits[limit]}", "head"),
                  text(WIDTH - MARGIN, top, f"calm SETs per second: {calm}", anchor="end")]
        for i, panel in enumerate(PANELS):
            frame = Frame(MARGIN + i * width + AXIS_WIDTH, (i + 1) * width, top + TITLE_HEIGHT,
                          top + PANEL_HEIGHT - FOOT_HEIGHT)
            parts += draw(frame, panel, row, kinds)
        top += PANEL_HEIGHT
    return page(TITLE, parts, top)
