"""Carries a schedule out, and writes the record. main.py starts this module as process 1 of new namespaces."""

import contextlib
import json
import os
import sys
import threading
import time
import traceback
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Optional

from processes import Failure, wait_until

from tests.cluster.lib import workload
from tests.trial import bounds, catalog, faults, observers, work, zones
from tests.trial.clients import Clients, patiently
from tests.trial.page import clock_text
from tests.trial.record import Began, Calm, Ended, Keys, Recovery, StepDone, Trouble, Writer
from tests.trial.schedule import CALM_SHARE, KINDS, Round, Step
from tests.trial.sites import World

# A late recovery fails its check, but the run continues. After this time, a further fault could cost the majority.
RECOVERY_SECONDS_MAX = 3 * bounds.RECOVERY_SECONDS


class Run:
    def __init__(self, folder: Path) -> None:
        self.plan: dict[str, Any] = json.loads((folder / "plan.json").read_text())
        self.record = Writer(folder / "record.jsonl")
        self.world = World(folder, self.record, self.plan["ipv6"])
        self.began, self.has_trouble = time.time(), False

    def say(self, text: str) -> None:
        print(f"{clock_text(time.time() - self.began):>6}  {text}", flush=True)

    def report(self, error: Optional[BaseException]) -> None:
        text = str(error) if isinstance(error, Failure) else "".join(traceback.format_exception(error))
        self.record.add(Trouble(time.time(), text))
        self.has_trouble = True
        self.say(f"FAILED: {text}")

    @contextlib.contextmanager
    def reporting(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            self.report(error)

    def take_step(self, step: Step, is_under_way: threading.Event) -> None:
        began = time.time()
        self.say(f"{step.kind}: {step}")
        with self.reporting():
            for _ in (faults.ALL | work.ALL | zones.ALL)[step.kind](self.world, step):
                is_under_way.set()
                time.sleep(step.seconds if KINDS[step.kind].is_fault else 0)
        is_under_way.set()
        self.record.add(StepDone(began, time.time(), step.kind, str(step)))

    def await_health(self) -> None:
        began = time.time()
        try:
            wait_until(lambda: all(site.last_healthy > began for site in self.world.sites), "both sites are healthy",
                       RECOVERY_SECONDS_MAX)
        finally:
            self.record.add(Recovery(began, time.time()))
            self.world.end_outages()

    def play_round(self, steps: Round) -> None:
        if KINDS[steps[-1].kind].is_fault:
            faults.make_leader(self.world.primary.machine(steps[-1].zone))
        threads = []
        for step in steps:
            is_under_way = threading.Event()
            threads.append(threading.Thread(target=self.take_step, args=(step, is_under_way)))
            threads[-1].start()
            is_under_way.wait()
        for thread in threads:
            thread.join()
        if self.world.primary.are_invites_old:  # During a fault, torc-setup would have started a killed node.
            self.world.primary.invite_all()
        if KINDS[steps[-1].kind].is_fault:
            work.forget_routers(self.world.primary)
        self.world.primary.retired.clear()
        self.await_health()

    def play(self) -> None:
        """Stops after a failed command, since the later rounds rely on its result."""
        for steps in self.plan["rounds"]:
            time.sleep(bounds.REQUEST_TIMEOUT_SECONDS)  # The last round's writes without a reply cannot come later.
            self.play_round(tuple(Step(*fields) for fields in steps))
            if self.has_trouble:
                return
        began, seconds = time.time(), self.plan["minutes"] * 60
        calm_seconds = max(self.began + seconds - began, CALM_SHARE * seconds, bounds.REQUEST_TIMEOUT_SECONDS)
        self.say(f"only the clients run, for {calm_seconds:.0f} s")
        time.sleep(calm_seconds)
        self.record.add(Calm(began, time.time()))
        self.await_health()

    def read_all(self, clients: Clients) -> None:
        world = self.world
        self.say("reading all keys")
        time.sleep(bounds.REQUEST_TIMEOUT_SECONDS)
        self.record.add(Keys(time.time(), patiently(world, workload.read_keys), None))
        patiently(world, clients.read_counters)
        catalog.read(world)
        world.primary.admin("balance")  # Its decisions belong in the log.
        world.primary.admin("verify")
        world.standby.admin("standby", "verify")
        world.primary.admin("history", "check", world.archive)

    def run(self) -> None:
        world = self.world
        world.create(world.scratch / self.plan["programs"], self.plan["consensus"])
        observers.start(world)
        clients = Clients(world, self.plan["rate"])
        catalog.load(world, 0)
        world.start_services()
        self.await_health()
        self.began = time.time()
        self.record.add(Began(self.began, self.plan["command"], self.plan["description"]))
        clients.start()
        with self.reporting():
            self.play()
        clients.stop()
        self.read_all(clients)
        self.record.add(Ended(time.time()))


if __name__ == "__main__":
    os.umask(0o077)
    this = Run(Path(sys.argv[1]))
    threading.excepthook = lambda arguments: this.report(arguments.exc_value)
    with this.reporting():
        this.run()
    os._exit(0)  # The kernel now kills all other processes, and removes the mounts and networks.
