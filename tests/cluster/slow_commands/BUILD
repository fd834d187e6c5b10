load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "causes_test",
    size = "medium",
    srcs = ["causes.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/repair:libslow_disk.so",
    ],
    tags = ["process"],
)
