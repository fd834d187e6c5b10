load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "causes_test",
    size = "medium",
    srcs = ["causes.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/change/repair:libslow_disk.so",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
