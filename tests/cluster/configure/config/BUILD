load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = ["stored.py"],
        args = [name],
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"],
    )
    for name in [
        "at_once",
        "at_restart",
    ]
]
