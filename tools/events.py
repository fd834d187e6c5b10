"""Compares the calls that log with the list of events, for the house rule `events` (tools/check.py)."""

import re
from collections.abc import Iterator

LIST = "lib/base/events.def"

STRING = r'"(?:\\.|[^"\\\n])*"'
ROW = re.compile(r"^EVENT\((\w+),([^,]*),", flags=re.M)
# Comments and strings match too, so that a call inside them is passed over. The groups are the level and the
# event; lib/base/log.c passes them to begin_line for the line that the queue's thread writes.
# The recorder's core cannot log, so it passes recorder_note the event, and whether that is a warning.
CALL = re.compile(
    rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])'|{STRING}"
    r"|\b(?:(?:base|admin_service)_log\(|begin_line\(line,)(?!\s*(?:enum |level, event\)))([^;]*?),([^,;]*)[,)]"
    r"|\brecorder_note\([\w.>-]*context,([^,]*),\s*(\w+)",
    flags=re.S,
)
NOTE_LEVELS = {"true": ["WARN"], "false": ["INFO"]}
# These files pass on the `level` and the `event` of the calls above.
FORWARDERS = ("admin/services/frame/log.c", "admin/services/record/service.c")
# One name, or a choice between two.
EVENT = re.compile(r'\s*(?:[^"?]*\?\s*"(\w+)"\s*:\s*)?"(\w+)"\s*')


def line_of(text: str, match: re.Match[str]) -> int:
    return text.count("\n", 0, match.start()) + 1


def findings(table: str, sources: dict[str, str]) -> Iterator[str]:
    """`table` is the text of LIST, and `sources` has the C files by their paths."""
    declared: dict[tuple[str, str], int] = {}  # Event and level: the line of its row.
    last = ""
    for row in ROW.finditer(table):
        if row[1] <= last:
            yield f"{LIST}:{line_of(table, row)}: {row[1]} after {last}: sort the rows, and give each event one"
        last = row[1]
        declared.update({(row[1], level): line_of(table, row) for level in re.findall(r"\w+", row[2])})
    logged = set()
    for path, text in sources.items():
        for call in CALL.finditer(text) if "_log" in text or "recorder_note" in text else ():
            if call[3] is not None:
                levels, names = NOTE_LEVELS.get(call[4], []), EVENT.fullmatch(call[3])
            elif call[1] is None or (path in FORWARDERS and call.group(1, 2) == ("level", " event")):
                continue
            else:
                levels, names = re.findall(r"\bBASE_LOG_(\w+)", call[1]), EVENT.fullmatch(call[2])
            if not levels or names is None:
                yield f"{path}:{line_of(text, call)}: write the level and the event's name out in the call"
                continue
            for name, level in ((name, level) for name in names.groups() if name for level in levels):
                logged.add((name, level))
                if (name, level) not in declared:
                    yield f"{path}:{line_of(text, call)}: {LIST} has no event {name} with the level {level}"
    for (name, level), line in declared.items():
        if (name, level) not in logged:
            yield f"{LIST}:{line}: no code logs {name} with the level {level}"
