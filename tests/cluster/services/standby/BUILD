load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "//tests/cluster/shard/by_hand:libnames.so",
    "//tests/cluster/shard/by_hand:processes.py",
    "//tests/cluster/services/points:workload.py",
]

# Two clusters: switch, promotion, pause, and what `standby follow` refuses.
sh_test(
    name = "standby_test",
    size = "large",
    srcs = ["standby.py"],
    data = DATA,
    tags = ["process"],
)

# With more nodes, and with a switch that is killed at many more moments.
sh_test(
    name = "switches_test",
    size = "large",
    srcs = ["standby.py"],
    args = [
        "switches_there_and_back",
        "loses_only_what_promote_says",
    ],
    data = DATA,
    env = {"TORC_TEST_LONG": "1"},
    tags = [
        "long",
        "process",
    ],
)
