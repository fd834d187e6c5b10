"""The faults of --faults. Each hits node 1, which leads, or its zone, and lasts until the trial ends."""

import signal
import time
from collections.abc import Callable
from typing import NamedTuple

from fault_hosts import BRIDGE, HOSTS, NODE_PORT, ZONES, Hosts, router_of

SYNCS, READS = "fsync,fdatasync,pwritev2", "pread64"
STUTTER_SECONDS = 1
VALUE_SIZE = 1800  # More than one packet.


class Fault(NamedTuple):
    title: str
    cause: Callable[[Hosts], object]  # It runs in a thread, and need not return.
    has_etcd: bool = True  # etcd has no routers, and maps its file into memory.
    loses_node: bool = False  # Clients of node 1 itself are not measured. torc's clients use routers instead.
    loses_router: bool = False  # The same for the router of zone 1.
    needs_cold_keys: bool = False
    value_size: int = VALUE_SIZE  # For writes of one key.


def zone(number: int) -> list[int]:
    return [number, router_of(number)]


def cut_off(hosts: Hosts, some: list[int]) -> None:
    hosts.separate([1], [BRIDGE])
    hosts.separate(some, [host for host in HOSTS if host not in some])


def stutter(hosts: Hosts) -> None:
    while True:
        began = time.monotonic()
        tracer = hosts.hang(1, SYNCS)
        time.sleep(max(0, began + STUTTER_SECONDS - time.monotonic()))
        tracer.kill()
        time.sleep(STUTTER_SECONDS)


FAULTS = {
    "none": Fault("no fault", lambda hosts: None),
    "killed": Fault("a node is killed", lambda hosts: hosts.servers[1].kill(), loses_node=True),
    "frozen": Fault("a node freezes", lambda hosts: hosts.servers[1].child.send_signal(signal.SIGSTOP),
                    loses_node=True),
    "isolated": Fault("a node is cut off", lambda hosts: cut_off(hosts, [1]), loses_node=True),
    "link": Fault("the link between two nodes breaks", lambda hosts: hosts.separate([1], [2])),
    "oneway": Fault("a node cannot connect to another", lambda hosts: hosts.drop([1], [2], f"tcp dport {NODE_PORT}")),
    "lossy": Fault("a link loses 30 % of its packets",
                   lambda hosts: hosts.separate([1], [2], "numgen random mod 10 < 3")),
    "zones": Fault("two zones cannot reach each other", lambda hosts: hosts.separate(zone(1), zone(2))),
    "router": Fault("a router cannot reach a node", lambda hosts: hosts.separate([router_of(2)], [1]), has_etcd=False),
    "minority": Fault("a router is cut off with a node", lambda hosts: cut_off(hosts, zone(1)), has_etcd=False,
                      loses_router=True),
    "mtu": Fault("a node's large packets miss its peers",
                 lambda hosts: hosts.drop([1], ZONES[1:], "meta length > 1400"), loses_node=True, value_size=40000),
    "syncs": Fault("a disk's syncs hang", lambda hosts: hosts.hang(1, SYNCS), loses_node=True),
    "reads": Fault("a disk's reads hang", lambda hosts: hosts.hang(1, READS), has_etcd=False, needs_cold_keys=True),
    "stutter": Fault("a disk hangs for one second in two", stutter, loses_node=True),
}
