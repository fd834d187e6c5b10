load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "fields_test",
    size = "medium",
    srcs = ["fields.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
