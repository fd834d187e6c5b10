load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Replicas and leaders that are balanced by bytes and load. No case measures a time.
sh_test(
    name = "weights_test",
    size = "medium",
    srcs = ["weights.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/disk:libsmall_disk.so",
    ],
    tags = ["process"],
)
