load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES", "torc_cluster_test")

cc_library(
    name = "support",
    testonly = True,
    srcs = [
        "delay.c",
        "delay.h",
        "hosts.c",
        "shell.c",
    ],
    hdrs = [
        "hosts.h",
        "shell.h",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//tests/cluster/lib:beside",
        "//tests/cluster/lib:cluster",
    ],
)

# A library for LD_PRELOAD that makes the syncs of a node's log slow.
cc_binary(
    name = "libslow_disk.so",
    testonly = True,
    srcs = ["slow_disk.c"],
    linkshared = True,
    visibility = ["//tests/cluster:__subpackages__"],
)

torc_cluster_test(
    name = "nodes_test",
    deps = [
        ":support",
        "//tests/cluster/lib:workload",
    ],
)

torc_cluster_test(
    name = "slow_test",
    alone = True,  # Bounds the time until a slow leader hands over.
    args = ["$(location :libslow_disk.so)"],
    data = [":libslow_disk.so"],
    deps = [
        ":support",
        "//tests/cluster/lib:workload",
    ],
)

torc_cluster_test(
    name = "txn_test",
    deps = [
        ":support",
        "//tests/cluster/lib:redis",
    ],
)

torc_cluster_test(
    name = "commands_test",
    deps = [":support"],
)

torc_cluster_test(
    name = "commands_raft_test",
    srcs = ["commands_test.c"],
    args = ["raft"],
    tags = ["long"],
    deps = [":support"],
)

torc_cluster_test(
    name = "mixed_test",
    tags = ["long"],
    deps = [
        ":support",
        "//tests/cluster/lib:workload",
    ],
)

torc_cluster_test(
    name = "backup_test",
    deps = [
        ":support",
        "//tests/cluster/lib:seeds",
        "//tests/lib:long",
    ],
)

sh_test(
    name = "room_test",
    size = "medium",
    srcs = ["room.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)

sh_test(
    name = "silent_voter_test",
    size = "medium",
    srcs = ["silent_voter.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)

torc_cluster_test(
    name = "incident_test",
    deps = [":support"],
)
