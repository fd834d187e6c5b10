load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "fields_test",
    size = "medium",
    srcs = ["fields.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/users:talk.py",
    ],
    tags = ["process"],
)
