load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# A network of 100 Mbit/s.
[
    sh_test(
        name = name,
        size = "large" if tags else "medium",
        srcs = ["slow.py"],
        args = cases,
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        env = env,
        tags = ["process"] + tags,
    )
    for name, cases, env, tags in [
        ("paxos_test", ["paxos_writes"], {}, []),
        ("raft_test", ["raft_writes"], {}, ["long"]),
        ("defaults_test", [], {"TORC_TEST_DEFAULTS": "1"}, ["exclusive", "long"]),
    ]
]
