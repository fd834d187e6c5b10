load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["samples.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

# DUMP and RESTORE between a cluster and redis-server.
sh_test(
    name = "payloads_test",
    size = "medium",
    srcs = ["payloads.py"],
    data = CLUSTER_BINARIES + [
        "samples.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/cluster/router/users:talk.py",
    ],
    tags = ["process"],
)
