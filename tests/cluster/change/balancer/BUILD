load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "automatic_test",
    size = "medium",
    srcs = ["automatic.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
