#!/usr/bin/python3
"""Tests the pure parts of ./dev trial: its schedule, each check with a record that must fail, and its command line."""

import contextlib
import io
import math
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from tests.cluster.lib.workload import ACCOUNTS, BALANCE  # noqa: E402
from tests.trial import ROOT, bounds, checks, faults, main, programs, schedule, work, zones  # noqa: E402
from tests.trial.record import (Audit, Began, Calm, Catalog, Cutover, Ended, Exit, Keys, Operation,  # noqa: E402
                                Outage, Record, Recovery, Session, Stall, Status, StepDone, Subscription, Transaction,
                                Trouble, Usage, Writer, Writes, ZoneLoss)

PAUSES = {bounds.NO_FAULT: 0.1, bounds.KILLED: 0.4, bounds.SWITCH: 3}


def keys(*transfers):
    """The bank after these transfers, each of 5 from the first account to the second."""
    balances = [BALANCE - 5 * len(transfers), BALANCE + 5 * len(transfers)] + [BALANCE] * (len(ACCOUNTS) - 2)
    return {"queue": [], "finished": [], "bodies": {}, "transfers": transfers, "balances": balances}


def usage(measure, value_at):
    return [Usage(200 + at, "node", {measure: value_at(at)}) for at in range(0, 200, 5)]


def status(at, health):
    return Status(at, at + 0.1, "east", True, health, {})


def subscriber(*messages, began=29, ended=60, is_lost=False):
    return Subscription(began, ended, 1, is_lost, [(message, 33) for message in messages])


GOOD = [
    Began(1, "./dev trial", "torc"),
    Writes([("transfer", name, sent, acknowledged, (*ACCOUNTS[:2], 5))
            for name, sent, acknowledged in [("first", 2, 3), ("second", 6, 7), ("unanswered", 8, math.inf)]]),
    Keys(50, keys("first"), 5), Keys(400, keys("first", "second"), None),
    Catalog(1, "written", [1, 2]), Catalog(2, "read", [1, 2]), Catalog(3, "restored", [1, 2]),
    Transaction(1, 2, ["a", "b"], {"a": 1, "b": 1}), Audit(3, BALANCE * len(ACCOUNTS)),
    Transaction(3, 4, [], {}, 0), Subscription(2, 5, 1, False, [(0, 4)]),
    StepDone(10, 20, "kill", "a kill"), Exit(10, "node", -9, -9), Recovery(20, 23), status(22, "healthy"),
    Operation(10, 11.3, "write", 1, ["CONNECTION closed"]),
    Cutover(9, 12, "switch", ["a shard has no leader"], []),
    ZoneLoss(110, 130, 1, [2]), *(Operation(120, 120.1, kind, 2, []) for kind in checks.PROBES),
    Calm(200, 400), Usage(5, "east", {"lag of the history, s": 1}),
    *(one._replace(owner="router") for one in usage("descriptors", lambda _: 9)), Ended(401),
]


class Schedule(unittest.TestCase):
    def test_a_seed_gives_one_schedule(self):
        self.assertEqual(schedule.draw(1, 40), schedule.draw(1, 40))
        self.assertNotEqual(schedule.draw(1, 40), schedule.draw(2, 40))
        short = schedule.draw(1, 7.5)
        self.assertEqual(short, schedule.draw(1, 40)[:len(short)])
        self.assertEqual([step[:4] for steps in short[1:] for step in steps], [
            ("partition", 2, 3, 24), ("hang", 1, 2, 12), ("kill", 2, 3, 21), ("finish", 1, 2, 45),
            ("freeze", 1, 2, 23)])

    def test_two_zones_stay_untouched(self):
        """The lists are independent of the schedule's own table: a new kind counts as a fault of its zone."""
        harmless = {"bulk", "undelete", "restore", "services", "grow", "shrink", "cancel", "switch"}
        harmless.add("finish")  # Its restarts are over before the fault of its round begins.
        for seed in range(100):
            for steps in schedule.draw(seed, 40):
                primary, standby = [], []
                for step in (one for one in steps if one.kind not in harmless):
                    zone = step.kind if step.kind in ("restart", "rotate", "upgrade") else step.zone
                    primary += [zone] * (step.kind != "standby")
                    standby += [zone] * (step.kind in ("standby", "upgrade"))
                self.assertLessEqual(max(len(set(primary)), len(set(standby))), 1, steps)

    def test_a_default_run_has_every_step_and_pairs(self):
        self.assertEqual({*faults.ALL, *work.ALL, *zones.ALL}, set(schedule.KINDS))
        for seed in range(30):
            rounds = schedule.draw(seed, main.MINUTES)
            self.assertEqual({step.kind for steps in rounds for step in steps}, set(schedule.KINDS) - {"sabotage"})
            self.assertEqual({len(steps) for steps in rounds[1:]}, {1, 2})

    def test_a_default_run_has_faults_during_the_upgrade_and_during_a_switch(self):
        for seed in range(30):
            rounds = [[step.kind for step in steps] for steps in schedule.draw(seed, main.MINUTES)]
            self.assertEqual([names[0] for names in rounds].index("finish"), 4)
            for name in "finish", "switch":
                self.assertTrue(any(names[0] == name and names[-1] in faults.ALL for names in rounds), (seed, name))

    def test_chosen_steps_keep_the_rules(self):
        rounds = schedule.parse(1, "kill+grow,shrink")
        self.assertEqual([[step.kind for step in steps] for steps in rounds], [["grow", "kill"], ["shrink"]])
        for text in "kill+restart", "kill+slow+clock", "grow,grow", "grow,switch,shrink", "kill,upgrade", "kil", "", \
                "swap+kill", "grow,repair", "upgrade,kill", "finish", "upgrade,grow,finish", "upgrade+kill,finish":
            with self.subTest(text), self.assertRaises(ValueError):
                schedule.parse(1, text)


class Checks(unittest.TestCase):
    def expect(self, failed, *entries):
        verdicts = checks.judge(Record([*GOOD, *entries]), PAUSES)
        self.assertEqual(" ".join(one.name for one in verdicts if one.word != "passed"), failed, verdicts)

    def test_lost_writes(self):
        self.expect("", Keys(400, keys("first", "second", "unanswered"), None))
        self.expect("writes", Keys(400, keys("first"), None))
        self.expect("writes", Keys(400, keys("first", "second") | {"balances": keys()["balances"]}, None))
        self.expect("writes", Writes([("push", "job", 9, 10, ())]))
        self.expect("writes", Catalog(9, "read", [1, 3]))

    def test_sessions(self):
        for failed, at, value in ("", 17, None), ("", 24, "s"), ("writes", 15, None), ("writes", 26, "s"):
            self.expect(failed, Session(at, at, "s", 20, 21, value))
        self.expect("writes", Session(9, 9, "s", 20, 21, "other"))

    def test_restores(self):
        self.expect("restores", Keys(50, keys(), 5))
        self.expect("restores", Keys(50, keys("first", "second"), 5))
        self.expect("restores", Catalog(9, "restored", [1, 0]))

    def test_a_stale_or_torn_read(self):
        self.expect("", Transaction(1.5, 4, [], {"a": 0, "b": 0}))
        self.expect("order", Transaction(3, 4, [], {"a": 0}))
        self.expect("order", Transaction(1.5, 4, [], {"a": 1, "b": 0}))
        self.expect("order", Audit(5, 1))

    def test_a_write_skew(self):
        first = Transaction(3, 4, ["a"], {"a": 2, "b": 1})
        self.expect("", first, Transaction(3, 4, ["b"], {"a": 2, "b": 2}))
        self.expect("order", first, Transaction(3, 4, ["b"], {"a": 1, "b": 2}))

    def test_an_increment_is_applied_once(self):
        unanswered = Transaction(3, math.inf, ["a"], {})
        self.expect("", unanswered, Transaction(4, 5, [], {"a": 1}), Transaction(6, 7, [], {"a": 2}))
        self.expect("order", unanswered, Transaction(4, 5, [], {"a": 2}), Transaction(6, 7, [], {"a": 1}))
        self.expect("order", unanswered, Transaction(4, 5, [], {"a": 3}))
        self.expect("order", unanswered, Transaction(2.1, 2.2, [], {"a": 2}))
        self.expect("order", Transaction(1, 2, ["a"], {"a": 1}))

    def test_a_pipeline_keeps_its_order(self):
        first, second = (Transaction(3, 4, [key], {key: 2}, pipeline=7) for key in "ab")
        overtaken = Transaction(3, 4, [], {"a": 1, "b": 2})
        self.expect("", first, second, Transaction(3, 4, [], {"a": 2, "b": 1}))
        self.expect("order", first, second, overtaken)
        self.expect("", first, second._replace(pipeline=8), overtaken)
        self.expect("", first._replace(ended=math.inf, values={}), second, overtaken)
        self.expect("order", first, Transaction(3, 4, [], {"a": 1}, pipeline=7))

    def test_a_read_after_a_message_sees_its_commit(self):
        commit = Transaction(30, 36, ["a"], {"a": 2}, 1)
        pipeline = commit._replace(message=None, pipeline=7), Transaction(30, 36, [], {}, 1, 7)
        for sent in [commit], pipeline:
            self.expect("", *sent, subscriber(1), Transaction(32, 35, [], {"a": 1}))
            self.expect("order", *sent, subscriber(1), Transaction(34, 35, [], {"a": 1}))

    def test_subscribers_agree_on_one_order(self):
        sent = Transaction(30, 32, [], {}, 1), Transaction(30, math.inf, [], {}, 2)
        self.expect("", *sent, subscriber(2, 1), subscriber(2, 1))
        self.expect("messages", *sent, subscriber(1, 2), subscriber(2, 1))

    def test_messages_follow_replies_and_commits(self):
        for first, second in ((Transaction(30, 31, [], {}, 1), Transaction(31.5, 32, [], {}, 2)),
                              (Transaction(30, 32, ["a"], {"a": 2}, 1), Transaction(30, 32, ["a"], {"a": 3}, 2)),
                              (Transaction(30, 32, [], {"a": 1}, 1), Transaction(30, 32, ["a"], {"a": 2}, 2))):
            self.expect("", first, second, subscriber(1, 2))
            self.expect("messages", first, second, subscriber(2, 1))

    def test_a_message_arrives_at_most_once(self):
        self.expect("messages", Transaction(30, 32, [], {}, 1), subscriber(1, 1))
        self.expect("messages", subscriber(1))

    def test_a_subscriber_gets_every_message_or_is_closed(self):
        answered, unanswered = Transaction(30, 32, [], {}, 1), Transaction(30, math.inf, [], {}, 1)
        self.expect("messages", answered, subscriber())
        self.expect("", answered, subscriber(began=31))
        self.expect("", unanswered, subscriber())
        self.expect("messages", unanswered, subscriber(), subscriber(1))
        fault = StepDone(30, 40, "kill", "a kill"), Recovery(40, 42), status(41, "healthy")
        self.expect("", answered, *fault, subscriber(ended=46, is_lost=True))
        self.expect("messages", answered, *fault, subscriber(ended=48))

    def test_only_a_fault_closes_a_subscriber(self):
        self.expect("", subscriber(began=9, ended=12, is_lost=True))
        self.expect("messages", subscriber(is_lost=True))
        self.expect("messages", subscriber(is_lost=True), StepDone(50, 70, "grow", "a machine joins"))

    def test_the_order_of_messages_counts_from_the_upgrade_on(self):
        upgrade = StepDone(29, 40, "upgrade", "an upgrade"), Recovery(40, 42), status(41, "healthy")
        self.expect("", Transaction(30, 32, [], {}, 1), subscriber(), *upgrade, Transaction(61, 62, [], {}, 2),
                    Subscription(60, 70, 1, False, [(2, 62)]))
        self.expect("messages", Transaction(43, 44, [], {}, 1), subscriber(), *upgrade)

    def test_exits(self):
        self.expect("exits", Exit(5, "node", 0, None))
        self.expect("exits", Exit(5, "node", -6, 0))

    def test_pauses(self):
        self.expect("pauses", Operation(10, 11.5, "write", 1, []))
        self.expect("pauses", Operation(30, 31.3, "write", 1, []), Stall(30, 31.3))
        self.expect("pauses", Operation(30, 37, "transfer", 1, [], False))
        self.expect("pauses", Operation(30, 30.1, "transfer", 1, ["WRONGPASS"]))

    def test_a_switch_has_a_bound(self):
        switch = StepDone(30, 40, "switch", "a switch")
        self.expect("", switch, Operation(30, 33.9, "read", 1, []))
        self.expect("pauses", switch, Operation(30, 34.1, "read", 1, []))

    def test_an_outage_covers_only_its_clients_and_its_time(self):
        read = Operation(30, 38, "read", 1, [])
        self.expect("", read, Outage(30.5, 37.5, 1, False))
        for outage in (30, 38, 2, False), (30, 38, None, True), (30, 36, None, False), (32, 38, None, False):
            self.expect("pauses", read, Outage(*outage))

    def test_status(self):
        failing = Operation(30, 50, "write", 1, []), Outage(30, 50, None, True)
        self.expect("", *failing, status(39, "healthy"), status(41, "unavailable"), status(51, "healthy"))
        self.expect("status", *failing, status(41, "healthy"))
        resting = Operation(30, 50, "write", 1, [], last_error=45), failing[1]
        self.expect("", *resting, status(46, "healthy"))
        self.expect("status", *resting, status(41, "healthy"))
        self.expect("status", Recovery(60, 107), status(100, "degraded"), status(106, "healthy"))

    def test_the_loss_of_a_zone(self):
        self.expect("", status(110.5, "unavailable"), status(120, "degraded"))
        self.expect("zones", status(120, "unavailable"))
        self.expect("zones", ZoneLoss(140, 160, 1, [2]), Operation(150, 150.1, "read", 2, []))
        missed = Record([ZoneLoss(140, 160, 1, [])])
        self.assertEqual(checks.check_zones(missed, PAUSES).word, "not judged")

    def test_a_cutover(self):
        self.expect("", Cutover(30, 32, "switch", [], []))
        self.expect("cutovers", Cutover(30, 32, "switch", [], [2]))
        self.expect("cutovers", Cutover(30, 32, "finish", ["a node does not answer"], []))
        missed = Record([Cutover(8, 9, "switch", [], []), StepDone(10, 20, "kill", "a kill")])
        self.assertEqual(checks.check_cutovers(missed).word, "not judged")

    def test_an_old_point(self):
        def lag(at, seconds, part="history"):
            return Usage(at, "east", {f"lag of the {part}, s": seconds})

        self.expect("", lag(50, 7.9), lag(50, 12.9, "standby"))
        self.expect("history", lag(50, 8.1))
        self.expect("history", lag(50, 13.1, "standby"))
        self.expect("history", lag(50, 8.1), StepDone(40, 60, "bulk", "a bulk load"))
        self.expect("", lag(22, 12), lag(30, 20))
        self.expect("history", lag(32, 22))

    def test_growth(self):
        for measure, (_, amount) in bounds.GROWTH.items():
            lag = "history " * (measure in bounds.LAG_SECONDS)  # These values exceed its bounds too.
            self.expect(f"{lag}growth", *usage(measure, lambda at: amount * at / 50))
            self.expect(lag.strip(), *usage(measure, lambda at: amount * (at % 25)))
            self.expect(lag.strip(), *usage(measure, lambda at: amount * 9 * (at > 150)))
        self.expect("growth", Usage(5, "node", {"memory, MiB": 513, "budget, MiB": 512}))

    def test_a_failed_or_unfinished_run(self):
        self.expect("steps", Trouble(5, "grow has failed"))
        interrupted = Record([Recovery(0, 1), Operation(2, 9, "write", 1, [])])
        self.assertEqual([one.word for one in checks.judge(interrupted, PAUSES)], ["not judged"] * 11 + ["FAILED"])

    def test_the_manual_has_the_bounds_and_the_old_version(self):
        self.assertLessEqual(set(bounds.ROWS), set(schedule.KINDS))
        for kind in schedule.KINDS:  # etcd's column has pauses of 19 s.
            self.assertLess(bounds.pause_seconds(bounds.read_pauses(), [kind]), bounds.NOTICE_SECONDS)
        releases = re.findall(r"^## (\S+)\n\nReleased as commit `(\w+)`", (ROOT / "CHANGELOG.md").read_text(), re.M)
        self.assertEqual(releases[0], (programs.OLD_VERSION, programs.OLD_COMMIT))


class CommandLine(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(contextlib.redirect_stderr(self.output))

    def test_a_kept_record_is_judged_again(self):
        writer = Writer(self.folder / "record.jsonl")
        with writer.file:
            for entry in GOOD:
                writer.add(entry)
            self.assertEqual(main.main(["--judge", str(self.folder)]), 0)
            writer.add(Trouble(5, "<grow>"))
            writer.file.write('["Operation", 1')
        self.assertEqual(main.main(["--judge", str(self.folder)]), 1)
        page = (self.folder / "index.html").read_text()
        picture = ElementTree.fromstring(page[page.index("<svg"):page.index("</svg>")] + "</svg>")
        self.assertLessEqual({"a kill", "<grow>", "FAILED: steps"}, set(picture.itertext()))

    def test_help_lists_the_steps(self):
        self.assertIn("\n  partition ", subprocess.check_output([ROOT / "dev", "trial", "--help"], text=True))

    def test_wrong_folders_are_refused(self):
        (self.folder / "mine").touch()
        for option, text in ("--dir", "is not empty"), ("--new", "has no program"):
            self.assertEqual(main.main([option, str(self.folder)]), 2)
            self.assertIn(text, self.output.getvalue())


if __name__ == "__main__":
    unittest.main()
