load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "usage_test",
    size = "medium",
    srcs = ["usage.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
