load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Blocking commands and the order of pipelines.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["blocking.py"],
        args = cases,
        data = CLUSTER_BINARIES + [
            "//tests/cluster/router/users:talk.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("blocking_test", ["without_faults"], []),
        ("blocking_long_test", ["with_faults", "with_a_dead_shard", "with_a_hung_shard"], ["long"]),
    ]
]
