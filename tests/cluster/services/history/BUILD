load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# `history record` as a service, and `history stop`.
sh_test(
    name = "record_test",
    size = "medium",
    srcs = ["record.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
