load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Hot GETs of split values around changes, a restore and moves, and a deep pipeline of large values.
[
    sh_test(
        name = case + "_test",
        size = "medium",
        srcs = ["values.py"],
        args = [case],
        data = CLUSTER_BINARIES + [
            "//tests/cluster/data/redis_files:servers.py",
            "//tests/cluster/router/payloads:samples.py",
            "//tests/cluster/router/users:talk.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"] + tags,
    )
    for case, tags in [
        ("hot_values", []),
        ("moves", ["long"]),
    ]
]
