"""Draws the steps of a run from a seed. Pure.

A round is one step, or two at once. The next round begins when both sites are healthy again. All faults of a round hit
the same zone, and none runs while work restarts machines. So two of the three zones always stay connected.
"""

import random
from collections.abc import Iterator
from typing import NamedTuple

ZONES = (1, 2, 3)
FAULT_SECONDS = (12, 25)
SETTLE_SECONDS = 10
CALM_SHARE = 0.25
PAIR_SHARE = 0.5


class Kind(NamedTuple):
    title: str
    needs: str  # Two steps that need the same thing do not run at once.
    seconds: int = 0  # An estimate for an operator's work. A fault has none, since the seed says how long it lasts.

    @property
    def is_fault(self) -> bool:
        return self.seconds == 0


MACHINES = "process network disk clock"
KINDS = {
    "kill": Kind("the node of zone {zone} is killed", "process"),
    "crash": Kind("all nodes and routers of zone {zone} are killed", "process"),
    "freeze": Kind("the node of zone {zone} freezes", "process"),
    "wipe": Kind("zone {zone} loses its disk, and is replaced", "process network disk order"),
    "isolate": Kind("zone {zone} is cut off", "network"),
    "partition": Kind("zones {zone} and {other} cannot reach each other", "network"),
    "oneway": Kind("zone {zone} cannot connect to zone {other}", "network"),
    "lossy": Kind("the link between zones {zone} and {other} loses 30 % of its packets", "network"),
    "slow": Kind("each sync in zone {zone} takes 100 ms", "disk"),
    "hang": Kind("the syncs of zone {zone} hang", "process disk"),
    "full": Kind("the disk of zone {zone} is full", "process network disk data"),
    "exhaust": Kind("the disk of zone {zone} uses up its reserve", "process network disk data"),
    "clock": Kind("the clock of zone {zone} is wrong", "clock"),
    "services": Kind("the recorder and the standby's loader are killed", "services"),
    "standby": Kind("the standby's node of zone {zone} is killed", "standby"),
    "grow": Kind("a machine joins zone {either}", "order", 30),
    "shrink": Kind("the added machine leaves", "order", 30),
    "cancel": Kind("a machine begins to join zone {either}, and the order is cancelled", "order", 25),
    "swap": Kind("zone {zone} is lost while an order replaces the machines of zones {zone} and {other}",
                 f"{MACHINES} order data", 70),
    "repair": Kind("zone {zone} is lost while the cluster rebuilds the replicas of its dead node",
                   f"{MACHINES} order data", 70),
    "restart": Kind("a rolling restart", f"{MACHINES} order", 25),
    "rotate": Kind("the cluster gets new keys", f"{MACHINES} order data", 40),
    "bulk": Kind("a bulk load", "data", 5),
    "undelete": Kind("keys are deleted, and restored from the history", "data services", 15),
    "restore": Kind("a past point is restored into another database", "data services", 10),
    "switch": Kind("the sites switch their roles", "clock order data services", 10),
    "upgrade": Kind("both sites are upgraded and go back; the standby and some other machines are upgraded again",
                    f"{MACHINES} order services standby", 160),
    "finish": Kind("the remaining machines are upgraded, and the feature level is raised",
                   "clock order data services standby", 45),
    "sabotage": Kind("the trial breaks each promise itself", f"{MACHINES} order data services standby"),
}
DRAWN = [name for name in KINDS if name not in ("upgrade", "finish", "sabotage")]
# One fault of each list hits the site while it runs two versions. A killed node starts with the new programs, so those
# faults come last.
MIXED_FAULTS = (("isolate", "partition", "oneway", "lossy"), ("freeze", "slow", "hang"), ("kill", "crash"))
# These faults stop a node at once. So they can hit a command that takes only a moment.
SUDDEN_FAULTS = ("kill", "crash", "freeze", "isolate")


class Step(NamedTuple):
    kind: str
    zone: int
    other: int
    seconds: int
    seed: int  # For the step's further choices.

    @property
    def either(self) -> int:
        """A new machine joins the zone of the round's fault as often as another."""
        return (self.zone, self.other)[self.seed % 2]

    def __str__(self) -> str:
        kind = KINDS[self.kind]
        title = kind.title.format(zone=self.zone, other=self.other, either=self.either)
        return title + (f" ({self.seconds} s)" if kind.is_fault else "")


Round = tuple[Step, ...]


def seconds_of(rounds: list[Round]) -> int:
    return sum(max(step.seconds for step in steps) + SETTLE_SECONDS for steps in rounds)


def is_grown(rounds: list[Round]) -> bool:
    """Says whether the site that serves after these rounds has its fourth machine."""
    primary = standby = False
    for kind in (step.kind for steps in rounds for step in steps):
        if kind == "switch":
            primary, standby = standby, primary
        elif kind in ("grow", "shrink"):
            primary = kind == "grow"
    return primary


def is_mixed(rounds: list[Round]) -> bool:
    """Says whether the site that serves after these rounds runs two versions."""
    kinds = {step.kind for steps in rounds for step in steps}
    return "upgrade" in kinds and "finish" not in kinds


def obstacles(names: list[str], before: list[Round]) -> Iterator[str]:
    """Yields the reasons why these steps cannot be the next round."""
    needs = [need for name in names for need in KINDS[name].needs.split()]
    if len(names) > 2 or len(needs) > len(set(needs)):
        yield f"{' and '.join(names)} cannot run at once"
    if "upgrade" in names and before:
        yield "upgrade must be in the first round"
    if "finish" in names and not is_mixed(before):
        yield "finish needs an earlier upgrade, and comes only once"
    if is_mixed(before) and any(name != "finish" and not KINDS[name].is_fault for name in names):
        yield "only faults may come between upgrade and finish"
    if "shrink" in names and not is_grown(before):
        yield "shrink needs an earlier grow of the same site"
    if {"grow", "cancel", "swap", "repair"} & set(names) and is_grown(before):
        yield "grow, cancel, swap and repair need the spare machines, so shrink the site first"


def round_of(names: list[str], dice: random.Random) -> Round:
    """Work comes before a fault, because torc refuses to plan an order while a node is unreachable."""
    zone, other = dice.sample(ZONES, 2)
    return tuple(Step(name, zone, other, KINDS[name].seconds or dice.randint(*FAULT_SECONDS), dice.getrandbits(32))
                 for name in sorted(names, key=lambda name: KINDS[name].is_fault))


def draw_upgrade(dice: random.Random) -> list[Round]:
    rounds = [["upgrade", "bulk"], *([dice.choice(names)] for names in MIXED_FAULTS),
              ["finish", dice.choice(SUDDEN_FAULTS)]]
    return [round_of(names, dice) for names in rounds]


def draw(seed: int, minutes: float) -> list[Round]:
    """Prefers the kinds that have run least often. A longer schedule begins with the rounds of a shorter one."""
    dice = random.Random(seed)
    rounds = draw_upgrade(dice)
    counts = dict.fromkeys(DRAWN, 0)
    while True:
        names: list[str] = []
        size = 2 if dice.random() < PAIR_SHARE else 1
        for name in sorted(DRAWN, key=lambda name: (counts[name], dice.random())):
            if len(names) < size and not any(obstacles([*names, name], rounds)):
                names.append(name)
                counts[name] += 1
        if "switch" in names and counts["switch"] == 1 and len(names) == 1:  # Each run has a switch with a fault.
            names.append(dice.choice([*SUDDEN_FAULTS, "standby"]))
        if "switch" in names and is_grown(rounds):  # The other site has to grow before a shrink can have its turn.
            counts["grow"] -= 1
        longer = [*rounds, round_of(names, dice)]
        if seconds_of(longer) > minutes * 60 * (1 - CALM_SHARE):
            return rounds
        rounds = longer


def parse(seed: int, text: str) -> list[Round]:
    """Reads rounds such as `kill,grow+partition,shrink`. Raises ValueError."""
    dice = random.Random(seed)
    rounds: list[Round] = []
    for names in (part.split("+") for part in text.split(",") if part != "none"):
        if unknown := [name for name in names if name not in KINDS]:
            raise ValueError(f"there is no step '{unknown[0]}'")
        if obstacle := next(obstacles(names, rounds), None):
            raise ValueError(obstacle)
        rounds.append(round_of(names, dice))
    if is_mixed(rounds):
        raise ValueError("upgrade needs a later finish")
    return rounds
