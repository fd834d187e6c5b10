#!/usr/bin/python3
"""Each rule of tools/check.py refuses its bad samples and accepts its good ones."""

import importlib.util
import os
import sys
import tempfile
import unittest
from unittest import mock

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../../tools"))
SPEC = importlib.util.spec_from_file_location("check", os.path.join(HERE, "../../../tools/check.py"))
check = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(check)

GUARD = "#ifndef TORC_RING_RING_H\n#define TORC_RING_RING_H\n"
NODE_CORE = {
    "shard/node/core/core.h": "struct node_core {\n    int now_ms, wall_ms;\n    int *peers;\n    int counters;\n};\n"
}
MARK = "FIX" + "ME"
HOME, TMP = "/ro" + "ot/", "/t" + "mp/"


def function(name, calls=""):
    return f"void {name}(void)\n{{\n    {calls};\n}}\n"


def logs(call, *rows):
    return {"a/x.c": call + ";\n", "lib/base/events.def": "".join(f'EVENT({row}, NODE, "")\n' for row in rows)}


def awaits(path, row, test, exception=""):
    return {path: row, "tests/cluster/x.py": test, "tests/cluster/inspect/events/uncaused.txt": exception}


def sides(drivers="", simulator="", exception="", manual="", header="router/router.h", const="", core=""):
    """Returns a tree with the entry point `tell`, and with these calls on each side."""
    tree = dict.fromkeys(check.parity.CORES + check.parity.PARTS, "")
    return tree | {
        header: f"/* Comment. */\nbool tell({const}struct core *core,\n          int what) TORC_MUST_CHECK;\n",
        "router/core.c": function("tell") + function("inner", core),
        "router/driver/host.c": function("turn", drivers),
        "tests/sim/router.c": function("turn", simulator),
        "tests/sim/lockstep/nodes.c": function("turn", "tell()"),
        "tests/unit/router/x_test.c": function("test", "tell()"),
        "tests/sim/one_sided.txt": exception,
        "docs/change/simulator.md": manual,
    }


def released(pages, version="0.2.0", first="## 0.2.0 (not released yet)\n"):
    sections = first + "\n## 0.1.0\n\nReleased as commit `1234567`.\n"
    header = f'#define TORC_VERSION "{version}"\n'
    return {"lib/base/version.h": header, "CHANGELOG.md": sections, **pages}


def at_levels(path, line):
    levels = "#define CLUSTER_LEVEL_OLD 1\n#define CLUSTER_LEVEL_LAST 2\n#define CLUSTER_LEVEL_NEW 3\n"
    return {"lib/base/levels.h": levels, "lib/base/version.h": "TORC_LEVEL_SERVED = CLUSTER_LEVEL_LAST,\n", path: line}


EVENT = ("lib/base/events.def", 'EVENT(up, INFO, NODE, "")')
PROBLEM = ("admin/inspect/status/problems.def", "PROBLEM(SLOW, slow,")
ALERT = ("packaging/alerts.yml", "  - alert: TorcSlow")

# Rule: (good trees, bad trees).
SAMPLES = {
    "packages": (
        [{"a/x.c": "#include <zmq.h>\n#include <stdbool.h>\n",
          "tools/build/packages.txt": "libzmq3-dev # Messages.\n"}],
        [{"a/x.c": "#include <zmq.h>\n", "tools/build/packages.txt": "gcc # Not libzmq3-dev.\n"}],
    ),
    "levels": (
        [
            at_levels("router/x.c", "if (map->feature_level < CLUSTER_LEVEL_NEW)\n"),
            at_levels("router/x.c", "if (map->feature_level == 0 || map->feature_level < TORC_LEVEL_SERVED)\n"),
            at_levels("shard/machine/x.c", "if (level < CLUSTER_LEVEL_OLD)\n"),
        ],
        [
            at_levels("router/x.c", "if (map->feature_level < CLUSTER_LEVEL_OLD)\n"),
            at_levels("admin/x.h", "/* From CLUSTER_LEVEL_LAST on. */\n"),
            at_levels("shard/node/x.c", "if (map->feature_level >= 2)\n"),
            at_levels("tests/golden/x.c", "map.feature_level = CLUSTER_LEVEL_OLD;\n"),
        ],
    ),
    "versions": (
        [
            released({"a.md": "In 0.2.0, `1000000` keys are effaced. `STAGE 533fe271/1`\n```\nPlan 383013ac\n```\n"}),
            released({"benchmarks/README.md": "The figures are from commit `0ec33244`.\n"}),
        ],
        [
            released({"a.md": "Routers from before `57f6818` work.\n"}),
            released({"a.md": "| up to 882a5f2 |\n"}),
            released({"a.md": "Versions before `1234567` fail.\n"}),
            released({"a.md": "The figures are from commit `0ec33244`.\n"}),
            released({"benchmarks/README.md": "Nodes before `0ec33244` are slow.\n"}),
            released({}, version="0.2.1"),
            released({}, first="## 0.2.0\n"),
        ],
    ),
    "words": (
        [
            {"docs/run/a.md": "We recommend a certificate authority. `processors` and `is silent` are code.\n"},
            {"docs/adr/a.md": "A silent node.\n", "tests/x.c": 'f("a silent node");\n'},
            {"a/x.c": '/* It "goes on". */ f("successor", "cpus: processors=%u", "a node ends the handshake");\n'},
        ],
        [
            {"docs/run/a.md": "Mend the network.\n"},
            {"README.md": "It sends 2 MiB a second.\n"},
            {"a/x.c": 'f("the node has been "\n  "silent");\n'},
            {"a/x.c": 'f("the cluster goes\\n"\n  "on");\n'},
            {"a/x.def": 'EVENT(up, "The node ends.")\n'},
        ],
    ),
    "guards": (
        [{"ring/ring.h": f"/* ring */\n{GUARD}int x;\n#endif /* TORC_RING_RING_H */\n"}],
        [
            {"ring/ring.h": "int x;\n"},
            {"ring/ring.h": GUARD.replace("RING_RING", "RING") + "#endif\n"},
            {"ring/ring.h": GUARD.replace("define TORC_RING", "define TORC_RINGS") + "#endif\n"},
            {"ring/ring.h": f"{GUARD}#endif\nint x;\n"},
        ],
    ),
    "parity": (
        [
            sides("tell()", "tell()"),
            sides("tell()", exception="drivers tell # for a log line", const="const "),
            sides("tell()", exception="drivers tell # needs TLS", manual="No run calls `tell`."),
            sides(simulator="tell()", header="router/courier/courier.h", core="tell()"),
        ],
        [
            sides("tell()"),
            sides(simulator="tell()", core="tell()"),
            sides(),
            sides("tell()", '/* tell() */ struct tell x = {.tell = y->tell}; puts("tell()")'),
            sides("tell()", header="router/courier/courier.h", core="tell()"),
            sides(simulator="tell()", header="router/courier/courier.h"),
            sides("tell()", exception="drivers tell", const="const "),
            sides("tell()", exception="simulator tell # for a checker", const="const "),
            sides("tell()", exception="drivers tell # needs TLS"),
            sides("tell()", "tell()", exception="drivers tell # for a log line", const="const "),
            sides(exception="drivers tell # for a log line", const="const "),
            {"tests/sim/one_sided.txt": ""},
        ],
    ),
    "awaited": (
        [
            awaits(*EVENT, 'cluster.wait_logged(1, "event=up node=1")'),
            awaits(*EVENT, "", "event up # takes a year"),
            awaits(*PROBLEM, 'wait_problem("slow", 1)\ncluster_wait_problem_ends(&cluster, "slow");'),
            awaits(*PROBLEM, 'shell_await_problem("slow", 1, true);\nshell_await_problem("slow", 1, false);'),
            awaits(*ALERT, 'prometheus.wait_for(("TorcSlow", "torc"))'),
        ],
        [
            awaits(*EVENT, 'cluster.wait_logged(1, "event=upgrade")'),
            awaits(*EVENT, 'assert "event=up" not in log\nCHECK(!log_says("event=up"));\n# event=up'),
            awaits(*EVENT, "", "event up"),
            awaits(*EVENT, '"event=up"', "event up # takes a year"),
            {**awaits(*EVENT, ""), "tests/unit/x_test.c": '"event=up"'},
            awaits(*PROBLEM, 'wait_problem("slow", 1)'),
            awaits(*PROBLEM, 'shell_await_problem("slow", 1, false);'),
            {**awaits(*ALERT, ""), "tests/cluster/inspect/monitor/rules.py": '("TorcSlow", {})'},
        ],
    ),
    "events": (
        [
            logs('base_log(\n    BASE_LOG_INFO, "up", "a=%d, b", 1)', "up, INFO"),
            logs('base_log(f(x) ? BASE_LOG_INFO : BASE_LOG_WARN, "up", "")', "up, INFO | WARN"),
            logs('base_log(BASE_LOG_INFO, x ? "up" : "down", "")', "down, INFO", "up, INFO"),
            logs('/* base_log(BASE_LOG_INFO, "up", "") */ void base_log(enum level level, char *event, ...)'),
            {"tests/unit/a/x_test.c": 'base_log(BASE_LOG_INFO, "up", "");\n'},
        ],
        [
            logs('base_log(BASE_LOG_INFO, "up", "")'),
            logs('c = \'"\'; base_log(BASE_LOG_INFO, "up", "")'),
            logs('base_log(BASE_LOG_WARN, "up", "")', "up, INFO"),
            logs('base_log(BASE_LOG_INFO, "up", "")', "up, INFO | WARN"),
            logs('base_log(BASE_LOG_INFO, x ? "down" : "up", "")', "up, INFO"),
            logs('base_log(BASE_LOG_INFO, name, "")'),
            logs('base_log(level, event, "")'),
            logs('base_log(BASE_LOG_INFO, "up", "")', "up, INFO", "up, INFO"),
            logs('base_log(BASE_LOG_INFO, x ? "up" : "down", "")', "up, INFO", "down, INFO"),
            logs("", "up, INFO"),
        ],
    ),
    "own-header-first": (
        [{"a/x.c": '#include "a/x.h"\n#include <stdio.h>\n', "a/x.h": ""}, {"a/y.c": "#include <stdio.h>\n"}],
        [{"a/x.c": '#include <stdio.h>\n#include "a/x.h"\n', "a/x.h": ""}, {"a/x.c": "", "a/x.h": ""}],
    ),
    "banned-calls": (
        [
            {"a/x.c": "/* time(NULL) */ cr_assert(1); // rand()\n"},
            {"a/x.c": 'puts("sprintf(");\n'},
            {"a/x.c": "device->time(device); clock.time(); runtime();\n"},
            {"a/x.c": "sleep(1);\n"},
        ],
        [{"a/x.c": f"int y;\nx = {call} (1);\n"} for call in check.BANNED_CALLS]
        + [{"tests/unit/a/x_test.c": f"{call}(1);\n"} for call in check.BANNED_CALLS_IN_TESTS]
        + [{"admin/a/x.c": f"{call}(1);\n"} for call in check.BANNED_CALLS_IN_ADMIN],
    ),
    "roots": ([{"dev": "", ".ci/run": "", "shard/store/x.c": ""}], [{"store/x.c": ""}]),
    "cycles": (
        [
            {"a/x.c": function("a_x", "b_y()"), "b/y.c": function("b_y", "struct a_x z; /* a_x() */")},
            {"a/x.c": function("a_x", "b_y()"), "b/y.c": "static " + function("a_x") + function("b_y", "a_x()")},
            {"a/x.c": function("f_x", "f_y()"), "a/y.c": function("f_y", "f_x()"), "tools/cycles.txt": "a/x.c\na/y.c"},
            {"a/a.h": "", "a/a.c": '#include "a/b/b.h"\n', "a/b/b.h": '#include "a/a.h"\n'},
        ],
        [
            {"a/x.h": '#include "b/y.h"\n', "b/y.h": "", "b/z.c": '#include "a/x.h"\n'},
            {"a/x.c": function("a_x", "b_y()"), "b/y.c": function("b_y", "c_z()"), "c/z.c": function("c_z", "f(a_x)")},
            {"a/a.c": function("a_a", "a_b()"), "a/b/b.c": function("a_b", "a_a()")},
            {"a/x.c": function("a_x", "a_y()"), "a/y.c": function("a_y", "a_x()")},
            # Neither the root folders nor the innermost folders show this cycle of a/b and a/c.
            {"a/b/d/x.h": '#include "a/c/y.h"\n', "a/c/y.h": '#include "a/b/e/z.h"\n', "a/b/e/z.h": ""},
        ],
    ),
    "switches": (
        [{"a/x.c": "TORC_MUTANT(A)", "a/y.c": "/* TORC_MUTANT(A) */", "tests/sim/planted/switches.bzl": '"a/x.c",'}],
        [
            {"a/x.c": "PAXOS_MUTANT(A)"},
            {"a/x.h": "static inline bool is_late(void)\n{\n    return TORC_MUTANT(A);\n}\n", "a/y.c": "is_late()"},
            {"a/x.c": "", "tests/sim/planted/switches.bzl": '"a/x.c",'},
        ],
    ),
    "planted-bugs": (
        [
            {"a/x.c": function("f", statement)}
            for statement in (
                "if (is_old(x) && !TORC_MUTANT(A)) return",
                "if (!TORC_MUTANT(A)) { sync(); }",
                "if (full() || PAXOS_MUTANT(A)) refuse(); else take()",
                "if (x->n > 0 && (is_old(x) || TORC_MUTANT(A) || TORC_MUTANT(B))) return",
                "if (x && !(TORC_MUTANT(A) || TORC_MUTANT(B))) return",
                "x = a > b && !TORC_MUTANT(A) ? a : b",
                "for (i = 0; next(&i) && !TORC_MUTANT(A);) n++",
                "return f(x, y /* a comment */ || TORC_MUTANT(A))",
                "/* if (TORC_MUTANT(A)) x = 0; */",
            )
        ]
        + [{"tests/sim/planted/x.c": function("f", "if (TORC_MUTANT(A)) x = 0")}],
        [
            {"a/x.c": function("f", statement)}
            for statement in (
                "if (TORC_MUTANT(A)) return",
                "if (x > 0 &&\n PAXOS_MUTANT(A)) x = 0",
                "if (TORC_MUTANT(A) || (TORC_MUTANT(B) && x)) x = 0",
                "if (!TORC_MUTANT(A)) { sync(); } else x = 0",
                "if (x || !TORC_MUTANT(A)) sync(); else x = 0",
                "while (TORC_MUTANT(A) && x) x--",
                "send(TORC_MUTANT(A) ? 0 : x)",
                "x = y + (TORC_MUTANT(A) ? 1 : 0)",
                "x = y + TORC_MUTANT(A)",
                "bool forgets = TORC_MUTANT(A)",
                "if (x || (TORC_MUTANT(A) && is_old(x))) return",
                "if (full() || (PAXOS_MUTANT(A) && x->n % 3 == 0)) refuse()",
                "return x && !(y && TORC_MUTANT(A))",
                "if (!TORC_MUTANT(A) || slot % 2 == 0) store()",
                "if (x && (is_new || !TORC_MUTANT(A))) store()",
                "return is_start(key) || (!TORC_MUTANT(B) && y) || (TORC_MUTANT(A) && key[0] == 1)",
            )
        ],
    ),
    "request-states": (
        [{"router/courier/state.h": "request->state = A;", "router/courier/x.c": "x = request->state == A;"}],
        [{"router/courier/x.c": line} for line in ("request->state = A;", "router_request_list_remove(a, b);")],
    ),
    "node-core": (
        [
            {**NODE_CORE, "shard/node/core/x.c": "node->now_ms = 1;"},
            {**NODE_CORE, "shard/node/a/x.c": "node->counters.sent++; x = node->now_ms == 1; repair->now_ms = 1;"},
        ],
        [
            {**NODE_CORE, "shard/node/a/x.c": statement}
            for statement in ("node->now_ms = 1;", "node->core.wall_ms += 1;", "core->peers[i + 1].count++;")
        ],
    ),
    "protobuf": (
        [{"admin/client/x.c": "Torc__Wire__Place place;", "shard/x.c": "Torc__Wire__Place place;"}],
        [
            {"admin/change/x.c": line}
            for line in ("Torc__Wire__Place place;", "ProtobufCBinaryData data;", '#include "admin/client/messages.h"')
        ],
    ),
    "sentences": (
        [{"admin/x.c": 'if (strcmp(a, "file") == 0) puts("a local file");', "shard/x.c": 'strstr(a, "No space");'}],
        [{"admin/x.c": 'strstr(a,\n"too large");'}, {"admin/x.c": 'base_starts_with(a, "a replica of");'}],
    ),
    "batch-states": (
        [
            {"router/transaction/phase.c": "batch->phase = phase;"},
            {"router/transaction/state/batch.c": "batch->failure.type = 0;"},
            {"router/transaction/run/x.c": "x = batch->phase == y; catalog->failure = z;", "a/x.c": "a->phase = 1;"},
        ],
        [
            {"router/transaction/run/x.c": "at->batch->phase = y;"},
            {"router/transaction/phase.c": "batch->failure.type = 0;"},
        ],
    ),
    "markers": (
        [{"a/x.c": "mkdtemp(name.XXXXXX)\n"}],
        [{"README.md": f"{MARK}: later\n"}, {"a/x.c": "/* TO" + "DO(me) */\n"}],
    ),
    "length": ([{"a/x.c": "\n" * 1000}, {"tests/golden/x.txt": "\n" * 9999}], [{"a/x.c": "\n" * 1001}]),
    "whitespace": ([{"a/x.c": "int x;\n"}, {"a/x.c": ""}], [{"a/x.c": "int x; \n"}, {"README.md": "no end"}]),
    "dead-files": (
        [
            {"a/BUILD": 'srcs = ["x.c"]', "a/x.c": ""},
            {"a/BUILD": 'srcs = ["b/x.c"]', "a/b/x.c": ""},
            {"a/BUILD": 'torc_unit_test(name = "x_test")', "a/x_test.c": ""},
            {"a/BUILD": 'glob(["*.h"])', "a/x.h": ""},
        ],
        [{"a/BUILD": 'srcs = ["y.c"]', "a/x.c": ""}, {"a/x.h": ""}, {"a/BUILD": 'name = "x"', "a/x.c": ""}],
    ),
    "machine-paths": (
        [{"README.md": "see docs/home/x and https://host/home/x\n"}, {"README.md": f"mkdir {TMP}torc\n"}],
        [{"README.md": f"cd {HOME}torc\n"}, {"a/x.c": f'open("{TMP}x");\n'}],
    ),
    "unit-tests": (
        [
            {"a/x.c": "", "a/x.h": "", "tests/unit/a/x_test.c": ""},
            {"a/main.c": ""},
            {"tests/lib/x.c": "", "tests/lib/x.h": ""},
        ],
        [{"a/x.c": "", "a/x.h": ""}],
    ),
    "links": (
        [
            {"docs/a.md": "[b](b.md) [c](../ring/) [d](https://host/x#y)\n", "docs/b.md": "", "ring/ring.c": ""},
            {"docs/a.md": "# The `top`: 1\n[top](#the-top-1)\n"},
            {"docs/a.md": "[b](b.md#part)\n", "docs/b.md": "## Part\n"},
        ],
        [
            {"docs/a.md": "[b](b.md)\n"},
            {"docs/a.md": "[b](docs/a.md)\n"},
            {"docs/a.md": "[top](#top)\n"},
            {"docs/a.md": "[b](b.md#part)\n", "docs/b.md": "```\n# Part\n```\n"},
        ],
    ),
    "references": (
        [
            {"a/x.c": "/* docs/b.md, docs/adr/0001 */\n", "docs/b.md": "", "docs/adr/0001-log.md": ""},
            {"a/x.c": '/* See (docs/b.md, "Some\n * part"). */\n', "docs/b.md": "# Some part\n"},
            {"a/x.sh": "# $root/docs/man, https://host/docs/x.md\n"},
            {"a/x.c": "/* DESIGN section 5 */ // YAML 1.2, KILL 1.2.3.4\n", "docs/DESIGN.md": ""},
        ],
        [
            {"a/x.c": "/* docs/b.md */\n"},
            {"a/x.c": '/* docs/b.md, "Part" */\n', "docs/b.md": ""},
            {"README.md": "`docs/adr/0002`\n", "docs/adr/0001-log.md": ""},
            {"a/x.c": "/* See DESIGN\n * section 5. */\n"},
            {"a/x.c": "// TOPOLOGY 2.3\n"},
            {"README.md": "See DESIGN.md.\n"},
        ],
    ),
    "named-tests": (
        [
            {"docs/a.md": "`ring: it_wraps`\n", "tests/x.c": "Test(ring, it_wraps)\n"},
            {"docs/a.md": "`rule_1_holds`\n", "tests/x.c": "RULE(rule_1_holds, X)\n"},
            {"docs/a.md": "`insecure: true`, `ring: ...`\n"},
        ],
        [
            {"docs/a.md": "`ring: it_wraps`\n", "tests/x.c": "Test(token, it_wraps)\n"},
            {"docs/a.md": "`rule_1_holds`\n"},
        ],
    ),
    "tables": (
        [
            {"a.md": "| a | b |\n|---|---|\n| `x | y` | c \\| d |\n\n| a |\n|---|\n"},
            {"a.md": "```\n| a |\n| a | b |\n```\n"},
        ],
        [{"a.md": "| a | b |\n|---|---|\n| a | b | c |\n"}, {"a.md": "| a | b |\n|---|---|\n| a |\n"}],
    ),
    "openings": (
        [
            {"a/x.c": '/* Size of the map. Who reads it locks it. */ puts("%u of "\n     "what is left");\n'},
            {"a/x.c": "/* Offset of it */ int of_map; // Whole\nTest(map, tells_what_is_missing)\n"},
            {"a/x.sh": 'echo "# What"\n# Prints what is left.\n', "README.md": "# What it is\n"},
            {"a/x.py": 'def f():\n    """Returns what is left."""\n'},
        ],
        [
            {"a/x.h": "int size; /* Of the map. */\n"},
            {"a/x.h": "/*\n * What the disk holds.\n */\n"},
            {"a/x.proto": "uint32 id = 1;  // One that nobody has.\n"},
            {"a/x.c": 'fail(1,\n     "what was written is lost");\n'},
            {"a/x.c": 'return "Nobody answers";\n'},
            {"tests/x.c": "Test(map, what_is_old_is_refused)\n"},
            {"a/x.sh": "x=1 # Those of the map.\n"},
            {"a/x.py": 'def f():\n    """What is left."""\n'},
        ],
    ),
    "clang-format": ([{"good.c": "int x;\n"}], [{"bad.c": "int   x ;\n"}]),
    "flake8": ([{"good.py": "import os\n\nprint(os.name)\n"}], [{"bad.py": "import os\n"}]),
    "mypy": (
        [{"good.py": "def double(x: int) -> int:\n    return 2 * x\n"}],
        [{"bad.py": "def double(x):\n    return 2 * x\n"}, {"bad.py": 'x: int = "one"\n'}],
    ),
    "shellcheck": ([{"good.sh": "#!/bin/bash\necho hello\n"}], [{"bad.sh": "#!/bin/bash\ncat $1\n"}]),
    "eslint": (
        [{"good.js": 'document.body.textContent = "<b>";\n'}],
        [{"bad.js": 'document.body.innerHTML = "<b>";\n'}],
    ),
    "tsc": ([{"good.js": "export const x = Math.abs(1);\n"}], [{"bad.js": 'export const x = Math.abs("1");\n'}]),
}
NEED_FILES = ("clang-format", "eslint", "flake8", "mypy", "shellcheck", "tsc")


class CheckTest(unittest.TestCase):
    def findings(self, name, tree):
        if name not in NEED_FILES:
            return list(check.RULES[name](tree))
        before = os.getcwd()
        with tempfile.TemporaryDirectory() as folder:
            for path, text in tree.items():
                with open(os.path.join(folder, path), "w", encoding="utf-8") as stream:
                    stream.write(text)
            os.chdir(folder)
            try:
                found = check.RULES[name](tree)
            finally:
                os.chdir(before)
        return list(found)

    def test_every_rule_has_samples(self):
        self.assertEqual(set(check.RULES), set(SAMPLES))

    def test_a_linter_that_is_missing_fails(self):
        with mock.patch.dict(os.environ, PATH=""):
            for name in NEED_FILES:
                self.assertIn("is not installed", self.findings(name, {})[0])

    def test_an_exception_hides_its_finding_and_no_other(self):
        tree = {"a/x.c": "rand();\n", "a/y.c": "rand();\n"}
        found = check.findings_of("banned-calls", tree, {("banned-calls", "a/x.c"), ("markers", "a/y.c")})
        self.assertEqual([one.partition(":")[0] for one in found], ["a/y.c"])

    def test_an_exception_without_effect_is_a_finding(self):
        self.assertEqual(len(check.findings_of("banned-calls", {}, {("banned-calls", "a/x.c")})), 1)

    def test_an_exception_needs_a_reason(self):
        self.assertEqual(check.read_allowed("# note\nlength a/x.c # generated\n"), {("length", "a/x.c")})
        for line in ("length a/x.c", "length a/x.c #", "length # why"):
            with self.assertRaises(SystemExit):
                check.read_allowed(line)


def add_rule_test(name, good, bad):
    def run(self):
        for tree in good:
            self.assertEqual(self.findings(name, tree), [], tree)
        for tree in bad:
            self.assertNotEqual(self.findings(name, tree), [], tree)

    setattr(CheckTest, "test_" + name.replace("-", "_"), run)


for rule, (good_trees, bad_trees) in SAMPLES.items():
    add_rule_test(rule, good_trees, bad_trees)

if __name__ == "__main__":
    unittest.main()
