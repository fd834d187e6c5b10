load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES", "torc_cluster_test")

# Files of running nodes are damaged or taken away.
torc_cluster_test(
    name = "rebuild_test",
    deps = ["//lib/base:jansson"],
)

torc_cluster_test(
    name = "gone_test",
    deps = ["//lib/base:jansson"],
)

[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"],
    )
    for name in [
        "commands",
        "start",
    ]
]
