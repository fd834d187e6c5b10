#!/usr/bin/python3
"""Tests the program behind ./dev demo, in a pipe and on a terminal. Its argument is the program."""

import os
import pty
import re
import select
import subprocess
import sys
import termios
import unittest

DEMO = sys.argv.pop(1)
PROTOCOLS = ("paxos", "raft", "2pc", "3pc")
PROMPT = "q: quit]"


def demo(*words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([DEMO, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60,
                          check=False)


def steps_of(text: str) -> list[str]:
    return re.findall(r"(?m)^ *\d+ +\d+  \S.*\n(?: {12}.*\n)*", text)


def without_forecasts(text: str) -> str:
    return re.sub(r"(?m)^.*If \S+ dies now.*\n", "", text)


class DemoTest(unittest.TestCase):
    def play(self, *words: str) -> str:
        """Also checks that the output fits 100 columns, and that a sentence explains each step."""
        done = demo(*words)
        self.assertEqual((done.returncode, done.stderr), (0, ""), words)
        self.assertLessEqual(max(map(len, done.stdout.splitlines())), 100, words)
        self.assertNotIn("\033", done.stdout)
        for step in steps_of(without_forecasts(done.stdout)):
            self.assertRegex(step, r"\n {14}[A-Z]", words)
        return done.stdout

    def on_terminal(self, words: list[str], keys: str, **environment: str) -> str:
        """Types a key at each prompt. Returns what stays on the screen."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        mode = termios.tcgetattr(ours)
        said, typed = "", 0
        with subprocess.Popen([DEMO, *words], stdin=theirs, stdout=theirs, env=environment) as program:
            os.close(theirs)
            try:
                while select.select([ours], [], [], 30)[0]:
                    said += os.read(ours, 65536).decode()
                    if said.count(PROMPT) > typed:
                        os.write(ours, keys[typed].encode())
                        typed += 1
                program.kill()
            except OSError:
                pass  # The program has closed the terminal.
            except IndexError:
                program.kill()
        self.assertEqual((program.returncode, typed), (0, len(keys)), said)
        self.assertEqual(termios.tcgetattr(ours), mode)
        return re.sub(r"\[Enter.*?\r +\r", "", said).replace("\r\n", "\n")

    def test_every_protocol_is_played_with_a_kill_at_every_step(self) -> None:
        for protocol in PROTOCOLS:
            plain = self.play(protocol)
            steps = steps_of(without_forecasts(plain))
            self.assertIn("dies now", plain)
            for at in range(1, len(steps) + 1):
                killed = self.play(protocol, "--kill-at", str(at))
                self.assertEqual(steps_of(killed)[:at], steps[:at])
                self.assertIn(" dies\n", steps_of(killed)[at])
                self.assertRegex(killed, r"alice = 70\b.*\n.* took effect .*once\.\n$")
            self.assertIn(f"steps 1 to {len(steps)}", demo(protocol, f"--kill-at={len(steps) + 1}").stderr)

    def test_a_partition_blocks_two_phases_and_splits_three(self) -> None:
        blocked, split = self.play("2pc", "--partition"), self.play("3pc", "--partition")
        self.assertIn("bob = 100 (locked)", blocked)
        self.assertIn("alice = 70 and bob = 130", blocked)
        self.assertIn("alice = 70 and bob = 100", split)
        self.assertIn("The transaction is split", split)

    def test_options_choose_the_run(self) -> None:
        self.assertIn("APPENDED", self.play("3pc", "--all", "--consensus", "raft"))
        self.assertRegex(self.play("2pc", "--shard", "B", "--kill-at", "3"), r"B\d +dies")
        self.assertIn("separates", steps_of(self.play("2pc", "--partition-at", "2"))[2])

    def test_keys_do_what_the_options_do(self) -> None:
        for words, keys, option in (
            (["raft"], "\n\nk\nc", ["--kill-at", "3"]), (["2pc"], "\npc", ["--partition-at", "2"]),
            (["paxos", "--play"], "", []),
        ):
            screen = self.on_terminal(words, keys, NO_COLOR="1")
            self.assertEqual(without_forecasts(screen), without_forecasts(self.play(*words, *option)))

    def test_a_key_ends_the_demo(self) -> None:
        for key in "q\x03\x04":
            self.assertEqual(len(steps_of(self.on_terminal(["paxos"], "\n" + key, NO_COLOR="1"))), 2)

    def test_a_terminal_gets_colours(self) -> None:
        self.assertIn("\033[", self.on_terminal(["2pc"], "c"))

    def test_mistakes_are_refused_with_what_would_be_right(self) -> None:
        for words, advice in (
            ([], "name a protocol"), (["4pc"], "paxos, raft, 2pc or 3pc"), (["raft", "2pc"], "one protocol"),
            (["raft", "--kil-at", "1"], "did you mean --kill-at?"), (["raft", "--kill-at"], "needs a value"),
            (["raft", "--kill-at", "0"], "from 1"), (["raft", "--kill-at", "2x"], "from 1"),
            (["raft", "--partition"], "is for 2pc and 3pc"), (["2pc", "--partition", "--kill-at", "1"], "one fault"),
            (["2pc", "--shard", "C"], "A or B"), (["2pc", "--all=1"], "takes no value"),
        ):
            done = demo(*words)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn(advice, done.stderr)
        self.assertIn("--kill-at STEP", self.play("--help"))


if __name__ == "__main__":
    unittest.main()
