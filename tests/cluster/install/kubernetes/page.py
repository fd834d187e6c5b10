"""The commands of docs/run/kubernetes.md, and a shell that types them."""

import re
import subprocess
from pathlib import Path

from tests.cluster.lib.manual import check_output, steps_under

TREE = Path(__file__).resolve().parents[4]
PAGE = TREE / "docs/run/kubernetes.md"
# All machines claim the CPUs and the memory of one computer, which may be small.
SMALL = "--set nodes.cpu=100m,nodes.memory=1Gi,routers.cpu=100m,routers.memory=512Mi"
known = set()


def under(heading):
    """Returns the section's steps, for this Kubernetes. A step is a command and the output that the page shows."""
    steps = steps_under(PAGE, heading)
    known.update(steps)
    return [(command.replace("registry.example.org", "localhost").replace("/usr/share/torc", f"{TREE}/packaging")
             .replace("--create-namespace", f"--create-namespace {SMALL}"), shown) for command, shown in steps]


INSTALL, *FIRST_STEPS = under("Installing with Helm")
RESIZE = under("Changing the number of nodes")
GROW, SHRINK = RESIZE[:len(RESIZE) // 2], RESIZE[len(RESIZE) // 2:]
RESTART, UPGRADE = under("Restarts and upgrades")
HISTORY = under("Point-in-time recovery")
LOST_VOLUME = under("A lost volume")
ZONES = under("Zones")
UNINSTALL, DELETE = under("Uninstalling")
COPY_MANIFESTS, PROFILE, APPLY, *INIT = under("A first cluster from the manifests")
MORE_PODS, GIVE_SHARE = under("More nodes from the manifests")
RENEW = under("A new certificate for the manifests")
under("From the manifests to the chart")  # ../chart/applying.py types it.
untyped = set(steps_under(PAGE, PAGE.read_text().splitlines()[0].removeprefix("# "))) - known
assert not untyped, f"no step types these commands of the page: {untyped}"

ADMIN = re.search(r"^admin\(\).*\n", "".join(f"{command}\n" for command, _ in FIRST_STEPS), re.M)[0]


def type_in(script, seconds=600):
    """Returns all that the commands print. They must succeed."""
    print("$", script.strip())
    done = subprocess.run(["timeout", str(seconds), "bash", "-eo", "pipefail", "-c", ADMIN + script], text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    print(done.stdout, end="")
    assert done.returncode == 0, f"the status is {done.returncode}: {script}"
    return done.stdout


def follow(*steps):
    """Types these steps of the page into one shell. They must print what the page shows."""
    said = type_in("".join(f"{command}\n" for command, _ in steps))
    for _, shown in steps:
        check_output(shown, said)


def succeeds(script):
    return subprocess.run(["timeout", "60", "bash", "-c", ADMIN + script], capture_output=True).returncode == 0
