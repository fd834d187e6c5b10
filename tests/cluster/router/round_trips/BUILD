load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The messages and round trips of a GET. tests/cost/traffic counts both on a virtual clock.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["round_trips.py"],
        args = cases,
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("voters_test", ["reads_outlive_a_voter"], []),
        ("figures_test", ["many_shards", "far_paxos", "far_raft"], ["exclusive", "long"]),
    ]
]
