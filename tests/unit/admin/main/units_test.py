#!/usr/bin/python3
"""Every option of torc-admin and torc-setup that is a duration, a size or a rate takes units.

The test finds the options in --help. A command reads its options in order, so a final --help shows whether the
command takes a value, and keeps the command from running.
"""

import re
import subprocess
import unittest

ADMIN, SETUP = "admin/torc-admin", "admin/torc-setup"
# An option takes at least one of the samples, whatever its range is.
SAMPLES = {"DURATION": ["0.5m", "1w1d"], "SIZE": ["0.5GiB", "4MB", "4kB"], "RATE": ["20MiB/s"]}
# Only these options may take nothing but a bare number. Never add one that measures time or bytes.
COUNTS = {
    "--accept-recovery", "--cluster-port", "--count", "--cpus", "--database", "--depth", "--into", "--keep", "--limit",
    "--nodes", "--point", "--port", "--replicas", "--resp-port", "--routers", "--sample", "--shards", "--tolerance",
    "--vnodes", "--zones",
}


def ask(*words):
    return subprocess.run([*words, "--help"], capture_output=True, text=True, stdin=subprocess.DEVNULL, env={})


def all_options():
    """Yields each option that has a value once, even if several commands share the option."""
    seen = set()
    for program in ADMIN, SETUP:
        listing = ask(ADMIN, "help", "--all") if program == ADMIN else ask(program)
        lists = "".join(re.findall(r"^Commands.*\n((?:  .*\n)+)", listing.stdout, re.M))
        for words in [""] + re.findall(r"^  (\S+(?: \S+)?)  ", lists, re.M):
            command = [program, *words.split()]
            for option in re.findall(r"^  (--\S+) ([A-Z]\S*) +(.*)", ask(*command).stdout, re.M):
                if (program, option) not in seen:
                    seen.add((program, option))
                    yield command, option[0], option[1]


class Units(unittest.TestCase):
    def test_only_counts_take_no_unit(self):
        counts, amounts = set(), set()
        for command, name, value in all_options():
            with self.subTest(command=command, option=name):
                self.assertNotRegex(value, r"^(MS|SECONDS|MINUTES|HOURS|DAYS|BYTES|[KMG]I?B)$")
                if value in SAMPLES:
                    amounts.add(name)
                    self.assertTrue(any(ask(*command, name, text).returncode == 0 for text in SAMPLES[value]))
                    continue
                error = ask(*command, name, "x").stderr
                self.assertNotRegex(error, "a duration|a size", "call the value DURATION, SIZE or RATE")
                if "'x'; it must be a whole number" in error:
                    counts.add(name)
        self.assertEqual(counts, COUNTS)
        self.assertLessEqual({"--timeout", "--memory", "--throttle"}, amounts)

    def test_bare_numbers_keep_their_units(self):
        """The largest number that an option takes shows which unit the number has."""
        for words, most in [
            ("init --timeout", 3600), ("init --lease", 60000), ("dev up --lease", 60000), ("upgrade --timeout", 3600),
            ("shard add --timeout", 3600), ("shard remove --timeout", 3600), ("node drain --timeout", 86400),
            ("recover --silence", 86400), ("recover --timeout", 86400), ("ok-to-stop --timeout", 86400),
            ("ok-to-stop --settle", 86400), ("cluster rotate --timeout", 86400), ("cluster cert --days", 3650),
            ("backup --throttle", 1 << 20), ("restore --throttle", 10**9), ("dev up --segment-size", 1 << 30),
        ]:
            statuses = [ask(ADMIN, *words.split(), str(number)).returncode for number in (most, most + 1)]
            self.assertEqual(statuses, [0, 2], words)

    def test_an_error_has_the_reason_and_the_range(self):
        for text, reason in ("30", "lacks a unit"), ("999ms", "is too small"), ("169h", "is too large"):
            error = ask(ADMIN, "balance", "--after", text).stderr
            self.assertIn(f"which {reason}; it must be a duration from 1s to 7d", error)

    def test_help_explains_units_once(self):
        self.assertEqual(ask(ADMIN, "recover").stdout.count("Write a DURATION"), 1)


if __name__ == "__main__":
    unittest.main()
