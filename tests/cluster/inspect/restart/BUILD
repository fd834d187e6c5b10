load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = CLUSTER_BINARIES + data + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"],
    )
    for name, data in [
        # `ok-to-stop`, and the loop of docs/run/upgrading.md.
        (
            "rolling",
            ["//docs:packaged"],
        ),
        # Somebody deletes all data: the audit log, `backup --keep`, and the way back.
        (
            "accident",
            [],
        ),
    ]
]
