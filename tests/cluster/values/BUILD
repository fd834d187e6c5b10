load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Hot GETs of split values around changes, a restore and moves, and a deep pipeline of large values.
[
    sh_test(
        name = case + "_test",
        size = "medium",
        srcs = ["values.py"],
        args = [case],
        data = CLUSTER_BINARIES + [
            "//tests/cluster/by_hand:libnames.so",
            "//tests/cluster/by_hand:processes.py",
            "//tests/cluster/payloads:samples.py",
            "//tests/cluster/redis_files:servers.py",
            "//tests/cluster/users:talk.py",
        ],
        tags = ["process"] + tags,
    )
    for case, tags in [
        ("hot_values", []),
        ("moves", ["long"]),
    ]
]
