"""./dev bench --instructions: counts what an operation costs the cores (tests/cost/instructions/README.md)."""

import argparse
import json
import os

import meter
import meter_record
import outputs
from filled import Found, say
from meter import Measured
from processes import Refusal

PROGRAM = "bazel-bin/tests/cost/instructions/instructions"
SPREAD_MAX = 0.01


def spread_of(runs: list[Measured]) -> float:
    """Returns the largest difference between two runs in any figure, as a share of the larger value."""
    lists = [[run.figures[name][figure] for run in runs] for name, row in runs[0].figures.items() for figure in row]
    return max(1 - min(values) / max(values) for values in lists if max(values) > 0)


def run_instructions(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the runs agree, and if the checked-in figures hold or were renewed."""
    names, renews = options.instructions.split(","), options.renew is not None
    if renews and names != ["all"]:
        raise Refusal("--renew renews all workloads: name none after --instructions")
    old = None if renews and not os.path.exists(meter_record.PATH) else meter_record.read(meter_record.PATH)
    reason = meter_record.checked_reason(options.renew, old) if renews else ""
    runs = []
    for number in range(1, options.rounds + 1):
        say(f"run {number} of {options.rounds}, under valgrind")
        os.makedirs(f"{folder}/{number}")
        runs.append(meter.measure(PROGRAM, names, f"{folder}/{number}"))
    measured, spread = runs[0], spread_of(runs)
    say(f"\n{meter_record.table(measured.figures)}\n")
    if len(runs) > 1:
        say(f"The runs differ by at most {spread:.4%}; {SPREAD_MAX:.0%} is allowed.")
    found = []
    if old is not None:
        asked = {name: row for name, row in old.measured.figures.items() if "all" in names or name in names}
        found = meter_record.differences(Measured(old.measured.platform, asked), measured)
        if note := meter_record.platform_note(old.measured, measured):
            say(note)
        say("\n".join(found) or f"The figures of {meter_record.PATH} hold.")
    report = {"machine": machine, "platform": measured.platform, "runs": [run.figures for run in runs]}
    texts = {options.json: json.dumps(report, indent=1)}
    if renews and spread <= SPREAD_MAX:
        texts[meter_record.PATH] = meter_record.text_of(meter_record.renewed(old, measured, reason))
    elif found and not renews:
        say(meter_record.ADVICE)
    return outputs.write(texts) and spread <= SPREAD_MAX and (renews or not found)
