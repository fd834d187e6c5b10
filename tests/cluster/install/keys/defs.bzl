"""The files that a test needs to use keyed.py."""

load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

KEYED_DATA = CLUSTER_BINARIES + [
    "//tests/cluster/shard/by_hand:libnames.so",
    "//tests/cluster/shard/by_hand:processes.py",
    "//tests/cluster/install/keys:keyed.py",
]
