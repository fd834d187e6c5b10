"""Finds events, problems and alerts that no test of real processes waits for, for `tools/check.py awaited`.

The rule reads only the texts of the tests. It cannot tell whether a wait is reached, but it notices a missing one.
"""

import re
from collections.abc import Iterator

EXCEPTIONS = "tests/cluster/inspect/events/uncaused.txt"
WITHOUT_PROCESSES = "tests/cluster/inspect/monitor/rules.py"  # It gives Prometheus made-up numbers.
# A line that only mentions a name: a comment, or a check that something has not happened.
MENTION = re.compile(r"\s*(#|/?\*|//)|.*(![a-z_]+\(|\bnot in\b|\bassert not\b)")

# The list, the pattern of a name in it, the kind, the pattern of a wait for NAME, and an example of one.
PROBLEMS = ("admin/inspect/status/problems.def", r"^PROBLEM\(\w+, (\w+)")
KINDS = [
    ("lib/base/events.def", r"^EVENT\((\w+)", "event", r"\bevent=NAME\b", '"event=NAME"'),
    (*PROBLEMS, "problem", r'_problem\([^()]*"NAME"(?![^()]*false\))', 'wait_problem("NAME")'),
    (*PROBLEMS, "end", r'_problem_ends\([^()]*"NAME"|_problem\("NAME"[^()]*false\)', 'wait_problem_ends("NAME")'),
    ("packaging/alerts.yml", r"- alert: (\w+)", "alert", r'\("NAME", ', 'wait_for(("NAME", instance))'),
]


def findings(tree: dict[str, str]) -> Iterator[str]:
    tests = "\n".join(
        line
        for path, text in tree.items()
        if path.startswith("tests/cluster/") and path.endswith((".c", ".py", ".sh")) and path != WITHOUT_PROCESSES
        for line in text.splitlines()
        if not MENTION.match(line)
    )
    excepted = set(re.findall(r"^(\w+) (\w+) # \w", tree.get(EXCEPTIONS, ""), flags=re.M))
    for path, row, kind, wait, example in KINDS:
        table = tree.get(path, "")
        for found in re.finditer(row, table, flags=re.M):
            name, line = found[1], table.count("\n", 0, found.start()) + 1
            if re.search(wait.replace("NAME", name), tests):
                continue
            if (kind, name) not in excepted:
                yield (
                    f"{path}:{line}: no test under tests/cluster has {example.replace('NAME', name)}; "
                    f"cause it by a real fault, or add `{kind} {name} # why no test can` to {EXCEPTIONS}"
                )
            excepted.discard((kind, name))
    for kind, name in sorted(excepted):
        yield f"{EXCEPTIONS}:1: {kind} {name} is not needed"
