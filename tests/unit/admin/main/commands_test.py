#!/usr/bin/python3
"""The table of torc-admin's commands: the help about them, their spellings, and their traits."""

import functools
import re
import subprocess
import unittest
from pathlib import Path

KEYS = "--profile= --cluster-file= --key-file= --key-rollout="
# Only these commands may do without the frame. Never add one that can do harm.
HARMLESS = {
    "dev up", "dev ps", "dev status", "dev console", "dev restart", "dev down", "dev admin", "format",
    "cluster new", "cluster adopt", "cluster keys", "cluster keygen",
    "status", "console", "hot", "largest", "usage", "key", "explain", "txn list", "txn show", "verify",
    "rehearse", "report",
    "shard list", "ring show", "ring plan", "move list", "move compare", "ok-to-stop", "node list", "replica list",
    "leader transfer", "leader prefer", "config get", "index list", "user list", "access list",
    "history list", "history extract", "history check", "history feed", "standby verify",
}
# These show a plan with --dry-run, and never need a yes.
ONLY_PLAN = {"dev grow", "kubernetes", "shard remove", "node address", "leader balance", "access add"}


@functools.cache
def admin(line, status=0, **env):
    done = subprocess.run(["admin/torc-admin", *line.split()], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, env=env)
    assert done.returncode == status, done
    return done.stderr if status else done.stdout


def commands_in(text):
    return re.findall(r"^  ([a-z-]+(?: [a-z]+)?)  ", text.partition("\nOptions")[0], re.M)


def options_of(command):
    found = re.findall(r"^  (?:-\w, )?(--[\w-]+)( [A-Z])?", admin(f"help {command}"), re.M)
    return {name + "=" * bool(value) for name, value in found}


ALL = commands_in(admin("help --all"))


class Help(unittest.TestCase):
    def test_the_first_help_fits_one_screen_and_names_real_commands(self):
        lines, commands = admin("--help").splitlines(), commands_in(admin("--help"))
        self.assertLessEqual(len(lines), 40)
        self.assertLessEqual(max(map(len, lines)), 80)
        self.assertEqual(commands[:6], ["status", "console", "explain", "grow", "shrink", "replace"])
        for command in commands:
            self.assertIn(f" {command} ", admin(f"help {command}"))

    def test_the_topics_have_each_command_once(self):
        topics = admin("--help").splitlines()[-1].split(",")
        self.assertEqual([command for topic in topics for command in commands_in(admin(f"help {topic}"))], ALL)

    def test_dev_admin_has_the_same_help(self):
        for line in "--help", "help --all", "help grow", "node --help", "export --help", "version":
            self.assertEqual(admin(f"dev admin -- {line}"), admin(line))
        self.assertIn("./dev admin -- help", admin("dev admin -- --help", TORC_DEV="1"))
        self.assertIn("without it", admin("dev admin --dir other -- dev down", 2))

    def test_the_help_option_succeeds_whatever_follows(self):
        for line in "--help nonsense", "-h node nonsense", "--help --nonsense":
            self.assertEqual(admin(line), admin("--help"))

    def test_an_incomplete_command_gets_advice(self):
        self.assertIn("config unset", admin("config", 2))
        self.assertIn("did you mean 'node drain'?", admin("drain a", 2))
        self.assertIn("--with MACHINE is missing", admin("replace a", 2))
        self.assertIn("a MACHINE is missing", admin("shrink --dead", 2))
        self.assertIn("needs --cancel", admin("shrink a --force", 2))
        self.assertIn("no command 'nonsense'", admin("help nonsense", 2))
        self.assertIn("a command is missing", admin("--profile status", 2))
        self.assertIn("a command is missing", admin("--profile", 2))


class Spellings(unittest.TestCase):
    def test_released_commands_and_options_work(self):
        lines = re.findall(r"^(\w.*):(.*)", Path("tests/unit/admin/main/released_commands.txt").read_text(), re.M)
        self.assertGreaterEqual(len(lines), 89)
        for command, options in lines:
            self.assertLessEqual(set(options.replace("KEYS", KEYS).split()), options_of(command), command)

    def test_short_forms(self):
        self.assertEqual(admin("version"), admin("--version"))
        admin("shrink -y --help")
        admin("status -y --help")

    def test_common_options_may_precede_the_command(self):
        self.assertIn("absent", admin("shard list --profile absent", 2))
        for line in "--profile absent shard list", "-y --profile=absent --json shard list":
            self.assertEqual(admin(line, 2), admin("shard list --profile absent", 2))
        self.assertEqual(admin("--profile absent help"), admin("--help"))
        self.assertIn("no option --dry-run", admin("--dry-run user list", 2))


class Frame(unittest.TestCase):
    def test_each_command_is_harmless_or_has_the_three_options(self):
        three = {"--dry-run", "--yes", "--json"}
        self.assertEqual({command for command in ALL if not three <= options_of(command)}, HARMLESS)

    def test_each_other_command_says_that_its_harm_needs_a_yes(self):
        helps = {command: " ".join(admin(f"help {command}").split()) for command in ALL}
        self.assertEqual({command for command in ALL if "needs a yes" not in helps[command]}, HARMLESS | ONLY_PLAN)


if __name__ == "__main__":
    unittest.main()
