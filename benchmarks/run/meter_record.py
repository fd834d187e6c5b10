"""Reads and writes the checked-in figures of tests/cost/instructions, and compares measured figures with them."""

import zlib
from typing import NamedTuple, Optional

from meter import INSTRUCTIONS, Figures, Measured
from processes import Failure, Refusal

PATH = "tests/cost/instructions/figures.txt"
RISE_MAX, FALL_MAX = 0.03, 0.05
SLACK = 0.002  # A few events in a whole run are no change, however rare they were before.
REASON_WORDS_MIN = 3
RENEW = "./dev bench --instructions --renew 'WHY'"
HEAD = f"# The cost of one operation (README.md). Only this command may change the file: {RENEW}"
ADVICE = f"if these changes are meant, run {RENEW} and commit {PATH}"


class Record(NamedTuple):
    measured: Measured
    reason: str


def number(value: float) -> str:
    return f"{value:.0f}" if value >= 1000 else f"{value:.4f}" if value < 10 else f"{value:.2f}"


def table(figures: Figures) -> str:
    rows = [["workload", *next(iter(figures.values()))]]
    rows += [[name, *map(number, row.values())] for name, row in figures.items()]
    first = max(len(row[0]) for row in rows)
    return "\n".join(
        "  ".join([row[0].ljust(first), *(cell.rjust(len(head)) for cell, head in zip(row[1:], rows[0][1:]))])
        for row in rows
    )


def checksum_line(body: str) -> str:
    return f"checksum: {zlib.crc32(body.encode()):08x}\n"


def text_of(record: Record) -> str:
    platform, figures = record.measured
    body = f"{HEAD}\nplatform: {platform}\nwhy: {record.reason}\n\n{table(figures)}\n\n"
    return body + checksum_line(body)


def read(path: str) -> Record:
    try:
        with open(path, encoding="utf-8", errors="replace") as stream:
            lines = stream.readlines()
    except OSError as error:
        raise Failure(f"{path}: {error.strerror}; {RENEW} writes it") from None
    if not lines or lines[-1] != checksum_line("".join(lines[:-1])):
        raise Failure(f"{path} was edited or merged by hand: restore it with git, and then run {RENEW}")
    platform, reason = (line.partition(": ")[2].strip() for line in lines[1:3])
    heads, *rows = (line.split() for line in lines[4:-2])
    return Record(Measured(platform, {row[0]: dict(zip(heads[1:], map(float, row[1:]))) for row in rows}), reason)


def platform_note(recorded: Measured, measured: Measured) -> str:
    """Returns "" if the instructions can be compared."""
    if recorded.platform == measured.platform:
        return ""
    return (f"Instructions are NOT compared or renewed here: the figures are from {recorded.platform}, and this is"
            f" {measured.platform}. Messages, syncs and RocksDB calls are the same on all platforms.")


def differences(recorded: Measured, measured: Measured) -> list[str]:
    """Describes each figure that demands a renewal."""
    found = [f"{name}: only one side has this workload" for name in sorted({*recorded.figures} ^ {*measured.figures})]
    ignored = INSTRUCTIONS.values() if platform_note(recorded, measured) else ()
    for name, row in measured.figures.items():
        for figure, now in row.items() if name in recorded.figures else ():
            before = recorded.figures[name].get(figure, 0)
            if figure in ignored or abs(now - before) <= SLACK:
                continue
            if now >= before * (1 + RISE_MAX) or now <= before * (1 - FALL_MAX):
                share = f" ({now / before - 1:+.1%})" if before > 0 else ""
                verb = "risen" if now > before else "fallen"
                found.append(f"{name}: {figure} has {verb} from {number(before)} to {number(now)}{share}")
    return found


def checked_reason(words: str, old: Optional[Record]) -> str:
    reason = " ".join(words.split())
    if len(words.split()) < REASON_WORDS_MIN:
        raise Refusal("--renew needs a sentence that says why the figures change, in quotes")
    if old is not None and reason == old.reason:
        raise Refusal(f"--renew: {PATH} has this reason already; say why the figures change this time")
    return reason


def renewed(old: Optional[Record], measured: Measured, reason: str) -> Record:
    """Keeps the instructions of another platform. Replacing them would end their comparison in CI."""
    if old is None or not platform_note(old.measured, measured):
        return Record(measured, reason)
    figures = {
        name: {**row, **{figure: old.measured.figures.get(name, {}).get(figure, 0) for figure in INSTRUCTIONS.values()}}
        for name, row in measured.figures.items()
    }
    return Record(Measured(old.measured.platform, figures), reason)
