"""./dev trial: reads the command line, prepares the programs, starts the run in namespaces, and reports."""

import argparse
import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from fault_hosts import isolated
from processes import Failure, Refusal, die_with_parent, run

from tests.trial import ROOT, bounds, programs, record, schedule

MINUTES, RATE, FLAWS_PRINTED = 27, 100, 5
DESCRIPTION = f"""\
Runs a cluster and its standby in network namespaces, upgrades both from {programs.OLD_VERSION}, and
mixes faults with an operator's work while clients run. Then it judges what the clients saw,
and writes a page with a timeline. It needs 6 GiB of memory, and root or user namespaces.
tests/trial/README.md explains the checks.

Exit status: 0, no check has failed; 1, one has, or the run was cut short; 2, the command
line is wrong."""


def positive(text: str) -> float:
    if not 0 < float(text) <= 10000:
        raise argparse.ArgumentTypeError("must be above 0, and at most 10000")
    return float(text)


def parse(arguments: list[str]) -> argparse.Namespace:
    steps = "".join(f"\n  {name:11}{kind.title.format(zone='A', other='B', either='A or B')}"
                    for name, kind in schedule.KINDS.items())
    parser = argparse.ArgumentParser("./dev trial", description=DESCRIPTION, epilog=f"steps:{steps}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    add = parser.add_argument
    add("--minutes", type=positive, metavar="M", help=f"about how long clients run ({MINUTES}, or as --steps needs)")
    add("--seed", type=int, metavar="N", default=random.randrange(1000000), help="chooses the schedule (random)")
    add("--consensus", choices=("paxos", "raft"), help="the protocol (paxos for an even seed, else raft)")
    add("--steps", metavar="LIST", help="only these, in this order, such as kill,grow+partition,shrink; or none")
    add("--rate", type=positive, metavar="N", default=RATE, help=f"at most so many operations per second ({RATE})")
    add("--ipv6", action="store_true", help="give the machines only IPv6 addresses")
    add("--old", type=Path, metavar="DIR", help=f"the programs before the upgrade (builds {programs.OLD_VERSION})")
    add("--new", type=Path, metavar="DIR", help="the programs to try, such as /usr/bin (builds this tree)")
    add("--dir", type=Path, help="a new directory for the page, the record and the logs (in .trial/)")
    add("--keep", action="store_true", help="keep the logs and archives even if the run passes")
    add("--schedule", action="store_true", help="only print the schedule")
    add("--judge", type=Path, metavar="DIR", help="only judge the record of an earlier run, and write its page again")
    options = parser.parse_args(arguments)
    options.consensus = options.consensus or ("paxos", "raft")[options.seed % 2]
    options.minutes = options.minutes or (MINUTES if options.steps is None else 0)
    try:
        options.rounds = (schedule.draw(options.seed, options.minutes) if options.steps is None else
                          schedule.parse(options.seed, options.steps))
    except ValueError as error:
        parser.error(f"--steps: {error}")
    return options


def print_schedule(options: argparse.Namespace) -> None:
    print(f"seed {options.seed}, {options.consensus}; the times are estimates")
    for number, steps in enumerate(options.rounds):
        print(f"{schedule.seconds_of(options.rounds[:number]) / 60:5.1f} min  {'+'.join(one.kind for one in steps):19}"
              + "; ".join(map(str, steps)))


def command_of(options: argparse.Namespace) -> str:
    """Returns the command that repeats the schedule."""
    words = ["./dev", "trial", "--seed", str(options.seed)]
    for name in "minutes", "consensus", "steps", "rate", "old", "new":
        if value := getattr(options, name):
            words += [f"--{name}", f"{value:g}" if isinstance(value, float) else str(value)]
    return shlex.join(words + ["--ipv6"] * options.ipv6)


def make_folder(options: argparse.Namespace) -> Path:
    folder: Path = (options.dir or ROOT / ".trial" / f"{time.strftime('%Y%m%d-%H%M%S')}-{options.seed}").resolve()
    if re.search(r"[\s:]", str(folder)):
        raise Refusal(f"LD_PRELOAD cannot name files in '{folder}'; give a --dir without blanks and colons")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if any(folder.iterdir()):
            raise Refusal(f"{folder} is not empty")
        (folder / "scratch").mkdir()
    except OSError as error:
        raise Refusal(f"{folder}: {error.strerror}") from None
    return folder


def prepare(options: argparse.Namespace, folder: Path) -> None:
    """Copies the programs, so that a build during the run changes nothing."""
    programs.call_dev("install_packages", "python3-redis", "iproute2", "nftables", "strace", "libc6-dev")
    programs.call_dev("need_compiler")
    try:
        run(isolated(["sh", "-ec", "ip link add type bridge; ip link add type veth; nft list ruleset"]))
    except Failure as error:
        raise Failure(f"the trial needs network namespaces with bridges and nftables; try as root\n{error}") from None
    sources = {"new": options.new or programs.build_new()}
    if any(step.kind == "upgrade" for steps in options.rounds for step in steps):
        sources = {"old": options.old or programs.build_old(), **sources}
    for name, source in sources.items():
        programs.install(source, folder / "scratch" / name)
    programs.build_libraries(folder / "scratch")
    versions = ", then ".join(programs.version(folder / "scratch" / name) for name in sources)
    plan = {name: getattr(options, name) for name in ("rounds", "minutes", "consensus", "rate", "ipv6")}
    plan |= {"programs": next(iter(sources)), "command": command_of(options),
             "description": f"torc {versions}, on {len(os.sched_getaffinity(0))} CPUs"}
    (folder / "plan.json").write_text(json.dumps(plan))
    print(f"{plan['command']}\n{plan['description']}\nsetting up two sites in {folder}", flush=True)


def run_isolated(folder: Path) -> None:
    """Only the run's processes hold its namespaces and mounts, and they die with this process, however it exits."""
    # TORC_KEY_FILE and its like would override the profiles. Each new connection would load the system's CAs.
    env = {name: value for name, value in os.environ.items() if not name.startswith("TORC_")}
    env |= {"TMPDIR": str(folder / "scratch"), "SSL_CERT_FILE": os.devnull}
    child = subprocess.Popen(isolated([sys.executable, "-m", "tests.trial.run", str(folder)]), cwd=ROOT, env=env,
                             stdin=subprocess.DEVNULL, start_new_session=True, preexec_fn=die_with_parent)
    try:
        child.wait()
    except KeyboardInterrupt:
        child.kill()
        child.wait()


def report(folder: Path) -> bool:
    """Returns True if no check has failed."""
    from tests.trial import checks, page  # They need python3-redis, which --help must not install.

    try:
        recorded = record.read(folder / "record.jsonl")
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise Failure(f"{folder} has no record of a trial: {error}") from None
    pauses = bounds.read_pauses()
    verdicts = checks.judge(recorded, pauses)
    for one in verdicts:
        print(f"{one.word:11}{one.claim} ({one.judged:,} {one.unit})")
        for at, text in one.flaws[:FLAWS_PRINTED]:
            print(f"{'':13}{page.time_text(recorded, at)} {text:.300}")
        if one.flaws[FLAWS_PRINTED:]:
            print(f"{'':13}and {len(one.flaws) - FLAWS_PRINTED} more")
    if stalls := [one.ended - one.began for one in recorded.all(record.Stall)]:
        print(f"stalls of this machine: {len(stalls)}, the longest of {max(stalls):.2f} s")
    (folder / "index.html").write_text(page.render(recorded, verdicts, pauses), encoding="utf-8")
    print(f"the page: {folder}/index.html")
    return not any(one.flaws for one in verdicts)


def trial(options: argparse.Namespace) -> bool:
    for source in {options.old, options.new} - {None}:
        programs.find(source)
    folder = make_folder(options)
    try:
        prepare(options, folder)
        run_isolated(folder)
    finally:
        shutil.rmtree(folder / "scratch", ignore_errors=True)
    has_passed = report(folder)
    if has_passed and not options.keep:
        for name in "east", "west", "archives":
            shutil.rmtree(folder / name)
    else:
        print(f"the logs: {folder}")
    return has_passed


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    if options.schedule:
        print_schedule(options)
        return 0
    try:
        return 0 if (report(options.judge) if options.judge else trial(options)) else 1
    except (Failure, OSError, KeyboardInterrupt) as error:
        print(f"trial: {str(error) or 'interrupted'}", file=sys.stderr)
        return 2 if isinstance(error, Refusal) else 1


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main(sys.argv[1:]))
