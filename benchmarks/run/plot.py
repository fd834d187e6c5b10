"""Draws the bars of a comparison as an SVG picture."""

from html import escape

from figures import Row

COLOURS = ("#1b6ca8", "#58a4d6", "#9ccbe8", "#d1793b", "#e8b48a", "#7a3e9d")
WIDTH, PANEL_HEIGHT, MARGIN, LABEL_WIDTH = 900, 170, 30, 70


def text(x: float, y: float, words: str, size: int = 11, anchor: str = "start") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" font-size="{size}" text-anchor="{anchor}">{escape(words)}</text>'


def box(x: float, y: float, width: float, height: float, colour: str, title: str) -> str:
    return (
        f'<rect x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" height="{max(height, 0):.1f}" fill="{colour}">'
        f"<title>{escape(title)}</title></rect>"
    )


def line(points: list[tuple[float, float]], colour: str) -> str:
    joined = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
    return f'<polyline points="{joined}" fill="none" stroke="{colour}" stroke-width="1.3"/>'


def short(value: float) -> str:
    for size, letter in ((1e9, "G"), (1e6, "M"), (1e3, "k")):
        if value >= size:
            return f"{value / size:.3g}{letter}"
    return f"{value:.3g}"


def page(parts: list[str], height: float) -> str:
    head = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height:.0f}" font-family="sans-serif">'
    return "\n".join([head, f'<rect width="{WIDTH}" height="{height:.0f}" fill="white"/>', *parts, "</svg>\n"])


def axis(top: float, height: float, most: float) -> list[str]:
    parts = []
    for i in range(3):
        y = top + height - height * i / 2
        parts.append(line([(LABEL_WIDTH, y), (WIDTH - MARGIN, y)], "#ddd"))
        parts.append(text(LABEL_WIDTH - 5, y + 4, short(most * i / 2), 10, "end"))
    return parts


def legend(names: list[str], colours: dict[str, str], y: float) -> list[str]:
    parts = []
    for i, name in enumerate(names):
        x = LABEL_WIDTH + i * 130
        parts += [box(x, y - 9, 10, 10, colours[name], name), text(x + 14, y, name)]
    return parts


def panel(top: float, title: str, rows: list[Row], peers: list[str], colours: dict[str, str]) -> list[str]:
    """Draws ops/s as bars, in groups by number of clients. A thin line reaches from the lowest to the highest value."""
    height = PANEL_HEIGHT - 55
    most = max(row["ops_s"]["most"] for row in rows) or 1
    groups = sorted({row["clients"] for row in rows})
    wide = (WIDTH - LABEL_WIDTH - MARGIN) / len(groups)
    each = wide * 0.85 / len(peers)
    parts = [text(LABEL_WIDTH, top + 14, title, 13)] + axis(top + 22, height, most)
    base = top + 22 + height
    for row in rows:
        x = LABEL_WIDTH + groups.index(row["clients"]) * wide + peers.index(row["peer"]) * each
        values = row["ops_s"]
        tall = height * values["median"] / most
        label = f"{row['peer']}: {values['median']:,.0f} ops/s, p50 {row['p50_us']['median']:,.0f} µs"
        parts.append(box(x, base - tall, each * 0.9, tall, colours[row["peer"]], label))
        middle = x + each * 0.45
        ends = [(middle, base - height * values[end] / most) for end in ("least", "most")]
        parts.append(line(ends, "#333"))
    for i, clients in enumerate(groups):
        parts.append(text(LABEL_WIDTH + (i + 0.42) * wide, base + 14, f"{clients} clients", 11, "middle"))
    return parts


def comparison(rows: list[Row], title: str) -> str:
    """Draws the results of a comparison, with a panel for each operation, pipeline and choice of keys."""
    peers = list(dict.fromkeys(row["peer"] for row in rows))
    colours = {peer: COLOURS[i % len(COLOURS)] for i, peer in enumerate(peers)}
    panels: dict[str, list[Row]] = {}
    for row in rows:
        pinned = ", pinned" if row["pinned"] else ""
        name = f"{row['op'].upper()}, pipeline {row['pipeline']}, {row['choice']}{pinned}: ops/s"
        panels.setdefault(name, []).append(row)
    parts = [text(LABEL_WIDTH, 22, title, 15)] + legend(peers, colours, 44)
    top = 58
    for name, ones in panels.items():
        parts += panel(top, name, ones, peers, colours)
        top += PANEL_HEIGHT
    return page(parts, top + 10)
