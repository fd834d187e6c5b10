load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The latency of other keys beside collections of ten million elements.
sh_test(
    name = "huge_test",
    size = "large",
    srcs = ["huge.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = [
        "exclusive",
        "long",
        "process",
    ],
)
