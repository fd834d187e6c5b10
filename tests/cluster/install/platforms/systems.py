"""Makes Debian systems for the tests of this folder, and has the README's example for them."""

import contextlib
import ctypes
import os
import re
import sys
from pathlib import Path

from tests.cluster.install.packages import packaged
from tests.cluster.install.packages.packaged import run
from tests.cluster.lib.manual import BLOCK
from tests.cluster.lib.namespaces import enter_namespaces

TREE = Path(__file__).resolve().parents[4]
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
RELEASES = ["12", "13"]
CLONE_NEWNET = 0x40000000


def own_release():
    version = Path("/etc/debian_version")
    return version.read_text().partition(".")[0] if version.exists() else None


def begin(*programs):
    """Skips the test if it cannot run here. Otherwise no mount or process of the test outlives it."""
    enter_namespaces("--mount --propagation private --pid --mount-proc --fork --kill-child", "true", "root",
                     init=["bash", "-c", '"$@"; exit', "init"])
    packaged.need("mmdebstrap", "ip", *programs)
    if own_release() not in RELEASES:
        print("SKIPPED: the test needs Debian", " or ".join(RELEASES))
        sys.exit(0)


def make(release, root, *options):
    run("bash", "-c", 'source tools/debian.sh && debian_make "$@"', "make", release, root, *options, cwd=TREE)
    return root


@contextlib.contextmanager
def private_network():
    """Installing needs the machine's network. torc runs only in this one, which has nothing but loopback."""
    libc = ctypes.CDLL(None)
    with open("/proc/self/ns/net") as outer:
        assert libc.unshare(CLONE_NEWNET) == 0
        try:
            run("ip", "link", "set", "lo", "up")
            yield
        finally:
            assert libc.setns(outer.fileno(), CLONE_NEWNET) == 0


def confined(root, user, options):
    """Returns the words that run a command as this user in a read-only system. `options` go to bubblewrap."""
    return ["bwrap", "--ro-bind", os.fspath(root), "/", "--proc", "/proc", "--dev", "/dev", "--unshare-pid",
            "--die-with-parent", "--clearenv", "--setenv", "PATH", PATH, *map(str, options),
            "setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "--pdeathsig=keep"]


def readme_example():
    """Returns the README's command that starts a cluster, and a script with its other commands and with checks."""
    block = BLOCK.search((TREE / "README.md").read_text())[2]
    lines = [re.sub(r" *#.*", "", line) for line in block.splitlines() if not line.startswith("./dev test")]
    up, *others = (line.replace("./dev", "torc-admin dev").replace(" &", " >console.txt &") for line in lines)
    assert " dev up" in up and any("grow" in line for line in others), block
    return up, "\n".join(others) + r"""
        [[ $(redis-cli -p 7379 GET greeting) == hello ]]
        torc-admin verify
        address='http://127.0.0.1:([0-9]+)(/[^[:space:]#]*)'
        for _ in {1..60}; do [[ ! $(<console.txt) =~ $address ]] || break; sleep 1; done
        exec 3<>/dev/tcp/127.0.0.1/${BASH_REMATCH[1]}
        printf 'GET %s HTTP/1.0\r\nHost: 127.0.0.1:%s\r\n\r\n' "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}" >&3
        grep -i '<title>' <&3
        kill $!
    """
