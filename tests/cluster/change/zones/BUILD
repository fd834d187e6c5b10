load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES", "torc_cluster_test")

torc_cluster_test(
    name = "cut_test",
    alone = True,  # Bounds the time without a leader.
    tags = ["long"],
    deps = [
        "//tests/cluster/change/repair:support",
        "//tests/cluster/lib:probe",
        "//tests/cluster/lib:workload",
    ],
)

torc_cluster_test(
    name = "dev_test",
    tags = ["long"],
    deps = ["//tests/cluster/change/repair:support"],
)

sh_test(
    name = "rehearse_test",
    size = "medium",
    srcs = ["rehearse.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
