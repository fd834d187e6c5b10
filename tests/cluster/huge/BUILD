load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The latency of other keys beside collections of ten million elements.
sh_test(
    name = "huge_test",
    size = "large",
    srcs = ["huge.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/users:talk.py",
    ],
    tags = [
        "exclusive",
        "long",
        "process",
    ],
)
