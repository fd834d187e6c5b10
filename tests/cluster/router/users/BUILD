load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Users of Redis clients, with real nodes and routers.
[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = CLUSTER_BINARIES + [
            "talk.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"],
    )
    for name in [
        "beside_redis",
        "one_selector",
        "saved_files",
        "users",
    ]
]

exports_files(
    ["talk.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)
